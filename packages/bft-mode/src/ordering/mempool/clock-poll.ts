import {
  backoffMs,
  type FramePart,
  fieldsOfPart,
  framePartsOf,
  type PeerId,
  type TxId,
  type VerifiedVote,
  type Verify,
  verifyVote,
  votesOfPart,
} from "@quorate/core";
import type { Clock } from "@quorate/core/ports";
import { News } from "@quorate/core/runtime";
import { quorumSizeOf } from "../../consensus/messages.ts";
import { COST_MS } from "../peers/costs.ts";
import type { LocalLog } from "../peers/local-log.ts";
import { type NoteOf, type Tell, WAITING_VOTES_MAX } from "../peers/notes.ts";
import { DECIDING_CLOCKS, type DecidingClock } from "../replicated/clocks.ts";
import { signsReports } from "../replicated/signed-reports.ts";
import { mayDecide } from "./deferred-reports.ts";
import type { Mempool } from "./mempool.ts";

export interface ClockPollDependencies {
  readonly self: PeerId;
  readonly clock: Clock;
  readonly verify: Verify;
  readonly tell: Tell;
  readonly store: LocalLog;
  readonly mempool: Mempool;
  /**
   * Tells whether a snapshot is being installed. The state is incomplete then, and does not show
   * which timers are running.
   */
  readonly snapshots: { readonly isInstalling: boolean };
}

type PolledMarks = Record<DecidingClock, number>;

/** The polling state for one peer. Times are on the monotonic clock. */
interface Polling {
  /** When the next poll may be sent. */
  dueMs: number;
  /** When the outstanding poll was sent, or null if there is none. */
  sentAtMs: number | null;
  /** The number of polls sent since a reply last covered further block heights. */
  fruitless: number;
}

/**
 * Backoff between two polls of one peer, in ms. `first` equals the usual time between two blocks.
 */
const PAUSE_MS = { first: 100, longest: 5_000 } as const;
/** Timeout after which a poll counts as lost, in ms. It doubles with each unsuccessful poll. */
const LOST_MS = { first: 1_000, longest: 8_000 } as const;
/** Minimum time between two incomplete replies to one peer at the same height, in ms. */
const REPEAT_MS = 1_000;
/** Maximum ids per timer that one reply covers. It must exceed the number of ids in one block. */
const IDS_MAX = 2_500;

/**
 * Under rules versions 1 and 2, collects the peers' pending votes before this node reports that a
 * settle window or deadline has ended. A node that was offline or paused has missed votes, which its
 * timers cannot detect. So it first asks c − 1 peers for their pending votes on those ids. Any vote
 * that N − c + 1 honest trustees hold is then in its block.
 *
 * A reply can take 100 ms to process, and only a new block makes room for more votes in the next
 * reply. So each peer has at most one outstanding poll, and polls without progress back off.
 *
 * Under version 3 it only receives the votes that `ReportExchange` forwards, as replies without marks.
 *
 * A reply echoes the poll's marks (block heights). It needs no nonce, because any poll for those
 * marks was sent after their timers ended. @see tla/Clocks.tla
 */
export class ClockPoll {
  readonly #deps: ClockPollDependencies;
  /** For each peer, the heights up to which it has sent its pending votes. */
  readonly #answered = new Map<PeerId, PolledMarks>();
  readonly #cleared: PolledMarks = { settle: 0, deadline: 0 };
  readonly #news = new News();
  readonly #polling = new Map<PeerId, Polling>();
  /** The last incomplete reply to each peer, so that a faulty peer cannot request it without pause. */
  readonly #shortAnswers = new Map<PeerId, { readonly height: number; readonly atMs: number }>();

  constructor(dependencies: ClockPollDependencies) {
    this.#deps = dependencies;
  }

