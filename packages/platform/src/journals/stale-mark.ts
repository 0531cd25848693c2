import { closeSync, fsyncSync, openSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { isoTime } from "@quorate/core";
import type { Clock, Logger, StaleMark } from "@quorate/core/ports";
import { FILE_BYTES_MAX } from "../files/limits.ts";
import { readText } from "../files/read-file.ts";

/** The mark lies beside the outcome journal, so that it moves with it. */
export const staleMarkPathOf = (outcomesFile: string): string => `${outcomesFile}.stale`;

/** The proof in a mark, or null if there is none. A mark counts whatever it holds. */
export function readStaleMark(outcomesFile: string): string | null {
  const path = staleMarkPathOf(outcomesFile);
  const text = readText(path, { bytesMax: FILE_BYTES_MAX.secret });
  if (!text.ok && text.error.kind === "missing") return null;
  return (text.ok && text.value.trim()) || `${path} marks the journals as stale`;
}

/** The file is read at each call, so its removal applies without a restart. */
export function createStaleMark(
  outcomesFile: string,
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
): StaleMark {
  const file = staleMarkPathOf(outcomesFile);
  let unwritten: string | null = null;
  const read = (): string | null => unwritten ?? readStaleMark(outcomesFile);
  const set = (proof: string): void => {
    if (read() !== null) return;
    const text = `${proof}, as found at ${isoTime(clock.nowMs())}`;
    logger.error(
      "this node's keys have signed more than its journals show: stop it, and follow the runbook JournalStale",
      { proof, file },
    );
    try {
      writeDurably(file, `${text}\n`);
    } catch (error) {
      unwritten = text;
      logger.error("the mark of stale journals can't be written, so a restart forgets it", {
        file,
        error,
      });
    }
  };
  return { read, set };
}

function writeDurably(path: string, text: string): void {
  writeFileSync(path, text, { flush: true });
  const directory = openSync(dirname(path), "r");
  try {
    fsyncSync(directory);
  } finally {
    closeSync(directory);
  }
}
