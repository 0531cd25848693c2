import { LIMITS, type TxId } from "@quorate/core";
import { RecentCount } from "../../shared/util/recent-count.ts";

/**
 * Window 1 of `IntakeWindows`: ids whose deadline runs and that still lack votes.
 *
 * An id leaves when it is decided, or `graceMs` after a later id is decided. Trustees vote roughly
 * in order, so an overtaken id is missing a voter, and is not a sign of overload. The grace is for
 * a restarted trustee, which hears of the newest ids first. An id also leaves after `staysMs`,
 * whatever its deadline is.
 *
 * The window is sized for the default deadline. Under a longer deadline more ids can be decided in
 * time, so some undecided ids are exempt: they do not count against the window.
 */
export class UndecidedWindow {
  /**
   * When each undecided id's deadline started. It includes ids that have left the window, so that
   * they do not enter again.
   */
  readonly #sinceMs = new Map<TxId, number>();
  /** The ids in the window, oldest first. */
  readonly #inside = new Map<TxId, number>();
  /**
   * Scheduled removals, oldest first. At `dueMs`, ids whose deadline started before `beforeMs`
   * leave the window, because a later id was decided ahead of them.
   */
  readonly #overtaken: { readonly dueMs: number; readonly beforeMs: number }[] = [];
  readonly #decided = new RecentCount(LIMITS.undecidedWindow.spanMs);
  readonly #decidedLately = new RecentCount(LIMITS.undecidedWindow.longSpanMs);
  /** The length of the most recently started deadline. */
  #deadlineMs = 0;

  /**
   * How many ids the window may hold: as many as are decided in `holdsMs`, and at least `min`. It
   * shrinks more slowly than it grows. Window 2 stops new ids for seconds at a time, and growing from
   * the minimum after each such pause would leave the cluster idle.
   */
  capacity(min: number, holdsMs: number, nowMs: number): number {
    const lately = (1_000 * this.#decidedLately.at(nowMs)) / LIMITS.undecidedWindow.longSpanMs;
    const decided = (Math.max(this.decisionsPerSecond(nowMs), lately) * holdsMs) / 1_000;
    return Math.min(LIMITS.undecidedWindow.max, Math.max(min, decided));
  }

  decisionsPerSecond(nowMs: number): number {
    return (1_000 * this.#decided.at(nowMs)) / LIMITS.undecidedWindow.spanMs;
  }

  /**
   * The number of undecided ids whose deadline runs, including those that do not count against the
   * window.
   */
  get total(): number {
    return this.#sinceMs.size;
  }

  count(nowMs: number): number {
    this.#advance(nowMs);
    const notExempt = Math.max(0, this.#sinceMs.size - exemptIdsUnder(this.#deadlineMs));
    return Math.min(this.#inside.size, notExempt);
  }

  /**
   * Notes that an id's deadline has started.
   * @param deadlineMs the length of that deadline
   */
  noteDeadline(txId: TxId, deadlineMs: number, nowMs: number): void {
    if (this.#sinceMs.has(txId)) return;
    this.#deadlineMs = deadlineMs;
    this.#sinceMs.set(txId, nowMs);
    this.#inside.set(txId, nowMs);
  }

  /**
   * Notes ids that have just reached their threshold. An id whose deadline never started is treated
   * as the newest.
   */
  noteDecided(txIds: readonly TxId[], nowMs: number): void {
    if (txIds.length === 0) return;
    let latestMs = Number.NEGATIVE_INFINITY;
    for (const txId of txIds) {
      latestMs = Math.max(latestMs, this.#sinceMs.get(txId) ?? nowMs);
      this.forget(txId);
    }
    this.#overtaken.push({ dueMs: nowMs + LIMITS.undecidedWindow.graceMs, beforeMs: latestMs });
    this.#advance(nowMs);
    this.#decided.add(txIds.length, nowMs);
    this.#decidedLately.add(txIds.length, nowMs);
  }

  forget(txId: TxId): void {
    this.#sinceMs.delete(txId);
    this.#inside.delete(txId);
  }

  #advance(nowMs: number): void {
    let atMs = nowMs - LIMITS.undecidedWindow.staysMs;
    while (this.#overtaken[0] !== undefined && this.#overtaken[0].dueMs <= nowMs) {
      atMs = Math.max(atMs, this.#overtaken[0].beforeMs);
      this.#overtaken.shift();
    }
    for (const [txId, sinceMs] of this.#inside) {
      if (sinceMs >= atMs) return;
      this.#inside.delete(txId);
    }
  }
}

/**
 * How many undecided ids are exempt from backpressure when the deadline is longer than the default.
 * Each additional default deadline exempts one batch, which is half of what an overloaded node
 * expects to decide in that time. The total is capped at half of the view's capacity.
 */
function exemptIdsUnder(deadlineMs: number): number {
  const furtherDeadlines = Math.max(0, Math.floor(deadlineMs / LIMITS.undecidedWindow.staysMs) - 1);
  return Math.min(
    furtherDeadlines * LIMITS.intakeVotesMin.overloaded,
    LIMITS.viewTransactionsMax / 2,
  );
}