  async run(options: { readonly signal: AbortSignal }): Promise<void> {
    const { clock } = this.#deps;
    while (!options.signal.aborted) {
      const nowMs = clock.monotonicMs();
      const waitMs = Math.ceil(this.#review(nowMs) - nowMs);
      const cancel = waitMs < Infinity ? clock.schedule(waitMs, () => this.wake()) : null;
      await this.#news.next(options);
      cancel?.();
    }
  }

  /**
   * Schedules a check for due polls. Call it after each block, which may have started or ended
   * timers.
   */
  wake(): void {
    this.#news.tell();
  }

  /**
   * Resets a reconnected peer's backoff, because an earlier poll may have been lost with the old
   * connection.
   */
  onConnect(peer: PeerId): void {
    this.#polling.delete(peer);
    this.wake();
  }

  /**
   * Replies to a poll with this node's pending votes. The reply covers lower block heights than
   * requested if this node lacks blocks, or the votes do not all fit.
   * @returns the estimated CPU cost, in ms
   */
  onPoll(from: PeerId, poll: NoteOf<"poll">): number {
    const { store, mempool, tell, verify, snapshots } = this.#deps;
    let workMs: number = COST_MS.note;
    const now = { height: store.tally.head.height, atMs: this.#deps.clock.monotonicMs() };
    const last = this.#shortAnswers.get(from);
    const isRepeated = last?.height === now.height && now.atMs - last.atMs < REPEAT_MS;
    if (snapshots.isInstalling || isRepeated) return workMs;
    const marks = { ...poll.marks };
    const votes: VerifiedVote[] = [];
    for (const clock of DECIDING_CLOCKS) {
      marks[clock] = Math.min(marks[clock], store.tally.head.height);
      if (mempool.pendingVotes === 0) continue;
      const txIds = store.state.running(clock, 0, marks[clock], IDS_MAX + 1);
      const leftOut = this.#collect(clock, txIds, votes);
      if (leftOut !== null) marks[clock] = (store.tally.tx(leftOut).clocks[clock] ?? 1) - 1;
      workMs += txIds.length * COST_MS.polledId;
    }
    const fallsShort = DECIDING_CLOCKS.some((clock) => marks[clock] < poll.marks[clock]);
    if (votes.length > 0 && fallsShort) this.#shortAnswers.set(from, now);
    tell(from, { kind: "waiting", marks, parts: framePartsOf(votes, verify).map(fieldsOfPart) });
    return workMs + votes.length * COST_MS.polledVote;
  }

  onWaiting(from: PeerId, { marks, parts }: NoteOf<"waiting">): void {
    if (this.#deps.snapshots.isInstalling) return;
    const count = parts.reduce((sum, { part }) => sum + part.votes.length, 0);
    if (count > WAITING_VOTES_MAX || !this.#deps.store.tally.charter.byPeerId.has(from)) return;
    if (!parts.every(({ part }) => this.#take(part))) return;
    const hasProgress = DECIDING_CLOCKS.some((clock) => marks[clock] > this.#answerOf(from, clock));
    this.#endPoll(from, hasProgress);
    this.#answered.set(from, marks);
    this.wake();
  }

  #endPoll(peer: PeerId, hasProgress: boolean): void {
    const polling = this.#polling.get(peer);
    if (polling === undefined || polling.sentAtMs === null) return;
    if (hasProgress) polling.fruitless = 0;
    const pauseMs = backoffMs(polling.fruitless, PAUSE_MS.first, PAUSE_MS.longest);
    polling.dueMs = (hasProgress ? polling.sentAtMs : this.#deps.clock.monotonicMs()) + pauseMs;
    polling.sentAtMs = null;
  }

  /**
   * Polls the peer if a poll is due.
   * @returns when the next poll is due
   */
  #poll(peer: PeerId, marks: PolledMarks, nowMs: number): number {
    const { dueMs = 0, fruitless = 0 } = this.#polling.get(peer) ?? {};
    if (nowMs < dueMs) return dueMs;
    const lostAtMs = nowMs + backoffMs(fruitless, LOST_MS.first, LOST_MS.longest);
    this.#polling.set(peer, { dueMs: lostAtMs, sentAtMs: nowMs, fruitless: fruitless + 1 });
    this.#deps.tell(peer, { kind: "poll", marks });
    return lostAtMs;
  }

  /**
   * Releases the ended timers for which enough peers have replied, and polls for the rest.
   * @returns when to check again
   */
  #review(nowMs: number): number {
    const { self, store, mempool, snapshots } = this.#deps;
    const { committee } = store.tally;
    if (signsReports(store.tally.charter.rules)) return Infinity;
    if (!committee.includes(self) || snapshots.isInstalling) return Infinity;
    const ended = mempool.timers.endedAt(nowMs);
    for (const clock of DECIDING_CLOCKS) this.#clear(clock, ended[clock]);
    const open = DECIDING_CLOCKS.filter((clock) => this.#cleared[clock] < ended[clock]);
    const marks = { settle: ended.settle, deadline: ended.deadline };
    const pollsDueMs = committee
      .filter((peer) => open.some((clock) => this.#answerOf(peer, clock) < marks[clock]))
      .map((peer) => this.#poll(peer, marks, nowMs));
    return Math.min(mempool.dueAfter(nowMs), ...pollsDueMs);
  }

  #clear(clock: DecidingClock, ended: number): void {
    const { store, mempool } = this.#deps;
    const { committee } = store.tally;
    if (ended <= this.#cleared[clock]) return;
    const answers = committee.map((peer) => Math.min(ended, this.#answerOf(peer, clock)));
    const byQuorum = answers.sort((a, b) => b - a)[quorumSizeOf(committee.length) - 1] ?? 0;
    const covered = Math.max(byQuorum, this.#cleared[clock]);
    // No pending vote matters to an id that is already decided, so its deadline needs no poll.
    const needsPoll =
      clock === "deadline"
        ? mayDecide(store, covered, ended)
        : store.state.running(clock, covered, ended, 1).length > 0;
    const height = needsPoll ? covered : ended;
    if (height === this.#cleared[clock]) return;
    this.#cleared[clock] = height;
    mempool.timerReports.clear(clock, height);
  }

  /** The height up to which a peer has replied. */
  #answerOf(peer: PeerId, clock: DecidingClock): number {
    if (peer === this.#deps.self) return Infinity;
    return this.#answered.get(peer)?.[clock] ?? 0;
  }

  /**
   * Appends the pending votes that could affect these ids when the timer ends.
   * @returns the first id that does not fit, or null
   */
  #collect(clock: DecidingClock, txIds: readonly TxId[], votes: VerifiedVote[]): TxId | null {
    const { mempool } = this.#deps;
    for (const [index, txId] of txIds.entries()) {
      const more = mempool.proposableOn(txId).filter((vote) => this.#matters(clock, vote));
      if (index === IDS_MAX || votes.length + more.length > WAITING_VOTES_MAX) return txId;
      votes.push(...more);
    }
    return null;
  }

  /**
   * Whether the vote could change the outcome when this timer ends, by preventing the result's
   * delivery or the abort.
   */
  #matters(clock: DecidingClock, { vote }: VerifiedVote): boolean {
    const { status, record } = this.#deps.store.tally.tx(vote.txId).snapshot;
    if (clock === "deadline") return status === "COLLECTING";
    return status === "THRESHOLD_REACHED" && vote.value !== record?.value;
  }

  /**
   * Adds a peer's polled votes to the mempool. They bypass admission checks, so they must not open
   * a new id.
   * @returns false if a vote does not verify, or the mempool is full
   */
  #take(part: FramePart): boolean {
    const { store, mempool, verify } = this.#deps;
    const signed = store.tally.head.charters[part.votes[0].epoch - 1];
    if (signed === undefined) return false;
    return votesOfPart(part).every((one) => {
      const vote = verifyVote(one, signed.charter, verify);
      if (!vote.ok) return false;
      const isOpen = store.tally.tx(one.vote.txId).snapshot.status !== null;
      const isWanted = isOpen && store.tally.standingOf(vote.value) === "NEW";
      return !isWanted || mempool.offer(vote.value);
    });
  }
}
