import {
  assert,
  type Batch,
  type Bytes32,
  type Charter,
  type EvmAddress,
  type NodeId,
  type Receipt,
  type Signature,
  type SignedCharter,
  type TxId,
} from "@quorate/core";
import {
  type AbortOptions,
  type AskedBatch,
  type ChangeSet,
  type CharterProposal,
  type CharterProposals,
  type Clock,
  type ClusterConfig,
  type CommitOutcome,
  type Election,
  type OpenTransaction,
  type Presence,
  type ProposeOptions,
  type PurgeOutcome,
  type PurgeRequest,
  type ReadConfigOptions,
  type SignatureExchange,
  type StandaloneViolation,
  StoreError,
  type TallyMaintenance,
  type TallyStorage,
  type TallyStore,
  type TxCommit,
  type VersionedSnapshot,
  type ViolationsPage,
} from "@quorate/ports";
import { pageOfViolations, recordViolation, restoreBan } from "./memory-tally-bans.ts";
import { commitAll, snapshotOf, type TallyGuard, violationsOf } from "./memory-tally-commits.ts";
import { dropOne, purgeAll } from "./memory-tally-purge.ts";
import { newestReceipts, recordReceipts } from "./memory-tally-receipts.ts";
import type { OpenViolation, SharedTally } from "./memory-tally-shared.ts";
import {
  advanceCharter,
  answer,
  approve,
  ask,
  askedOf,
  configOf,
  proposalsOf,
  propose,
  withdraw,
} from "./memory-tally-signing.ts";
export type TallyOperation =
  | "start"
  | "config"
  | "signing"
  | "read"
  | "commit"
  | "violation"
  | "bans"
  | "receipts"
  | "list"
  | "presence"
  | "revision"
  | "watch"
  | "purge"
  | "storage"
  | "lease"
  | "election";

/** What happens to one call. Different delays on calls in flight together reorder them. */
export interface TallyFault {
  /** Before it takes effect, in ms. For "watch": before a change set is delivered. */
  readonly delayMs?: number;
  /** It never reaches the store: UNAVAILABLE. */
  readonly failBefore?: boolean;
  /** It takes effect, and the caller gets TIMEOUT. */
  readonly loseReply?: boolean;
}

export interface MemoryTallyStoreOptions {
  /** Guards that commits go without, for tests of tests: what breaks then must be noticed. */
  readonly forgets?: ReadonlySet<TallyGuard>;
  /** The client's name, for the fault hook. */
  readonly name?: string;
  /** Asked at each call, and by watches at each delivery; null for no fault. */
  readonly fault?: (call: {
    readonly client: string;
    readonly operation: TallyOperation;
  }) => TallyFault | null;
}

/**
 * The tally in memory: the twin of the one in etcd, with the same guards, one
 * revision a Txn, leases and elections, and faults on demand. Deterministic under
 * a simulated clock. Any number of clients share one `SharedTally`.
 */
