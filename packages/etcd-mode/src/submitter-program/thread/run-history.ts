import { assertNever, hashesCompiled } from "@quorate/core";
import type { AuditLog, Clock } from "@quorate/core/ports";
import { recoverOnce, submitterMetrics, verifyOnce } from "@quorate/engine";
import { recoverSigner } from "@quorate/evm";
import { ledgerReader } from "@quorate/ledger/io";
import { verifyEd25519 } from "@quorate/platform/crypto";
import { logNodeWarnings } from "@quorate/platform/settings";
import { configureNode } from "@quorate/platform/settings/configure-node";
import { systemClock } from "@quorate/platform/telemetry";
import { createAuditLog } from "../../postgres-store/audit-log.ts";
import { createLedgerDatabase } from "../../postgres-store/ledger-store.ts";
import { unpackChanges } from "../../submitter/history/packed-changes.ts";
import type { CollectorDependencies } from "../../submitter/history/garbage-collector.ts";
import { HistoryService, type LedgerSetup } from "../../submitter/history-service.ts";
import { composeCollector, composeLedger, composeRetirer } from "../compose-history.ts";
import { composeStores } from "../compose-stores.ts";
import { Link } from "./link.ts";
import type { AnchorPorts } from "./main-methods.ts";
import { type MainLink, MainProblems, mainChain, mainCharters, mainLogger } from "./main-ports.ts";
import { type HistoryEvent, POLL_MS, POLLS_MISSED, type ThreadSetup } from "./protocol.ts";
import { MetricsBuffer } from "./shared-metrics.ts";
import { packThrown } from "./thrown.ts";

/** The ports through which history has side effects. */
export interface HistoryPorts {
  readonly audit: AuditLog;
  readonly ledger: LedgerSetup | undefined;
  readonly collectorStore: CollectorDependencies["store"];
}

type Wrap = (ports: HistoryPorts) => HistoryPorts;

/**
 * The program of the history thread. It has its own connections to etcd and PostgreSQL, and opens
 * nothing until the main thread calls.
 * @param wrap decorates the ports
 * @throws once the main thread has stalled, which must end this thread. It would otherwise renew its
 * leases while it gets no changes, and no standby could take over
 */
export async function runHistory(
  setup: ThreadSetup,
  wrap: Wrap = (ports) => ports,
  clock: Clock = systemClock(),
): Promise<never> {
  configureNode();
  await hashesCompiled();
  const link: MainLink = new Link(setup.port);
  const { history, store, pool, metrics, verify } = compose(setup, link, wrap, clock);
  let pollsMissed = 0;
  const take = (event: HistoryEvent): void => {
    if (event.kind === "changes") history.onChanges(unpackChanges(event.packed, verify));
    else if (event.kind === "gap") history.onGap(event.revision);
    else if (event.kind === "config") history.onConfig(event.config);
    else assertNever(event);
  };
  const reader = ledgerReader({
    files: createLedgerDatabase(pool),
    store,
    recent: (path) => history.recentTile(path),
    onDamage: (error) => history.noteDamage(error.message),
  });
  link.listen({
    ...reader,
    start: async ({ revision, config }, options) => {
      await store.start(options);
      options.signal.throwIfAborted();
      history.onConfig(config);
      history.start(revision);
    },
    take: ({ events, bookmark }) => {
      if (bookmark !== null) store.adoptBookmark(bookmark);
      for (const event of events) take(event);
    },
    report: () => {
      pollsMissed = 0;
      const { totalCount, idleCount, waitingCount } = pool;
      return {
        status: history.status(),
        isCopying: history.isCopying,
        pool: { totalCount, idleCount, waitingCount },
        metrics: metrics.take(),
      };
    },
    stop: async () => {
      await history.stop();
      await store.stop();
    },
    close: () => pool.end(),
  });
  for (; pollsMissed < POLLS_MISSED.fatal; pollsMissed++) await clock.sleep(POLL_MS);
  throw new Error(`the main thread has stalled for ${(pollsMissed * POLL_MS) / 1_000} s`);
}

function compose(setup: ThreadSetup, link: MainLink, wrap: Wrap, clock: Clock) {
  const { settings, candidate, domain, ledger } = setup;
  const logger = mainLogger(link, settings.log.level === "debug");
  logNodeWarnings(logger);
  const metrics = new MetricsBuffer();
  const shared = { clock, logger, metrics, problems: new MainProblems(link, clock) };
  const { store, pool } = composeStores(settings, "history", shared);
  const ports = {
    ...shared,
    store,
    pool,
    election: store,
    chain: mainChain(link, domain),
    charters: mainCharters(link),
  };
  const anchoring: AnchorPorts = {
    anchors: { anchored: (options) => link.call("anchored", null, options) },
    sendAnchor: ledger?.canAnchor
      ? (anchor, options) => link.call("sendAnchor", anchor, options)
      : null,
  };
  const {
    audit,
    collectorStore,
    ledger: writing,
  } = wrap({
    audit: createAuditLog(pool),
    collectorStore: store,
    ledger: ledger ? composeLedger(settings, ledger.seed, anchoring, ports) : undefined,
  });
  const retirer = composeRetirer(settings, ports);
  const verify = verifyOnce(verifyEd25519);
  const history = new HistoryService(
    { candidate, leaseTtlSeconds: settings.leaseTtlSeconds, finality: settings.chain.finality },
    {
      ...ports,
      audit,
      verify,
      recover: recoverOnce(recoverSigner),
      retirer,
      collector: composeCollector(settings, candidate, {
        ...ports,
        store: collectorStore,
        audit,
        retirer,
        ledger: writing?.files,
      }),
      ledger: writing,
      submitterMetrics: submitterMetrics(metrics),
      onFatal: (error) => void link.call("fatal", packThrown(error)),
    },
  );
  return { history, store, pool, metrics, verify };
}
