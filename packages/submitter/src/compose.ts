import { randomUUID } from "node:crypto";
import { hostname } from "node:os";
import { problemsOfChecks, SUBMITTER_API } from "@quorate/api";
import {
  createAnchorReader,
  createAnchorSender,
  createEvmChain,
  openSigner,
  readKeyFile,
  recorderAddressOf,
  recoverSigner,
} from "@quorate/chain-evm";
import {
  countRpcCalls,
  requireHeadersFile,
  stallGauges,
  StallMonitor,
} from "@quorate/chain-evm/internal";
import { DATA_VERSIONS, DEFAULT_RETENTION, RULES_VERSION } from "@quorate/core";
import { createVoteSigner, verifyEd25519 } from "@quorate/crypto-sodium";
import { dashboardAssets } from "@quorate/dashboard";
import {
  type CollectorDependencies,
  GarbageCollector,
  Retirer,
  SubmitterGauges,
  type SubmitterDependencies,
  SubmitterService,
  TrustedCharters,
} from "@quorate/engine";
import { addStaticPage, createOpsServer, tokensOf } from "@quorate/http";
import { addLedgerRoutes, ledgerAt } from "@quorate/ledger-io";
import type {
  AbortOptions,
  AuditLog,
  Chain,
  ChainSigner,
  CharterProposals,
  OpenIndex,
  SignatureExchange,
  SubmissionStore,
  TallyStore,
  TransactionLists,
} from "@quorate/ports";
import type { FullAuditLog, FullChain } from "@quorate/ports/internal";
import { Problems } from "@quorate/runtime";
import { Tasks } from "@quorate/runtime/internal";
import {
  type App,
  createCharterFile,
  readSeed,
  StartUp,
  type SubmitterSettings,
  weiOfGwei,
} from "@quorate/settings";
import { keepingEtcdSize, rotatingSecurityOf } from "@quorate/settings/internal";
import { createEtcdTallyStore } from "@quorate/store-etcd";
import {
  createAuditLog,
  createHistoryPruning,
  createLedgerDatabase,
  createPool,
  createRetentionStore,
  createSubmissionStore,
  createViolationHistory,
  databaseBytes,
  lastBackupSeconds,
  migrate,
  postgresMetrics,
  SCHEMA_VERSION,
  schemaOf,
} from "@quorate/store-postgres";
import { CONNECTIONS_SPARED } from "@quorate/store-postgres/internal";
import {
  createLogger,
  createMetrics,
  createTracing,
  systemClock,
  watchStorageGrowth,
} from "@quorate/telemetry";
import { addSubmitterRoutes } from "./api.ts";
import { pruningJobs } from "./prune-history.ts";
import { refuseOlderSubmitters } from "./older-submitters.ts";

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
 * The ports as Quorate's own adapters implement them, before a caller decorates them. These
 * adapters also implement each port's optional methods.
 */
interface OwnSubmitterPorts extends SubmitterPorts {
  readonly store: SubmitterPorts["store"] & TransactionLists & OpenIndex;
  readonly audit: FullAuditLog;
  readonly chain: FullChain;
}

/** How often etcd's size and alarms are polled, in ms. */
const STORAGE_WATCH_INTERVAL_MS = 15_000;
/**
 * Batching of the etcd writes that lock in (claim) results: decided results are collected for
 * `windowMs`, and `batchMax` of them fill the four etcd Txns that are sent concurrently.
 */
const CLAIMS = { windowMs: 10, batchMax: 400 };

/**
 * Builds a submitter from its settings. Nothing is opened before `start`.
 * @param wrap decorates the ports. `main.ts` does not pass it
 * @throws KeyError, SettingFileError
 */
