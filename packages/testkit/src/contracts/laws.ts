import { StoreError } from "@quorate/core/ports";
import { expect } from "vitest";
import type { Changes } from "../stand-in.ts";

// What the laws of several ports are written with.

/** The numbers from 0 to `count` - 1. */
export const range = (count: number): number[] => [...Array(count).keys()];

export function fail(): never {
  throw new Error("the fixture lacks what the test needs");
}

export async function expectRefused(call: Promise<unknown>): Promise<void> {
  await expect(call).rejects.toBeInstanceOf(StoreError);
  await expect(call).rejects.toMatchObject({ code: "REFUSED", retryable: false });
}

/** The reply was lost: the caller can't know, and may call again. */
export async function expectLost(call: Promise<unknown>): Promise<void> {
  await expect(call).rejects.toMatchObject({ name: "StoreError", retryable: true });
}

export const REASON = new Error("aborted by the test");
export const ABORTED = { signal: AbortSignal.abort(REASON) };

/** Each call rejects with the reason of its aborted signal. */
export async function expectAborted(...calls: readonly Promise<unknown>[]): Promise<void> {
  await Promise.all(calls.map((call) => expect(call).rejects.toBe(REASON)));
}

/** Reads a list page by page, to its end. */
export async function pagesOf<Page extends { readonly next: string | null }>(
  read: (after: string | null) => Promise<Page>,
): Promise<readonly Page[]> {
  const pages = [await read(null)];
  for (let next; (next = pages.at(-1)?.next ?? null) !== null;) {
    expect(pages.length, "the list has an end").toBeLessThan(100);
    pages.push(await read(next));
  }
  return pages;
}

export const DEADLINE_MS = 20_000;

/** Checks a condition now and after each change, until it holds or the deadline passes. */
export async function until(changes: Changes, holds: () => boolean, what: string): Promise<void> {
  const signal = AbortSignal.timeout(DEADLINE_MS);
  while (!holds()) {
    if (signal.aborted) throw new Error(`waited in vain for ${what}`);
    await changes.next(signal);
  }
}
