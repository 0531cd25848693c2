import { randomBytes } from "node:crypto";
import { setImmediate } from "node:timers/promises";
import { assert, type Charter, LIMITS, type PeerId, type TxId, type Value } from "@quorate/core";
import type { Check, LogStatus, Ordering, OrderingHost, RecorderHooks } from "@quorate/core/ports";
import { checkOf, type Options, Problems, runTogether, untilAborted } from "@quorate/core/runtime";
import { restore } from "../consensus/replica.ts";
import type { Replica } from "../consensus/state.ts";
import { Deliverer, type DelivererDependencies } from "./delivery/deliverer.ts";
import { Exchange } from "./delivery/exchange.ts";
import { Handover } from "./handover/handover.ts";
import { StrandedClaims, type StrandedClaimsDependencies } from "./handover/stranded-claims.ts";
import { BlockPace } from "./host/block-pace.ts";
import { commitState } from "./host/commit-state.ts";
import { Divergence } from "./host/divergence.ts";
import { Driver } from "./host/driver.ts";
import { EventLoop } from "./host/event-loop.ts";
import { LogApplication } from "./host/log-application.ts";
import { catchingUp, type LogProblem, logProblem } from "./host/log-problem.ts";
import { isInStep, logStatus } from "./host/log-status.ts";
import { claimJournal, mayBeRestored } from "./host/own-journal.ts";
import type { LoadedParts, LogParts } from "./host/parts.ts";
import { replay } from "./host/replay.ts";
import { VoteGate } from "./host/vote-gate.ts";
import { LogStore } from "./log-store.ts";
import { ClockPoll } from "./mempool/clock-poll.ts";
import type { SavedTimer } from "./mempool/clock-timers.ts";
import { Mempool } from "./mempool/mempool.ts";
import { ReportExchange } from "./mempool/report-exchange.ts";
import type { Tell } from "./peers/notes.ts";
import { PeerNetwork, type PeerNetworkDependencies } from "./peers/peer-network.ts";
import { isStateNote, StateNotes } from "./peers/state-notes.ts";
import { LogLedger, type LogLedgerDependencies } from "./reports/log-ledger.ts";
import { Reporter, type ReportSources } from "./reports/reporter.ts";
import { OwnSnapshots } from "./snapshots/own-snapshots.ts";
import { SnapshotSync } from "./snapshots/snapshot-sync.ts";
import type { LogStorage, StoredState } from "./storage/log-storage.ts";

export interface LogOrderingDependencies
  extends Omit<LogLedgerDependencies, "store" | "tell">,
    PeerNetworkDependencies,
    ReportSources,
    Pick<StrandedClaimsDependencies, "chain" | "expiryPatienceMs">,
    Pick<DelivererDependencies, "turnMs"> {
  readonly directory: string;
  readonly first: Charter;
  /** Where a failing job is reported, for the check `jobs`. Without it, failures are only logged. */
  readonly problems?: Problems | undefined;
  /** The stores for blocks and state. Defaults to the SQLite files in `directory`. */
  readonly storage?: LogStorage | undefined;
  /**
   * The source of the start-up nonce. It must give different bytes at each start, or a node that
   * lost its journal could contradict itself. Defaults to the system's random generator.
   */
  readonly randomBytes?: ((length: number) => Uint8Array) | undefined;
  /** Lets the process's other work run between two blocks. Default: `setImmediate`. */
  readonly yieldTurn?: (() => Promise<void>) | undefined;
}

/** The components that `wire` has connected. */
interface Wired extends LogParts {
  readonly application: LogApplication;
  readonly events: EventLoop;
}

/**
 * A node's ordering in BFT mode. It builds the components of the consensus log, and connects them.
 *
 *     mempool → driver ⇄ peers      final block → tally → the node's watch
 *                 ↓ journal                         ↳ ledger, deliverer, snapshots
 *
 * Clock, link, storage and randomness are all dependencies, so a seed can reproduce a run.
 */
