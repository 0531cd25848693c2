import { closeSync, openSync, readSync } from "node:fs";
import { precharterMessage } from "@quorate/core";

/**
 * Matches the start of a vote journal from the legacy release that had no charters. That journal
 * was text, with a line "ID VALUE" for each vote, after an optional comment.
 */
const FIRST_LINE = /^(?:# older entries were dropped|[!-~]+ \d+)\r?\n/;
const HEAD_BYTES = 256;

/**
 * Throws if the file is a pre-charter vote journal. Otherwise it would be reported as damaged, with
 * the advice to move it aside. Call this before SQLite opens the file, because closing any
 * descriptor drops the process's locks on it.
 */
export function refusePrecharterJournal(path: string): void {
  if (FIRST_LINE.test(headOf(path))) throw new Error(precharterMessage(`the vote journal ${path}`));
}

function headOf(path: string): string {
  let file: number | undefined;
  try {
    file = openSync(path, "r");
    const head = Buffer.alloc(HEAD_BYTES);
    return head.toString("latin1", 0, readSync(file, head));
  } catch {
    // Ignore the error here. Opening the journal reports it.
    return "";
  } finally {
    if (file !== undefined) closeSync(file);
  }
}
