import type { ClusterId } from "@quorate/core";
import {
  type AbortOptions,
  type AbortRequests,
  type CharterProposals,
  type CheckpointExchange,
  type Clock,
  type Election,
  type Logger,
  type MemberHealth,
  type MetricsFactory,
  type OpenIndex,
  type PastVotes,
  type SignatureExchange,
  StoreError,
  type TallyContinuity,
  type TallyMaintenance,
  type TallyRetirement,
  type TallyStore,
  type TransactionLists,
} from "@quorate/core/ports";
import { mayRaiseDataVersion, raiseDataVersion } from "./admin/data-version.ts";
import { LoadBalancers } from "./admin/load-balancers.ts";
import { maintenanceOf } from "./admin/maintenance.ts";
import { findMemberFaults } from "./admin/member-faults.ts";
import { findUsableHosts } from "./admin/members.ts";
import { Bookmarks } from "./client/bookmarks.ts";
import {
  type CallOptions,
  EtcdHosts,
  etcdMetrics,
  type HostsOptions,
} from "./client/etcd-hosts.ts";
import { keyBytes } from "./client/ops.ts";
import { refused, storeErrorOf } from "./client/store-error.ts";
import { changesOfEvents, type Etcd } from "./layout/changes.ts";
import { dataKeysOf, keysOf } from "./layout/keys.ts";
import { LostProofs } from "./layout/lost-proofs.ts";
import { announcePresence } from "./presence/announce.ts";
import { campaign, readQueue } from "./presence/election.ts";
import {
  type RunningSubmitter,
  readSubmitters,
  type SubmitterFormats,
} from "./presence/submitters.ts";
import { abortRequestsIn } from "./tally/abort-requests.ts";
import { chartersIn } from "./tally/cluster-config.ts";
import { commitsIn } from "./tally/commit.ts";
import { listsIn } from "./tally/listing.ts";
import { purgesIn } from "./tally/purge.ts";
import { receiptsIn } from "./tally/receipts.ts";
import { retirementIn } from "./tally/retire.ts";
import { signatureWriter } from "./tally/signature-writes.ts";
import { batchesIn, ledgerIn, proposalsIn } from "./tally/signing.ts";
import { violationsIn } from "./tally/violations.ts";
import { type LineagePin, watchRevisions } from "./watch.ts";

export interface EtcdTallyStoreOptions extends HostsOptions {
  readonly clusterId: ClusterId;
  /** How long `start` looks for a member that answers, in ms. */
  readonly dialTimeoutMs: number;
  /**
   * The members' `--quota-backend-bytes`, which etcd's API does not report. Garbage collection uses
   * it to tell when etcd is nearly full.
   */
  readonly quotaBytes?: number | undefined;
  /** The format versions that this process announces when it is a candidate in an election. */
  readonly formats?: SubmitterFormats;
}

/** The etcd operations that a cluster upgrade needs. */
interface Upgrades {
  readSubmitters(options?: AbortOptions): Promise<readonly RunningSubmitter[]>;
  mayRaiseDataVersion(options?: AbortOptions): Promise<boolean>;
  raiseDataVersion(version: number, options?: AbortOptions): Promise<void>;
}

interface UsableHosts {
  /**
   * The entries of `hosts` that answer now and belong to the etcd cluster in use.
   * @throws StoreError if there is none
   */
  usableHosts(options?: AbortOptions): Promise<readonly string[]>;
}

interface SharedBookmarks {
  /**
   * Takes over the bookmark of another client in this process. Call it when that client's watch
   * delivers the revisions, so that this one still recognises a rollback of them.
   */
  adoptBookmark(bookmark: string): void;
}

interface Dependencies {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics?: MetricsFactory;
}

export type EtcdTallyStore = TallyStore &
  AbortRequests &
  Election &
  TallyMaintenance &
  TallyRetirement &
  TransactionLists &
  OpenIndex &
  CharterProposals &
  CheckpointExchange &
  PastVotes &
  Upgrades &
  SignatureExchange;

const REDIAL_MS = 100;

/**
 * The tally in etcd, behind the ports `TallyStore` and `Election`. A write with an unknown outcome
 * is not retried here, but rejects with a retryable StoreError. If a member is unreachable, reads
 * try each other member once.
 */
