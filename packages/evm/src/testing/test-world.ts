import { chmod, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { inspect } from "node:util";
import { parseSignature, type ResultItem, type Signature, unwrap } from "@quorate/core";
import type { Hex, UnsignedTransaction } from "@quorate/core/ports";
import { memoryLogger, realClock, txIdOf, valueOf } from "@quorate/testkit";
import { expect, onTestFinished } from "vitest";
import { toEvmAddress } from "../rpc/hex.ts";

// What this package's tests share. Nothing of it is exported from the package.

export const parts = () => ({ clock: realClock, logger: memoryLogger() });

/** A number as JSON-RPC writes it. */
export const hex = (number: number | bigint): Hex => `0x${number.toString(16)}`;

/**
 * Makes a function that gives the error of this class with which some work fails.
 * The error must have the fields given, and the text in its message.
 */
export const failureAs =
  <E extends Error>(kind: abstract new (...parameters: never[]) => E) =>
  async (work: Promise<unknown> | (() => unknown), fields: Partial<E> = {}, text = "") => {
    const running = typeof work === "function" ? Promise.resolve().then(work) : work;
    const error = await running.catch((thrown: unknown) => thrown);
    if (!(error instanceof kind)) throw new Error(`expected a ${kind.name}, got ${String(error)}`);
    expect(error).toMatchObject({ ...fields });
    expect(error.message).toContain(text);
    return error;
  };

/** All that an error could show. */
export const shown = (error: Error): string => inspect(error, { depth: 10 });

/** A file that lasts until the test ends. @returns its path */
export async function secretFile(text: string, mode = 0o600): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), "quorate-secret-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const path = join(directory, "file");
  await writeFile(path, text);
  await chmod(path, mode);
  return path;
}

/** An item to record. */
export function item(txId: string, value: bigint): ResultItem {
  return { txId: txIdOf(txId), value: valueOf(value) };
}

/** `count` items with ids that start with `prefix`. */
export function items(prefix: string, count: number): readonly ResultItem[] {
  return Array.from({ length: count }, (_, index) => item(`${prefix}-${index}`, BigInt(index)));
}

// Anvil's first account: public knowledge.
export const KEY = "0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80";
export const ADDRESS = toEvmAddress("0xf39fd6e51aad88f6f4ce6ab8827279cfffb92266");

export const transaction: UnsignedTransaction = {
  chainId: 31_337,
  nonce: 7n,
  to: toEvmAddress("0x00000000000000000000000000000000000000AA"),
  data: "0xdeadbeef",
  valueWei: 5n,
  gasLimit: 100_000n,
  fees: { maxFeePerGasWei: 30n, maxPriorityFeePerGasWei: 2n },
};

/** The order of secp256k1. */
export const ORDER = 0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141n;

/** The same signature in its other form: s mirrored, v the other one. */
export function mirrored(signature: Signature): Signature {
  const s = ORDER - BigInt(`0x${signature.slice(66, 130)}`);
  const v = signature.endsWith("1b") ? "1c" : "1b";
  return unwrap(parseSignature(`${signature.slice(0, 66)}${s.toString(16).padStart(64, "0")}${v}`));
}
