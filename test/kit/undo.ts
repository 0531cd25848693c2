import { stopAll } from "@quorate/dev/servers";
import { vi } from "vitest";

/** What a test file has started, to be ended after its last test. */
export const undo: (() => Promise<unknown>)[] = [];
/** As the worker began with it. */
const env = { ...process.env };

/** Ends all that a file has started, and restores what it has changed in the process. */
export async function undoAll(): Promise<void> {
  try {
    for (const step of undo.splice(0).toReversed()) await step();
  } finally {
    await stopAll();
    vi.restoreAllMocks();
    for (const name of Object.keys(process.env)) if (!(name in env)) delete process.env[name];
    Object.assign(process.env, env);
  }
}
