import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { NODE_API, problemsOfChecks } from "@quorate/api";
import { ObserverDesk } from "@quorate/bridge/reports";
import type { TxStatus } from "@quorate/core";
import { distinctEndpoints, httpOrigin, lacksSecondProvider } from "@quorate/core/connections";
import { type AccusationJournal, isRemoteSigner } from "@quorate/core/ports";
import { createIdlePace, Problems, stopInOrder, Tasks } from "@quorate/core/runtime";
import { dashboardAssets } from "@quorate/dashboard";
import {
  questionMetrics,
  summarizeQuestions,
  TrustedCharters,
  TrusteeNode,
  verifyOnce,
} from "@quorate/engine";
import {
  countRpcCalls,
  createEvmChain,
  hasRpcHeaders,
  openTrusteeKey,
  recorderAddressOf,
  recoverSigner,
  requireHeadersFile,
  StallMonitor,
  stallGauges,
} from "@quorate/evm";
import { addLedgerRoutes, serveNoLedger } from "@quorate/ledger/io";
import { OldIdList } from "@quorate/legacy/old-ids";
import { chaCha20Poly1305, createVoteSigner, verifyEd25519 } from "@quorate/platform/crypto";
import {
  addEventRoute,
  addStaticPage,
  createEventFeed,
  createOpsServer,
  tokensOf,
} from "@quorate/platform/http";
import {
  ACCUSATIONS_REMEDY,
  bansPathOf,
  createAccusationJournal,
  createFeedFile,
  createLostFile,
  createOutcomeJournal,
  createQuestionFile,
  createReviewFile,
  createStaleMark,
  createVoteJournal,
  feedPathOf,
  lostPathOf,
  questionsPathOf,
  reviewPathOf,
} from "@quorate/platform/journals";
import {
  type App,
  createCharterFile,
  evmKeySourceOf,
  type NodeSettings,
  readSeed,
  refuseExposures,
  StartUp,
  weiOfGwei,
} from "@quorate/platform/settings";
import {
  createLogger,
  createMetrics,
  createTracing,
  diskOf,
  systemClock,
  tokenMetrics,
  watchCertificates,
  watchDisks,
  watchStorageGrowth,
} from "@quorate/platform/telemetry";
import { composeDocuments } from "./compose-documents.ts";
import { composeEtcd } from "./compose-etcd.ts";
import { composeLog } from "./compose-log.ts";
import type { NodePorts } from "./composed-order.ts";
import { addCertificateRoute } from "./http/certificate-route.ts";
import { addDocumentRoutes } from "./http/documents/document-routes.ts";
import { emptyAcceptQueue } from "./http/empty-accept-queue.ts";
import { feedEvents, helloOf } from "./http/events.ts";
import { addOutcomeRoute } from "./http/outcome-route.ts";
import { addProblemRoute, hearSubmitter, problemsOf, timeLag } from "./http/problems.ts";
import { addProposalsRoute } from "./http/proposals-route.ts";
import { recentEvents } from "./http/recent-events.ts";
import { addRoutes } from "./http/routes.ts";
import { addSubmitterRoutes, submitterIds } from "./http/submitter-routes.ts";
import { statusJson } from "./http/views.ts";
import { prepareKeptFiles } from "./kept-files.ts";
import { createGossip } from "./network/libp2p-gossip.ts";
import { linkOf } from "./submitter-link.ts";
import { watchSigner } from "./watch-signer.ts";

/** Defaults for batching own votes. The engine lengthens the waits under load. */
const PUBLISHER = { windowMs: 4, intervalMs: 50 };
/** How long a crashed node still appears online. */
const PRESENCE_TTL_SECONDS = 10;

export type { NodePorts };

/**
 * Builds a node from its settings. Nothing is opened before `start`.
 * @param program the file that a worker thread runs. There it must call `runDocumentThread`
 * @param wrap decorates the ports of etcd mode. `main.ts` does not pass it
 * @throws SettingFileError, KeyError
 */
