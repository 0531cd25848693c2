import type { TxId } from "@quorate/core";
import type { Change } from "@quorate/core/ports";
import type { SharedTally } from "./memory-tally-shared.ts";

export function moveMark(shared: SharedTally, expected: bigint | null, block: bigint): boolean {
  if (shared.retiredThrough !== expected) return false;
  shared.retiredThrough = block;
  shared.publish([]);
  return true;
}

/** One mutation for all of them. */
export function retireAll(shared: SharedTally, txIds: readonly TxId[]): void {
  const changes = txIds.flatMap((txId) => retireOne(shared, txId));
  if (changes.length > 0) shared.publish(changes);
}

function retireOne(shared: SharedTally, txId: TxId): Change[] {
  const { transactions, tombstones, strayViolations, openIndex } = shared;
  const changes: Change[] = [];
  const tx = transactions.get(txId);
  if (tx !== undefined) {
    if (tx.votes.size > 0) changes.push({ kind: "archived", txId });
    changes.push({ kind: "status", txId, status: null, created: false });
    if (tx.claim !== null) changes.push({ kind: "claim", txId, value: null });
    for (const [key, violation] of tx.violations) strayViolations.set(key, violation);
  }
  if (tombstones.delete(txId) || tx?.decision)
    changes.push({ kind: "decision", txId, decision: null });
  transactions.delete(txId);
  openIndex.delete(txId);
  for (const [key, violation] of strayViolations)
    if (violation.txId === txId && violation.type === "SILENT_FAILURE") strayViolations.delete(key);
  return changes;
}

export function pageOfDecided(
  { transactions, tombstones }: SharedTally,
  { after, limit }: { readonly after: string | null; readonly limit: number },
): { readonly txIds: readonly TxId[]; readonly next: string | null } {
  const decided = [...transactions].flatMap(([txId, { decision }]) => (decision ? [txId] : []));
  const rest = [...decided, ...tombstones.keys()].filter((txId) => txId > (after ?? "")).sort();
  return {
    txIds: rest.slice(0, limit),
    next: rest.length > limit ? (rest[limit - 1] ?? null) : null,
  };
}
