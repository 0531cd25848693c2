import { type Problem, problemOf } from "@quorate/api";
import { isoTime } from "@quorate/core";
import type { TrusteeNode } from "@quorate/engine";

type Node = Pick<TrusteeNode, "aborts" | "deletedProofs">;

/** How long each kind of event stays listed, matching its Prometheus alert. */
const SHOWN_MS = { abort: 300_000, deletedProofs: 600_000 } as const;
const NAMED_MAX = 3;

/** Problems caused by recent one-off events, which the current state does not show. */
export function recentEvents(node: Node, nowMs: number): Problem[] {
  return [...ofDeletedProofs(node, nowMs), ...ofAborts(node, nowMs)];
}

function ofDeletedProofs({ deletedProofs }: Node, nowMs: number): Problem[] {
  if (deletedProofs === null || nowMs - deletedProofs.atMs > SHOWN_MS.deletedProofs) return [];
  const { key, votes, atMs } = deletedProofs;
  const cause = `proofs were deleted from etcd: ${votes} votes need the key ${key}`;
  return [problemOf("critical", "StoreTampered", cause, isoTime(atMs))];
}

function ofAborts(node: Node, nowMs: number): Problem[] {
  const { aborts, isFull } = node.aborts.list();
  const recent = aborts.filter(({ atMs }) => nowMs - atMs < SHOWN_MS.abort);
  const mayBeMore = isFull && recent.length === aborts.length;
  const byReason = Map.groupBy(recent, ({ reason }) => reason ?? "an unknown reason");
  return [...byReason].map(([reason, some]) => {
    const named = some.slice(0, NAMED_MAX).map(({ txId }) => txId);
    const others = some.length - named.length;
    const more = others === 0 ? "" : ` and ${mayBeMore ? "at least " : ""}${others} more`;
    const txIds = `${named.toReversed().join(", ")}${more}`;
    // An abort is only a warning here, because the node works. A critical problem would fail `doctor`.
    return reason === "SILENT_FAILURE"
      ? problemOf("warning", "TransactionTimedOut", `too few trustees voted in time: on ${txIds}`)
      : problemOf("warning", "TransactionAborted", `aborted for ${reason}: ${txIds}`);
  });
}