export function composeNode(
  settings: NodeSettings,
  version: string,
  program: string,
  wrap?: (ports: NodePorts) => NodePorts,
): App {
  const { clusterId, nodeId, api } = settings;
  const clock = systemClock();
  const logger = createLogger({ ...settings.log, base: { clusterId, nodeId } });
  const submitter = linkOf(settings, logger);
  const metrics = createMetrics();
  const idlePace = createIdlePace(settings.chain, clock);
  const shared = { clock, logger, metrics, idlePace, problems: new Problems({ clock, logger }) };
  requireHeadersFile(settings, shared);
  refuseExposures(settings, hasRpcHeaders);
  countRpcCalls({ chain: settings.chain }, shared);
  const self = { clusterId, nodeId, version };
  const tracing = createTracing({
    ...settings.tracing,
    ...self,
    ...shared,
    serviceName: "quorate-node",
    instanceId: nodeId,
  });
  const seed = readSeed(settings.keyFile);
  const keys = { signer: createVoteSigner(seed), verify: verifyOnce(verifyEd25519) };
  const evmKey = openTrusteeKey(evmKeySourceOf(settings), shared);
  const trusteeSigner = evmKey.certifier;
  const journalAt = (file: string, what: string): AccusationJournal =>
    createAccusationJournal(file, (line) =>
      logger.error(`a line of ${what} is not readable`, { file, line, remedy: ACCUSATIONS_REMEDY }),
    );
  const { rpcUrls, factoryAddress, finality, pollMs: headPollIntervalMs } = settings.chain;
  const feePolicy = { minPriorityFeeWei: weiOfGwei(settings.chain.leastTipGwei ?? 0) };
  const chain = createEvmChain(
    { ...settings.chain, clusterId, headPollIntervalMs, feePolicy },
    shared,
  );
  const contract = { chain, recover: recoverSigner };
  const gossip = createGossip(
    { clusterId, privateKeySeed: seed, ...settings.network },
    { ...shared, cipher: chaCha20Poly1305 },
  );
  const accusations = journalAt(settings.accusationsFile, "the accusation journal");
  const composeOrder = settings.order === "trustees" ? composeLog : composeEtcd;
  const order = composeOrder(settings, {
    ...shared,
    ...keys,
    chain,
    gossip,
    trusteeSigner,
    payer: evmKey.signer,
    accusations,
    submitter,
    wrap,
  });
  const { ports } = order;
  const charters = new TrustedCharters(
    { clusterId, first: settings.charter, finality },
    {
      ...shared,
      ...contract,
      store: ports.store,
      repairs: order.charterRepairs,
      addressOf: (first) => recorderAddressOf(first, factoryAddress),
      file: createCharterFile(settings.chartersFile),
    },
  );
  const fatal = Promise.withResolvers<unknown>();
  const owner = { cluster: settings.charter };
  const bansFile = bansPathOf(settings.accusationsFile);
  // Start-up creates the charters file and the bans file after the vote journal, so either one
  // proves that the journal has existed. Both are checked because an operator may have removed a
  // damaged charters file.
  const mayHaveVoted = existsSync(settings.chartersFile) || existsSync(bansFile);
  const startUp = new StartUp(shared);
  let diskProblem = (): string | null => null;
  let certificateChecks: ReturnType<typeof watchCertificates> = () => [];
  let oldIds: OldIdList | undefined;
  let startedAtMs = 0;
  const questionStore = createQuestionFile(questionsPathOf(settings.journalFile), owner);
  const node = new TrusteeNode(
    {
      ...self,
      chain: {
        finality,
        endpoints: distinctEndpoints(rpcUrls).length,
        lacksSecondProvider: lacksSecondProvider(rpcUrls, settings.chain.quorum),
      },
      publisher: { ...PUBLISHER, ...settings.publisher },
      presenceTtlSeconds: settings.presenceTtlSeconds ?? PRESENCE_TTL_SECONDS,
      apiUrl: api.port === 0 ? null : httpOrigin(api.host, api.port),
    },
    {
      ...shared,
      ...contract,
      ...keys,
      mode: order.mode,
      accusations: ports.accusations,
      charters,
      gossip,
      preVoteLink: gossip.preVoteLink,
      certifier: trusteeSigner,
      journal: createVoteJournal(settings.journalFile, owner, mayHaveVoted),
      outcomes: createOutcomeJournal(settings.outcomesFile, owner),
      staleMark: createStaleMark(settings.outcomesFile, shared),
      reviewFile: createReviewFile(reviewPathOf(settings.journalFile), owner),
      feedFile: createFeedFile(feedPathOf(settings.journalFile), owner),
      lostFile: createLostFile(lostPathOf(settings.journalFile), owner),
      idSources: [order.ledgerIds ?? [], submitterIds(submitter) ?? []].flat(),
      questions: { ...settings.questions, store: questionStore },
      bans: journalAt(bansFile, "the journal of bans"),
      openOldIds: async (sha256) => (oldIds ??= await OldIdList.open(settings.oldIdsFile, sha256)),
      onFatal: fatal.resolve,
      diskProblem: () => diskProblem(),
      tracer: tracing.tracer,
    },
  );
  const documents = composeDocuments(
    settings,
    { node, questionStore },
    { ...shared, program, requests: gossip.documents },
  );
  const stalls = new StallMonitor("chain", settings.chain, {
    clock,
    idlePace,
    gauges: stallGauges(metrics),
    report: (text) => shared.problems.advise("following the chain", text),
  });
  const tasks = new Tasks({ logger, onFatal: fatal.resolve });
  const watching = tasks.untilStopped;
  const waitsMs = (status: TxStatus) => node.view.waitsMs(status, clock.monotonicMs());
  const link = { submitter, nowMs: () => clock.monotonicMs() };
  const heard = hearSubmitter(link);
  const lagMsOf = timeLag(clock);
  const tokens = tokensOf(api.tokensFile, shared);
  tokenMetrics(metrics, tokens);
  const server = createOpsServer({
    ...api,
    ...shared,
    tokens,
    api: NODE_API,
    version,
    starting: () => startUp.problem,
    startDiagnosis: () => startUp.diagnosis,
    checks: () => node.checks(),
    heard: heard.soon,
    problems: () => {
      const others = { waitsMs, missing: node.missingConfirmations, nowMs: clock.nowMs() };
      const status = statusJson(routes);
      return problemsOf(status, {
        ...others,
        upMs: clock.monotonicMs() - startedAtMs,
        lagMs: lagMsOf(status),
        events: [
          ...recentEvents(node, others.nowMs),
          ...documents.problems(),
          ...problemsOfChecks(nodeId, certificateChecks(others.nowMs)),
        ],
      });
    },
  });
  const desk = new ObserverDesk({
    clock,
    logger,
    peerId: gossip.localPeerId,
    chain: settings.chain,
    charter: () => node.set,
    notices: gossip.notices,
    watchNotices: gossip.watchNotices,
  });
  const questionSummary = () =>
    startUp.problem === null
      ? summarizeQuestions(node.questions, { ...settings.questions, nowMs: clock.nowMs() })
      : null;
  questionMetrics(metrics, questionSummary);
  const routes = {
    ...self,
    ...keys,
    node,
    peerId: gossip.localPeerId,
    clock,
    logStatus: order.logStatus,
    lacksReceipts: order.lacksReceipts,
    questionSummary,
    observedRoutes: () => desk.view(),
    observedGuards: () => desk.guards(),
    observedBridges: () => desk.bridges(),
  };
  const feed = createEventFeed({ hello: () => helloOf(routes), logger });
  let endFeed = (): void => {};
  server.addRoutes((app) => {
    const { ledger } = order;
    const sources = { submitter, ledger: ledger?.files, findRecords: order.findRecords };
    addRoutes(app, {
      ...routes,
      ...sources,
      oldIds: () => oldIds,
      get store() {
        return node.store;
      },
    });
    addSubmitterRoutes(app, link);
    addProblemRoute({ app, problems: server.problems }, heard.fresh);
    addProposalsRoute(app, { ...contract, node, clock, store: order.ports.store });
    addEventRoute(app, feed);
    addOutcomeRoute(app, {
      ...owner,
      nodeId,
      feed: () => node.outcomeFeed,
      questions: () => node.questions,
    });
    addDocumentRoutes(app, documents);
    desk.addRoutes(app);
    addCertificateRoute(app, (txId) => order.certify?.(txId, watching));
    if (ledger) addLedgerRoutes(app, ledger, { open: api.open, checkWriter: order.checkWriter });
    else serveNoLedger(app);
    addStaticPage(app, dashboardAssets());
  });
  return {
    logger,
    fatal: fatal.promise,
    start: async (options = {}) => {
      await tracing.start();
      await prepareKeptFiles(settings, logger);
      // Start the server first, so that it can report what the node is waiting for.
      await server.start(options);
      const { journalFile: journal, outcomesFile: outcomes, accusationsFile } = settings;
      const files: Record<string, string> = { journal, outcomes, accusations: accusationsFile };
      // The disk check measures each file's folder, so the file name is only a placeholder.
      for (const [name, folder] of Object.entries(order.folders)) files[name] = join(folder, name);
      diskProblem = watchDisks(files, { clock, metrics, signal: watching.signal });
      const { evmSigner, payerSigner } = settings;
      const servers =
        settings.order === "trustees"
          ? { payerSigner }
          : { etcd: settings.etcd, submitter: settings.submitter };
      certificateChecks = watchCertificates({ evmSigner, ...servers }, { ...shared, ...watching });
      if (isRemoteSigner(trusteeSigner))
        tasks.start("signer", (until) => watchSigner(trusteeSigner, { ...shared, ...until }));
      await startUp.reach(() => node.start(options), options);
      await documents.open();
      tasks.start("documents", documents.run);
      endFeed = feedEvents(routes, feed);
      node.subscribeToGaps(feed.interrupt);
      startUp.done();
      startedAtMs = clock.monotonicMs();
      desk.start(watching.signal);
      tasks.start("comparing heads", (until) => stalls.run(until));
      const folders = Object.entries({ journal: dirname(journal), ...order.folders });
      const disks = Object.fromEntries(folders.map(([name, path]) => [name, diskOf(path)]));
      watchStorageGrowth(disks, { clock, metrics, signal: watching.signal });
    },
    stop: (options = {}) => {
      const ended = tasks.stop(new Error("the node is stopping"));
      const steps = {
        "end the work on documents": () => documents.stop(),
        // The node stops before the server, so that a vote request in flight is answered while the
        // pipeline still works.
        "stop the node": () => node.stop(options),
        "await the program's tasks": () => ended,
        "end the events": () => endFeed(),
        "close the event streams": () => feed.close(),
        "answer waiting connections": () => emptyAcceptQueue(server.app.server, { clock }),
        "stop the server": () => server.stop(options),
        "close the documents": () => documents.store.close(),
        "close the mode's files": () => order.close?.(),
        "export the traces": () => tracing.shutdown(),
      };
      return stopInOrder(steps, logger);
    },
  };
}
