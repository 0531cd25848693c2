import { backoffMs, LogPace } from "@quorate/core";
import { type AbortOptions, abortReasonOf, CompactedError, StoreError } from "@quorate/core/ports";
import { grantLease, keepLease, type Lease, revokeLease } from "../client/lease.ts";
import { absent, below, put, textOf } from "../client/ops.ts";
import type { Etcd } from "../layout/changes.ts";
import { watchRevisions } from "../watch.ts";
import { type SubmitterFormats, writeSubmitterFormats } from "./submitters.ts";

const RETRY_MS_MIN = 250;
const RETRY_MS_MAX = 5_000;

interface Candidacy {
  readonly lease: Lease;
  /** Aborted when the lease is lost, or the whole campaign ends. */
  readonly lost: AbortSignal;
  /** Stops renewing the candidate's lease, and revokes it. */
  resign(): Promise<void>;
}

export interface Campaign {
  readonly name: string;
  readonly candidate: string;
  readonly formats: SubmitterFormats | undefined;
  readonly ttlSeconds: number;
  /** Cancels the wait for leadership. */
  readonly signal: AbortSignal;
  /**
   * Aborts when the store is stopping. This also ends an active leadership, because the connections
   * are about to be closed.
   */
  readonly stopping: AbortSignal;
}

/**
 * Runs `lead` once this candidate is the leader. Candidates queue in the order of their keys'
 * creation, and each waits for the one before it to leave. While waiting, an etcd outage is
 * retried. Once `lead` runs, it must handle failures itself.
 *
 * etcd3's Election is not used: its Watcher can miss a deletion, and it does not notice a lease
 * that is lost during the wait.
 */
export async function campaign<T>(
  etcd: Etcd,
  parameters: Campaign,
  lead: (lost: AbortSignal) => Promise<T>,
): Promise<T> {
  const { name, signal } = parameters;
  const { clock, logger } = etcd;
  const pace = new LogPace();
  for (let failures = 0; ; failures++) {
    let candidacy: Candidacy;
    try {
      candidacy = await becomeFirst(etcd, parameters);
    } catch (error) {
      signal.throwIfAborted();
      if (!(error instanceof StoreError) || !error.retryable) throw error;
      if (pace.isDue(error.code, clock.monotonicMs()))
        logger.warn("the leader election failed; campaigning again", {
          name,
          error: error.message,
        });
      await clock.sleep(backoffMs(failures, RETRY_MS_MIN, RETRY_MS_MAX), { signal });
      continue;
    }
    try {
      return await lead(candidacy.lost);
    } finally {
      await candidacy.resign();
    }
  }
}

async function becomeFirst(etcd: Etcd, parameters: Campaign): Promise<Candidacy> {
  const { name, signal } = parameters;
  for (;;) {
    signal.throwIfAborted();
    const candidacy = await stand(etcd, parameters);
    let isFirst = false;
    try {
      isFirst = (await waitForTurn(etcd, name, candidacy, signal)) && !candidacy.lost.aborted;
    } finally {
      if (!isFirst) await candidacy.resign();
    }
    if (isFirst) return candidacy;
    etcd.logger.warn("the lease was lost while waiting to become the leader; campaigning again", {
      name,
    });
  }
}

async function stand(
  { hosts, keys, clock }: Etcd,
  { name, candidate, formats, ttlSeconds, signal, stopping }: Campaign,
): Promise<Candidacy> {
  const lease = await grantLease(hosts, clock, ttlSeconds, { signal });
  const over = new AbortController();
  const lost = new AbortController();
  const kept = keepLease(hosts, clock, lease, AbortSignal.any([over.signal, stopping]))
    .catch(() => {})
    .finally(() => lost.abort(new Error("the lease was lost")));
  const resign = async (): Promise<void> => {
    over.abort();
    await kept;
    await revokeLease(hosts, lease);
  };
  try {
    const key = keys.candidate(name, lease.id);
    const success = [put(key, candidate, lease.id)];
    if (formats) success.push(put(keys.formatsOf(key), writeSubmitterFormats(formats), lease.id));
    // Create the key only if it is absent, so that a retry after a lost reply keeps the candidate's
    // place in the queue.
    const request = { compare: [absent(key)], success };
    await hosts.txn("election", request, { signal });
  } catch (error) {
    await resign();
    throw error;
  }
  return { lease, lost: lost.signal, resign };
}

/**
 * Waits until this candidate is the oldest in the election.
 * @returns false if it has lost its lease or its key, and with that its place in the queue
 */
async function waitForTurn(
  etcd: Etcd,
  name: string,
  { lease, lost }: Candidacy,
  signal: AbortSignal,
): Promise<boolean> {
  const own = etcd.keys.candidate(name, lease.id);
  const either = AbortSignal.any([signal, lost]);
  for (;;) {
    if (signal.aborted) throw abortReasonOf(signal);
    if (lost.aborted) return false;
    const { queue, revision } = await readQueue(etcd, name, { signal });
    const place = queue.findIndex(({ key }) => key === own);
    if (place === -1) return false;
    const before = queue[place - 1];
    if (before === undefined) return true;
    const watch = { target: before.key, after: revision, signal: either, lineage: { id: null } };
    try {
      await watchRevisions(etcd, watch, async ({ events }) =>
        events.some((event) => event.isDelete) ? "stop" : "go on",
      );
    } catch (error) {
      // The key is quiet, so the watch often reconnects at a compacted revision. The queue is then
      // read again, which shows any deletion in between.
      if (!(error instanceof CompactedError)) throw error;
    }
  }
}

/**
 * All candidates, oldest first. A candidate's key is named after its own lease, so it disappears
 * with its process. Any other key is ignored, because it would block the election for ever.
 */
export async function readQueue({ hosts, keys }: Etcd, name: string, options?: AbortOptions) {
  const order = { sort_target: "Create", sort_order: "Ascend" } as const;
  const range = { ...below(keys.candidates(name)), ...order };
  const response = await hosts.range("election", range, options);
  const queue = response.kvs
    .map((kv) => ({ key: textOf(kv.key), candidate: textOf(kv.value), lease: kv.lease }))
    .filter(({ key, lease }) => lease !== "0" && key === keys.candidate(name, lease));
  return { queue, revision: BigInt(response.header.revision) };
}
