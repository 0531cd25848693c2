import { closeSync, fsyncSync, openSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { isoTime } from "@quorate/core";
import { type Clock, type Logger, STALE_JOURNAL_ADVICE, type StaleMark } from "@quorate/core/ports";
import { FILE_BYTES_MAX } from "../files/limits.ts";
import { readText } from "../files/read-file.ts";
import { ensureFile } from "../files/owners.ts";

/** The marks lie beside the outcome journal, so that they move with it. */
export const staleMarkPathOf = (outcomesFile: string): string => `${outcomesFile}.stale`;
const refusalPathOf = (outcomesFile: string): string => `${outcomesFile}.refused`;

/** The proof in a mark, or null if there is none. */
export const readStaleMark = (outcomesFile: string): string | null =>
  readMark(staleMarkPathOf(outcomesFile));

/** A mark counts whatever it holds. */
function readMark(path: string): string | null {
  const text = readText(path, { bytesMax: FILE_BYTES_MAX.secret });
  if (!text.ok && text.error.kind === "missing") return null;
  return (text.ok && text.value.trim()) || `${path} marks the journals as stale`;
}

/** Why no node may start with these journals, or null if one may. */
export function readRefusal(outcomesFile: string): string | null {
  const path = refusalPathOf(outcomesFile);
  const reason = readMark(path);
  if (reason === null) return null;
  return `no node starts here while ${path} exists, because these journals lack whatever a second process has signed. An earlier run found: ${reason}`;
}

/** The file is read at each call, so its removal applies without a restart. */
export function createStaleMark(
  outcomesFile: string,
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
): StaleMark {
  let unwritten: string | null = null;
  const read = (): string | null => unwritten ?? readStaleMark(outcomesFile);
  const dated = (text: string): string => `${text} (first found at ${isoTime(clock.nowMs())})`;
  const tryToWrite = (file: string, text: string): boolean => {
    try {
      writeDurably(file, `${text}\n`);
      return true;
    } catch (error) {
      logger.error("the mark of stale journals can't be written, so a restart forgets it", {
        file,
        error,
      });
      return false;
    }
  };
  const set = (proof: string): void => {
    if (read() !== null) return;
    const file = staleMarkPathOf(outcomesFile);
    logger.error("this node's keys have signed more than its journals show", {
      proof,
      file,
      remedy: STALE_JOURNAL_ADVICE,
    });
    const text = dated(proof);
    if (!tryToWrite(file, text)) unwritten = text;
  };
  const setRefused = (reason: string): void =>
    void tryToWrite(refusalPathOf(outcomesFile), dated(reason));
  return { read, set, setRefused };
}

function writeDurably(path: string, text: string): void {
  ensureFile(path, 0o644);
  writeFileSync(path, text, { flush: true });
  const directory = openSync(dirname(path), "r");
  try {
    fsyncSync(directory);
  } finally {
    closeSync(directory);
  }
}