export async function composeSubmitter(
  settings: SubmitterSettings,
  version: string,
  wrap = (ports: OwnSubmitterPorts): SubmitterPorts => ports,
): Promise<App> {
  const { clusterId, api, leaseTtlSeconds } = settings;
  const clock = systemClock();
  const logger = createLogger({ ...settings.log, base: { clusterId } });
  const metrics = createMetrics();
  const problems = new Problems({ clock, logger });
  const shared = { clock, logger, metrics, problems };
  requireHeadersFile(settings, shared);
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
  const etcd = { ...settings.etcd, security: rotatingSecurityOf(settings.etcd, logger), clusterId };
  const formats = { data: DATA_VERSIONS.newest, rules: RULES_VERSION, schema: SCHEMA_VERSION };
  const store = createEtcdTallyStore({ ...etcd, ...keepingEtcdSize(settings), formats }, shared);
  const schema = settings.postgres.schema ?? schemaOf(clusterId);
  const postgres = {
    url: settings.postgres.url,
    security: rotatingSecurityOf(settings.postgres, logger),
    overrideReadOnly: settings.postgres.overrideReadOnly,
  };
  const pool = createPool({
    ...postgres,
    schema,
    applicationName: "quorate-submitter",
    connectionsMax: settings.postgres.connectionsMax ?? 10,
    connectionsSpared: CONNECTIONS_SPARED,
    logger,
  });
  const submissions = createSubmissionStore(pool);
  postgresMetrics(metrics, pool);
  const { finality, factoryAddress, leastTipGwei = 0, pollMs: headPollIntervalMs } = settings.chain;
  const feePolicy = { minPriorityFeeWei: weiOfGwei(leastTipGwei) };
  const chain = createEvmChain(
    { ...settings.chain, clusterId, headPollIntervalMs, feePolicy },
    shared,
  );
  const { feeCapGwei, batchMax, batchWindowMs, ...sender } = settings.sender;
  const feeCapWei = weiOfGwei(feeCapGwei);
  const audit = createAuditLog(pool);
  const { keyFile, anchorKeyFile, anchorMs, sources } = settings.ledger;
  const privateKey = anchorKeyFile && readKeyFile(anchorKeyFile, "anchor key file");
  const writing =
    keyFile === undefined
      ? undefined
      : {
          anchorMs,
          rollCall: randomUUID(),
          files: createLedgerDatabase(pool),
          sources: sources.map(ledgerAt),
          exchange: store,
          past: store,
          logSigner: createVoteSigner(readSeed(keyFile)),
          anchors: createAnchorReader(settings.chain, shared),
          sendAnchor: privateKey
            ? createAnchorSender({ ...settings.chain, privateKey, feeCapWei }, shared)
            : null,
        };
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
      addressOf: (first) => recorderAddressOf(first, factoryAddress),
      file: createCharterFile(settings.chartersFile),
      recover: recoverSigner,
    },
  );
  const elected = { ...shared, charters, election: store };
  const retention = { ...DEFAULT_RETENTION, ...settings.retention };
  const retentionStore = createRetentionStore(pool);
  const retirer = new Retirer(
    { finality },
    { store, charters, chain, logger, retention: retentionStore },
  );
  const collector = new GarbageCollector(
    { retention, candidate, leaseTtlSeconds, watchIntervalMs: STORAGE_WATCH_INTERVAL_MS },
    {
      ...elected,
      store: collectorStore,
      retention: retentionStore,
      retirer,
      verify: verifyEd25519,
      audit,
      ledger: writing?.files,
      random: { next: Math.random },
    },
  );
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
      collector,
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
    slowsWhenIdle: settings.chain.idlePollMs !== undefined,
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
  const server = createOpsServer({
    ...api,
    ...shared,
    tokens: tokensOf(api.tokensFile, logger),
    api: SUBMITTER_API,
    version,
    starting: () => startUp.problem,
    startDiagnosis: () => startUp.diagnosis,
    checks: () => service.checks(),
    problems: () => problemsOfChecks("submitter", service.checks()),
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
    if (writing)
      addLedgerRoutes(app, {
        ...writing,
        store,
        recent: (path) => service.ledger?.recentTile(path) ?? null,
        onDamage: (error) => service.ledger?.noteDamage(error),
      });
    addStaticPage(app, dashboardAssets());
  });
  return {
    logger,
    fatal: fatal.promise,
    start: async (options = {}) => {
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
      await startUp.reach(() => service.start(options), options);
      // Poll once now, so that an unfunded account is reported before the first vote.
      await gauges.look(options);
      startUp.done();
      watchStorageGrowth(sizes, { ...shared, ...tasks.untilStopped });
      tasks.start("gauges", (until) => gauges.run(until));
      tasks.start("comparing heads", (until) => stalls.run(until));
      for (const job of pruningJobs(retention, { ...shared, pruning }))
        tasks.start("pruning", (until) => job.run(until));
    },
    stop: async (options = {}) => {
      await Promise.all([
        tasks.stop(new Error("the submitter is stopping")),
        service.stop(options),
      ]);
      await server.stop(options);
      await pool.end();
      await tracing.shutdown();
    },
  };
}