export class LogOrdering implements Ordering {
  readonly store: LogStore;
  readonly exchange: Exchange;
  readonly deliverer: Deliverer;
  readonly #deps: LogOrderingDependencies & {
    readonly store: LogStore;
    readonly tell: Tell;
    readonly problems: Problems;
    readonly yieldTurn: () => Promise<void>;
  };
  readonly #network: PeerNetwork;
  readonly #stateNotes: StateNotes;
  readonly #divergence: Divergence;
  readonly #parts: { loaded?: LoadedParts; wired?: Wired } = {};

  constructor(dependencies: LogOrderingDependencies) {
    const { directory, first, gossip, yieldTurn = () => setImmediate() } = dependencies;
    this.#network = new PeerNetwork(dependencies);
    this.#stateNotes = new StateNotes({
      clock: dependencies.clock,
      network: this.#network,
      isOnline: (peer) => this.store.isOnline(peer),
    });
    const tell: Tell = (to, note, everywhere) => {
      if (this.hasDiverged) return;
      if (isStateNote(note)) this.#stateNotes.send(to, note);
      else this.#network.send(to, JSON.stringify(note), everywhere);
    };
    this.store = new LogStore(directory, first, {
      ...dependencies,
      tell,
      link: gossip.link,
      mempool: () => this.#parts.wired?.mempool,
    });
    const { problems = new Problems(dependencies) } = dependencies;
    this.#deps = { ...dependencies, problems, tell, yieldTurn, store: this.store };
    this.#divergence = new Divergence(this.#deps);
    this.exchange = new Exchange({
      ...this.#deps,
      hasDiverged: () => this.hasDiverged,
      maySignResults: () => !mayBeRestored(this.#loaded.driver.replica, this.#network),
    });
    const isDone = (txId: TxId): boolean => this.#wired.node.hasEnded(txId);
    this.deliverer = new Deliverer({ ...this.#deps, exchange: this.exchange, isDone });
  }

  /** This trustee's vote on an id that expired from the tally with too few votes. */
  expiredVoteOn(txId: TxId): Value | undefined {
    return this.store.tally.tx(txId).expiredVotes?.get(this.#deps.self);
  }

  /** Whether that trustee reports that it is catching up or rejoining. */
  isPeerBehind(peer: PeerId): boolean {
    return this.#parts.wired?.handover.isBehind(peer) ?? false;
  }

  /** This node's copy of the ledger. Available only after `load`. */
  get ledger(): LogLedger {
    return this.#loaded.ledger;
  }

  /** Whether this node's state differs from a quorum's. It then signs and sends nothing. */
  get hasDiverged(): boolean {
    return this.#divergence.isFound;
  }

  /** The height of this node's newest snapshot, or 0. */
  get snapshotHeight(): number {
    return this.#parts.loaded?.own.last?.height ?? 0;
  }

  /** Whether this node's tally may lack blocks that are final at other nodes. */
  get isBehind(): boolean {
    const { wired } = this.#parts;
    if (wired === undefined || this.hasDiverged || wired.snapshots.isInstalling) return true;
    // A restart has ended this node's segment, so its blocks may have been dropped, whatever its
    // height.
    if (wired.handover.segments.segment.end !== null) return true;
    const hasHeard = (peer: PeerId): boolean => wired.events.hasHeard(peer);
    return !isInStep(wired.driver.replica, this.store.tally.committee, hasHeard);
  }

  get mayVote(): boolean {
    if (this.hasDiverged || this.#parts.wired?.snapshots.isInstalling) return false;
    const { driver, gate } = this.#loaded;
    if (this.#parts.wired?.handover.segments.isHalted) return false;
    return driver.replica.standing === "signing" && gate.isOpen;
  }

  /** Makes the tally readable. Once the log is wired, a repeated start keeps what is loaded. */
  async load(): Promise<void> {
    if (this.#parts.wired !== undefined) return;
    const ledger = await LogLedger.load(this.#deps);
    const commit = (): void => commitState(this.store, ledger, this.deliverer);
    const files = { ...this.#deps, ...this.#replicated(ledger), blocks: this.store.blocks, commit };
    const own = new OwnSnapshots(files);
    await this.#divergence.guard(() => replay({ ...files, own }));
    const gate = new VoteGate(this.#deps);
    const driver = new Driver(this.#restoreReplica(), {
      ...this.#deps,
      network: this.#network,
      stateNotes: this.#stateNotes,
    });
    this.#parts.loaded = { ledger, own, gate, driver };
  }

  wire(node: OrderingHost, hooks: RecorderHooks): Mempool {
    const onWork = (): void => {
      this.#loaded.driver.requestTick();
      this.#parts.wired?.events.wake();
    };
    const [dayTimers] = this.store.blocks.notes<SavedTimer[]>("day-timers");
    const isNodeBehind = (): boolean =>
      node.charters.verified().length < this.store.tally.charter.epoch;
    const pace = new BlockPace({
      clock: this.#deps.clock,
      tally: this.store.tally,
      frameIntervalMs: () => node.frameIntervalMs(),
    });
    const mempool = new Mempool({ ...this.#deps, ...hooks, dayTimers, isNodeBehind, pace, onWork });
    const shared = { ...this.#deps, charters: node.charters, exchange: this.exchange };
    const replica = (): Replica => this.#loaded.driver.replica;
    const handover = new Handover({ ...shared, mempool, replica, network: this.#network });
    const stranded = new StrandedClaims({ ...shared, attest: (id) => mempool.attestExpiry(id) });
    const snapshots = new SnapshotSync({
      ...shared,
      ...this.#replicated(),
      own: this.#loaded.own,
      isEmpty: (peer) => this.store.isOnline(peer) && replica().peers.get(peer)?.height === 1,
      peersBelow: (height) =>
        [...replica().peers]
          .filter(([peer, known]) => known.height < height && this.store.isOnline(peer))
          .map(([peer]) => peer),
      network: this.#network,
      tellIfDue: (peers, note) => {
        if (!this.hasDiverged) this.#stateNotes.sendIfDue(peers, note);
      },
      publish: (changes) => this.#wired.application.publish(changes),
      onWork: () => this.#parts.wired?.events.wake(),
    });
    const reporter = new Reporter(mempool, { ...this.#deps, ledger: () => this.ledger });
    const poll = new ClockPoll({ ...this.#deps, mempool, snapshots });
    const reportExchange = new ReportExchange({
      ...this.#deps,
      mempool,
      snapshots,
      isConnected: (peer) => this.#network.isConnected(peer) && this.store.isOnline(peer),
    });
    const parts: LogParts = {
      ...this.#loaded,
      store: this.store,
      network: this.#network,
      stateNotes: this.#stateNotes,
      divergence: this.#divergence,
      exchange: this.exchange,
      deliverer: this.deliverer,
      node,
      mempool,
      poll,
      reportExchange,
      pace,
      reporter,
      snapshots,
      handover,
      stranded,
    };
    const application = new LogApplication(parts, { ...this.#deps, ...hooks });
    const events = new EventLoop(parts, application, this.#deps.clock);
    this.#parts.wired = { ...parts, application, events };
    node.observe((seen) => {
      if (seen.kind === "confirmed") this.#onRecorded(seen.txIds);
      else if (seen.kind === "charters") {
        handover.review();
        mempool.onCharters();
      }
    });
    return mempool;
  }

  /**
   * Runs the consensus log until the signal aborts. Rejects if the disk fails, because a node that
   * cannot write its journal must exit.
   */
  async run(options: Options): Promise<void> {
    const { store, gossip } = this.#deps;
    const { application, events } = this.#wired;
    gossip.link.listen(
      (from, data) => events.receive(from, data, options),
      (peer) => events.onConnect(peer),
    );
    this.#network.refresh(store);
    const withoutWaiting = { signal: AbortSignal.abort() };
    const watch = (txId: TxId): void => {
      // Do not watch the contract for this result during a large backlog. Later results are watched
      // as the oldest are confirmed.
      if (this.deliverer.undelivered <= LIMITS.watchedResultsMax)
        void this.#wired.node.lookAtContract(txId, withoutWaiting);
    };
    const delivering = { run: (until: Options) => this.deliverer.run(until, watch) };
    const { reporter, stranded, poll, reportExchange } = this.#wired;
    const background = runTogether([delivering, reporter, stranded, poll, reportExchange], options);
    const handling = this.#handleEvents(options);
    await Promise.race([handling, background]);
    // A component has ended although the signal was not aborted. Returning makes the node stop.
    if (!options.signal.aborted) return;
    await Promise.all([handling, background]);
    application.commit();
  }

  /**
   * Runs the event loop. If this node's state diverges from the quorum's, it handles no more
   * events, but keeps running to report that.
   */
  async #handleEvents(options: Options): Promise<void> {
    const { application, events, mempool } = this.#wired;
    await this.#divergence.guard(() => events.run(options));
    events.releaseSenders();
    if (!this.hasDiverged) return;
    application.commit();
    mempool.stop();
    await untilAborted(options);
  }

  checks(): readonly Check[] {
    const problem = this.#problem();
    const ledger = this.ledger.health.check();
    const otherwise = `block ${this.store.tally.head.height} is final`;
    const kind = { name: "log", alert: "QuorumLost", remedyCode: "log-stalled" } as const;
    const log = checkOf(kind, problem?.text ?? null, otherwise, problem?.diagnosis);
    return [log, this.#parts.wired?.reporter.withAnchors(ledger) ?? ledger];
  }

  #problem(): LogProblem | null {
    const { snapshots, handover } = this.#parts.wired ?? {};
    if (this.#divergence.problem !== null) return { text: this.#divergence.problem };
    if (snapshots?.problem) return catchingUp(snapshots.problem);
    const halted = handover?.problem;
    if (halted) return { text: halted };
    return logProblem({
      replica: this.#loaded.driver.replica,
      tally: this.store.tally,
      network: this.#network,
      voteWait: this.mayVote ? null : this.#loaded.gate.reason,
      unable: handover?.unableToSign ?? [],
      nowMs: this.#deps.clock.monotonicMs(),
    });
  }

  /** The consensus log's status. Null before `load`. */
  status(): LogStatus | null {
    const replica = this.#parts.loaded?.driver.replica;
    if (replica === undefined) return null;
    const { hasDiverged, snapshotHeight, store } = this;
    const progress = logStatus(replica, store.tally, this.#network, this.#deps.clock.monotonicMs());
    const signing = progress.connected - (this.#parts.wired?.handover.unableToSign.length ?? 0);
    const { undelivered } = this.deliverer;
    return { ...progress, signing, undelivered, hasDiverged, snapshotHeight };
  }

  get #loaded(): LoadedParts {
    assert(this.#parts.loaded !== undefined, "the log is loaded");
    return this.#parts.loaded;
  }

  get #wired(): Wired {
    assert(this.#parts.wired !== undefined, "the log is wired to its node");
    return this.#parts.wired;
  }

  /**
   * Handles ids that this node has seen in the contract. A result is confirmed only if the contract
   * holds the value that the consensus log decided.
   */
  #onRecorded(txIds: ReadonlySet<TxId>): void {
    const matching: TxId[] = [];
    for (const txId of txIds) {
      const value = this.#wired.node.confirmedValue(txId);
      const { claim } = this.store.tally.peek(txId).snapshot;
      if (value === null || claim === null) continue;
      if (value === claim) matching.push(txId);
      else
        this.#deps.logger.error(
          "the contract holds a different value from the one that the log has claimed: audit the ledger",
          { txId },
        );
    }
    this.#wired.reporter.attest(matching);
    this.deliverer.release(txIds);
  }

  #replicated(ledger = this.ledger): StoredState {
    return { state: this.store.state, tally: this.store.tally, ledger };
  }

  #restoreReplica(): Replica {
    const { self, first, logger, randomBytes: random = randomBytes } = this.#deps;
    const { blocks, tally } = this.store;
    return restore({
      log: first.fingerprint,
      committee: tally.committee,
      height: tally.head.height + 1,
      parent: tally.head.hash,
      self,
      nonce: Buffer.from(random(16)).toString("hex"),
      // A diverged state may be behind the journal's height, so the journal is not loaded.
      journal: this.hasDiverged ? null : claimJournal(blocks, self, logger),
    });
  }
}
