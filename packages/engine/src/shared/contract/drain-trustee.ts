import type { Charters, Trustee, TxId, TxRecord, TxSnapshot, TxStatus } from "@quorate/core";
import type { AbortOptions, Clock } from "@quorate/ports";
import { pagesOf } from "../tally/open-index.ts";
import { type ListingStore, withLists } from "../tally/with-lists.ts";

interface DrainDependencies {
  readonly store: ListingStore;
  /** Whether the index has all open ids. By default every stored id is read. */
  readonly isIndexFilled?: boolean;
  /** Also wait until its results are confirmed: they may need its signature. */
  readonly awaitsDelivery?: boolean;
  /** The charters as they were verified. */
  readonly sets: Charters;
  readonly clock: Clock;
  /** Called with how many are left, at first and whenever that changes. */
  readonly onProgress?: (open: number) => void;
}

const DRAIN_POLL_MS = 500;
/** Transactions read at once: etcd answers thousands of reads a second, and the cluster needs it too. */
const READS_AT_ONCE = 32;

/**
 * Waits until no transaction of an earlier epoch needs the trustee any more: none of them still collects votes,
 * and each that is decided has its vote or has passed the deadline until which one is expected. Lone ids are
 * waited for no longer than a deadline takes: one trustee could else hold it up for a day.
 */
export async function drainTrustee(
  { nodeId, peerId }: Pick<Trustee, "nodeId" | "peerId">,
  {
    store,
    sets,
    clock,
    onProgress,
    isIndexFilled = false,
    awaitsDelivery = false,
  }: DrainDependencies,
  options: AbortOptions = {},
): Promise<void> {
  const isUndelivered = (status: TxStatus | null): boolean =>
    awaitsDelivery && (status === "THRESHOLD_REACHED" || status === "SUBMITTED");
  // First what the list alone does not rule out. It does not show the votes.
  let open: TxId[] = [];
  const list = isIndexFilled ? "listOpen" : "listStored";
  for await (const page of pagesOf(withLists(store), list, options))
    for (const { txId, status, record } of page)
      if (
        sets.get(record.epoch)?.byPeerId.has(peerId) &&
        (isUndelivered(status) || mayNeed(status, record, clock.nowMs()))
      )
        open.push(txId);
  const own = [...sets.values()].findLast(({ byPeerId }) => byPeerId.has(peerId));
  const loneUntilMs = clock.monotonicMs() + (own?.rules.deadlineMs ?? 0);
  const needsIt = ({ status, record, votes }: TxSnapshot): boolean => {
    if (isUndelivered(status)) return true;
    if (status === null || record === null || !mayNeed(status, record, clock.nowMs())) return false;
    if (record.deadlineAtMs === null && clock.monotonicMs() >= loneUntilMs) return false;
    return status === "COLLECTING" || !votes.has(nodeId);
  };
  const stillOpen = async (txIds: readonly TxId[]): Promise<TxId[]> => {
    const left: TxId[] = [];
    for (let at = 0; at < txIds.length; at += READS_AT_ONCE) {
      const reads = txIds.slice(at, at + READS_AT_ONCE).map((txId) => store.read(txId, options));
      for (const { snapshot } of await Promise.all(reads))
        if (needsIt(snapshot)) left.push(snapshot.txId);
    }
    return left;
  };
  let reported: number | null = null;
  for (;;) {
    open = await stillOpen(open);
    if (open.length !== reported) onProgress?.(open.length);
    reported = open.length;
    if (open.length === 0) return;
    await clock.sleep(DRAIN_POLL_MS, options);
  }
}

function mayNeed(status: TxStatus, record: TxRecord, nowMs: number): boolean {
  if (status === "COLLECTING") return true;
  // A vote that comes before the deadline still counts as taking part, whatever was decided meanwhile.
  return (
    status !== "ABORTED_BYZANTINE" && record.absent === null && nowMs < (record.deadlineAtMs ?? 0)
  );
}
