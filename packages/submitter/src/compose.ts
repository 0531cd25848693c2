import { randomUUID } from "node:crypto";
import { hostname } from "node:os";
import { SUBMITTER_API } from "@quorate/api";
import { createEvmChain, openSigner, recorderAddressOf, recoverSigner } from "@quorate/chain-evm";
import { DEFAULT_RETENTION } from "@quorate/core";
import { createEd25519 } from "@quorate/crypto-sodium";
import { dashboardAssets } from "@quorate/dashboard";
import {
  type CollectorDependencies,
  GarbageCollector,
  SubmitterGauges,
  SubmitterService,
  TrustedCharters,
} from "@quorate/engine";
import type {
  AbortOptions,
  AuditLog,
  Chain,
  ChainSigner,
  CharterProposals,
  SignatureExchange,
  SubmissionStore,
  TallyStore,
} from "@quorate/ports";
import {
  type App,
  createCharterFile,
  StartUp,
  type SubmitterSettings,
  securityOf,
  weiOfGwei,
} from "@quorate/settings";
import { createEtcdTallyStore } from "@quorate/store-etcd";
import {
  createAuditLog,
  createPool,
  createRetentionStore,
  createSubmissionStore,
  lastBackupSeconds,
  migrate,
  postgresMetrics,
  schemaOf,
} from "@quorate/store-postgres";
import {
  addStaticPage,
  createLogger,
  createMetrics,
  createOpsServer,
  createTracing,
  systemClock,
  tokensOf,
} from "@quorate/telemetry";
import { addSubmitterRoutes } from "./api.ts";

/** Where a submitter changes the world. */
export interface SubmitterPorts {
  readonly store: TallyStore & SignatureExchange & CharterProposals;
  readonly submissions: SubmissionStore;
  readonly audit: AuditLog;
  readonly chain: Chain;
  readonly signer: ChainSigner;
  /** The same etcd, as the garbage collector uses it. */
  readonly collectorStore: CollectorDependencies["store"];
  /** The same database, as an operator's requests use it. */
  readonly apiSubmissions: SubmissionStore;
}

/** How often etcd's size and alarms are looked at, in ms. */
const STORAGE_WATCH_INTERVAL_MS = 15_000;
/** Decided results gather for a moment, and fill one etcd Txn at most. */
const CLAIMS = { windowMs: 10, batchMax: 100 };

/**
 * Puts a submitter together. Nothing is opened before `start`.
 * @param wrap puts decorators around the ports; `main.ts` passes none
 * @throws KeyError, SettingFileError
 */
