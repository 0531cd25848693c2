import type { Charters, Trustee, TxId, TxRecord, TxSnapshot, TxStatus } from "@quorate/core";
import type { AbortOptions, Clock, TallyReader } from "@quorate/core/ports";
import { pagesOf } from "../tally/open-index.ts";

interface DrainDependencies {
  readonly store: Pick<TallyReader, "read" | "listOpen" | "listStored">;
  /** Whether the index of open ids is complete. If not (the default), every stored id is read. */
  readonly isIndexFilled?: boolean;
  /**
   * Also wait until the results of the trustee's epochs are confirmed, since they may need its
   * signature.
   */
  readonly awaitsDelivery?: boolean;
  /** The verified charters, by epoch. */
  readonly sets: Charters;
  readonly clock: Clock;
  /** Called with the number of ids that still need the trustee, at the start and on each change. */
  readonly onProgress?: (open: number) => void;
}

const DRAIN_POLL_MS = 500;
/** Maximum concurrent reads, so that a drain leaves most of etcd's capacity to the cluster. */
const READS_AT_ONCE = 32;

/**
 * Waits until no id of the trustee's epochs needs the trustee any more: none still collects votes,
 * and each decided one has the trustee's vote or is past its deadline. Ids with too few votes to
 * start a deadline are awaited for only one deadline period. Otherwise a single trustee could delay
 * the drain for a day.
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
  // First find the candidates. The list does not include votes, so each candidate is read below.
  let open: TxId[] = [];
  const list = isIndexFilled ? "listOpen" : "listStored";
  for await (const page of pagesOf(store, list, options))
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
  // A vote before the deadline counts as participation, even if the id is already decided.
  return (
    status !== "ABORTED_BYZANTINE" && record.absent === null && nowMs < (record.deadlineAtMs ?? 0)
  );
}