export class MemoryTallyStore
  implements TallyStore, Election, TallyMaintenance, CharterProposals, SignatureExchange
{
  readonly #shared: SharedTally;
  readonly #clock: Clock;
  readonly #options: MemoryTallyStoreOptions;
  readonly #over = new AbortController();
  readonly #running = new Set<Promise<unknown>>();
  #crashed = false;

  constructor(
    shared: SharedTally,
    dependencies: { readonly clock: Clock },
    options: MemoryTallyStoreOptions = {},
  ) {
    this.#shared = shared;
    this.#clock = dependencies.clock;
    this.#options = options;
  }

  async start(options: AbortOptions = {}): Promise<void> {
    await this.#call("start", options, () => undefined);
  }

  async stop(): Promise<void> {
    this.#over.abort(new Error("the store is stopping"));
    await Promise.allSettled(this.#running);
  }

  /** Ends this client as a crash would: nothing is revoked, every call fails, its leases run out. */
  crash(): void {
    this.#crashed = true;
    this.#over.abort(new Error("the client has crashed"));
  }

  initCluster(first: Charter, options: AbortOptions = {}): Promise<"created" | "exists"> {
    return this.#call("config", options, () => {
      if (this.#shared.config !== null) return "exists";
      this.#shared.setConfig(first);
      return "created";
    });
  }

  readConfig(options: ReadConfigOptions = {}): Promise<ClusterConfig> {
    return this.#call("config", options, () => configOf(this.#shared, options));
  }

  restoreCharters(known: readonly SignedCharter[], options: AbortOptions = {}): Promise<void> {
    return this.#call("config", options, () => this.#shared.restoreCharters(known));
  }

  advanceCharter(
    next: SignedCharter,
    epochVersion: bigint,
    options: AbortOptions = {},
  ): Promise<"changed" | "conflict"> {
    return this.#call("config", options, () => advanceCharter(this.#shared, next, epochVersion));
  }

  propose(charter: Charter, options: ProposeOptions = {}): Promise<void> {
    return this.#call("config", options, () => propose(this.#shared, charter, options));
  }

  approve(
    fingerprint: Bytes32,
    signer: EvmAddress,
    signature: Signature,
    options: AbortOptions = {},
  ): Promise<void> {
    return this.#call("config", options, () =>
      approve(this.#shared, fingerprint, signer, signature),
    );
  }

  readProposals(options: AbortOptions = {}): Promise<readonly CharterProposal[]> {
    return this.#call("config", options, () => proposalsOf(this.#shared));
  }

  ask(batch: Batch, options: AbortOptions = {}): Promise<void> {
    return this.#call("signing", options, () => ask(this.#shared, batch));
  }

  answer(
    batchId: Bytes32,
    signer: EvmAddress,
    signature: Signature,
    options: AbortOptions = {},
  ): Promise<void> {
    return this.#call("signing", options, () => answer(this.#shared, batchId, signer, signature));
  }

  asked(options: AbortOptions = {}): Promise<readonly AskedBatch[]> {
    return this.#call("signing", options, () => askedOf(this.#shared));
  }

  withdraw(batchIds: readonly Bytes32[], options: AbortOptions = {}): Promise<void> {
    return this.#call("signing", options, () => withdraw(this.#shared, batchIds));
  }

  read(txId: TxId, options: AbortOptions = {}): Promise<VersionedSnapshot> {
    return this.#call("read", options, () => snapshotOf(this.#shared, txId));
  }

  commit(
    commits: readonly TxCommit[],
    epochVersion: bigint,
    options: AbortOptions = {},
  ): Promise<readonly CommitOutcome[]> {
    const distinct = new Set(commits.map(({ writes }) => writes.txId));
    assert(distinct.size === commits.length, "the transactions of one call differ");
    return this.#call("commit", options, () =>
      commitAll(this.#shared, this.#options.forgets, commits, epochVersion),
    );
  }

  recordViolation(entry: StandaloneViolation, options: AbortOptions = {}): Promise<boolean> {
    return this.#call("violation", options, () => recordViolation(this.#shared, entry));
  }

  restoreBan(
    entry: StandaloneViolation,
    version: bigint,
    options: AbortOptions = {},
  ): Promise<boolean> {
    return this.#call("bans", options, () => restoreBan(this.#shared, entry, version));
  }

  readBans(options: AbortOptions = {}): ReturnType<TallyStore["readBans"]> {
    return this.#call("bans", options, () => {
      const { revision, bans } = this.#shared;
      return {
        revision,
        bans: new Map([...bans].map(([peerId, { ban }]) => [peerId, ban])),
        versions: new Map([...bans].map(([peerId, { version }]) => [peerId, version])),
      };
    });
  }

  recordReceipts(receipts: readonly Receipt[], options: AbortOptions = {}): Promise<void> {
    return this.#call("receipts", options, () => recordReceipts(this.#shared, receipts));
  }

  readReceipts(limit: number, options: AbortOptions = {}): Promise<readonly Receipt[]> {
    return this.#call("receipts", options, () => newestReceipts(this.#shared, limit));
  }

  listViolations(
    page: { readonly after: string | null; readonly limit: number },
    options: AbortOptions = {},
  ): Promise<ViolationsPage> {
    return this.#call("violation", options, () => pageOfViolations(this.#shared, page));
  }

  listTransactions(
    { after, limit }: { readonly after: TxId | null; readonly limit: number },
    options: AbortOptions = {},
  ): Promise<readonly OpenTransaction[]> {
    return this.#call("list", options, () => {
      const all = [...this.#shared.transactions].sort(([a, x], [b, y]) =>
        x.created === y.created ? (a < b ? -1 : 1) : x.created < y.created ? -1 : 1,
      );
      const from = after === null ? 0 : all.findIndex(([txId]) => txId === after) + 1;
      // Cut after what is not listed is left out: a page of nothing else would look like the end.
      return all
        .slice(from)
        .flatMap(([txId, { status, record }]) =>
          record === null ? [] : [{ txId, status, record }],
        )
        .slice(0, limit);
    });
  }

  readPresence(options: AbortOptions = {}): Promise<readonly Presence[]> {
    return this.#call("presence", options, () =>
      [...this.#shared.presences.values()].map(({ presence }) => presence),
    );
  }

  readViolations(txId: TxId, options: AbortOptions = {}): Promise<readonly OpenViolation[]> {
    return this.#call("violation", options, () => violationsOf(this.#shared, txId));
  }

  readVotesOf(nodeId: NodeId, txIds: readonly TxId[], options: AbortOptions = {}) {
    return this.#call("list", options, () =>
      txIds.flatMap((txId) => snapshotOf(this.#shared, txId).snapshot.votes.get(nodeId) ?? []),
    );
  }

  purge(
    requests: readonly PurgeRequest[],
    options: AbortOptions = {},
  ): Promise<readonly PurgeOutcome[]> {
    return this.#call("purge", options, () => purgeAll(this.#shared, requests));
  }

  drop(txId: TxId, version: bigint, options: AbortOptions = {}): Promise<boolean> {
    return this.#call("purge", options, () => dropOne(this.#shared, txId, version));
  }

  countTransactions(options: AbortOptions = {}): Promise<number> {
    return this.#call("list", options, () => this.#shared.transactions.size);
  }

  storage(options: AbortOptions = {}): Promise<TallyStorage> {
    return this.#call("storage", options, () => this.#shared.storage);
  }

  compact(revision: bigint, options: AbortOptions = {}): Promise<boolean> {
    return this.#call("storage", options, () => {
      if (revision <= this.#shared.compacted) return false;
      this.#shared.compact(revision);
      return true;
    });
  }

  defragment(options: AbortOptions = {}): Promise<void> {
    return this.#call("storage", options, () => {
      const { storage } = this.#shared;
      this.#shared.storage = { ...storage, dbSizeBytes: storage.dbSizeInUseBytes };
    });
  }

  disarm(options: AbortOptions = {}): Promise<number> {
    return this.#call("storage", options, () => {
      const { storage } = this.#shared;
      this.#shared.storage = { ...storage, alarms: [] };
      return storage.alarms.length;
    });
  }

  revision(options: AbortOptions = {}): Promise<bigint> {
    return this.#call("revision", options, () => this.#shared.revision);
  }

  lineage(options: AbortOptions = {}): Promise<{ readonly id: string; readonly revision: bigint }> {
    return this.#call("revision", options, () => ({
      id: this.#shared.lineage,
      revision: this.#shared.revision,
    }));
  }

  async watch(
    after: bigint,
    onChanges: (set: ChangeSet) => void | Promise<void>,
    options: AbortOptions,
  ): Promise<void> {
    const signal = this.#untilOver(options);
    await this.#track(this.#watch(after, onChanges, signal));
  }

  async #watch(
    after: bigint,
    onChanges: (set: ChangeSet) => void | Promise<void>,
    signal: AbortSignal,
  ): Promise<void> {
    let last = after;
    if (after > this.#shared.revision)
      throw new StoreError("CORRUPT", `history ends before ${after}: a snapshot was restored`, {
        retryable: false,
      });
    while (!signal.aborted) {
      const set = this.#shared.changesAfter(last);
      if (set === null) {
        await this.#shared.nextPublication(signal);
        continue;
      }
      const delayMs = this.#faultOf("watch").delayMs ?? 0;
      // An abort ends the sleep early, and then the loop.
      if (delayMs > 0) await this.#clock.sleep(delayMs, { signal }).catch(() => {});
      if (signal.aborted) return;
      await onChanges(set);
      last = set.revision;
    }
  }

  async announce(presence: Presence, ttlSeconds: number, options: AbortOptions): Promise<void> {
    await this.#track(this.#announce(presence, ttlSeconds, this.#untilOver(options)));
  }

  async #announce(presence: Presence, ttlSeconds: number, signal: AbortSignal): Promise<void> {
    const shared = this.#shared;
    const { peerId } = presence;
    while (!signal.aborted) {
      const leaseId = shared.grantLease(ttlSeconds);
      shared.onLeaseEnd(leaseId, () => {
        if (shared.presences.get(peerId)?.leaseId !== leaseId) return;
        shared.presences.delete(peerId);
        shared.publish([{ kind: "presence", peerId, presence: null }]);
      });
      shared.presences.set(peerId, { presence, leaseId });
      shared.publish([{ kind: "presence", peerId, presence }]);
      await this.#keepLease(leaseId, ttlSeconds, signal);
      if (!this.#crashed) shared.endLease(leaseId);
    }
  }

  async campaign<T>(
    name: string,
    candidate: string,
    ttlSeconds: number,
    lead: (lost: AbortSignal) => Promise<T>,
    options: AbortOptions = {},
  ): Promise<T> {
    const signal = this.#untilOver(options);
    return await this.#track(this.#campaign({ name, candidate, ttlSeconds, signal }, lead));
  }

  async #campaign<T>(
    {
      name,
      candidate,
      ttlSeconds,
      signal,
    }: {
      readonly name: string;
      readonly candidate: string;
      readonly ttlSeconds: number;
      readonly signal: AbortSignal;
    },
    lead: (lost: AbortSignal) => Promise<T>,
  ): Promise<T> {
    const shared = this.#shared;
    for (;;) {
      signal.throwIfAborted();
      const leaseId = shared.grantLease(ttlSeconds);
      const queue = shared.queues.get(name) ?? [];
      shared.queues.set(name, queue);
      queue.push({ candidate, leaseId });
      const lost = new AbortController();
      const over = new AbortController();
      shared.onLeaseEnd(leaseId, () => {
        queue.splice(
          queue.findIndex((entry) => entry.leaseId === leaseId),
          1,
        );
        shared.publish([]);
      });
      const kept = this.#keepLease(
        leaseId,
        ttlSeconds,
        AbortSignal.any([over.signal, this.#over.signal]),
      ).finally(() => lost.abort(new Error("the lease was lost")));
      try {
        const either = AbortSignal.any([signal, lost.signal]);
        while (!either.aborted && queue[0]?.leaseId !== leaseId)
          await shared.nextPublication(either);
        signal.throwIfAborted();
        if (!lost.signal.aborted) return await lead(lost.signal);
      } finally {
        over.abort();
        await kept;
        if (!this.#crashed) shared.endLease(leaseId);
      }
    }
  }

  leader(name: string, options: AbortOptions = {}): Promise<string | null> {
    return this.#call(
      "election",
      options,
      () => this.#shared.queues.get(name)?.[0]?.candidate ?? null,
    );
  }

  /** Resolves when the lease is lost or the signal aborts. */
  async #keepLease(leaseId: number, ttlSeconds: number, signal: AbortSignal): Promise<void> {
    const ended = new AbortController();
    this.#shared.onLeaseEnd(leaseId, () => ended.abort());
    const either = AbortSignal.any([signal, ended.signal]);
    while (!either.aborted) {
      await this.#clock.sleep((ttlSeconds * 1_000) / 3, { signal: either }).catch(() => {});
      if (either.aborted) return;
      const { failBefore = false } = this.#faultOf("lease");
      if (!failBefore) this.#shared.renewLease(leaseId);
    }
  }

  /** Carries out one call with its fault. The effect itself is synchronous, and so atomic. */
  async #call<T>(operation: TallyOperation, { signal }: AbortOptions, effect: () => T): Promise<T> {
    signal?.throwIfAborted();
    const fault = this.#faultOf(operation);
    if (fault.delayMs !== undefined) await this.#clock.sleep(fault.delayMs, { signal });
    // Even without a delay a call is never done before the caller has gone on.
    else await Promise.resolve();
    signal?.throwIfAborted();
    if (this.#over.signal.aborted)
      throw new StoreError("REFUSED", "the memory store has been stopped", { retryable: false });
    if (fault.failBefore === true)
      throw new StoreError("UNAVAILABLE", `${operation} failed by order`, { retryable: true });
    const result = effect();
    if (fault.loseReply === true)
      throw new StoreError("TIMEOUT", `${operation} lost its reply by order`, { retryable: true });
    return result;
  }

  #faultOf(operation: TallyOperation): TallyFault {
    const client = this.#options.name ?? "client";
    return this.#options.fault?.({ client, operation }) ?? {};
  }

  #untilOver({ signal }: AbortOptions): AbortSignal {
    return signal === undefined ? this.#over.signal : AbortSignal.any([signal, this.#over.signal]);
  }

  async #track<T>(task: Promise<T>): Promise<T> {
    this.#running.add(task);
    try {
      return await task;
    } finally {
      this.#running.delete(task);
    }
  }
}
