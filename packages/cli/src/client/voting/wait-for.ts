import { setTimeout as sleep } from "node:timers/promises";
import { messageOf } from "../../shell/failure.ts";
import type { Output } from "../../shell/terminal.ts";

export interface Wait<T> {
  readonly read: () => Promise<T>;
  /** Describes what is still awaited, for display. Null ends the wait. */
  readonly progressOf: (reading: T) => Promise<string | null> | string | null;
  /** Whether an error is transient. Any other error ends the wait. */
  readonly mayPass: (error: unknown) => boolean;
  readonly pollMs: number;
  readonly timeoutMs: number;
}

/**
 * Polls until `progressOf` returns null, and prints each change of progress. On timeout it returns
 * one last reading.
 */
export async function waitFor<T>(wait: Wait<T>, out: Output): Promise<T> {
  const deadlineMs = performance.now() + wait.timeoutMs;
  let told = "";
  while (performance.now() < deadlineMs) {
    let progress: string | null;
    try {
      const reading = await wait.read();
      progress = await wait.progressOf(reading);
      if (progress === null) return reading;
    } catch (error) {
      if (!wait.mayPass(error)) throw error;
      progress = `retrying: ${messageOf(error)}`;
    }
    if (progress !== told) out.note(progress);
    told = progress;
    await sleep(wait.pollMs);
  }
  return await wait.read();
}