export async function composeSubmitter(
  settings: SubmitterSettings,
  version: string,
  wrap = (ports: SubmitterPorts): SubmitterPorts => ports,
): Promise<App> {
  const { clusterId, log, api, chain: chainSettings } = settings;
  const clock = systemClock();
  const logger = createLogger({ ...log, base: { clusterId } });
  const metrics = createMetrics();
  const candidate = `${hostname()}/${process.pid}/${randomUUID()}`;
  const tracing = createTracing({
    serviceName: "quorate-submitter",
    instanceId: candidate,
    clusterId,
    version,
    logger,
    clock,
    ...settings.tracing,
  });
  const { signer, check: checkSigner } = await openSigner(settings.signer, { clock, logger });
  const store = createEtcdTallyStore(
    { ...settings.etcd, security: securityOf(settings.etcd), clusterId },
    { clock, logger, metrics },
  );
  const schema = settings.postgres.schema ?? schemaOf(clusterId);
  const postgres = { url: settings.postgres.url, security: securityOf(settings.postgres) };
  const pool = createPool({
    ...postgres,
    schema,
    applicationName: "quorate-submitter",
    logger,
  });
  const submissions = createSubmissionStore(pool);
  postgresMetrics(metrics, pool);
  const chain = createEvmChain(
    {
      rpcUrls: chainSettings.rpcUrls,
      chainId: chainSettings.chainId,
      contractAddress: chainSettings.contractAddress,
      clusterId,
      timeoutMs: chainSettings.timeoutMs,
      headPollIntervalMs: chainSettings.pollMs,
      feePolicy: { minPriorityFeeWei: weiOfGwei(chainSettings.leastTipGwei ?? 0) },
    },
    { clock, logger },
  );
  const audit = createAuditLog(pool);
  const { collectorStore, apiSubmissions, ...ports } = wrap({
    store,
    submissions,
    audit,
    chain,
    signer,
    collectorStore: store,
    apiSubmissions: submissions,
  });
  const fatal = Promise.withResolvers<unknown>();
  const { feeCapGwei, batchMax, batchWindowMs, ...sender } = settings.sender;
  const { finality, factoryAddress } = chainSettings;
  const charters = new TrustedCharters(
    { clusterId, first: settings.charter, finality },
    {
      store: ports.store,
      chain: ports.chain,
      addressOf: (first) => recorderAddressOf(first, factoryAddress),
      file: createCharterFile(settings.chartersFile),
      recover: recoverSigner,
      clock,
      logger,
    },
  );
  const ed25519 = createEd25519();
  const collector = new GarbageCollector(
    {
      retention: { ...DEFAULT_RETENTION, ...settings.retention },
      candidate,
      leaseTtlSeconds: settings.leaseTtlSeconds,
      watchIntervalMs: STORAGE_WATCH_INTERVAL_MS,
    },
    {
      store: collectorStore,
      charters,
      election: store,
      retention: createRetentionStore(pool),
      verify: (key, message, signature) => ed25519.verify(key, message, signature),
      audit,
      clock,
      logger,
      metrics,
      random: { next: Math.random },
    },
  );
  const service = new SubmitterService(
    {
      clusterId,
      candidate,
      leaseTtlSeconds: settings.leaseTtlSeconds,
      claims: CLAIMS,
      certifier: { batchWindowMs },
      batchMax,
      sender: {
        ...sender,
        feeCapWei: weiOfGwei(feeCapGwei),
      },
      finality,
    },
    {
      ...ports,
      charters,
      recover: recoverSigner,
      election: store,
      collector,
      ed25519,
      clock,
      logger,
      metrics,
      tracer: tracing.tracer,
      onFatal: (error) => fatal.resolve(error),
    },
  );
  // Beside the service and not through its ports: what is watched must not be spoilt, nor held up, with what works.
  const gauges = new SubmitterGauges(chainSettings.finality, {
    submissions,
    chain,
    signer,
    lastBackupSeconds: (options) => lastBackupSeconds(pool, options),
    clock,
    logger,
    problems: service.problems,
    metrics,
  });
  const watching = new AbortController();
  let watched: Promise<void> = Promise.resolve();
  const startUp = new StartUp({ clock, logger });
  const server = createOpsServer({
    ...api,
    metrics,
    logger,
    tokens: tokensOf(api.tokensFile, logger),
    api: SUBMITTER_API,
    version,
    starting: () => startUp.problem,
    checks: () => service.checks(),
  });
  const routes = {
    clusterId,
    version,
    schema,
    address: signer.address,
    finality: chainSettings.finality,
    submissions: apiSubmissions,
    chain,
    service,
    history: audit,
    clock,
  };
  server.addRoutes((app) => {
    addSubmitterRoutes(app, routes);
    addStaticPage(app, dashboardAssets());
  });
  return {
    logger,
    fatal: fatal.promise,
    start: async (options: AbortOptions = {}) => {
      await tracing.start();
      // First, so that others can ask what this one waits for.
      await server.start(options);
      logger.info("api listening", { ...server.address() });
      await checkSigner(options);
      // Before all others: on the wrong chain, or without the contract, no schema is touched.
      await startUp.reach(() => chain.start(options), options);
      await startUp.reach(() => migrate({ ...postgres, schema, logger, ...options }), options);
      await startUp.reach(() => service.start(options), options);
      // An account without money is to be known before the first vote comes.
      await gauges.look(options.signal === undefined ? {} : { signal: options.signal });
      startUp.done();
      watched = gauges.run(watching);
    },
    stop: async (options?: AbortOptions) => {
      watching.abort(new Error("the submitter stops"));
      await service.stop(options ?? {});
      await watched;
      await server.stop(options);
      await pool.end();
      await tracing.shutdown();
    },
  };
}
