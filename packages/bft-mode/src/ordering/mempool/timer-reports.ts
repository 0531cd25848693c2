import type { PeerId, TxId } from "@quorate/core";
import type { Clock as MonotonicClock } from "@quorate/core/ports";
import type { LocalLog } from "../peers/local-log.ts";
import {
  type Clock,
  DECIDING_CLOCKS,
  type DecidingClock,
  laterMarks,
  type Marks,
} from "../replicated/clocks.ts";
import { signsReports } from "../replicated/signed-reports.ts";
import { ClockTimers } from "./clock-timers.ts";
import { type DeferredReports, mayDecide } from "./deferred-reports.ts";
import type { ReportPool } from "./report-pool.ts";

export interface TimerReportsDependencies extends Pick<LocalLog, "state" | "tally"> {
  readonly self: PeerId;
  readonly clock: MonotonicClock;
  readonly timers: ClockTimers;
  readonly deferred: DeferredReports;
  readonly pool: ReportPool;
  /** When the oldest vote that waits for a block arrived, among all or on one id. Else Infinity. */
  readonly oldestVoteMs: (txId?: TxId) => number;
  readonly onWork: () => void;
}

/**
 * How long a signed report waits for the other trustees' reports before it asks for a block, in ms.
 * Nodes end a timer at nearly the same time, so one block mostly has enough of them.
 */
const PEERS_WAIT_MS = 300;
/** How many ids are read at first, and by what factor that grows. */
const PAGE = { first: 256, factor: 8 } as const;

/** Decides which of its ended timers this node may report, and when that needs a block. */
export class TimerReports {
  readonly #deps: TimerReportsDependencies;
  /**
   * When `clear` was called for each timer. This node reports a timer only after, or together with,
   * the votes that it had received by then.
   */
  readonly #cleared: ClockTimers;
  /** Since when this node has had a signed report that the log lacks, on the monotonic clock. */
  #signedMs = Infinity;

  constructor(dependencies: TimerReportsDependencies) {
    this.#deps = dependencies;
    this.#cleared = new ClockTimers(dependencies.clock);
  }

  /**
   * Clears the timers up to this height for a report, because they have ended. Before rules version
   * 3, enough peers must also have sent their pending votes.
   */
  clear(clock: DecidingClock, height: number): void {
    const { deferred, onWork } = this.#deps;
    const before = this.#cleared.endedBefore(Infinity)[clock];
    if (height <= before) return;
    if (clock === "deadline" && this.#runs(clock, before, height))
      deferred.addDeadlines(height, mayDecide(this.#deps, before, height));
    this.#cleared.endAt(clock, height, this.#deps.clock.monotonicMs());
    onWork();
  }

  /** The marks that may follow all votes that arrived before `atMs`. They never decrease. */
  marksBefore(atMs: number): Marks {
    const { tally, self, clock, timers } = this.#deps;
    const { day } = timers.endedAt(Math.min(atMs, clock.monotonicMs()));
    return laterMarks({ ...this.#cleared.endedBefore(atMs), day }, tally.marksOf(self));
  }

  /**
   * The marks that this node may sign. A leader could put a signed report into a block without this
   * node's votes, so they stop below the first timer whose id awaits a vote that arrived in time.
   */
  signableMarks(): Marks {
    const ended = this.marksBefore(Infinity);
    const marks = { ...this.marksBefore(this.#deps.oldestVoteMs()) };
    for (const clock of DECIDING_CLOCKS)
      marks[clock] = this.#lastWithAllVotes(clock, marks[clock], ended[clock]);
    return marks;
  }

  #lastWithAllVotes(clock: DecidingClock, after: number, through: number): number {
    const { tally, state, oldestVoteMs } = this.#deps;
    const startOf = (txId: TxId): number => tally.tx(txId).clocks[clock] ?? 0;
    const awaitsVote = (txId: TxId): boolean => {
      const sinceMs = oldestVoteMs(txId);
      return sinceMs < Infinity && startOf(txId) > this.marksBefore(sinceMs)[clock];
    };
    for (let limit: number = PAGE.first; ; limit *= PAGE.factor) {
      const txIds = state.running(clock, after, through, limit);
      const first = txIds.find(awaitsVote);
      if (first !== undefined) return startOf(first) - 1;
      if (txIds.length < limit) return through;
    }
  }

  /** Whether a timer of this kind is ready to end, or this node's report of one is due. */
  needsBlock(clock: Clock): boolean {
    const { tally, self, deferred, pool } = this.#deps;
    const nowMs = this.#deps.clock.monotonicMs();
    if (this.#runs(clock, 0, tally.agreedMark(clock))) return true;
    if (clock === "deadline" && deferred.deadlinesDueMs > nowMs) return false;
    const isSigned = signsReports(tally.charter.rules);
    const marks = isSigned ? pool.own.timers?.marks : this.marksBefore(Infinity);
    if (!this.#runs(clock, tally.marksOf(self)[clock], marks?.[clock] ?? 0)) return false;
    return !isSigned || this.dueMs <= nowMs || pool.endsTimer(clock);
  }

  #runs(clock: Clock, after: number, through: number): boolean {
    return this.#deps.state.running(clock, after, through, 1).length > 0;
  }

  /** When this node's signed report needs a block, even without the other trustees' reports. */
  get dueMs(): number {
    return this.#signedMs + PEERS_WAIT_MS;
  }

  /** Call it when the pool or the log's state has changed. */
  refresh(): void {
    const { tally, self, clock, deferred, pool } = this.#deps;
    deferred.dropDeadlines(Math.max(tally.marksOf(self).deadline, tally.agreedMark("deadline")));
    const isSigned = pool.own.timers !== null;
    this.#signedMs = isSigned ? Math.min(this.#signedMs, clock.monotonicMs()) : Infinity;
  }

  /** Forgets what only a vote that arrived before `atMs` would need. */
  forgetBefore(atMs: number): void {
    this.#cleared.forgetBefore(atMs);
  }
}
