import type {
  AbortOptions,
  Check,
  Election,
  MetricsFactory,
  SignatureExchange,
  TallyStore,
  Tracer,
} from "@quorate/core/ports";
import { Problems, Tasks } from "@quorate/core/runtime";
import {
  recoverOnce,
  type SubmitterUses,
  submitterMetrics,
  type TallyView,
  type TrustedCharters,
  verifyOnce,
} from "@quorate/engine";
import type { LedgerError } from "@quorate/ledger";
import type { AbortReplayDependencies } from "./abort-replay.ts";
import type { History } from "./history/history.ts";
import type { Retirer } from "./history/retirer.ts";
import { type Collector, HistoryService, type LedgerSetup } from "./history-service.ts";
import { type DeliveryOptions, SubmitterDelivery } from "./submitter-delivery.ts";
import { SubmitterHealth } from "./submitter-health.ts";

export type SubmitterOptions = DeliveryOptions;

export interface SubmitterDependencies
  extends SubmitterUses<
    "clock" | "logger" | "recover" | "verify" | "chain" | "signer" | "submissions" | "audit"
  > {
  readonly store: TallyStore & SignatureExchange;
  readonly charters: TrustedCharters;
  readonly election: Election;
  readonly metrics: MetricsFactory;
  /**
   * Called when leadership or the position in the change stream is lost. The process must exit, so
   * that a clean one starts.
   */
  readonly onFatal: (error: unknown) => void;
  /** Where the whole process's jobs report failures. By default this service has its own list. */
  readonly problems?: Problems | undefined;
  /**
   * The garbage collector. It runs in every process, but normally only the elected one collects.
   */
  readonly collector?: Collector;
  /** Tells which results were removed from etcd. Omitted if no result is ever removed. */
  readonly retirer?: Pick<Retirer, "purgedAmong">;
  /**
   * Carries nodes' requests for abort certificates that they missed. If omitted, those requests are
   * not answered.
   */
  readonly abortRequests?: AbortReplayDependencies["exchange"] | undefined;
  /** If omitted, no ledger is written. */
  readonly ledger?: LedgerSetup | undefined;
  /**
   * History that runs elsewhere, such as in a worker thread. It replaces `collector` and `ledger`.
   * By default history runs in this thread.
   */
  readonly history?: History | undefined;
  /** If omitted, nothing is traced. */
  readonly tracer?: Tracer | undefined;
}

/** What the ledger's HTTP routes need of its writer. */
interface ServedLedger {
  recentTile(path: string): Uint8Array | null;
  noteDamage(error: LedgerError): void;
}

/**
 * The submitter. It starts its two parts: delivery writes decided values to the chain, and history
 * copies etcd's past to PostgreSQL and then frees its space. Each part elects one process, and the
 * others stand by.
 */
export class SubmitterService {
  readonly view: TallyView;
  /** This process's current problems. */
  readonly problems: Problems;
  readonly #deps: SubmitterDependencies;
  readonly #tasks: Tasks;
  readonly #delivery: SubmitterDelivery;
  readonly #history: History;
  readonly #health: SubmitterHealth;

  constructor(options: SubmitterOptions, dependencies: SubmitterDependencies) {
    this.#deps = dependencies;
    this.#tasks = new Tasks(dependencies);
    this.problems = dependencies.problems ?? new Problems(dependencies);
    const shared = {
      ...dependencies,
      problems: this.problems,
      verify: verifyOnce(dependencies.verify),
      recover: recoverOnce(dependencies.recover),
    };
    const metrics = submitterMetrics(dependencies.metrics);
    const history =
      dependencies.history ?? new HistoryService(options, { ...shared, submitterMetrics: metrics });
    const delivery = new SubmitterDelivery(options, { ...shared, metrics, history });
    this.#history = history;
    this.#delivery = delivery;
    this.#health = new SubmitterHealth({ ...shared, delivery, history });
    this.view = delivery.view;
  }

  get leading(): boolean {
    return this.#delivery.leading;
  }

  get projectedRevision(): bigint | null {
    return this.#history.status().position;
  }

  /** Undefined if this thread writes no ledger. */
  get ledger(): ServedLedger | undefined {
    const history = this.#history;
    if (this.#deps.ledger === undefined || !(history instanceof HistoryService)) return undefined;
    return {
      recentTile: (path) => history.recentTile(path),
      noteDamage: (error) => history.noteDamage(error.message),
    };
  }

  async start(options: AbortOptions = {}): Promise<void> {
    const { store, chain, logger, signer } = this.#deps;
    await store.start(options);
    await chain.start(options);
    const revision = await this.#delivery.start(options);
    this.#history.start(revision);
    this.#tasks.start("probe", (until) => this.#health.run(until));
    logger.info("submitter started", { address: signer.address, chainId: chain.chainId });
  }

  async stop(options: AbortOptions = {}): Promise<void> {
    const reason = new Error("the submitter is stopping");
    await Promise.all([this.#tasks.stop(reason), this.#delivery.stop(), this.#history.stop()]);
    await this.#deps.chain.stop(options);
    await this.#deps.store.stop(options);
  }

  checks(): readonly Check[] {
    return this.#health.checks();
  }
}
