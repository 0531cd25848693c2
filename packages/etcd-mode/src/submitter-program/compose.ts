import { randomUUID } from "node:crypto";
import { hostname } from "node:os";
import { problemsOfChecks, SUBMITTER_API } from "@quorate/api";
import type {
  AbortOptions,
  AuditLog,
  Chain,
  ChainSigner,
  CharterProposals,
  SignatureExchange,
  SubmissionStore,
  TallyStore,
} from "@quorate/core/ports";
import { Problems, Tasks } from "@quorate/core/runtime";
import { dashboardAssets } from "@quorate/dashboard";
import { historyStallGauge, TrustedCharters } from "@quorate/engine";
import {
  countRpcCalls,
  createAnchorReader,
  createAnchorSender,
  createEvmChain,
  hasRpcHeaders,
  openSigner,
  readKeyFile,
  recorderAddressOf,
  recoverSigner,
  requireHeadersFile,
  slowsWhenIdle,
  stallGauges,
  StallMonitor,
} from "@quorate/evm";
import { ledgerReader, serveLedger, serveNoLedger } from "@quorate/ledger/io";
import { verifyEd25519 } from "@quorate/platform/crypto";
import { addStaticPage, createOpsServer } from "@quorate/platform/http";
import {
  type App,
  createCharterFile,
  readSeed,
  refuseExposures,
  StartUp,
  type SubmitterSettings,
  weiOfGwei,
} from "@quorate/platform/settings";
import {
  createLogger,
  createMetrics,
  createTracing,
  systemClock,
  tokenMetrics,
  watchStorageGrowth,
} from "@quorate/platform/telemetry";
import { createViolationHistory } from "../postgres-store/audit/violation-history.ts";
import { createAuditLog } from "../postgres-store/audit-log.ts";
import { lastBackupSeconds } from "../postgres-store/backup/backup-log.ts";
import { databaseBytes } from "../postgres-store/database-size.ts";
import { migrate } from "../postgres-store/migrate.ts";
import { postgresMetrics } from "../postgres-store/postgres-metrics.ts";
import { createHistoryPruning } from "../postgres-store/pruning.ts";
import { createSubmissionStore } from "../postgres-store/submission-store.ts";
import type { CollectorDependencies } from "../submitter/history/garbage-collector.ts";
import { SubmitterGauges } from "../submitter/submitter-gauges.ts";
import { type SubmitterDependencies, SubmitterService } from "../submitter/submitter-service.ts";
import { addSubmitterRoutes } from "./api.ts";
import { certificateChecks } from "./certificate-checks.ts";
import { composeAccess } from "./compose-access.ts";
import {
  composeCollector,
  composeLedger,
  composeLedgerServer,
  composeRetirer,
  retentionOf,
} from "./compose-history.ts";
import { composeStores, connectionsOf } from "./compose-stores.ts";
import { formerTrusteesJob } from "./former-trustees.ts";
import { refuseOlderSubmitters } from "./older-submitters.ts";
import { pruningJobs } from "./prune-history.ts";
import { HistoryThread } from "./thread/history-thread.ts";
import { mainMethods } from "./thread/main-methods.ts";
import type { PoolCounts } from "./thread/protocol.ts";
import { SharedMetrics } from "./thread/shared-metrics.ts";

/** The ports through which a submitter has side effects. */
export interface SubmitterPorts {
  readonly store: TallyStore & SignatureExchange & CharterProposals;
  readonly submissions: SubmissionStore;
  readonly audit: AuditLog;
  readonly chain: Chain;
  readonly signer: ChainSigner;
  readonly ledger?: SubmitterDependencies["ledger"];
  /**
   * The etcd store for the garbage collector. It is a separate port so that it can be decorated
   * separately from `store`.
   */
  readonly collectorStore: CollectorDependencies["store"];
  /**
   * The submission store for the HTTP API. It is a separate port so that it can be decorated
   * separately from `submissions`.
   */
  readonly apiSubmissions: SubmissionStore;
}

/**
 * Batching of the etcd writes that lock in (claim) results: decided results are collected for
 * `windowMs`, and `batchMax` of them fill the four etcd Txns that are sent concurrently.
 */
const CLAIMS = { windowMs: 10, batchMax: 400 };

/** The history thread's share of the connections to PostgreSQL. */
const HISTORY_SHARE = 0.4;
/** With fewer connections the threads can't each have enough, so history stays in the main thread. */
const THREADED_CONNECTIONS_MIN = 5;

/**
 * Builds a submitter from its settings. It runs in the calling thread, and nothing is opened before
 * `start`.
 * @param wrap decorates the ports
 * @throws KeyError, SettingFileError
 */
export function composeSubmitter(
  settings: SubmitterSettings,
  version: string,
  wrap = (ports: SubmitterPorts): SubmitterPorts => ports,
): Promise<App> {
  return compose(settings, version, wrap, null);
}

/**
 * Builds a submitter whose history runs in a worker thread, if `historyThread` is set.
 * @param program the file that the thread runs
 */
