import type {
  Chain,
  ChangeSet,
  ClusterConfig,
  Election,
  FinalityMode,
  MetricsFactory,
  TallyStore,
} from "@quorate/ports";
import { runTogether } from "@quorate/runtime";
import { Tasks, untilAborted } from "@quorate/runtime/internal";
import type { SubmitterUses } from "../../delivery/uses.ts";
import type { TrustedCharters } from "../../shared/contract/trusted-charters.ts";
import type { SubmitterMetrics } from "../../shared/monitoring/metrics.ts";
import { checkOf } from "../../shared/monitoring/readiness.ts";
import type { Options } from "../../shared/uses.ts";
import { overriding } from "../../shared/util/port-overrides.ts";
import {
  LedgerWriter,
  type WriterDependencies,
  type WriterOptions,
} from "../ledger/ledger-writer.ts";
import { ReputationKeeper } from "../reputation-keeper.ts";
import { type CandidateOptions, holdRole, type Role } from "../role.ts";
import { beaconWriter } from "./beacon.ts";
import { checksOfRollback } from "./continuity.ts";
import type { History, HistoryStatus } from "./history.ts";
import { Projector } from "./projector.ts";
import type { Retirer } from "./retirer.ts";
import { SharedWatch } from "./shared-watch.ts";

export interface HistoryOptions extends CandidateOptions {
  readonly finality: FinalityMode;
}

export interface HistoryDependencies
  extends SubmitterUses<"clock" | "logger" | "problems" | "recover" | "verify" | "audit"> {
  readonly store: TallyStore;
  readonly chain: Chain;
  readonly charters: TrustedCharters;
  readonly election: Election;
  readonly metrics: MetricsFactory;
  readonly submitterMetrics: SubmitterMetrics;
  readonly onFatal: (error: unknown) => void;
  readonly collector?: { run(options: Options): Promise<void> } | undefined;
  readonly retirer?: Pick<Retirer, "purgedAmong"> | undefined;
  readonly ledger?: LedgerSetup | undefined;
}

/** The options and ports that only the ledger's writer needs. */
export type LedgerSetup = Omit<WriterOptions, "finality"> &
  Pick<
    WriterDependencies,
    "files" | "sources" | "exchange" | "past" | "logSigner" | "anchors" | "sendAnchor"
  >;

const ELECTION = "projector";
/**
 * The number of revisions that etcd sends to a lagging watch in one reply. etcd rereads the watch's
 * whole backlog for each reply, so a long catch-up is expensive.
 */
const REPLY_REVISIONS = 1_000n;
/**
 * How long writes to history are delayed when votes arrive on an idle cluster, in ms. The result
 * can then be signed first, without competing with history and the ledger for PostgreSQL and the
 * trustees' disks.
 */
const GATHER_MS = 400;

/**
 * Owns everything that keeps etcd's past and then frees its space. One elected submitter copies
 * history to PostgreSQL and writes the ledger. The collector runs in every submitter, and holds an
 * election of its own.
 */
export class HistoryService implements History {
  readonly #options: HistoryOptions;
  readonly #deps: HistoryDependencies;
  readonly #tasks: Tasks;
  /** The tasks that write to PostgreSQL. They may keep running between two leases. */
  readonly #copying: Tasks;
  readonly #sharedWatch: SharedWatch;
  readonly #projector: Projector;
  readonly #writer: LedgerWriter | undefined;
  readonly #reputationKeeper: ReputationKeeper;
  #config: ClusterConfig | null = null;
  /** The newest etcd revision that the process has seen. */
  #newestRevision = 0n;
  #isCopying = false;

  constructor(options: HistoryOptions, dependencies: HistoryDependencies) {
    this.#options = options;
    this.#deps = dependencies;
    this.#tasks = new Tasks(dependencies);
    this.#copying = new Tasks(dependencies);
    const { charters, ledger } = dependencies;
    // Read the configuration through the trusted charters. Evidence is verified against trustees'
    // keys, which etcd could forge.
    const store = overriding(dependencies.store, {
      readConfig: (call) => charters.readConfig(call),
    });
    const config = (): ClusterConfig => {
      if (this.#config === null) throw new Error("the submitter has not started");
      return this.#config;
    };
    this.#writer =
      ledger &&
      new LedgerWriter({ ...options, ...ledger }, { ...dependencies, ...ledger, config, store });
    this.#sharedWatch = new SharedWatch(store);
    const shared = { ...dependencies, store, metrics: dependencies.submitterMetrics };
    this.#projector = new Projector({
      ...shared,
      store: overriding(store, { watch: this.#sharedWatch.watch }),
      ledger: this.#writer,
      gatherMs: GATHER_MS,
      newestRevision: () => this.#newestRevision,
    });
    this.#reputationKeeper = new ReputationKeeper(shared);
  }

  start(revision: bigint): void {
    this.#noteRevision(revision);
    const role: Role = {
      name: "projector",
      electionName: ELECTION,
      work: (signal) => this.#lead(signal),
      end: () => this.#copying.stop(new Error("the projector is stopping")),
      isCatchingUp: () => this.#isCatchingUp,
    };
    this.#tasks.start(role.name, (until) => holdRole(role, this.#options, this.#deps, until));
    const { collector } = this.#deps;
    if (collector !== undefined) this.#tasks.start("collector", (until) => collector.run(until));
  }

  async stop(): Promise<void> {
    const reason = new Error("the submitter is stopping");
    await Promise.all([this.#tasks.stop(reason), this.#copying.stop(reason)]);
  }

  onConfig(config: ClusterConfig): void {
    this.#config = config;
  }

  onChanges(set: ChangeSet): void {
    this.#noteRevision(set.revision);
    this.#sharedWatch.onChanges(set);
    // The process now reads the configuration, which may wait for the chain and stall its watch.
    if (set.changes.some(({ kind }) => kind === "config")) this.#sharedWatch.detach();
  }

  status(): HistoryStatus {
    const { position } = this.#projector;
    const detail = this.#isCopying ? `at revision ${position ?? 0n}` : "standing by";
    const ledger = this.#writer && this.#isCopying ? [this.#writer.check()] : [];
    const rollback = checksOfRollback(this.#projector.rollback, this.#deps.clock.nowMs());
    const checks = [checkOf("projector", null, detail), ...rollback, ...ledger];
    return { position, isCatchingUp: this.#isCatchingUp, checks };
  }

  recentTile(path: string): Uint8Array | null {
    return this.#writer?.recentTile(path) ?? null;
  }

  noteDamage(reason: string): void {
    this.#writer?.noteDamage(reason);
  }

  #noteRevision(revision: bigint): void {
    if (revision > this.#newestRevision) this.#newestRevision = revision;
  }

  get #isCatchingUp(): boolean {
    const lacking = this.#newestRevision - (this.#projector.position ?? 0n);
    return this.#isCopying && lacking > REPLY_REVISIONS;
  }

  /** Starts the projector and the ledger's writer, which keep running between two leases. */
  async #lead(signal: AbortSignal): Promise<void> {
    const writer = this.#writer;
    const wake = (): void => this.#projector.wake();
    const writing = writer ? [{ run: (options: Options) => writer.run(wake, options) }] : [];
    const beacon = beaconWriter({ ...this.#deps, projector: this.#projector });
    const parts = [this.#projector, this.#reputationKeeper, beacon, ...writing];
    if (!this.#isCopying) this.#copying.start("projector", (until) => runTogether(parts, until));
    this.#isCopying = true;
    await untilAborted({ signal });
  }
}
