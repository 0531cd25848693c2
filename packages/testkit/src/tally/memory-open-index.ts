import type { TxId } from "@quorate/core";
import type {
  IndexRepair,
  ListedTransaction,
  PageRequest,
  TransactionsPage,
} from "@quorate/core/ports";
import type { SharedTally } from "./memory-tally-shared.ts";

/** A page of these ids, in the order of etcd's keys. */
export function pageOfIds(
  shared: SharedTally,
  txIds: Iterable<TxId>,
  { after, limit }: PageRequest,
): TransactionsPage {
  const rest = [...txIds].filter((txId) => after === null || txId > after).sort();
  const transactions: ListedTransaction[] = [];
  const orphans: { txId: TxId; version: bigint }[] = [];
  for (const txId of rest.slice(0, limit)) {
    const tx = shared.transactions.get(txId);
    if (tx?.record) {
      const { status, record, created, version } = tx;
      transactions.push({ txId, status, record, created, version });
    } else orphans.push({ txId, version: tx?.version ?? 0n });
  }
  return { transactions, orphans, next: rest.length > limit ? (rest[limit - 1] ?? null) : null };
}

export function repairIndex(shared: SharedTally, repairs: readonly IndexRepair[]): void {
  const { openIndex, transactions } = shared;
  const needed = repairs
    .filter(({ txId, version }) => (transactions.get(txId)?.version ?? 0n) === version)
    .filter(({ txId, change }) => openIndex.has(txId) !== (change === "add"));
  for (const { txId, change } of needed)
    if (change === "add") openIndex.add(txId);
    else openIndex.delete(txId);
  if (needed.length > 0) shared.publish([]);
}
