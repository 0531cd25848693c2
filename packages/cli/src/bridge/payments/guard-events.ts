import type { OnProgress, Reporter } from "@quorate/bridge/deposits";
import { flag } from "../../shell/command.ts";
import { wholeNumber } from "../../shell/options.ts";
import type { Output } from "../../shell/terminal.ts";

export const FROM_BLOCK = flag(
  "--from-block <number>",
  "search the guard's events from this block on (default: from its deployment)",
  wholeNumber(0, Number.MAX_SAFE_INTEGER),
);

const PROGRESS_MS = 5_000;

/**
 * Returns a function that prints progress at most every `PROGRESS_MS`, and not before the first
 * interval has passed.
 */
export function pacedNotes(out: Output): OnProgress {
  let notedMs = performance.now();
  return (text) => {
    if (performance.now() - notedMs < PROGRESS_MS) return;
    notedMs = performance.now();
    out.note(text);
  };
}

/** Prints the progress of a search, and each warning as it arises. */
export function reporterOf(out: Output): Reporter {
  return { onProgress: pacedNotes(out), onWarning: (text) => out.warn(text) };
}
