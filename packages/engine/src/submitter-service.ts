import type { ClusterId, TxId } from "@quorate/core";
import type {
  AbortOptions,
  ChangeSet,
  ClusterConfig,
  Election,
  FinalityMode,
  ListedTransaction,
  MetricsFactory,
  Sender,
  SenderLease,
  SignatureExchange,
  TallyStore,
  Tracer,
  TransactionLists,
} from "@quorate/ports";
import {
  FencedError,
  Job,
  NEEDS,
  type Problem,
  Problems,
  runTogether,
  untilDone,
} from "@quorate/runtime";
import { firstDiagnosis, Tasks, untilAborted } from "@quorate/runtime/internal";
import type { SubmitterUses } from "./delivery/uses.ts";
import type { Options } from "./shared/uses.ts";
import { BatchSize } from "./delivery/certifying/batch-size.ts";
import { type SubmitterMetrics, submitterMetrics } from "./shared/monitoring/metrics.ts";
import { readChangedConfig } from "./shared/contract/changed-config.ts";
import { unfinishedSweep } from "./submitter/claims/unfinished-sweep.ts";
import { pagesAtStart } from "./shared/tally/open-index.ts";
import { withLists } from "./shared/tally/with-lists.ts";
import { Finality } from "./delivery/sending/finality.ts";
import { leadAccount, refreshAccount } from "./delivery/sending/account.ts";
import { Muted } from "./shared/evidence/muted.ts";
import { recoverOnce, verifyOnce } from "./shared/util/verify-once.ts";
import { overriding } from "./shared/util/port-overrides.ts";
import {
  LedgerWriter,
  type WriterDependencies,
  type WriterOptions,
} from "./submitter/ledger/ledger-writer.ts";
import { AbortReplay, type AbortReplayDependencies } from "./submitter/abort-replay.ts";
import { LostCommitsError } from "./submitter/history/lost-commits.ts";
import { Projector } from "./submitter/history/projector.ts";
import { SharedWatch } from "./submitter/history/shared-watch.ts";
import { type Check, checkOf } from "./shared/monitoring/readiness.ts";
import { ReputationKeeper } from "./submitter/reputation-keeper.ts";
import type { Retirer } from "./submitter/history/retirer.ts";
import { SeenVotes } from "./shared/evidence/seen-votes.ts";
import { MemberProbe } from "./shared/monitoring/member-probe.ts";
import { StoreProbe } from "./shared/monitoring/store-probe.ts";
import { SubmissionSpans, withSpans } from "./delivery/submission-spans.ts";
import { VoteEvictor } from "./submitter/vote-evictor.ts";
import { TallyView } from "./shared/tally/tally-view.ts";
import { withVerifiedVotes } from "./submitter/verified-changes.ts";
import type { TrustedCharters } from "./shared/contract/trusted-charters.ts";
import { withVerifiedViolations } from "./shared/evidence/verified-violations.ts";
import { type SubmitterParts, type WiringOptions, wireSubmitter } from "./wire-submitter.ts";

export interface SubmitterOptions extends WiringOptions {
  readonly clusterId: ClusterId;
  /** This process's name in leader elections. It must be unique. */
  readonly candidate: string;
  readonly leaseTtlSeconds: number;
  /** Maximum results in one chain transaction. */
  readonly batchMax: number;
  readonly finality: FinalityMode;
}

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
  readonly collector?: { run(options: { readonly signal: AbortSignal }): Promise<void> };
  /** Tells which results were removed from etcd. Omitted if no result is ever removed. */
  readonly retirer?: Pick<Retirer, "purgedAmong">;
  /**
   * Carries nodes' requests for abort certificates that they missed. If omitted, those requests are
   * not answered.
   */
  readonly abortRequests?: AbortReplayDependencies["exchange"] | undefined;
  /** If omitted, no ledger is written. */
  readonly ledger?:
    | (Omit<WriterOptions, "finality"> &
        Pick<
          WriterDependencies,
          "files" | "sources" | "exchange" | "past" | "logSigner" | "anchors" | "sendAnchor"
        >)
    | undefined;
  /** If omitted, nothing is traced. */
  readonly tracer?: Tracer | undefined;
}

