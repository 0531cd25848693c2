import { NODE_API, type PendingEntry, refuse } from "@quorate/api";
import { isArchived, isoTime, type NodeId, type TxSnapshot } from "@quorate/core";
import type { Clock } from "@quorate/core/ports";
import type { TrusteeNode } from "@quorate/engine";
import { type OpsServer, serve } from "@quorate/platform/http";
import { knownIn } from "../views.ts";

export interface PendingContext {
  readonly node: Pick<TrusteeNode, "view" | "checks" | "standingOf">;
  readonly nodeId: NodeId;
  readonly clock: Clock;
}

/** Sorts an id without a deadline after all that have one. Both are 16 digits in a cursor. */
const NO_DEADLINE_MS = 8_000_000_000_000_000;

/**
 * Adds `GET /v1/pending`. It reads only the ids in the node's memory, whose number does not grow
 * with the cluster's age.
 */
export function addPendingRoute(app: OpsServer["app"], context: PendingContext): void {
  serve(app, NODE_API.routes.pending, ({ query: { after = "", limit } }) => {
    const { node, nodeId } = context;
    // A stale list would look like an empty one.
    const isStale = node.checks().some(({ name, ok }) => !ok && ["etcd", "log"].includes(name));
    if (isStale) return refuse("STORE_UNAVAILABLE");
    const all = node.view
      .recent()
      .filter((txId) => !node.view.votes(txId).has(nodeId))
      .flatMap((txId) => knownIn(node.view, txId) ?? [])
      .flatMap((snapshot) => {
        const status = awaitingStatusOf(snapshot, context);
        return status === null ? [] : [{ snapshot, status, cursor: cursorOf(snapshot) }];
      });
    const later = all
      .filter(({ cursor }) => cursor > after)
      .sort((a, b) => (a.cursor < b.cursor ? -1 : 1));
    const page = later.slice(0, limit);
    return {
      nodeId,
      total: all.length,
      pending: page.map(({ snapshot, status }) => pendingJson(snapshot, status)),
      next: later.length > limit ? (page.at(-1)?.cursor ?? null) : null,
    };
  });
}

/** The id's verified status, or null if a vote on it would come too late. */
function awaitingStatusOf(
  snapshot: TxSnapshot,
  { node, clock }: PendingContext,
): PendingEntry["status"] | null {
  const { status } = node.standingOf(snapshot);
  if (status === null || status === "ABORTED_BYZANTINE" || isArchived(snapshot)) return null;
  const isBeforeDeadline = (snapshot.record?.deadlineAtMs ?? 0) > clock.nowMs();
  return status === "COLLECTING" || isBeforeDeadline ? status : null;
}

/** Text that sorts by deadline. Ids without one follow, the oldest first. */
function cursorOf({ txId, record }: TxSnapshot): string {
  const rank = record?.deadlineAtMs ?? NO_DEADLINE_MS + (record?.openedAtMs ?? 0);
  return `${String(rank).padStart(16, "0")}:${txId}`;
}

function pendingJson(
  { txId, record, votes }: TxSnapshot,
  status: PendingEntry["status"],
): PendingEntry {
  const [, question = null, attempt] = /^(.+):([1-9]|[1-5][0-9]|6[0-4])$/.exec(txId) ?? [];
  const deadlineAtMs = record?.deadlineAtMs ?? null;
  return {
    txId,
    question,
    attempt: attempt === undefined ? null : Number(attempt),
    status,
    openedAt: record === null ? null : isoTime(record.openedAtMs),
    deadlineAt: deadlineAtMs === null ? null : isoTime(deadlineAtMs),
    voters: [...votes.keys()].sort(),
  };
}