export function createEtcdTallyStore(
  settings: EtcdTallyStoreOptions,
  { clock, logger, metrics }: Dependencies,
): EtcdTallyStore & MemberHealth & UsableHosts & TallyContinuity & SharedBookmarks {
  const { clusterId, formats } = settings;
  const durations = metrics === undefined ? null : etcdMetrics(metrics);
  const keys = keysOf(clusterId);
  const dataKeys = dataKeysOf(keys);
  const hosts = new EtcdHosts({ ...settings, dataKeys }, { clock, logger, durations });
  const etcd: Etcd = { hosts, clusterId, keys, clock, logger };
  const writeSignature = signatureWriter(etcd);
  const balancers = new LoadBalancers(hosts);
  const lineage: LineagePin = { id: null };
  const bookmarks = new Bookmarks(hosts, keys.beacon);
  const stopping = new AbortController();
  /** Running watches, announcements and campaigns, which `stop` waits for. */
  const running = new Set<Promise<unknown>>();

  const untilStopped = <T>({ signal }: AbortOptions, run: (signal: AbortSignal) => Promise<T>) => {
    const task = run(signal ? AbortSignal.any([signal, stopping.signal]) : stopping.signal);
    running.add(task);
    return task.finally(() => running.delete(task));
  };

  const calls: Omit<EtcdTallyStore, "stop"> & MemberHealth & UsableHosts & TallyContinuity = {
    ...chartersIn(etcd),
    ...proposalsIn(etcd),
    ...commitsIn(etcd),
    ...listsIn(etcd),
    ...violationsIn(etcd),
    ...batchesIn(etcd, writeSignature),
    ...abortRequestsIn(etcd),
    ...ledgerIn(etcd, writeSignature),
    ...purgesIn(etcd),
    ...retirementIn(etcd),
    ...maintenanceOf(etcd, settings.quotaBytes ?? null),
    ...receiptsIn(etcd),
    ...bookmarks.port,
    start: (options = {}) => dial(etcd, settings.dialTimeoutMs, options),
    memberFaults: (options) => findMemberFaults(hosts, balancers, options),
    usableHosts: (options) => findUsableHosts(hosts, settings.hosts, options),
    revision: async (options) => (await readLineage(etcd, options)).revision,
    lineage: (options) => readLineage(etcd, options),
    readSubmitters: (options) => readSubmitters(etcd, options),
    mayRaiseDataVersion: (options) => mayRaiseDataVersion(etcd, options),
    raiseDataVersion: (version, options) => raiseDataVersion(etcd, version, options),
    leader: async (name, options) =>
      (await readQueue(etcd, name, options)).queue[0]?.candidate ?? null,
    announce: (presence, ttlSeconds, options) =>
      untilStopped(options, (signal) => announcePresence(etcd, presence, ttlSeconds, signal)),
    campaign: (name, candidate, ttlSeconds, lead, options = {}) =>
      untilStopped(options, (signal) =>
        campaign(
          etcd,
          { name, candidate, formats, ttlSeconds, signal, stopping: stopping.signal },
          lead,
        ),
      ),
    watch: (after, onChanges, options) => {
      const lostProofs = new LostProofs(keys);
      const request = { target: keys.root, after, lineage, bookmarks };
      return untilStopped(options, (signal) =>
        watchRevisions(etcd, { ...request, signal }, async (next) => {
          bookmarks.note(next.events);
          const changes = changesOfEvents(keys, next.events, options, lostProofs);
          await onChanges({ revision: next.revision, changes });
          return "go on";
        }),
      );
    },
  };

  for (const [name, call] of Object.entries(calls))
    Reflect.set(calls, name, async (...parameters: readonly unknown[]): Promise<unknown> => {
      if (stopping.signal.aborted) throw refused("the etcd store has been stopped");
      return await Reflect.apply(call, undefined, parameters);
    });

  return {
    ...calls,
    adoptBookmark: (bookmark) => bookmarks.adopt(bookmark),
    stop: async () => {
      if (stopping.signal.aborted) return;
      stopping.abort(new Error("the etcd store is stopping"));
      await Promise.allSettled(running);
      hosts.close();
    },
  };
}

async function readLineage({ hosts, keys }: Etcd, options?: CallOptions) {
  const range = { key: keyBytes(keys.epoch), count_only: true };
  const { header } = await hosts.range("revision", range, options);
  return { id: header.cluster_id, revision: BigInt(header.revision) };
}

/**
 * Resolves once an etcd member that has a quorum answers. A permanent error rejects at once. Other
 * errors are retried for `dialTimeoutMs`, which timeouts extend while other members remain to be
 * tried.
 */
async function dial(etcd: Etcd, dialTimeoutMs: number, { signal }: AbortOptions): Promise<void> {
  const { hosts, clock } = etcd;
  let untilMs = clock.monotonicMs() + dialTimeoutMs;
  let otherHosts = hosts.urls.length - 1;
  let reason: StoreError | null = null;
  for (;;) {
    const timeoutMs = Math.min(untilMs - clock.monotonicMs(), hosts.requestTimeoutMs);
    try {
      await readLineage(etcd, { signal, timeoutMs });
      return;
    } catch (error) {
      signal?.throwIfAborted();
      const failure = storeErrorOf(error, "status");
      if (!failure.retryable) throw failure;
      // Extend the deadline, so that an unresponsive member does not use up the time of the members
      // not yet tried.
      if (failure.code === "TIMEOUT" && otherHosts > 0) {
        otherHosts--;
        untilMs += timeoutMs;
      }
      // Keep the earlier, more specific error. The last attempt has little time, and often just
      // times out.
      if (reason === null || failure.code !== "TIMEOUT") reason = failure;
      if (clock.monotonicMs() + REDIAL_MS >= untilMs)
        throw new StoreError(
          "UNAVAILABLE",
          reason.diagnosis === "etcd-stray"
            ? reason.message
            : `no etcd answers at ${hosts.urls.join(", ")} within ${dialTimeoutMs} ms: ${reason.message}`,
          { retryable: true, cause: reason },
        );
    }
    await clock.sleep(REDIAL_MS, { signal });
  }
}
