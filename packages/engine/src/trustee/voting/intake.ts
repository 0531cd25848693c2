import { LIMITS, type NodeId, type TxId, type TxStatus, type Value } from "@quorate/core";
import type { ChangeSet, VoteJournal } from "@quorate/ports";
import { growingLru } from "../../shared/util/lru.ts";
import type { NodeUses } from "../uses.ts";
import type { CastOutcome } from "../receipts/refusal.ts";
import type { DeadlineMonitor } from "./deadline-monitor.ts";
import type { LoneTransactions } from "./lone-transactions.ts";
import { ParkedVotes } from "./parked-votes.ts";
import { UndecidedWindow } from "./undecided-window.ts";
import { UnsignedWindow } from "./unsigned-window.ts";
import type { VotePublisher } from "./vote-publisher.ts";

export interface IntakeDependencies extends NodeUses<"clock" | "metrics" | "view" | "sets"> {
  readonly journal: Pick<VoteJournal, "get">;
  readonly lone: Pick<LoneTransactions, "isOpen">;
  readonly deadlines: Pick<DeadlineMonitor, "isOpen">;
  readonly publisher: Pick<VotePublisher, "cast">;
  /** Why the node must not sign this vote, whatever its load is. */
  readonly objectionTo: (txId: TxId, value: Value) => CastOutcome | null;
  /** How many results wait for the chain. */
  readonly undeliveredResults: () => number;
  /** Whether a submitter runs. Absent where the ordering can't tell, or needs none. */
  readonly hasSubmitter?: (() => Promise<boolean>) | undefined;
}

/** A node counts as overloaded for so long after a refusal, in ms. Refused clients return sooner. */
const OVERLOADED_MS = 5_000;
/** A node counts as slow after an own vote has waited so long, in ms. It is longer than a stall. */
const SLOW_MS = 8_000;
/** How often parked votes are given the room that has become free, and searched for expired ones, in ms. */
const DRAIN_MS = 100;
const EXPIRY_CHECK_MS = 1_000;
/** While results wait so long without a signature, the node asks as often whether a submitter runs, in ms. */
const SUBMITTER_CHECK_MS = 1_000;

/**
 * Opens new ids only as earlier ids end. A new id needs room in two windows, each of which holds a
 * few seconds of measured work:
 *
 *     vote ─► undecided ─► settling ─► unsigned ─► on its way to the chain
 *             window 1                 window 2    `undeliveredResultsMax`
 *
 * A vote without room is refused, or parked if its client asks for that. Below the last limit a node
 * opens `idsPerSecondMin` even without room, so no stuck id can stop the others.
 *
 * A vote on an id that another trustee has opened needs no room, because its deadline may run.
 */
