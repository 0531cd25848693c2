import type { TxRecord, TxWrites } from "./tally.ts";

/** Whether a trustee has yet to vote, or to be found absent at the deadline. */
export function awaitsVotes({ unanimous, absent }: TxRecord): boolean {
  return !unanimous && absent === null;
}

/**
 * What a commit does to the index of open ids. An id is in the index from its first vote until it is
 * confirmed and awaits no vote. No commit removes an abort: the submitter does, once it has stored it.
 * @param opens whether the commit creates the transaction, or reopens it by a repair
 */
export function indexChangeOf(writes: TxWrites, opens: boolean): "add" | "remove" | null {
  const { status, record, decision } = writes;
  if (status === "CONFIRMED" && record !== null && !awaitsVotes(record)) return "remove";
  return opens || decision?.kind === "ABORT" ? "add" : null;
}
