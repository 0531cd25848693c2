import type { NodeId } from "../ids.ts";
import type { TxRecord, Violation } from "./tally.ts";
import type { Draft } from "./draft.ts";

export interface SilenceJudgement {
  /** Who had not voted at the deadline; null while it has not been judged. */
  readonly absent: readonly NodeId[] | null;
  readonly violations: readonly Violation[];
  /** So many were absent, or the tally was in trouble so long, that it says nothing about any one of them. */
  readonly outage: boolean;
}

/**
 * Judges omission at the deadline, once per transaction. It is recorded, and bans nobody.
 * More absentees than N−t, those that are banned included, or a tally that could not be written meanwhile, is an outage of
 * the network or of the cluster's own servers, and is held against nobody. A transaction that was
 * aborted before its deadline is not judged: there was nothing left to vote on.
 */
export function judgeSilence(tx: Draft, record: TxRecord, isDue: boolean): SilenceJudgement {
  const none = { violations: [], outage: false };
  const { snapshot } = tx;
  if (!isDue || record.absent !== null || snapshot.status === "ABORTED_BYZANTINE")
    return { absent: record.absent, ...none };

  const expected = tx.set.trustees.filter((t) => !tx.bans.has(t.peerId));
  // The last vote was recorded while this judgement waited: there is nothing left to write.
  const isAgreed = record.unanimous && snapshot.violations.size === 0;
  if (isAgreed && expected.every((t) => snapshot.votes.has(t.nodeId)))
    return { absent: null, ...none };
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
 * Whether a silence is held against nobody, because its trustee was banned when the id opened. The ban
 * has ended since, but perhaps too late for a vote, and no evidence file can state such a silence.
 *
 * `decide` still names it: the state hash of rules version 2 covers it. Each order leaves it out.
 */
export function isExcusedSilence(
  { type, nodeId }: { readonly type: Violation["type"]; readonly nodeId: NodeId | null },
  record: TxRecord | null,
): boolean {
  return type === "SILENT_FAILURE" && nodeId !== null && record?.excluded.includes(nodeId) === true;
}
