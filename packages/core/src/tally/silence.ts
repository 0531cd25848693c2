import type { NodeId } from "../ids.ts";
import type { TxRecord, Violation } from "./tally.ts";
import type { Draft } from "./draft.ts";

export interface SilenceJudgement {
  /**
   * The trustees that had not voted by the deadline. Null until the deadline's expiry is recorded.
   */
  readonly absent: readonly NodeId[] | null;
  readonly violations: readonly Violation[];
  /** True if no trustee is blamed, because too many were absent or the tally was unwritable. */
  readonly outage: boolean;
}

/**
 * Records which trustees missed the deadline, once per id. This never causes a ban. If more than
 * N−t trustees are absent or banned, or the tally store was unwritable, it counts as an outage and
 * no trustee is blamed. Nor is anyone blamed if the id was aborted before its deadline.
 */
export function judgeSilence(tx: Draft, record: TxRecord, isDue: boolean): SilenceJudgement {
  const none = { violations: [], outage: false };
  const { snapshot } = tx;
  if (!isDue || record.absent !== null || snapshot.status === "ABORTED_BYZANTINE")
    return { absent: record.absent, ...none };

  const unbanned = tx.set.trustees.filter((t) => !tx.bans.has(t.peerId));
  // The last vote was recorded before this deadline check ran, so there is nothing to write.
  const isAgreed = record.unanimous && snapshot.violations.size === 0;
  if (isAgreed && unbanned.every((t) => snapshot.votes.has(t.nodeId)))
    return { absent: null, ...none };
  const expected = unbanned.filter((t) => !tx.excluded.includes(t.nodeId));
  const missing = expected.filter((t) => !tx.votes.has(t.nodeId));
  const absent = missing.map((t) => t.nodeId);
  const outage = expected.length - missing.length < tx.set.threshold;
  if (outage || (tx.storeTrouble && missing.length > 0)) return { absent, ...none, outage: true };

  const voted = [...tx.votes.keys()].sort();
  const violations = missing.map(
    (t): Violation => ({
      txId: snapshot.txId,
      peerId: t.peerId,
      nodeId: t.nodeId,
      type: "SILENT_FAILURE",
      grade: "OPINION",
      detectedAtMs: tx.nowMs,
      evidence: {
        type: "SILENT_FAILURE",
        nodeId: t.nodeId,
        openedAtMs: record.openedAtMs,
        deadlineAtMs: record.deadlineAtMs ?? tx.nowMs,
        voted,
      },
    }),
  );
  return { absent, violations, outage: false };
}

/**
 * Whether a missed deadline is excused because the trustee was banned when the id opened. The ban
 * has since ended, but perhaps too late for a vote, and no evidence file can be made for this case.
 *
 * Before rules version 3 `decide` still reports the violation, because dropping it would change the
 * state hash. Both ordering modes filter it out afterwards.
 */
export function isExcusedSilence(
  { type, nodeId }: { readonly type: Violation["type"]; readonly nodeId: NodeId | null },
  record: TxRecord | null,
): boolean {
  return type === "SILENT_FAILURE" && nodeId !== null && record?.excluded.includes(nodeId) === true;
}