interface Role {
  /** Does the role's work for the duration of one lease. */
  readonly work: (signal: AbortSignal) => Promise<void>;
  /** Stops work that may outlast a lease, before the last lease is released. */
  readonly end?: () => Promise<void>;
}

/** How often a job runs when nothing wakes it, in ms. */
const EVERY_MS = 10_000;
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
const HISTORY_GATHER_MS = 400;

/**
 * The submitter. One elected process writes decided values to the chain, and one copies etcd's
 * history to PostgreSQL (the projector). The others stand by.
 */
export class SubmitterService {
  readonly view = new TallyView();
  readonly #options: SubmitterOptions;
  readonly #deps: SubmitterDependencies & { readonly store: TransactionLists };
  readonly #metrics: SubmitterMetrics;
  readonly #tasks: Tasks;
  /**
   * The tasks that copy etcd's history to PostgreSQL. They may keep running after an election lease
   * ends.
   */
  readonly #history: Tasks;
  readonly #projector: Projector;
  readonly #sharedWatch: SharedWatch;
  readonly #writer: LedgerWriter | undefined;
  readonly #probe: StoreProbe;
  readonly #members: MemberProbe;
  readonly #reputationKeeper: ReputationKeeper;
  #config: ClusterConfig | null = null;
  /** Null until this process leads. */
  #parts: SubmitterParts | null = null;
  readonly #seen: SeenVotes;
  readonly #evictor: VoteEvictor;
  readonly #muted: Muted;
  /** Where the change stream began. */
  #startRevision = 0n;
  #leading = false;
  #projecting = false;
  /** This process's current problems. */
  readonly problems: Problems;