export function composeThreadedSubmitter(
  settings: SubmitterSettings,
  version: string,
  program: string,
): Promise<App> {
  const hasRoom = connectionsOf(settings) >= THREADED_CONNECTIONS_MIN;
  const isThreaded = settings.historyThread === true && hasRoom;
  return compose(settings, version, (ports) => ports, isThreaded ? program : null);
}

/** @param program the file that the history thread runs, or null for no such thread */
async function compose(
  settings: SubmitterSettings,
  version: string,
  wrap: (ports: SubmitterPorts) => SubmitterPorts,
  program: string | null,
): Promise<App> {
  const { clusterId, api, leaseTtlSeconds } = settings;
  const clock = systemClock();
  const logger = createLogger({ ...settings.log, base: { clusterId } });
  const registry = createMetrics();
  const metrics = new SharedMetrics(registry);
  const problems = new Problems({ clock, logger });
  const shared = { clock, logger, metrics, problems };
  requireHeadersFile(settings, shared);
  refuseExposures(settings, hasRpcHeaders);
  countRpcCalls({ chain: settings.chain }, shared);
  const self = { clusterId, version };
  const candidate = `${hostname()}/${process.pid}/${randomUUID()}`;
  const tracing = createTracing({
    ...settings.tracing,
    ...self,
    ...shared,
    serviceName: "quorate-submitter",
    instanceId: candidate,
  });
  const { signer, check: checkSigner } = await openSigner(settings.signer, shared);
  const connections = connectionsOf(settings);
  const ofThread = program === null ? 0 : Math.floor(HISTORY_SHARE * connections);
  const poolShare = { thread: "main", connections: connections - ofThread } as const;
  const { store, pool, postgres, schema } = composeStores(settings, poolShare, shared);
  const submissions = createSubmissionStore(pool);
  const { finality, factoryAddress, leastTipGwei = 0, pollMs: headPollIntervalMs } = settings.chain;
  const feePolicy = { minPriorityFeeWei: weiOfGwei(leastTipGwei) };
  const chain = createEvmChain(
    { ...settings.chain, clusterId, headPollIntervalMs, feePolicy },
    shared,
  );
  const { feeCapGwei, batchMax, batchWindowMs, ...sender } = settings.sender;
  const feeCapWei = weiOfGwei(feeCapGwei);
  const audit = createAuditLog(pool);
  const { keyFile, anchorKeyFile } = settings.ledger;
  const privateKey = anchorKeyFile && readKeyFile(anchorKeyFile, "anchor key file");
  const ledger =
    keyFile === undefined
      ? undefined
      : {
          seed: readSeed(keyFile),
          anchoring: {
            anchors: createAnchorReader(settings.chain, shared),
            sendAnchor: privateKey
              ? createAnchorSender({ ...settings.chain, privateKey, feeCapWei }, shared)
              : null,
          },
        };
  const writing =
    ledger && program === null
      ? composeLedger(settings, ledger.seed, ledger.anchoring, { store, pool, clock })
      : undefined;
  const bare = { store, submissions, audit, chain, signer, ledger: writing };
  const { collectorStore, apiSubmissions, ...ports } = wrap({
    ...bare,
    collectorStore: store,
    apiSubmissions: submissions,
  });
  const fatal = Promise.withResolvers<unknown>();
  const charters = new TrustedCharters(
    { clusterId, first: settings.charter, finality },
    {
      ...shared,
      ...ports,
      repairs: ports.store,
      addressOf: (first) => recorderAddressOf(first, factoryAddress),
      file: createCharterFile(settings.chartersFile),
      recover: recoverSigner,
    },
  );
  const elected = { ...shared, charters, election: store };
  const retirer = composeRetirer(settings, { store, pool, charters, chain, logger });
  const collecting = { ...elected, store: collectorStore, pool, retirer, audit };
  const collector =
    program === null
      ? composeCollector(settings, candidate, { ...collecting, ledger: writing?.files })
      : undefined;
  const running = { ...shared, onFatal: fatal.resolve };
  const thread =
    program === null
      ? undefined
      : new HistoryThread(
          {
            program,
            setup: {
              settings,
              candidate,
              domain: chain.domain,
              poolShare: { thread: "history", connections: ofThread },
              ledger: ledger ? { seed: ledger.seed, canAnchor: Boolean(privateKey) } : null,
            },
          },
          {
            ...running,
            methods: mainMethods({ ...running, charters, chain, anchoring: ledger?.anchoring }),
            bookmark: () => store.bookmark(),
          },
        );
  // The dashboards ask every submitter for this gauge.
  if (thread === undefined) historyStallGauge(metrics).set({}, 0);
  postgresMetrics(metrics, sumOfPools(pool, thread));
  const service = new SubmitterService(
    {
      clusterId,
      candidate,
      leaseTtlSeconds,
      claims: { ...CLAIMS, ...settings.claims },
      certifier: { batchWindowMs },
      batchMax,
      sender: { ...sender, feeCapWei },
      finality,
    },
    {
      ...elected,
      ...ports,
      recover: recoverSigner,
      ...(collector !== undefined && { collector }),
      history: thread,
      retirer,
      abortRequests: store,
      verify: verifyEd25519,
      tracer: tracing.tracer,
      onFatal: fatal.resolve,
    },
  );
  // The gauges use the undecorated ports, so that a decorator can't distort or delay the
  // monitoring.
  const gauges = new SubmitterGauges(finality, {
    ...shared,
    ...bare,
    lastBackupSeconds: (options) => lastBackupSeconds(pool, options),
    slowsWhenIdle: slowsWhenIdle(settings.chain),
  });
  const sizes = {
    etcd: async (options: AbortOptions) => {
      const { dbSizeInUseBytes, quotaBytes } = await store.storage(options);
      return { usedBytes: dbSizeInUseBytes, capacityBytes: quotaBytes };
    },
    postgres: async (options: AbortOptions) => ({
      usedBytes: await databaseBytes(pool, options),
      capacityBytes: settings.postgres.capacityBytes ?? null,
    }),
  };
  const pruning = createHistoryPruning(pool);
  const violations = createViolationHistory(pool);
  const stalls = new StallMonitor("chain", settings.chain, {
    clock,
    gauges: stallGauges(metrics),
    report: (text) => problems.advise("following the chain", text),
  });
  const tasks = new Tasks({ logger, onFatal: fatal.resolve });
  const startUp = new StartUp(shared);
  const reader =
    writing &&
    ledgerReader({
      ...writing,
      store,
      recent: (path) => service.ledger?.recentTile(path) ?? null,
      onDamage: (error) => service.ledger?.noteDamage(error),
    });
  const access = composeAccess(settings, shared, () =>
    startUp.problem === null ? charters.trusteeNames() : null,
  );
  tokenMetrics(metrics, access.tokens);
  const ledgerServer = reader && composeLedgerServer(settings, reader, access);
  const server = createOpsServer({
    ...access,
    port: api.port,
    metrics: {
      contentType: registry.contentType,
      vitals: () => registry.vitals(),
      text: async () => {
        await thread?.refresh();
        return await registry.text();
      },
    },
    api: SUBMITTER_API,
    version,
    starting: () => startUp.problem,
    startDiagnosis: () => startUp.diagnosis,
    checks: () => service.checks(),
    problems: () =>
      problemsOfChecks("submitter", [
        ...service.checks(),
        ...certificateChecks(access.tls, clock.nowMs()),
      ]),
  });
  server.addRoutes((app) => {
    const sources = {
      submissions: apiSubmissions,
      history: audit,
      violations,
      chain,
      service,
      clock,
      balanceWei: () => gauges.balanceWei,
    };
    const account = { schema, address: signer.address, finality };
    addSubmitterRoutes(app, { ...self, ...sources, ...account, problems: server.problems });
    const served = ledger && (reader ?? thread?.ledger);
    if (served) serveLedger(app, served, api);
    else serveNoLedger(app);
    addStaticPage(app, dashboardAssets());
  });
  return {
    logger,
    fatal: fatal.promise,
    start: async (options = {}) => {
      thread?.spawn();
      await tracing.start();
      // Start the HTTP server first, so that it can report what start-up is waiting for.
      await server.start(options);
      await checkSigner(options);
      // Check the chain before the stores, so that no schema is migrated on the wrong chain or
      // without the contract.
      await startUp.reach(() => chain.start(options), options);
      const beforeMigrating = async (): Promise<void> =>
        refuseOlderSubmitters(await store.readSubmitters(options));
      const onWait = (cause: Error): void => startUp.noteWait(cause);
      const migration = { ...postgres, schema, logger, beforeMigrating, onWait, ...options };
      await startUp.reach(() => migrate(migration), options);
      await ledgerServer?.start(options);
      await thread?.listen(options);
      await startUp.reach(() => service.start(options), options);
      // Poll once now, so that an unfunded account is reported before the first vote.
      await gauges.look(options);
      await thread?.loaded(options);
      startUp.done();
      watchStorageGrowth(sizes, { ...shared, ...tasks.untilStopped });
      tasks.start("gauges", (until) => gauges.run(until));
      tasks.start("comparing heads", (until) => stalls.run(until));
      const removing = formerTrusteesJob(settings, { ...shared, charters });
      tasks.start("former trustees", (until) => removing.run(until));
      for (const job of pruningJobs(retentionOf(settings), { ...shared, pruning }))
        tasks.start("pruning", (until) => job.run(until));
    },
    stop: async (options = {}) => {
      await Promise.all([
        tasks.stop(new Error("the submitter is stopping")),
        service.stop(options),
      ]);
      await Promise.all([server.stop(options), ledgerServer?.stop(options)]);
      await Promise.all([pool.end(), thread?.close()]);
      await tracing.shutdown();
    },
  };
}

/** The connections of both threads, as they are when read. */
function sumOfPools(own: PoolCounts, thread: HistoryThread | undefined): PoolCounts {
  const sum = (count: keyof PoolCounts): number => own[count] + (thread?.pool[count] ?? 0);
  return {
    get totalCount() {
      return sum("totalCount");
    },
    get idleCount() {
      return sum("idleCount");
    },
    get waitingCount() {
      return sum("waitingCount");
    },
  };
}
