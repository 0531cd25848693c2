import { randomBytes } from "node:crypto";
import { setImmediate } from "node:timers/promises";
import { type Block, type Event, readPacket, type Replica, restore } from "@quorate/consensus";
import {
  assert,
  type Charter,
  ok,
  parseJson,
  type PeerId,
  type TxId,
  type Value,
} from "@quorate/core";
import type {
  Change,
  Check,
  LogStatus,
  Ordering,
  OrderingHost,
  RecorderHooks,
} from "@quorate/ports";
import { checkOf, News, type Options } from "@quorate/runtime";
import { COST_MS } from "./host/costs.ts";
import { Deliverer, type DelivererDependencies } from "./delivery/deliverer.ts";
import { type Application, Driver } from "./host/driver.ts";
import { Exchange } from "./delivery/exchange.ts";
import { Handover } from "./handover/handover.ts";
import { StrandedClaims, type StrandedClaimsDependencies } from "./handover/stranded-claims.ts";
import { LogLedger, type LogLedgerDependencies } from "./application/log-ledger.ts";
import { logProblem } from "./host/log-problem.ts";
import { logStatus } from "./host/log-status.ts";
import type { LogStorage } from "./storage/log-storage.ts";
import { LogStore, type Tell } from "./log-store.ts";
import { Mempool } from "./application/mempool.ts";
import type { SavedTimer } from "./application/clock-timers.ts";
import { ClockPoll } from "./peers/clock-poll.ts";
import {
  hostOf,
  RELEASED_RECORDER,
  type ReleasedHost,
  type ReleasedStore,
  withReleasedMethods,
} from "./released-log.ts";
import { type Note, readNote } from "./peers/notes.ts";
import { PeerNetwork, type PeerNetworkDependencies } from "./peers/peer-network.ts";
import { applyBlock, type ReplicatedState } from "./application/apply-block.ts";
import { Divergence } from "./host/divergence.ts";
import { EmptyBlocks } from "./host/empty-blocks.ts";
import { claimJournal } from "./host/own-journal.ts";
import { replay } from "./host/replay.ts";
import { OwnSnapshots } from "./snapshots/own-snapshots.ts";
import { SnapshotSync } from "./snapshots/snapshot-sync.ts";
import { Reporter, type ReportSources } from "./reports/reporter.ts";
import { VoteGate } from "./host/vote-gate.ts";

export interface LogDependencies
  extends Omit<LogLedgerDependencies, "store" | "tell">,
    PeerNetworkDependencies,
    ReportSources,
    Pick<StrandedClaimsDependencies, "expiryPatienceMs">,
    Pick<DelivererDependencies, "chain" | "send" | "turnMs"> {
  readonly directory: string;
  readonly first: Charter;
  /** Default: the SQLite files in `directory`. */
  readonly storage?: LogStorage | undefined;
  /** Must differ from start to start, or a rejoin is unsafe. Default: the system's generator. */
  readonly randomBytes?: ((length: number) => Uint8Array) | undefined;
  /** Lets the process's other work run between two blocks. Default: `setImmediate`. */
  readonly yieldTurn?: (() => Promise<void>) | undefined;
}

interface Queued {
  readonly event: Event;
  /** Told the work that the event has caused. Its sender's next packet waits for that. */
  readonly onHandled?: (workMs: number) => void;
}

/** What `load` has read from the storage. */
interface Loaded {
  readonly ledger: LogLedger;
  readonly gate: VoteGate;
  readonly own: OwnSnapshots;
  readonly driver: Driver;
}

/** What `wire` has connected. */
interface Wired {
  readonly node: OrderingHost;
  readonly mempool: Mempool;
  readonly poll: ClockPoll;
  readonly reporter: Reporter;
  readonly snapshots: SnapshotSync;
  readonly handover: Handover;
  readonly stranded: StrandedClaims;
}

/** The state is committed so long after a block, in ms. A restart executes the blocks since then again. */
const COMMIT_MS = 1_000;
const BEAT_MS = 2_000;

/**
 * A node's part in the trustees' log. It connects the parts, and feeds the driver one event at a time.
 *
 *     mempool → driver ⇄ peers      final block → tally → the node's watch
 *                 ↓ journal                         ↳ ledger, deliverer, snapshots
 *
 * Clock, link, storage and randomness are all dependencies, so a seed can reproduce a run.
 */