export class Intake {
  readonly #nodeId: NodeId;
  readonly #deps: IntakeDependencies;
  readonly #undecided = new UndecidedWindow();
  readonly #unsigned = new UnsignedWindow();
  /** Own votes that the tally does not show yet. They count in the first window, and may fill half of it. */
  readonly #unrecorded = new Set<TxId>();
  readonly #parked: ParkedVotes;
  /** Parked votes that were cast in vain. Their repeat is cast at once, so that the client learns why. */
  readonly #failed = growingLru<TxId, true>(LIMITS.parkedVotes.max);
  #cancelDrain: (() => void) | null = null;
  #isStopped = false;
  /** When each of these last happened, by the monotonic clock. */
  readonly #lastMs = {
    refusal: Number.NEGATIVE_INFINITY,
    slowVote: Number.NEGATIVE_INFINITY,
    expiryCheck: Number.NEGATIVE_INFINITY,
    submitterCheck: Number.NEGATIVE_INFINITY,
    /** A request opened an id. */
    opening: Number.NEGATIVE_INFINITY,
    /** The oldest parked vote was cast, or the first was parked. */
    queueMove: Number.NEGATIVE_INFINITY,
  };

  constructor(nodeId: NodeId, dependencies: IntakeDependencies) {
    this.#nodeId = nodeId;
    this.#deps = dependencies;
    this.#parked = new ParkedVotes(dependencies.clock);
    this.#lastMs.opening = dependencies.clock.monotonicMs();
  }

  /** Why this node is overloaded, for a person; null while it takes every vote. */
  get problem(): string | null {
    if (this.#isBacklogFull())
      return `it refuses votes on new ids: ${this.#deps.undeliveredResults()} results wait for the chain, and ${LIMITS.undeliveredResultsMax} is the limit. "quorate status" shows what holds them up`;
    if (!this.#isOverloaded()) return null;
    const nowMs = this.#deps.clock.monotonicMs();
    const what = this.#parked.size > 0 ? `has parked ${this.#parked.size}` : "refuses";
    return `it ${what} votes on new ids: ${this.#unrecorded.size} own votes wait to be recorded, ${this.#undecided.count(nowMs)} ids for other trustees' votes, and ${this.#unsigned.count(nowMs)} results for signatures`;
  }

  get parkedVotes(): number {
    return this.#parked.size;
  }

  get canPark(): boolean {
    return !this.#isStopped && !this.#parked.isFull;
  }

  /**
   * Whether a request of so many votes may open ids. It is judged as a whole. If each node took another part,
   * each client would wait for its answer, and that answer for the other clients' retries.
   * @param mayPark its votes can wait in the queue, and get their least rate there
   */
  hasRoom(votes: number, mayPark = false): boolean {
    if (this.#isBacklogFull()) return false;
    // Half of it must fit: a full batch may be larger than a window.
    const needed = Math.min(votes, this.#unrecordedMax()) / 2;
    if (this.#parked.size === 0 && needed < this.#room()) return true;
    return !mayPark && votes <= this.#owedSince(this.#lastMs.opening);
  }

  /** For votes without room: refuses all or none. A refusal is counted, and leaves nothing to cast later. */
  refuses(txIds: readonly TxId[]): boolean {
    const { clock, metrics } = this.#deps;
    if (txIds.some((txId) => this.#isBegun(txId) || this.#parked.get(txId) !== undefined))
      return false;
    this.#checkSubmitter();
    this.#lastMs.refusal = clock.monotonicMs();
    metrics.votesRefusedOverload.inc({}, txIds.length);
    return true;
  }

  /**
   * Keeps a parked vote in the queue, or with `mayAdd` parks a new one.
   * @returns in how many seconds its client should repeat it; null if it is not parked, and `cast` has the answer
   */
  park(txId: TxId, value: Value, mayAdd: boolean): number | null {
    const { clock, objectionTo } = this.#deps;
    const parked = this.#parked.get(txId);
    const hasPlace = parked === undefined ? mayAdd && this.canPark : parked === value;
    if (!hasPlace || this.#isBegun(txId) || objectionTo(txId, value) !== null) return null;
    if (this.#parked.size === 0) this.#lastMs.queueMove = clock.monotonicMs();
    this.#parked.put(txId, value);
    this.#drainLater();
    // Half of the time that the whole queue will take.
    const perSecond = this.#undecided.decisionsPerSecond(clock.monotonicMs());
    const seconds = this.#parked.size / Math.max(LIMITS.intakeVotesMin.slow, perSecond) / 2;
    return Math.min(LIMITS.parkedVotes.retrySecondsMax, Math.ceil(seconds));
  }

  /** Casts the vote, unless it is refused. @param hasRoom for its whole request */
  async cast(txId: TxId, value: Value, hasRoom = this.hasRoom(1)): Promise<CastOutcome> {
    const objection = this.#deps.objectionTo(txId, value);
    if (objection !== null) return objection;
    const parked = this.#parked.get(txId) ?? value;
    if (parked !== value) return { kind: "ALREADY_VOTED", value: parked };
    if (!hasRoom && this.refuses([txId])) return { kind: "OVERLOADED" };
    if (!this.#isBegun(txId)) this.#lastMs.opening = this.#deps.clock.monotonicMs();
    this.#failed.delete(txId);
    return await this.#publish(txId, value);
  }

  /** Another trustee has voted on the id, so a parked vote on it waits no longer. */
  onOpened(txId: TxId): void {
    if (this.#parked.size > 0) this.#castParked(txId);
  }

  /** Tells of ids that have changed in the view, or have come into it at the start. */
  onView(txIds: Iterable<TxId>): void {
    const { view, deadlines, clock } = this.#deps;
    const nowMs = clock.monotonicMs();
    for (const txId of txIds) {
      const status = view.status(txId);
      if (status !== null) this.onOpened(txId);
      if (status === "COLLECTING" && deadlines.isOpen(txId))
        this.#undecided.noteDeadline(txId, nowMs);
      else this.#undecided.forget(txId);
      if (!isOnItsWay(status)) this.#unsigned.forget(txId);
    }
  }

  /** Tells of a revision that is in the view. */
  onChanges({ changes }: ChangeSet, touched: Iterable<TxId>): void {
    const { view, sets, clock } = this.#deps;
    const nowMs = clock.monotonicMs();
    // Only a vote decides an id. Without a settle window the same revision may claim it.
    const [voted, claimed] = [new Set<TxId>(), new Set<TxId>()];
    for (const change of changes)
      if (change.kind === "vote") voted.add(change.txId);
      else if (change.kind === "claim" && change.value !== null) claimed.add(change.txId);
    const decided = [...voted].filter(
      (txId) =>
        (view.status(txId) === "THRESHOLD_REACHED" || claimed.has(txId)) &&
        !this.#unsigned.has(txId),
    );
    this.#undecided.noteDecided(decided, nowMs);
    for (const txId of decided) {
      const epoch = view.record(txId)?.epoch;
      const settleMs = (epoch && sets().get(epoch)?.rules.settleMs) ?? 0;
      this.#unsigned.noteDecided(txId, nowMs + settleMs);
    }
    if (decided.length > 0) this.#checkSubmitter();
    this.onView(touched);
  }

  /** Tells of results that this node has signed for the first time. */
  noteSigned(txIds: readonly TxId[]): void {
    this.#unsigned.noteSigned(txIds, this.#deps.clock.monotonicMs());
  }

  /** Forgets the parked votes, and parks no more. Their clients repeat them. */
  stop(): void {
    this.#isStopped = true;
    this.#cancelDrain?.();
    this.#cancelDrain = null;
    this.#parked.clear();
  }

  /** How many more ids both windows take. */
  #room(): number {
    const nowMs = this.#deps.clock.monotonicMs();
    const { min, max } = LIMITS.unsignedWindow;
    const half = this.#unrecordedMax();
    // A calm node has measured nothing, and must take a burst.
    const unsignedMax = this.#unsigned.size(this.#isOverloaded() ? min : max, nowMs);
    return Math.min(
      half - this.#unrecorded.size,
      2 * half - this.#unrecorded.size - this.#undecided.count(nowMs),
      unsignedMax - this.#unsigned.count(nowMs),
    );
  }

  /** Half of the first window. */
  #unrecordedMax(): number {
    const nowMs = this.#deps.clock.monotonicMs();
    const { calm, overloaded, slow } = LIMITS.intakeVotesMin;
    const isSlow = nowMs - this.#lastMs.slowVote < OVERLOADED_MS;
    const least = isSlow ? slow : this.#isOverloaded() ? overloaded : calm;
    return this.#undecided.size(2 * least, nowMs) / 2;
  }

  /** How many ids the least rate would have opened since then. */
  #owedSince(atMs: number): number {
    return Math.floor(((this.#deps.clock.monotonicMs() - atMs) * LIMITS.idsPerSecondMin) / 1_000);
  }

  #isBacklogFull(): boolean {
    return this.#deps.undeliveredResults() >= LIMITS.undeliveredResultsMax;
  }

  #isOverloaded(): boolean {
    const sinceRefusalMs = this.#deps.clock.monotonicMs() - this.#lastMs.refusal;
    return this.#parked.size > 0 || sinceRefusalMs < OVERLOADED_MS;
  }

  /** A vote in the journal is binding, and the node may cast it again. So it must not be called refused. */
  #isBegun(txId: TxId): boolean {
    const { lone, journal } = this.#deps;
    // The journal may be closed by now, and the publisher says that the node has stopped.
    if (this.#isStopped) return true;
    if (this.#unrecorded.has(txId) || this.#failed.has(txId)) return true;
    return lone.isOpen(txId) || journal.get(txId) !== undefined;
  }

  async #publish(txId: TxId, value: Value): Promise<CastOutcome> {
    const { publisher, view, clock } = this.#deps;
    this.#parked.remove(txId);
    // A repeated request is no new work.
    if (this.#unrecorded.has(txId) || view.votes(txId).has(this.#nodeId))
      return await publisher.cast(txId, value);
    this.#unrecorded.add(txId);
    const sinceMs = clock.monotonicMs();
    try {
      return await publisher.cast(txId, value);
    } finally {
      this.#unrecorded.delete(txId);
      if (clock.monotonicMs() - sinceMs > SLOW_MS) this.#lastMs.slowVote = clock.monotonicMs();
    }
  }

  #drainLater(): void {
    this.#cancelDrain ??= this.#deps.clock.schedule(DRAIN_MS, () => {
      this.#cancelDrain = null;
      this.#drain();
      if (this.#parked.size > 0) this.#drainLater();
    });
  }

  #drain(): void {
    const nowMs = this.#deps.clock.monotonicMs();
    if (nowMs - this.#lastMs.expiryCheck >= EXPIRY_CHECK_MS) {
      this.#lastMs.expiryCheck = nowMs;
      this.#parked.dropExpired();
    }
    this.#checkSubmitter();
    const owed = Math.min(LIMITS.idsPerSecondMin, this.#owedSince(this.#lastMs.queueMove));
    const count = this.#isBacklogFull() ? 0 : Math.max(owed, Math.floor(this.#room()));
    for (const txId of this.#parked.first(count)) this.#castParked(txId);
    if (count > 0) this.#lastMs.queueMove = nowMs;
  }

  #castParked(txId: TxId): void {
    const { clock, objectionTo } = this.#deps;
    const value = this.#parked.get(txId);
    if (value === undefined) return;
    // Otherwise each trustee would add its own least rate to the same queue.
    if (txId === this.#parked.oldest) this.#lastMs.queueMove = clock.monotonicMs();
    if (objectionTo(txId, value) !== null) return this.#parked.remove(txId);
    const noteFailure = (): void => void this.#failed.set(txId, true);
    this.#publish(txId, value).then(
      ({ kind }) => kind === "RECORDED" || noteFailure(),
      noteFailure,
    );
  }

  /** Without an answer the second window lifts only by its silence. */
  #checkSubmitter(): void {
    const { hasSubmitter, clock } = this.#deps;
    const nowMs = clock.monotonicMs();
    const isDue = nowMs - this.#lastMs.submitterCheck >= SUBMITTER_CHECK_MS;
    if (this.#unsigned.quietMs(nowMs) < SUBMITTER_CHECK_MS || !isDue || !hasSubmitter) return;
    this.#lastMs.submitterCheck = Number.POSITIVE_INFINITY;
    void hasSubmitter()
      .catch(() => true)
      .then((runs) => {
        this.#unsigned.noteSubmitter(runs);
        this.#lastMs.submitterCheck = clock.monotonicMs();
      });
  }
}

const isOnItsWay = (status: TxStatus | null): boolean =>
  status === "THRESHOLD_REACHED" || status === "SUBMITTED";
