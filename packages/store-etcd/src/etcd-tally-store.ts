import {
  assert,
  type Batch,
  type Bytes32,
  type Charter,
  type ClusterId,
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
  type Logger,
  type MetricsFactory,
  type OpenTransaction,
  type Presence,
  type ProposeOptions,
  type PurgeOutcome,
  type PurgeRequest,
  type ReadConfigOptions,
  type ServerSecurity,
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
import type { IResponseHeader } from "etcd3";
import { announcePresence } from "./presence/announce.ts";
import { answerOnce, askOnce, readAsked, withdrawAll } from "./tally/batches.ts";
import { changeOf } from "./tally/changes.ts";
import {
  advanceCharterOnce,
  initRequest,
  readClusterConfig,
  restoreAll,
} from "./tally/cluster-config.ts";
import { commitAll, readTransaction } from "./tally/commit.ts";
import { campaign, type ElectionDependencies, leaderOf } from "./presence/election.ts";
import { type CallOptions, EtcdHosts } from "./client/etcd-hosts.ts";
import { etcdMetrics } from "./client/etcd-metrics.ts";
import { keysOf } from "./layout/keys.ts";
import { readPresences, readVotesOf, TransactionList } from "./tally/listing.ts";
import {
  compactBefore,
  countStatuses,
  defragmentAll,
  disarmAll,
  readStorage,
} from "./admin/maintenance.ts";
import { keyBytes } from "./client/ops.ts";
import { approveOnce, proposeOnce, readProposalList } from "./tally/proposals.ts";
import { dropOne, purgeAll } from "./tally/purge.ts";
import { ReceiptShelf } from "./tally/receipts.ts";
import type { Reading } from "./layout/snapshot.ts";
import { storeErrorOf } from "./client/store-error.ts";
import {
  readBanList,
  readViolationsOf,
  readViolationsPage,
  recordViolationOnce,
  restoreBanOnce,
} from "./tally/violations.ts";
import { type LineagePin, watchRevisions } from "./client/watch.ts";

export interface EtcdTallyStoreOptions {
  /** Client URLs of the members, in any usual spelling; a user in them is used. */
  readonly hosts: readonly string[];
  readonly clusterId: ClusterId;
  /** How long one call may take, in ms, before it rejects with TIMEOUT. */
  readonly requestTimeoutMs: number;
  /** How long `start` looks for a member that answers, in ms. */
  readonly dialTimeoutMs: number;
  /** The members' `--quota-backend-bytes`, which etcd tells nobody; purging early goes by it. */
  readonly quotaBytes?: number | undefined;
  readonly security?: ServerSecurity | undefined;
}

export interface EtcdTallyStoreDependencies {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics?: MetricsFactory;
}

export type EtcdTallyStore = TallyStore &
  Election &
  TallyMaintenance &
  CharterProposals &
  SignatureExchange;

const REDIAL_MS = 100;

/**
 * The tally in etcd, behind the ports `TallyStore` and `Election`.
 * Nothing is retried that may have had an effect: an unknown outcome is a retryable
 * StoreError. Reads are asked of each other member once when one can't be reached.
 * @see spec §7.1
 */
export function createEtcdTallyStore(
  options: EtcdTallyStoreOptions,
  dependencies: EtcdTallyStoreDependencies,
): EtcdTallyStore {
  return new EtcdStore(options, dependencies);
}

class EtcdStore implements EtcdTallyStore {
  readonly #options: EtcdTallyStoreOptions;
  readonly #clock: Clock;
  readonly #hosts: EtcdHosts;
  readonly #reading: Reading;
  readonly #list: TransactionList;
  readonly #receipts: ReceiptShelf;
  readonly #election: ElectionDependencies;
  readonly #lineage: LineagePin = { id: null };
  readonly #stopping = new AbortController();
  /** Watches, announcements and campaigns that `stop` has to see end. */
  readonly #running = new Set<Promise<unknown>>();

  constructor(
    options: EtcdTallyStoreOptions,
    { clock, logger, metrics }: EtcdTallyStoreDependencies,
  ) {
    this.#options = options;
    this.#clock = clock;
    const durations = metrics === undefined ? null : etcdMetrics(metrics).durations;
    this.#hosts = new EtcdHosts(options, { clock, logger, durations });
    const keys = keysOf(options.clusterId);
    this.#reading = { clusterId: options.clusterId, keys, logger };
    this.#list = new TransactionList(this.#hosts, this.#reading);
    this.#receipts = new ReceiptShelf(this.#hosts, this.#reading, clock);
    const { requestTimeoutMs } = options;
    this.#election = { hosts: this.#hosts, keys, clock, logger, requestTimeoutMs };
  }

  /** Resolves once a member with a quorum behind it answers; rejects after `dialTimeoutMs` and names the hosts. */
  async start({ signal }: AbortOptions = {}): Promise<void> {
    this.#assertRunning();
    const { dialTimeoutMs, requestTimeoutMs } = this.#options;
    const untilMs = this.#clock.monotonicMs() + dialTimeoutMs;
    let reason: StoreError | null = null;
    for (;;) {
      const leftMs = untilMs - this.#clock.monotonicMs();
      try {
        await this.#readRevision({ signal, timeoutMs: Math.min(leftMs, requestTimeoutMs) });
        return;
      } catch (error) {
        signal?.throwIfAborted();
        const failure = storeErrorOf(error, "status");
        if (!failure.retryable) throw failure;
        // The last attempt has little time, and says no more than that.
        if (reason === null || failure.code !== "TIMEOUT") reason = failure;
        if (this.#clock.monotonicMs() + REDIAL_MS >= untilMs)
          throw new StoreError(
            "UNAVAILABLE",
            `no etcd answers at ${this.#hosts.urls.join(", ")} within ${dialTimeoutMs} ms: ${reason.message}`,
            { retryable: true, cause: reason },
          );
      }
      await this.#clock.sleep(REDIAL_MS, { signal });
    }
  }

  async stop(): Promise<void> {
    if (this.#stopping.signal.aborted) return;
    this.#stopping.abort(new Error("the store is stopping"));
    await Promise.allSettled(this.#running);
    this.#hosts.close();
  }

  async initCluster(first: Charter, options: AbortOptions = {}): Promise<"created" | "exists"> {
    this.#assertRunning();
    assert(first.clusterId === this.#options.clusterId, "the charter is this cluster's");
    const request = initRequest(this.#reading.keys, first);
    const response = await this.#hosts.once(
      "config",
      (client, call) => client.kv.txn(request, call),
      options,
    );
    return response.succeeded ? "created" : "exists";
  }

  async readConfig(options: ReadConfigOptions = {}): Promise<ClusterConfig> {
    this.#assertRunning();
    return await readClusterConfig(this.#hosts, this.#reading, options);
  }

  async restoreCharters(
    known: readonly SignedCharter[],
    options: AbortOptions = {},
  ): Promise<void> {
    this.#assertRunning();
    await restoreAll(this.#hosts, this.#reading, known, options);
  }

  async advanceCharter(
    next: SignedCharter,
    epochVersion: bigint,
    options: AbortOptions = {},
  ): Promise<"changed" | "conflict"> {
    this.#assertRunning();
    assert(next.charter.clusterId === this.#options.clusterId, "the charter is this cluster's");
    return await advanceCharterOnce(this.#hosts, this.#reading, next, epochVersion, options);
  }

  async propose(charter: Charter, options: ProposeOptions = {}): Promise<void> {
    this.#assertRunning();
    assert(charter.clusterId === this.#options.clusterId, "the charter is this cluster's");
    await proposeOnce(this.#hosts, this.#reading, charter, options);
  }

  async approve(
    fingerprint: Bytes32,
    signer: EvmAddress,
    signature: Signature,
    options: AbortOptions = {},
  ): Promise<void> {
    this.#assertRunning();
    const place = { fingerprint, signer };
    await approveOnce(this.#hosts, this.#reading, place, signature, options);
  }

  async readProposals(options: AbortOptions = {}): Promise<readonly CharterProposal[]> {
    this.#assertRunning();
    return await readProposalList(this.#hosts, this.#reading, options);
  }

  async ask(batch: Batch, options: AbortOptions = {}): Promise<void> {
    this.#assertRunning();
    await askOnce(this.#hosts, this.#reading, batch, options);
  }

  async answer(
    batchId: Bytes32,
    signer: EvmAddress,
    signature: Signature,
    options: AbortOptions = {},
  ): Promise<void> {
    this.#assertRunning();
    await answerOnce(this.#hosts, this.#reading, { batchId, signer }, signature, options);
  }

  async asked(options: AbortOptions = {}): Promise<readonly AskedBatch[]> {
    this.#assertRunning();
    return await readAsked(this.#hosts, this.#reading, options);
  }

  async withdraw(batchIds: readonly Bytes32[], options: AbortOptions = {}): Promise<void> {
    this.#assertRunning();
    await withdrawAll(this.#hosts, this.#reading, batchIds, options);
  }

  async read(txId: TxId, options: AbortOptions = {}): Promise<VersionedSnapshot> {
    this.#assertRunning();
    return (await readTransaction(this.#hosts, this.#reading, txId, [], options)).fresh;
  }

  async commit(
    commits: readonly TxCommit[],
    epochVersion: bigint,
    options: AbortOptions = {},
  ): Promise<readonly CommitOutcome[]> {
    this.#assertRunning();
    return await commitAll(this.#hosts, this.#reading, commits, epochVersion, options);
  }

  async recordViolation(entry: StandaloneViolation, options: AbortOptions = {}): Promise<boolean> {
    this.#assertRunning();
    return await recordViolationOnce(this.#hosts, this.#reading, entry, options);
  }

  async restoreBan(
    entry: StandaloneViolation,
    version: bigint,
    options: AbortOptions = {},
  ): Promise<boolean> {
    this.#assertRunning();
    return await restoreBanOnce(this.#hosts, this.#reading, entry, version, options);
  }

  async recordReceipts(receipts: readonly Receipt[], options: AbortOptions = {}): Promise<void> {
    this.#assertRunning();
    await this.#receipts.record(receipts, options);
  }

  async readReceipts(limit: number, options: AbortOptions = {}): Promise<readonly Receipt[]> {
    this.#assertRunning();
    return await this.#receipts.newest(limit, options);
  }

  async listViolations(
    page: { readonly after: string | null; readonly limit: number },
    options: AbortOptions = {},
  ): Promise<ViolationsPage> {
    this.#assertRunning();
    return await readViolationsPage(this.#hosts, this.#reading, page, options);
  }

  async readBans(options: AbortOptions = {}): ReturnType<TallyStore["readBans"]> {
    this.#assertRunning();
    return await readBanList(this.#hosts, this.#reading, options);
  }

  async readVotesOf(nodeId: NodeId, txIds: readonly TxId[], options: AbortOptions = {}) {
    this.#assertRunning();
    return await readVotesOf(this.#hosts, this.#reading, { nodeId, txIds }, options);
  }

  async listTransactions(
    page: { readonly after: TxId | null; readonly limit: number },
    options: AbortOptions = {},
  ): Promise<readonly OpenTransaction[]> {
    this.#assertRunning();
    return await this.#list.page(page, options);
  }

  async readPresence(options: AbortOptions = {}): Promise<readonly Presence[]> {
    this.#assertRunning();
    return await readPresences(this.#hosts, this.#reading, options);
  }

  async readViolations(
    txId: TxId,
    options: AbortOptions = {},
  ): Promise<readonly StandaloneViolation["violation"][]> {
    this.#assertRunning();
    return await readViolationsOf(this.#hosts, this.#reading, txId, options);
  }

  async drop(txId: TxId, version: bigint, options: AbortOptions = {}): Promise<boolean> {
    this.#assertRunning();
    return await dropOne(this.#hosts, this.#reading, { txId, version }, options);
  }

  async purge(
    requests: readonly PurgeRequest[],
    options: AbortOptions = {},
  ): Promise<readonly PurgeOutcome[]> {
    this.#assertRunning();
    return await purgeAll(this.#hosts, this.#reading, requests, options);
  }

  async countTransactions(options: AbortOptions = {}): Promise<number> {
    this.#assertRunning();
    return await countStatuses(this.#hosts, this.#reading, options);
  }

  async storage(options: AbortOptions = {}): Promise<TallyStorage> {
    this.#assertRunning();
    return await readStorage(this.#hosts, this.#options.quotaBytes ?? null, options);
  }

  async compact(revision: bigint, options: AbortOptions = {}): Promise<boolean> {
    this.#assertRunning();
    return await compactBefore(this.#hosts, revision, options);
  }

  async defragment(options: AbortOptions = {}): Promise<void> {
    this.#assertRunning();
    await defragmentAll(this.#hosts, options);
  }

  async disarm(options: AbortOptions = {}): Promise<number> {
    this.#assertRunning();
    return await disarmAll(this.#hosts, options);
  }

  async revision(options: AbortOptions = {}): Promise<bigint> {
    this.#assertRunning();
    return await this.#readRevision(options);
  }

  async lineage(
    options: AbortOptions = {},
  ): Promise<{ readonly id: string; readonly revision: bigint }> {
    this.#assertRunning();
    const { cluster_id, revision } = await this.#readHeader(options);
    return { id: cluster_id, revision: BigInt(revision) };
  }

  async watch(
    after: bigint,
    onChanges: (set: ChangeSet) => void | Promise<void>,
    options: AbortOptions,
  ): Promise<void> {
    this.#assertRunning();
    const { keys } = this.#reading;
    const signal = this.#untilStopped(options);
    const watching = watchRevisions(
      { target: keys.root, after, signal },
      { ...this.#election, lineage: this.#lineage },
      async ({ revision, events }) => {
        const changes = events
          .map((event) => changeOf(keys, event))
          .filter((change) => change !== null)
          // A change of the charter writes many keys and is one change.
          .filter(({ kind }, at, all) => kind !== "config" || all[at - 1]?.kind !== "config");
        await onChanges({ revision, changes });
        return "go on";
      },
    );
    await this.#track(watching);
  }

  async announce(presence: Presence, ttlSeconds: number, options: AbortOptions): Promise<void> {
    this.#assertRunning();
    const signal = this.#untilStopped(options);
    await this.#track(announcePresence(this.#election, presence, ttlSeconds, signal));
  }

  async campaign<T>(
    name: string,
    candidate: string,
    ttlSeconds: number,
    lead: (lost: AbortSignal) => Promise<T>,
    options: AbortOptions = {},
  ): Promise<T> {
    this.#assertRunning();
    const signal = this.#untilStopped(options);
    return await this.#track(
      campaign(
        this.#election,
        { name, candidate, ttlSeconds, signal, stopping: this.#stopping.signal },
        lead,
      ),
    );
  }

  async leader(name: string, { signal }: AbortOptions = {}): Promise<string | null> {
    this.#assertRunning();
    return await leaderOf(this.#election, name, signal);
  }

  async #readRevision(options: CallOptions): Promise<bigint> {
    return BigInt((await this.#readHeader(options)).revision);
  }

  async #readHeader(options: CallOptions): Promise<IResponseHeader> {
    const key = keyBytes(this.#reading.keys.epoch);
    const response = await this.#hosts.idempotent(
      "revision",
      (client, call) => client.kv.range({ key, count_only: true }, call),
      options,
    );
    return response.header;
  }

  #untilStopped({ signal }: AbortOptions): AbortSignal {
    const stopping = this.#stopping.signal;
    return signal === undefined ? stopping : AbortSignal.any([signal, stopping]);
  }

  async #track<T>(task: Promise<T>): Promise<T> {
    this.#running.add(task);
    try {
      return await task;
    } finally {
      this.#running.delete(task);
    }
  }

  #assertRunning(): void {
    if (this.#stopping.signal.aborted)
      throw new StoreError("REFUSED", "the etcd store has been stopped", { retryable: false });
  }
}
