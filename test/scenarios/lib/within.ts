import { setTimeout as sleep } from "node:timers/promises";

/** Waits for something that may never come. @returns whether it came in time */
export async function within(
  timeoutMs: number,
  holds: () => boolean | Promise<boolean>,
  { pollMs = 250, signal }: { readonly pollMs?: number; readonly signal?: AbortSignal } = {},
): Promise<boolean> {
  for (const endMs = performance.now() + timeoutMs; performance.now() < endMs;) {
    if (await holds()) return true;
    await sleep(pollMs, undefined, { signal });
  }
  return false;
}
