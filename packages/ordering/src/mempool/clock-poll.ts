import { quorumSizeOf } from "@quorate/consensus";
import {
  backoffMs,
  type FramePart,
  framePartsOf,
  type PeerId,
  type TxId,
  type VerifiedVote,
  type Verify,
  verifyVote,
  votesOfPart,
} from "@quorate/core";
import { fieldsOfPart } from "@quorate/ledger";
import type { Clock } from "@quorate/ports";
import { News } from "@quorate/runtime";
import type { Mempool } from "./mempool.ts";
import { COST_MS } from "../peers/costs.ts";
import type { LocalLog } from "../peers/local-log.ts";
import { type NoteOf, type Tell, WAITING_VOTES_MAX } from "../peers/notes.ts";

export interface ClockPollDependencies {
  readonly self: PeerId;
  readonly clock: Clock;
  readonly verify: Verify;
  readonly tell: Tell;
  readonly store: LocalLog;
  readonly mempool: Mempool;
  /** During an installation the state lacks ids, so it can't tell which clocks run. */
  readonly snapshots: { readonly isInstalling: boolean };
}

/** The end of a day decides nothing, so it needs no poll. */
const POLLED = ["settle", "deadline"] as const;
type Polled = (typeof POLLED)[number];
type PolledMarks = Record<Polled, number>;

/** The polls to one peer. Times are by the monotonic clock. */
interface Polling {
  /** When the next one may go. */
  dueMs: number;
  /** When the unanswered one went, or null. */
  sentAtMs: number | null;
  /** Polls in a row that have brought no higher marks. */
  fruitless: number;
}

/** Between two polls to one peer, in ms. The first is the least time between two blocks. */
const PAUSE_MS = { first: 100, longest: 5_000 } as const;
/** A poll counts as lost after so long, in ms. */
const LOST_MS = { first: 1_000, longest: 8_000 } as const;
/** The least time between two incomplete answers to one peer at the same height, in ms. */
const REPEAT_MS = 1_000;
/** Ids of one clock that one answer covers. It must exceed the ids of one block. */
const IDS_MAX = 2_500;

/**
 * A node that was down, paused or cut off has missed votes, and its timers can't tell. So before it
 * reports that a clock has run out, it asks c − 1 peers for their waiting votes on those ids.
 * A vote that N − c + 1 honest trustees hold is then in its block. @see tla/Clocks.tla
 *
 * An answer can cost its reader 100 ms, and only a block makes room for more votes in the next. So
 * each peer has one poll outstanding, and polls that bring nothing new back off.
 *
 * An answer repeats the poll's marks. It needs no nonce: any poll for them was sent after they ran out.
 */
export class ClockPoll {
  readonly #deps: ClockPollDependencies;
  /** Up to which heights each peer has handed over its votes. */
  readonly #answered = new Map<PeerId, PolledMarks>();
  readonly #cleared: PolledMarks = { settle: 0, deadline: 0 };
  readonly #news = new News();
  readonly #polling = new Map<PeerId, Polling>();
  /** The last short answer to each peer. Release 0.2.0 would ask for it again every 100 ms. */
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

  /** Call it after each block, which may have started or ended clocks. */
  wake(): void {
    this.#news.tell();
  }

  /** An earlier poll may have been lost with the last connection. */
  onConnect(peer: PeerId): void {
    this.#polling.delete(peer);
    this.wake();
  }

