import type { Charter, PeerId } from "@quorate/core";
import { quorumSizeOf } from "../../consensus/messages.ts";
import type { Tx } from "./state.ts";

// The rules by which the consensus log aborts a decided result that the trustees can no longer sign
// for delivery.

/**
 * Whether a proposer may report that the id's result can no longer be delivered, and has not done
 * so yet.
 */
export function awaitsExpiry(tx: Tx, proposer: PeerId, current: Charter): boolean {
  const { status, record } = tx.snapshot;
  if (current.rules.version < 2 || status !== "SUBMITTED" || record === null) return false;
  return record.epoch < current.epoch && tx.expiredBy?.includes(proposer) !== true;
}

/**
 * Counts one proposer's report that a result can no longer be delivered. With a quorum of reports
 * the id is aborted, as the submitter would abort it in etcd mode.
 */
export function attestExpiry(tx: Tx, proposer: PeerId, current: Charter): Partial<Tx> {
  const { snapshot, clocks } = tx;
  if (snapshot.record === null || !awaitsExpiry(tx, proposer, current)) return {};
  const earlier = tx.expiredBy?.filter((peer) => current.byPeerId.has(peer)) ?? [];
  const expiredBy = [...earlier, proposer];
  if (expiredBy.length < quorumSizeOf(current.trustees.length)) return { expiredBy };
  const reason = "QUORUM_UNREACHABLE";
  return {
    expiredBy,
    clocks: { ...clocks, deadline: null },
    snapshot: {
      ...snapshot,
      status: "ABORTED_BYZANTINE",
      record: { ...snapshot.record, value: null, unanimous: false, thresholdAtMs: null, reason },
      claim: null,
      decision: { kind: "ABORT", reason },
    },
  };
}
