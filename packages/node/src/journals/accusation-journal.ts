import { closeSync, fdatasyncSync, ftruncateSync, openSync, writeSync } from "node:fs";
import { readAccusations } from "@quorate/files/journals";
import type { AccusationJournal } from "@quorate/ports";

/**
 * An accusation journal in a text file: a JSON line each, synced before `append` returns, cut to
 * nothing by `clear`. A torn last line (a crash in the middle of an append) is dropped: nothing was done about it yet.
 * @param onDamage called for each line that is not readable; it is left out
 */
export function createAccusationJournal(
  path: string,
  onDamage: (line: number) => void,
): AccusationJournal {
  let fd: number | null = null;
  /** A damaged line may be the trace of a proof: then nothing is thrown away. */
  let damaged = false;
  return {
    load: async () => {
      const { accusations, damagedLines, isTorn } = readAccusations(path);
      damaged = damagedLines.length > 0;
      for (const line of damagedLines) onDamage(line);
      fd = openSync(path, "a", 0o600);
      // A torn line must not run into the next one.
      if (isTorn) writeSync(fd, "\n");
      return accusations;
    },
    append: (accusation) => {
      if (fd === null) throw new Error("the accusation journal is not open");
      writeSync(fd, `${JSON.stringify(accusation)}\n`);
      fdatasyncSync(fd);
    },
    // At once, so that an accusation that comes next is not cut away with the old ones.
    clear: async () => {
      if (fd !== null && !damaged) ftruncateSync(fd, 0);
    },
    close: async () => {
      if (fd !== null) closeSync(fd);
      fd = null;
    },
  };
}