export class TrusteesLog implements Ordering {
  readonly store: LogStore & ReleasedStore;
  readonly exchange: Exchange;
  readonly deliverer: Deliverer;
  readonly #deps: LogDependencies & {
    readonly store: LogStore;
    readonly tell: Tell;
    readonly yieldTurn: () => Promise<void>;
  };
  readonly #network: PeerNetwork;
  readonly #divergence: Divergence;
  readonly #emptyBlocks: EmptyBlocks;
  readonly #queue: Queued[] = [];
  readonly #news = new News();
  readonly #parts: { loaded?: Loaded; wired?: Wired } = {};
  #beatDueMs = 0;
  #commitDueMs = Infinity;

  constructor(dependencies: LogDependencies) {
    const { directory, first, gossip, yieldTurn = () => setImmediate() } = dependencies;
    this.#network = new PeerNetwork(dependencies);
    const tell: Tell = (to, note, everywhere) => {
      if (!this.hasDiverged) this.#network.send(to, JSON.stringify(note), everywhere);
    };
    const store = new LogStore(directory, first, {
      ...dependencies,
      tell,
      link: gossip.link,
      mempool: () => this.#parts.wired?.mempool,
      requests: () => this.exchange,
    });
    this.store = withReleasedMethods(store);
    this.#deps = { ...dependencies, tell, yieldTurn, store: this.store };
    this.#divergence = new Divergence(this.#deps);
    this.#emptyBlocks = new EmptyBlocks(dependencies.clock);
    this.exchange = new Exchange({ ...this.#deps, hasDiverged: () => this.hasDiverged });
    const isDone = (txId: TxId): boolean => this.#standingOf(txId).status !== null;
    this.deliverer = new Deliverer({ ...this.#deps, exchange: this.exchange, isDone });
  }

  /** From `load` on. */
  get ledger(): LogLedger {
    return this.#loaded.ledger;
  }

  /** Its state differs from a quorum's, so it signs and sends nothing. */
  get hasDiverged(): boolean {
    return this.#divergence.isFound;
  }

  /** Of its newest snapshot, or 0. */
  get snapshotHeight(): number {
    return this.#parts.loaded?.own.last?.height ?? 0;
  }

  get mayVote(): boolean {
    if (this.hasDiverged || this.#parts.wired?.snapshots.isInstalling) return false;
    const { driver, gate } = this.#loaded;
    if (this.#parts.wired?.handover.segments.isHalted) return false;
    return driver.replica.standing === "signing" && gate.isOpen;
  }

  expiredVoteOn(txId: TxId): Value | undefined {
    return this.store.tally.tx(txId).expiredVotes?.get(this.#deps.self);
  }

  async load(): Promise<void> {
    const ledger = await LogLedger.load(this.#deps);
    const commit = (): void => this.#commit(ledger);
    const files = { ...this.#deps, ...this.#replicated(ledger), blocks: this.store.blocks, commit };
    const own = new OwnSnapshots(files);
    await this.#divergence.guard(() => replay({ ...files, own }));
    const gate = new VoteGate(this.#deps);
    const driver = new Driver(this.#restoreReplica(), {
      ...this.#deps,
      network: this.#network,
    });
    this.#parts.loaded = { ledger, own, gate, driver };
  }

  wire(
    host: OrderingHost | ReleasedHost,
    hooks: RecorderHooks,
  ): Mempool & typeof RELEASED_RECORDER {
    const node = hostOf(host, this.store);
    const onWork = (): void => {
      this.#loaded.driver.requestTick();
      this.#news.tell();
    };
    const [dayTimers] = this.store.blocks.notes<SavedTimer[]>("day-timers");
    // A node of release 0.1.0 tells of no charters.
    let nodeEpoch = "observe" in host ? node.charters.verified().length : Infinity;
    const isNodeBehind = (): boolean => nodeEpoch < this.store.tally.charter.epoch;
    const mempool = new Mempool({ ...this.#deps, ...hooks, dayTimers, isNodeBehind, onWork });
    const shared = { ...this.#deps, charters: node.charters, exchange: this.exchange };
    const replica = (): Replica => this.#loaded.driver.replica;
    const handover = new Handover({ ...shared, mempool, replica, network: this.#network });
    const stranded = new StrandedClaims({ ...shared, attest: (id) => mempool.attestExpiry(id) });
    const snapshots = new SnapshotSync({
      ...shared,
      ...this.#replicated(),
      own: this.#loaded.own,
      network: this.#network,
      publish: (changes) => this.#publish(changes),
      onWork: () => this.#news.tell(),
    });
    const reporter = new Reporter(mempool, { ...this.#deps, ledger: () => this.ledger });
    const poll = new ClockPoll({ ...this.#deps, mempool, snapshots });
    this.#parts.wired = { poll, reporter, node, snapshots, mempool, handover, stranded };
    node.observe((seen) => {
      if (seen.kind === "confirmed") this.#onRecorded(seen.txIds);
      else if (seen.kind === "charters") {
        nodeEpoch = seen.config.set.epoch;
        handover.review();
        mempool.onView();
      }
    });
    return Object.assign(mempool, RELEASED_RECORDER);
  }

  /** Rejects when the disk fails. A node that can't keep its journal must end. */
  async run(options: Options): Promise<void> {
    const { store, gossip } = this.#deps;
    const onConnect = (peer: PeerId): void => {
      if (this.hasDiverged) return;
      store.roster.greet(peer);
      this.#wired.snapshots.offer(peer);
      this.#wired.handover.onConnect(peer);
      this.#enqueue({ event: { kind: "connected", peer } });
    };
    gossip.link.listen((from, data) => this.#receive(from, data, options), onConnect);
    this.#network.refresh(store);
    for (const txId of store.state.withStatus("SUBMITTED"))
      void this.#wired.node.lookAtContract(txId, options);
    const delivering = this.deliverer.run(options);
    const reporting = this.#wired.reporter.run(options);
    const expiring = this.#wired.stranded.run(options);
    const handling = this.#divergence.guard(() => this.#handleEvents(options));
    const polling = this.#wired.poll.run(options);
    // A failed poll ends the node too.
    await Promise.race([handling, polling]);
    await handling;
    for (const { onHandled } of this.#queue.splice(0)) onHandled?.(0);
    if (this.hasDiverged) {
      this.#commit();
      this.#wired.mempool.stop();
    }
    await delivering;
    await reporting;
    await expiring;
    this.#commit();
  }

  checks(): readonly Check[] {
    const { tally } = this.store;
    const problem =
      this.#divergence.problem ??
      this.#parts.wired?.snapshots.problem ??
      this.#parts.wired?.handover.problem ??
      logProblem({
        replica: this.#loaded.driver.replica,
        tally,
        network: this.#network,
        mayVote: this.mayVote,
        unable: this.#parts.wired?.handover.unableToSign ?? [],
        nowMs: this.#deps.clock.monotonicMs(),
      });
    const ledger = this.ledger.health.check();
    const log = checkOf("log", problem, `block ${tally.head.height} is final`);
    return [
      log,
      ...this.deliverer.checks(),
      this.#parts.wired?.reporter.withAnchors(ledger) ?? ledger,
    ];
  }

  /** Null before `load`. */
  status(): LogStatus | null {
    const replica = this.#parts.loaded?.driver.replica;
    if (replica === undefined) return null;
    const { hasDiverged, snapshotHeight, store } = this;
    const progress = logStatus(replica, store.tally, this.#network, this.#deps.clock.monotonicMs());
    const signing = progress.connected - (this.#parts.wired?.handover.unableToSign.length ?? 0);
    const { undelivered } = this.deliverer;
    return { ...progress, signing, undelivered, hasDiverged, snapshotHeight };
  }

  get #loaded(): Loaded {
    assert(this.#parts.loaded !== undefined, "the log is loaded");
    return this.#parts.loaded;
  }

  get #wired(): Wired {
    assert(this.#parts.wired !== undefined, "the log is wired to its node");
    return this.#parts.wired;
  }

  /** This node has seen these ids in the contract. Only the claimed value confirms a claim. */
  #onRecorded(txIds: ReadonlySet<TxId>): void {
    const matching: TxId[] = [];
    for (const txId of txIds) {
      const { value } = this.#standingOf(txId);
      const { claim } = this.store.tally.peek(txId).snapshot;
      if (value === null || claim === null) continue;
      if (value === claim) matching.push(txId);
      else
        this.#deps.logger.error(
          "the contract holds another value than the log has claimed: audit the ledger",
          { txId },
        );
    }
    this.#wired.reporter.attest(matching);
    this.deliverer.release(txIds);
  }

  /** By the contract and by signed aborts alone. */
  #standingOf(txId: TxId): ReturnType<OrderingHost["standingOf"]> {
    return this.#wired.node.standingOf({ txId, status: null, claim: null });
  }

  #replicated(ledger = this.ledger): ReplicatedState {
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
      // A state that has diverged may have stopped short of the journal.
      journal: this.hasDiverged ? null : claimJournal(blocks, self, logger),
    });
  }

  async #handleEvents(options: Options): Promise<void> {
    const { clock } = this.#deps;
    const { driver } = this.#loaded;
    const application = this.#application();
    while (!options.signal.aborted) {
      const nowMs = clock.monotonicMs();
      const upkeepDueMs = Math.min(this.#commitDueMs, this.#beatDueMs);
      if (nowMs >= upkeepDueMs) {
        await this.#doUpkeep(nowMs);
      } else if (this.#wired.snapshots.hasWork) {
        const { height } = this.store.tally.head;
        const isInstalled = await this.#wired.snapshots.work(options.signal);
        if (isInstalled) await driver.handle(this.#skipFrom(height), application);
      } else if (this.#queue.length > 0 || nowMs >= driver.tickDueMs) {
        // It stays in the queue meanwhile, so that its sender is released even if this throws.
        const [queued] = this.#queue;
        const workMs = await driver.handle(queued?.event ?? { kind: "tick" }, application);
        if (queued !== undefined) this.#queue.shift();
        queued?.onHandled?.(workMs);
      } else {
        const waitMs = Math.ceil(Math.min(upkeepDueMs, driver.tickDueMs) - nowMs);
        const cancel = clock.schedule(waitMs, () => this.#news.tell());
        await this.#news.next(options);
        cancel();
      }
    }
  }

  async #doUpkeep(nowMs: number): Promise<void> {
    if (nowMs >= this.#commitDueMs) this.#commit();
    if (nowMs >= this.#beatDueMs) {
      this.#beatDueMs = nowMs + BEAT_MS;
      this.store.roster.beat();
      this.#network.beat(this.store, this.#loaded.driver.replica);
      this.store.blocks.note("day-timers", "", this.#wired.mempool.timers.save("day"));
      this.#wired.snapshots.beat();
      this.#wired.handover.beat();
    }
    await this.ledger.certify();
  }

  #enqueue(queued: Queued): void {
    this.#queue.push(queued);
    this.#news.tell();
  }

  /** @returns the work that the message has caused, in ms */
  async #receive(from: PeerId, data: Uint8Array, { signal }: Options): Promise<number> {
    if (this.hasDiverged) return COST_MS.packet;
    const json = parseJson(Buffer.from(data).toString(), "", ok);
    if (!json.ok || signal.aborted) return COST_MS.fault;
    const packet = readPacket(json.value, "");
    if (packet.ok) {
      const event: Event = { kind: "packet", from, packet: packet.value };
      return new Promise((onHandled) => this.#enqueue({ event, onHandled }));
    }
    const note = readNote(json.value);
    const workMs = note && (await this.#onNote(from, note));
    return workMs ?? COST_MS.note + data.length * COST_MS.noteByte;
  }

  /** @returns the work that it has caused in ms, or null for a note's usual cost */
  async #onNote(from: PeerId, note: Note): Promise<number | null> {
    const { handover, poll, reporter, snapshots } = this.#wired;
    switch (note.kind) {
      case "charter":
        return handover.onCharter(from, note);
      case "getChunk":
        return snapshots.onGetChunk(from, note);
      case "chunk":
        return snapshots.onChunk(from, note);
      case "poll":
        return poll.onPoll(from, note);
      case "hello":
        this.store.roster.onHello(from, note);
        return null;
      case "echo":
        this.store.roster.onEcho(note);
        return null;
      case "status":
        handover.onStatus(from, note);
        return null;
      case "snapshots":
        snapshots.onOffer(from, note);
        return null;
      case "ask":
        this.exchange.onAsk(from, note.certificate);
        return null;
      case "answer":
        this.exchange.onAnswer(from, note.batchId, note.signature);
        return null;
      case "waiting":
        poll.onWaiting(from, note);
        return null;
      case "anchor":
      case "anchorSignature":
        reporter.onNote(from, note);
        return null;
      case "checkpoint":
        await this.ledger.onCheckpoint(from, note.note);
        return null;
      case "cosignature":
        await this.ledger.onCosignature(from, note.note);
        return null;
    }
  }

  #application(): Application {
    const { store, clock } = this.#deps;
    const { mempool } = this.#wired;
    const { segments } = this.#wired.handover;
    return {
      align: (replica) => this.#align(replica),
      segment: () => segments.segment,
      isHalted: () => segments.isHalted,
      hasWork: () => this.#loaded.gate.awaitsBlocks || mempool.hasWork(),
      dueAfter: (nowMs) => mempool.dueAfter(nowMs),
      propose: () => mempool.payload(),
      isValid: (block) => {
        const isValid = store.tally.isValid(block, clock.nowMs(), segments.opening);
        if (!isValid) this.#divergence.onInvalidProposal(block);
        return isValid;
      },
      execute: (block) => this.#execute(block),
      afterBlock: () => this.#wired.snapshots.takeIfDue(),
      isIdling: () => this.#emptyBlocks.areTooMany,
      onPruned: () => this.#wired.snapshots.onPruned(),
      onStanding: (before, after) => this.#onStanding(before, after),
    };
  }

  #align(replica: Replica): Replica {
    const { handover } = this.#wired;
    const aligned = handover.segments.align(replica);
    if (aligned === replica) return replica;
    this.#loaded.gate.onStanding(replica, aligned);
    handover.review();
    return aligned;
  }

  #onStanding(before: Replica, after: Replica): void {
    const { logger } = this.#deps;
    const { standing, height } = after;
    this.#loaded.gate.onStanding(before, after);
    if (standing !== "rejoining") return logger.info("this node signs blocks", { height });
    logger.warn("the log's journal is missing or older, so this node rejoins before it signs");
    this.#wired.node.noteGaps();
  }

  #execute(block: Block): void {
    const { self, clock } = this.#deps;
    const { ledger, gate } = this.#loaded;
    const executed = applyBlock(block, this.#replicated());
    const { changes, written } = executed;
    // A liar can sign any number of receipts.
    if (written.length === 0 && changes.every(({ kind }) => kind === "receipts"))
      this.#emptyBlocks.count();
    this.#wired.mempool.onExecuted(executed, block.proposer === self);
    this.#wired.poll.wake();
    this.#publish(changes);
    gate.onExecuted();
    this.#commitDueMs = Math.min(this.#commitDueMs, clock.monotonicMs() + COMMIT_MS);
    if (ledger.isFull) this.#commit();
  }

  #publish(changes: readonly Change[]): void {
    const { store } = this;
    this.deliverer.onChanges(changes);
    store.publish(changes);
    // First, so that a trustee that leaves the committee keeps its connections.
    if (changes.some(({ kind }) => kind === "config")) this.#wired.handover.review();
    if (changes.some(({ kind }) => kind === "ban" || kind === "config"))
      this.#network.refresh(store);
  }

  /** The state has jumped from this height to a snapshot. @returns the news for consensus */
  #skipFrom(height: number): Event {
    const { head, committee } = this.store.tally;
    const { node, mempool } = this.#wired;
    // The node has not seen its own votes in the skipped blocks (I6).
    node.noteGaps();
    mempool.onSnapshot();
    this.#wired.poll.wake();
    this.#loaded.gate.onExecuted();
    const lastOwn = head.said.get(this.#deps.self)?.height ?? 0;
    const proposedAt = lastOwn > height ? lastOwn : 0;
    return { kind: "skipped", height: head.height + 1, parent: head.hash, committee, proposedAt };
  }

  /** The state must never be ahead of the blocks on disk. */
  #commit(ledger = this.ledger): void {
    const { state, blocks, tally } = this.store;
    // An installation that was interrupted has left a head without its ids.
    if (this.#parts.wired?.snapshots.isInstalling) return;
    this.#commitDueMs = Infinity;
    state.db.begin();
    ledger.save();
    state.putHead(tally.head);
    this.deliverer.save();
    blocks.sync();
    state.db.commit();
  }
}