  constructor(options: SubmitterOptions, dependencies: SubmitterDependencies) {
    this.#options = options;
    const verify = verifyOnce(dependencies.verify);
    const recover = recoverOnce(dependencies.recover);
    this.#deps = { ...dependencies, store: withLists(dependencies.store), verify, recover };
    this.problems = dependencies.problems ?? new Problems(dependencies);
    this.#tasks = new Tasks(dependencies);
    this.#history = new Tasks(dependencies);
    this.#metrics = submitterMetrics(dependencies.metrics);
    const { charters, audit, clock, logger } = dependencies;
    // Read the configuration through the trusted charters. Evidence is verified against trustees'
    // keys, which etcd could forge.
    const store = overriding(dependencies.store, {
      readConfig: (options) => charters.readConfig(options),
    });
    const { problems } = this;
    const shared = { store, audit, clock, logger, problems, metrics: this.#metrics };
    const own = { view: this.view, clock, verify, problems, config: () => this.#started() };
    this.#muted = new Muted(own);
    this.#seen = new SeenVotes({ ...own, muted: this.#muted });
    const forget = (txId: TxId): void => {
      this.view.forget(txId);
      this.#seen.forget(txId);
    };
    this.#evictor = new VoteEvictor({ chain: dependencies.chain, forget });
    this.#probe = new StoreProbe({ store, clock });
    this.#members = new MemberProbe({ store, clock });
    const { ledger } = dependencies;
    this.#writer =
      ledger &&
      new LedgerWriter({ ...options, ...ledger }, { ...this.#deps, ...own, ...ledger, store });
    this.#sharedWatch = new SharedWatch(store);
    const followed = overriding(store, { watch: this.#sharedWatch.watch });
    this.#projector = new Projector({
      ...shared,
      store: followed,
      verify,
      ledger: this.#writer,
      gatherMs: HISTORY_GATHER_MS,
      newestRevision: () => this.#newestRevision,
    });
    this.#reputationKeeper = new ReputationKeeper(shared);
  }

  get leading(): boolean {
    return this.#leading;
  }

  get projectedRevision(): bigint | null {
    return this.#projector.position;
  }

  async start(options: AbortOptions = {}): Promise<void> {
    const { store, charters, chain, logger, signer } = this.#deps;
    await store.start(options);
    await chain.start(options);
    const revision = await store.revision(options);
    this.#startRevision = revision;
    // Read the charters after the watch's start revision, so that a change in between is seen twice
    // rather than missed.
    this.#config = await charters.follow(options);
    this.view.load(await store.readPresence(options));
    await this.#loadOpen(options);
    const tasks = this.#tasks;
    tasks.start("watch", (until) => store.watch(revision, (set) => this.#onChanges(set), until));
    const adopt = (config: ClusterConfig): void => {
      this.#config = config;
    };
    tasks.start("charters", (until) => charters.run(adopt, until));
    const isEtcdFailing = (): boolean =>
      this.checks().some(({ name, ok }) => name === "etcd" && !ok);
    tasks.start("probe", async (until) => {
      await Promise.all([this.#probe.run(until), this.#members.run(isEtcdFailing, until)]);
    });
    this.#campaign("submitter", `submitter/${chain.chainId}/${signer.address}`, {
      work: (signal) => this.#lead(signal),
    });
    this.#campaign("projector", "projector", {
      work: (signal) => this.#project(signal),
      end: () => this.#history.stop(new Error("the projector is stopping")),
    });
    const { collector } = this.#deps;
    if (collector !== undefined) tasks.start("collector", (until) => collector.run(until));
    logger.info("submitter started", { address: signer.address, chainId: chain.chainId });
  }

  async stop(options: AbortOptions = {}): Promise<void> {
    const reason = new Error("the submitter is stopping");
    await Promise.all([this.#tasks.stop(reason), this.#history.stop(reason)]);
    await this.#deps.chain.stop(options);
    await this.#deps.store.stop(options);
  }

  checks(): readonly Check[] {
    const { all } = this.problems;
    const isNeed = (name: string): boolean => NEEDS.some((need) => need === name);
    const fine = "nothing is known against it";
    const checkFor = (name: string, found: readonly Problem[]): Check => {
      const texts = found.map(({ text }) => text).join("; ");
      return checkOf(name, texts || null, fine, firstDiagnosis(found));
    };
    const unsent = all.filter(({ name }) => !isNeed(name));
    const position = `at revision ${this.#projector.position ?? 0n}`;
    const checks = [
      checkOf("started", this.#config === null ? "still starting" : null, "started"),
      checkOf("charter", this.#deps.charters.problem, "as in the contract"),
      ...NEEDS.map((need) => {
        const found = all.filter(({ name }) => name === need);
        // A leader that loses etcd loses its lease and exits. A standby needs the probe to report
        // that it could not take over.
        if (need === "etcd" && found.length === 0)
          return checkOf(need, this.#probe.problem, fine, this.#probe.diagnosis);
        return checkFor(need, found);
      }),
      checkFor("sending", unsent),
      // A standby is ready too: it takes over when the leader's lease ends.
      checkOf("leader", null, this.#leading ? "this process leads" : "standing by"),
      checkOf("projector", null, this.#projecting ? position : "standing by"),
      ...(this.#writer && this.#projecting ? [this.#writer.check()] : []),
    ].flatMap((check) => (check.name === "etcd" ? this.#members.explain(check) : check));
    return [...checks, this.problems.check(checks)];
  }

  async #loadOpen(options: AbortOptions): Promise<void> {
    const { bans } = await this.#deps.store.readBans(options);
    const unpaid: TxId[] = [];
    for await (const page of pagesAtStart(this.#deps.store, options))
      for (const { txId, status, record } of page) {
        if (status === "CONFIRMED") continue;
        unpaid.push(txId);
        if (status !== "ABORTED_BYZANTINE") this.view.noteExisting(txId, status, record);
      }
    this.#muted.load(bans, unpaid);
  }

  async #onChanges(stored: ChangeSet): Promise<void> {
    // Only the leader verifies votes up front, because a standby never needs most of them.
    const set = this.#leading
      ? withVerifiedVotes(stored, this.#started().sets, this.#deps.verify)
      : stored;
    this.#sharedWatch.onChanges(set);
    const touched = this.view.apply(set);
    for (const change of set.changes)
      if (change.kind === "config") {
        // The next read may wait for the chain and stall this watch, so make the history projector
        // open a separate watch.
        this.#sharedWatch.detach();
        this.#config = await readChangedConfig(this.#deps, this.#tasks.untilStopped);
      }
    this.#muted.onChanges(set);
    this.#seen.onView(touched);
    this.#parts?.claims.onView(touched);
    this.#parts?.aborts.onView(touched);
    this.#parts?.certifier.onChanges(set);
    this.#evictor.onChanges(set, this.#tasks.untilStopped);
  }

  /**
   * Campaigns for a role, and does its work once elected. Losing the lease ends the process, except
   * while the history projector is catching up. A catch-up can stall etcd for longer than the
   * lease's TTL, and a restarted process would only repeat it.
   */
  #campaign(role: string, name: string, { work, end }: Role): void {
    const { election, logger } = this.#deps;
    const { candidate, leaseTtlSeconds } = this.#options;
    const { signal: stopped } = this.#tasks.untilStopped;
    const lead = async (lost: AbortSignal): Promise<"stand again" | "done"> => {
      await work(AbortSignal.any([lost, stopped])).catch((error: unknown) => {
        if (!lost.aborted) throw error;
      });
      if (lost.aborted && this.#isCatchingUp) return "stand again";
      await end?.();
      if (lost.aborted) throw new Error(`the ${role}'s lease was lost`);
      return "done";
    };
    this.#tasks.start(role, async (until) => {
      while ((await election.campaign(name, candidate, leaseTtlSeconds, lead, until)) !== "done")
        logger.warn("a leader lease was lost while history was catching up; campaigning again", {
          role,
        });
    });
  }

  get #newestRevision(): bigint {
    return this.view.revision > this.#startRevision ? this.view.revision : this.#startRevision;
  }

  get #isCatchingUp(): boolean {
    const lacking = this.#newestRevision - (this.#projector.position ?? 0n);
    return this.#projecting && lacking > REPLY_REVISIONS;
  }

  async #lead(signal: AbortSignal): Promise<void> {
    const { chain, charters, recover, signer, clock, logger, store, verify, tracer } = this.#deps;
    const { clusterId, batchMax } = this.#options;
    const spans = tracer?.enabled === true ? new SubmissionSpans({ tracer, clock }) : undefined;
    const real = this.#deps.submissions;
    const account: Sender = { chainId: chain.chainId, address: signer.address };
    const shared = {
      clusterId,
      chain,
      charters,
      recover,
      batchSize: new BatchSize(batchMax),
      signer,
      submissions: spans === undefined ? real : withSpans(real, spans),
      finality: new Finality(this.#options.finality, signer.address, chain),
      clock,
      logger,
      metrics: this.#metrics,
      problems: this.problems,
      reported: { used: 0n },
      spans,
    };
    const lead = (o: Options) => leadAccount(account, shared, o);
    const lease = await untilDone("becoming the leader", lead, shared, { signal });
    logger.info("this process leads", { leaderEpoch: lease.leaderEpoch.toString() });
    const job = (name: string, work: (options: Options) => Promise<void>): Job =>
      new Job({ name, everyMs: () => EVERY_MS, work }, shared);
    const confirm = job("confirming in etcd", async (options) => {
      while ((await claims.confirmOnce(options)) > 0);
    });
    const check = job("reading the account's nonce", async (options) => {
      await refreshAccount(lease, shared, options);
      sender.resume();
    });
    const count = job("counting submissions", (options) => this.#count(options));
    const config = (): ClusterConfig => this.#started();
    this.#parts = wireSubmitter(lease, this.#options, {
      ...shared,
      config,
      verify,
      view: this.view,
      seen: this.#seen,
      muted: this.#muted,
      store: withVerifiedViolations(store, config, verify),
      retiredAmong: this.#deps.retirer?.purgedAmong.bind(this.#deps.retirer),
      exchange: store,
      isPresent: (peerId) => this.view.presence.has(peerId),
      onProgress: () => confirm.wake(),
    });
    const { claims, aborts, certifier, sender, expired } = this.#parts;
    const onListed = this.#takeOver(this.#parts);
    // List the open ids from the store, because the in-memory tally cache holds only the newest
    // ones. Later changes already reach the `claims` component, so none is missed. A background
    // scan lists the rest of a long backlog.
    const list = async (o: Options): Promise<void> => {
      for await (const page of pagesAtStart(store, o)) onListed(page);
    };
    await untilDone("listing open transactions", list, shared, { signal });
    const sweep = unfinishedSweep(onListed, { ...shared, store, config });
    this.#leading = true;
    this.#metrics.leader.set({}, 1);
    const onHead = (): void => {
      sender.noteHead();
      check.wake();
    };
    const heads = {
      run: (options: Options) =>
        chain.watchHeads(onHead, { ...options, isIdle: () => sender.isIdle }),
    };
    const exchange = this.#deps.abortRequests;
    const replay = exchange === undefined ? [] : [new AbortReplay({ ...shared, exchange })];
    try {
      // If one of the leader's jobs ends, all stop. That happens only when another process leads.
      await runTogether(
        [
          claims,
          aborts,
          expired,
          certifier,
          sender,
          confirm,
          check,
          count,
          sweep,
          heads,
          ...replay,
        ],
        { signal },
      );
    } catch (error) {
      if (error instanceof FencedError) await this.#throwIfCommitsWereLost(lease, { signal });
      throw error;
    } finally {
      this.#leading = false;
      this.#parts = null;
      this.#metrics.leader.set({}, 0);
    }
  }

  /**
   * After a write was fenced, checks whether PostgreSQL has lost commits. A new leader would have
   * raised the stored leader epoch, so a lower epoch means that this process's own commit was lost.
   */
  async #throwIfCommitsWereLost(lease: SenderLease, options: Options): Promise<void> {
    const state = await this.#deps.submissions.senderState(lease, options).catch(() => lease);
    const stored = state?.leaderEpoch ?? 0n;
    if (stored < lease.leaderEpoch)
      throw new LostCommitsError(
        `the leader epoch went back from ${lease.leaderEpoch} to ${stored}`,
      );
  }

  /**
   * Passes the tally cache's THRESHOLD_REACHED and SUBMITTED ids to a newly elected leader's
   * `claims` component.
   * @returns a function that passes a page listed from the store to `claims` and `aborts`
   */
  #takeOver({ claims, aborts }: SubmitterParts): (page: readonly ListedTransaction[]) => void {
    const { view } = this;
    // The tally cache also has ids that release 0.1.0 opened while this process stood by. The index
    // of open ids lacks those.
    claims.onView([...view.withStatus("SUBMITTED"), ...view.withStatus("THRESHOLD_REACHED")]);
    const leadRevision = this.#newestRevision;
    return (page) => {
      const earlier = page.filter(({ created }) => created <= this.#startRevision);
      this.#muted.inherit(
        earlier.flatMap(({ txId, status }) => (status === "CONFIRMED" ? [] : txId)),
      );
      // Skip ids that changed after the takeover. The change stream delivers those, and may be
      // ahead of the list.
      const unchanged = page.filter(({ version }) => version <= leadRevision);
      unchanged.sort((a, b) => Number(a.created - b.created));
      claims.onListed(unchanged);
      aborts.onListed(unchanged);
    };
  }

  async #count(options: Options): Promise<void> {
    const counts = await this.#deps.submissions.counts(options);
    for (const [state, count] of Object.entries(counts)) this.#metrics.queue.set({ state }, count);
  }

  /**
   * Starts the projector, which copies etcd's history to PostgreSQL and keeps running between two
   * leases. If two projectors run, PostgreSQL refuses one, and that process exits.
   */
  async #project(signal: AbortSignal): Promise<void> {
    const writer = this.#writer;
    const wake = (): void => this.#projector.wake();
    const writing = writer ? [{ run: (options: Options) => writer.run(wake, options) }] : [];
    const parts = [this.#projector, this.#reputationKeeper, ...writing];
    if (!this.#projecting) this.#history.start("projector", (until) => runTogether(parts, until));
    this.#projecting = true;
    await untilAborted({ signal });
  }

  get ledger(): Pick<LedgerWriter, "recentTile" | "noteDamage"> | undefined {
    return this.#writer;
  }

  #started(): ClusterConfig {
    if (this.#config === null) throw new Error("the submitter has not started");
    return this.#config;
  }
}
