import type {
  Charters,
  Epoch,
  NodeId,
  PeerId,
  TxId,
  TxRecord,
  TxSnapshot,
  TxStatus,
} from "@quorate/core";
import type { AbortOptions, Clock, TallyFeed } from "@quorate/ports";
import { transactionPages } from "../tally/current-snapshot.ts";

/** A trustee that is leaving. */
export interface LeavingTrustee {
  readonly nodeId: NodeId;
  readonly peerId: PeerId;
}

const DRAIN_POLL_MS = 500;
/** Transactions read at once: etcd answers thousands of reads a second, and the cluster needs it too. */
const READS_AT_ONCE = 32;

/**
 * Waits until no transaction of an earlier epoch needs the trustee any more: none of them still collects votes,
 * and each that is decided has its vote or has passed the deadline until which one is expected. Lone ids are
 * waited for no longer than a deadline takes: one trustee could else hold it up for a day.
 * @param onProgress called with how many are left, at first and whenever that changes
 * @see spec §16.2
 */
export async function drainTrustee(
  trustee: LeavingTrustee,
  dependencies: {
    readonly store: Pick<TallyFeed, "listTransactions" | "read">;
    /** The charters as they were verified. */
    readonly sets: Charters;
    readonly clock: Clock;
    readonly onProgress?: (open: number) => void;
  },
  options: AbortOptions = {},
): Promise<void> {
  const { clock, sets, onProgress } = dependencies;
  let open = await candidates(trustee, dependencies, options);
  let told = -1;
  const own = [...sets.values()].findLast(({ byPeerId }) => byPeerId.has(trustee.peerId));
  const loneUntilMs = clock.monotonicMs() + (own?.rules.deadlineMs ?? 0);
  for (;;) {
    open = await stillOpen(open, trustee, loneUntilMs, dependencies, options);
    if (open.length !== told) onProgress?.(open.length);
    told = open.length;
    if (open.length === 0) return;
    await clock.sleep(DRAIN_POLL_MS, options);
  }
}

/** What the list alone does not rule out; it does not show the votes. */
async function candidates(
  trustee: LeavingTrustee,
  {
    store,
    sets,
    clock,
  }: {
    readonly store: Pick<TallyFeed, "listTransactions">;
    readonly sets: Charters;
    readonly clock: Clock;
  },
  options: AbortOptions,
): Promise<readonly TxId[]> {
  const isItsOwn = (epoch: Epoch): boolean =>
    sets.get(epoch)?.byPeerId.has(trustee.peerId) === true;
  const found: TxId[] = [];
  for await (const page of transactionPages(store, options))
    for (const { txId, status, record } of page)
      if (isItsOwn(record.epoch) && mayNeed(status, record, clock.nowMs())) found.push(txId);
  return found;
}

async function stillOpen(
  txIds: readonly TxId[],
  { nodeId }: LeavingTrustee,
  loneUntilMs: number,
  { store, clock }: { readonly store: Pick<TallyFeed, "read">; readonly clock: Clock },
  options: AbortOptions,
): Promise<readonly TxId[]> {
  const open: TxId[] = [];
  for (let at = 0; at < txIds.length; at += READS_AT_ONCE) {
    const some = txIds.slice(at, at + READS_AT_ONCE);
    const read = await Promise.all(some.map((txId) => store.read(txId, options)));
    for (const { snapshot } of read) {
      if (snapshot.record?.deadlineAtMs === null && clock.monotonicMs() >= loneUntilMs) continue;
      if (needs(snapshot, nodeId, clock.nowMs())) open.push(snapshot.txId);
    }
  }
  return open;
}

function needs({ status, record, votes }: TxSnapshot, nodeId: NodeId, nowMs: number): boolean {
  if (status === null || record === null || !mayNeed(status, record, nowMs)) return false;
  return status === "COLLECTING" || !votes.has(nodeId);
}

function mayNeed(status: TxStatus, record: TxRecord, nowMs: number): boolean {
  if (status === "COLLECTING") return true;
  // A vote that comes before the deadline still counts as taking part, whatever was decided meanwhile.
  return (
    status !== "ABORTED_BYZANTINE" && record.absent === null && nowMs < (record.deadlineAtMs ?? 0)
  );
}
