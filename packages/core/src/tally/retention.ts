import type { FinalDecision, TxSnapshot } from "./tally.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

/** How long what is kept, and how full etcd may become. Violations, bans, decisions and receipts in history stay for ever. */
export interface RetentionOptions {
  /** Between two runs of the collector, in ms. */
  readonly intervalMs: number;
  /** Votes and counters in the tally, in ms after the transaction was confirmed or aborted. */
  readonly votesMs: number;
  /** Status and record in the tally, in ms after the same. */
  readonly recordsMs: number;
  /** Submissions among the active ones, in ms after confirmation. */
  readonly submissionsMs: number;
  /** Votes in history, in ms after they were recorded there. */
  readonly voteHistoryMs: number;
  /** What becomes of older votes: gone, or moved into a table of their own that is the operator's to empty. */
  readonly voteHistory: "delete" | "archive";
  /** Least age of what is purged early because the tally is full, in ms after it was confirmed or aborted. */
  readonly earlyAfterMs: number;
  /** Shares of the tally's quota in use: above the high one purging is early, until below the low one. */
  readonly highMark: number;
  readonly lowMark: number;
  /** Newest revisions that a compaction leaves, for watchers that are a little behind. */
  readonly compactionMarginRevisions: number;
}

/** The default periods. */
export const DEFAULT_RETENTION: RetentionOptions = {
  intervalMs: HOUR_MS,
  votesMs: DAY_MS,
  recordsMs: 7 * DAY_MS,
  submissionsMs: 30 * DAY_MS,
  voteHistoryMs: 90 * DAY_MS,
  voteHistory: "delete",
  // Ten times the default deadline. The collector waits longer where a charter's deadline is later.
  earlyAfterMs: 300_000,
  highMark: 0.7,
  lowMark: 0.55,
  // Some seconds of a busy cluster: a node that is further behind has lost its place in the stream anyway when it restarts.
  compactionMarginRevisions: 10_000,
};

/**
 * Whether all that is left of a transaction is how it was decided: its votes are purged, and later its status too.
 * A decision without a single vote says so, for none is ever taken on a transaction that nobody voted on.
 * An abort's decision stays for ever. A node stands in for a retired result's from its index of spent keys.
 */
export function isArchived(snapshot: Pick<TxSnapshot, "decision" | "votes">): boolean {
  return snapshot.decision !== null && snapshot.votes.size === 0;
}

/**
 * The write-once word that a settled transaction has, or must have before anything of it goes; null when it is not settled,
 * or its record does not say. A claim stands whatever the record says.
 */
export function decisionOf({
  status,
  record,
  claim,
}: Pick<TxSnapshot, "status" | "record" | "claim">): FinalDecision | null {
  if (record === null) return null;
  const value = claim ?? record.value;
  if (status === "CONFIRMED" && value !== null) return { kind: "SUBMIT", value };
  if (status === "ABORTED_BYZANTINE" && claim === null && record.reason !== null)
    return { kind: "ABORT", reason: record.reason };
  return null;
}

/**
 * Up to where the tally's own history may be forgotten: never beyond what is projected, and not the newest revisions.
 * @returns null when there is nothing to forget
 */
export function compactionTarget(
  at: { readonly revision: bigint; readonly position: bigint | null },
  marginRevisions: number,
): bigint | null {
  if (at.position === null) return null;
  const newest = at.revision - BigInt(marginRevisions);
  const target = newest < at.position ? newest : at.position;
  return target > 1n ? target : null;
}