  /**
   * The answer names lower marks than the poll if this node lacks blocks, or its votes do not fit.
   * @returns the work that it has caused, in ms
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
    for (const clock of POLLED) {
      marks[clock] = Math.min(marks[clock], store.tally.head.height);
      if (mempool.pendingVotes === 0) continue;
      const txIds = store.state.running(clock, 0, marks[clock], IDS_MAX + 1);
      const leftOut = this.#collect(clock, txIds, votes);
      if (leftOut !== null) marks[clock] = (store.tally.tx(leftOut).clocks[clock] ?? 1) - 1;
      workMs += txIds.length * COST_MS.polledId;
    }
    const fallsShort = POLLED.some((clock) => marks[clock] < poll.marks[clock]);
    if (votes.length > 0 && fallsShort) this.#shortAnswers.set(from, now);
    tell(from, { kind: "waiting", marks, parts: framePartsOf(votes, verify).map(fieldsOfPart) });
    return workMs + votes.length * COST_MS.polledVote;
  }

  onWaiting(from: PeerId, { marks, parts }: NoteOf<"waiting">): void {
    if (this.#deps.snapshots.isInstalling) return;
    const count = parts.reduce((sum, { part }) => sum + part.votes.length, 0);
    if (count > WAITING_VOTES_MAX || !this.#deps.store.tally.charter.byPeerId.has(from)) return;
    if (!parts.every(({ part }) => this.#take(part))) return;
    const hasProgress = POLLED.some((clock) => marks[clock] > this.#answerOf(from, clock));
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

  /** Polls the peer if that is due. @returns when the next poll is */
  #poll(peer: PeerId, marks: PolledMarks, nowMs: number): number {
    const { dueMs = 0, fruitless = 0 } = this.#polling.get(peer) ?? {};
    if (nowMs < dueMs) return dueMs;
    const lostAtMs = nowMs + backoffMs(fruitless, LOST_MS.first, LOST_MS.longest);
    this.#polling.set(peer, { dueMs: lostAtMs, sentAtMs: nowMs, fruitless: fruitless + 1 });
    this.#deps.tell(peer, { kind: "poll", marks });
    return lostAtMs;
  }

  /** Clears the marks that it can, and polls for the rest. @returns when to look again */
  #review(nowMs: number): number {
    const { self, store, mempool, snapshots } = this.#deps;
    const { committee } = store.tally;
    if (!committee.includes(self) || snapshots.isInstalling) return Infinity;
    const ended = mempool.timers.endedAt(nowMs);
    for (const clock of POLLED) this.#clear(clock, ended[clock]);
    const open = POLLED.filter((clock) => this.#cleared[clock] < ended[clock]);
    const marks = { settle: ended.settle, deadline: ended.deadline };
    const pollsDueMs = committee
      .filter((peer) => open.some((clock) => this.#answerOf(peer, clock) < marks[clock]))
      .map((peer) => this.#poll(peer, marks, nowMs));
    return Math.min(mempool.dueAfter(nowMs), ...pollsDueMs);
  }

  #clear(clock: Polled, ended: number): void {
    const { store, mempool } = this.#deps;
    const { committee } = store.tally;
    if (ended <= this.#cleared[clock]) return;
    const answers = committee.map((peer) => Math.min(ended, this.#answerOf(peer, clock)));
    const byQuorum = answers.sort((a, b) => b - a)[quorumSizeOf(committee.length) - 1] ?? 0;
    const covered = Math.max(byQuorum, this.#cleared[clock]);
    const isAnyLeft = store.state.running(clock, covered, ended, 1).length > 0;
    const height = isAnyLeft ? covered : ended;
    if (height === this.#cleared[clock]) return;
    this.#cleared[clock] = height;
    mempool.clear(clock, height);
  }

  /** Release 0.1.0 answers no poll. To wait for it would stop the clocks during an upgrade. */
  #answerOf(peer: PeerId, clock: Polled): number {
    const { self, store } = this.#deps;
    if (peer === self || store.roster.runsFirstRelease(peer)) return Infinity;
    return this.#answered.get(peer)?.[clock] ?? 0;
  }

  /** Adds the votes that these ids' clocks must wait for. @returns the first id that does not fit */
  #collect(clock: Polled, txIds: readonly TxId[], votes: VerifiedVote[]): TxId | null {
    const { mempool } = this.#deps;
    for (const [index, txId] of txIds.entries()) {
      const more = mempool.proposableOn(txId).filter((vote) => this.#matters(clock, vote));
      if (index === IDS_MAX || votes.length + more.length > WAITING_VOTES_MAX) return txId;
      votes.push(...more);
    }
    return null;
  }

  /** Whether the vote could prevent the claim or the abort at this clock's end. */
  #matters(clock: Polled, { vote }: VerifiedVote): boolean {
    const { status, record } = this.#deps.store.tally.tx(vote.txId).snapshot;
    if (clock === "deadline") return status === "COLLECTING";
    return status === "THRESHOLD_REACHED" && vote.value !== record?.value;
  }

  /** These votes bypass admission, so they may open no id. @returns false if one is forged, or finds no room */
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
