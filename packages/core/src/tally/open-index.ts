import type { TxRecord, TxWrites } from "./tally.ts";

/**
 * Whether the id still waits for a trustee's vote: the votes are not unanimous, and the expiry of
 * its deadline has not been recorded.
 */
export function awaitsVotes({ unanimous, absent }: TxRecord): boolean {
  return !unanimous && absent === null;
}

/**
 * How a commit changes the index of open ids. An id is in the index from its first vote until it is
 * confirmed and awaits no more votes. A commit never removes an aborted id: the submitter does that
 * after storing the abort.
 * @param opens whether the commit creates the id, or reopens it in a repair
 */
export function indexChangeOf(writes: TxWrites, opens: boolean): "add" | "remove" | null {
  const { status, record, decision } = writes;
  if (status === "CONFIRMED" && record !== null && !awaitsVotes(record)) return "remove";
  return opens || decision?.kind === "ABORT" ? "add" : null;
}
