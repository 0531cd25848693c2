import { LIMITS, type TxId } from "@quorate/core";
import { RecentCount } from "../../shared/util/recent-count.ts";

/**
 * Window 1 of `IntakeWindows`: ids that lack votes under a running deadline.
 *
 * An id leaves when it is decided, or `graceMs` after a later id. Trustees vote roughly in order, so an
 * id that was overtaken lacks a voter, and not time. The grace is for a trustee that has restarted: it
 * hears of the newest ids first. An id also leaves after `staysMs`, whatever its deadline is.
 *
 * The window is sized for the default deadline. Under a longer deadline more ids can be decided in
 * time, so some undecided ids are exempt: they do not count against the window.
 */
export class UndecidedWindow {
  /** Since when each undecided id has its deadline. One that has left the window must not enter again. */
  readonly #sinceMs = new Map<TxId, number>();
  /** Those in the window, oldest first. */
  readonly #inside = new Map<TxId, number>();
  /** At `dueMs` the ids whose deadline began before `beforeMs` leave. Oldest first. */
  readonly #overtaken: { readonly dueMs: number; readonly beforeMs: number }[] = [];
  readonly #decided = new RecentCount(LIMITS.undecidedWindow.spanMs);
  /** How many undecided ids are exempt, by the deadline that started last. */
  #exempt = 0;

  /** How many ids the window may hold: the decisions of the last seconds. */
  capacity(least: number, nowMs: number): number {
    return Math.min(LIMITS.undecidedWindow.max, Math.max(least, this.#decided.at(nowMs)));
  }

  decisionsPerSecond(nowMs: number): number {
    return (1_000 * this.#decided.at(nowMs)) / LIMITS.undecidedWindow.spanMs;
  }

  /** All undecided ids whose deadline runs, including those that do not count. */
  get total(): number {
    return this.#sinceMs.size;
  }

  count(nowMs: number): number {
    this.#advance(nowMs);
    const notExempt = Math.max(0, this.#sinceMs.size - this.#exempt);
    return Math.min(this.#inside.size, notExempt);
  }

  /** @param deadlineMs the length of the id's deadline */
  noteDeadline(txId: TxId, deadlineMs: number, nowMs: number): void {
    if (this.#sinceMs.has(txId)) return;
    this.#exempt = exemptIdsUnder(deadlineMs);
    this.#sinceMs.set(txId, nowMs);
    this.#inside.set(txId, nowMs);
  }

  /** @param txIds have just reached their threshold. One whose deadline never ran counts as the latest */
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
 * One batch for each further default deadline, which is half of what an overloaded node's window
 * expects to be decided in that time. The exempt ids may fill at most half of the node's view.
 */
function exemptIdsUnder(deadlineMs: number): number {
  const furtherDeadlines = Math.max(0, Math.floor(deadlineMs / LIMITS.undecidedWindow.staysMs) - 1);
  return Math.min(
    furtherDeadlines * LIMITS.intakeVotesMin.overloaded,
    LIMITS.viewTransactionsMax / 2,
  );
}
