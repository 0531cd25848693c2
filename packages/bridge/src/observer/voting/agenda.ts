import type { TransactionView } from "@quorate/api";
import type { Clock } from "@quorate/core/ports";
import { attemptIdOf } from "../../chain/consumer/ids.ts";
import { SCAN_LIMITS } from "../../deposits/limits.ts";
import { OBSERVER_LIMITS } from "../limits.ts";
import type { OpenEvent, SourceEvent } from "../state.ts";
import type { IdStanding } from "./standing.ts";

/**
 * A source event that is not yet confirmed on chain, with the status of its current voting attempt.
 */
export interface Entry extends OpenEvent {
  attempt: number;
  seenMs: number;
  /**
   * The status of the event's current voting attempt. It is `unread` until the node has been asked.
   */
  phase: IdStanding["kind"] | "unread";
  /** This field, `lookUpAtMs` and `opensAtMs` use the monotonic clock. */
  phaseSinceMs: number;
  lookUpAtMs: number;
  /**
   * The earliest time at which this observer may cast the attempt's first vote. Before then, it
   * votes only if another trustee already has.
   */
  opensAtMs: number;
  /**
   * The node was overloaded, and has queued the vote unsigned. The vote is repeated at `opensAtMs`.
   */
  isParked: boolean;
  /** Why the last lookup or vote failed. */
  problem: string | null;
  hasConflict: boolean;
  /**
   * Whether the node has shown that no other hash is recorded for this event, and that no vote of
   * this trustee could cause that.
   */
  isClear: boolean;
  /** Why the event's transaction gets no vote for now, or null. */
  hold: string | null;
}

export const idOf = ({ key, attempt }: OpenEvent): string => attemptIdOf(key, attempt);

/**
 * The source events that are not yet confirmed on chain, in chain order, with the time of each
 * one's next status lookup.
 */
export class Agenda {
  readonly #entries = new Map<string, Entry>();
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get size(): number {
    return this.#entries.size;
  }

  entries(): readonly Entry[] {
    return [...this.#entries.values()];
  }

  /** The entries of each transaction. */
  byTransaction(): ReadonlyMap<string, readonly Entry[]> {
    return Map.groupBy(this.#entries.values(), ({ transactionHash }) => transactionHash);
  }

  add(events: readonly OpenEvent[]): void {
    const nowMs = this.#clock.monotonicMs();
    const times = { phaseSinceMs: nowMs, lookUpAtMs: nowMs, opensAtMs: nowMs };
    for (const event of events)
      this.#entries.set(event.key, {
        ...event,
        ...times,
        phase: "unread",
        isParked: false,
        problem: null,
        hasConflict: false,
        isClear: false,
        hold: null,
      });
  }

  /** Corrects the times of events that were found while the wall clock was ahead. @returns whether there were any */
  clampTimes(nowMs: number): boolean {
    const ahead = this.entries().filter(
      ({ seenMs }) => seenMs > nowMs + SCAN_LIMITS.storedAheadMsMax,
    );
    for (const entry of ahead) entry.seenMs = nowMs;
    return ahead.length > 0;
  }

  remove({ key }: SourceEvent): void {
    this.#entries.delete(key);
  }

  setPhase(entry: Entry, phase: Entry["phase"]): void {
    if (entry.phase !== phase) entry.phaseSinceMs = this.#clock.monotonicMs();
    entry.phase = phase;
    if (phase !== "unopened") entry.isParked = false;
  }

  notePark(entry: Entry, retryAfterMs: number): void {
    entry.isParked = true;
    entry.opensAtMs = this.#clock.monotonicMs() + retryAfterMs;
  }

  /**
   * How many more ids this observer may start voting on now. An id that is still collecting votes
   * after twice the vote deadline is not counted, so that events which only this trustee sees can't
   * block the others. A vote that an overloaded node has queued counts until its retry is due.
   */
  room(deadlineMs: number): number {
    const nowMs = this.#clock.monotonicMs();
    const collecting = this.entries().filter((entry) =>
      entry.isParked
        ? entry.opensAtMs > nowMs
        : entry.phase === "collecting" && entry.phaseSinceMs > nowMs - 2 * deadlineMs,
    );
    return Math.max(0, OBSERVER_LIMITS.collectingMax - collecting.length);
  }

  mayOpen(entry: Entry): boolean {
    return entry.phase === "unopened" && entry.opensAtMs <= this.#clock.monotonicMs();
  }

  /** Takes the entries for one round, the most overdue first, and schedules their next lookup. */
  takeDue(room: number): readonly Entry[] {
    const { lookupMs, roundEventsMax } = OBSERVER_LIMITS;
    const nowMs = this.#clock.monotonicMs();
    const all = this.entries();
    const openable = all.filter(
      (entry) => this.mayOpen(entry) && entry.problem === null && entry.hold === null,
    );
    for (const entry of openable.slice(0, room))
      entry.lookUpAtMs = Math.min(entry.lookUpAtMs, nowMs);
    const due = all
      .filter((entry) => entry.lookUpAtMs <= nowMs)
      .sort((a, b) => a.lookUpAtMs - b.lookUpAtMs)
      .slice(0, roundEventsMax);
    for (const entry of due) entry.lookUpAtMs = nowMs + lookupMs.max;
    return due;
  }

  /** The longer an entry has been unchanged, the less often it is looked up. */
  lookUpLater(entry: Entry): void {
    const nowMs = this.#clock.monotonicMs();
    const pauseMs = Math.max(OBSERVER_LIMITS.lookupMs.min, nowMs - entry.phaseSinceMs);
    entry.lookUpAtMs = Math.min(entry.lookUpAtMs, nowMs + pauseMs);
  }

  lookUpNow(entry: Entry): void {
    entry.lookUpAtMs = Math.min(entry.lookUpAtMs, this.#clock.monotonicMs());
  }

  /**
   * Handles a status change from the node's event feed. It only affects when an id is looked up,
   * never the vote.
   */
  hear(txId: string, status: TransactionView["status"] | null): void {
    const entry = this.#entries.get(txId.slice(0, txId.lastIndexOf(":")));
    if (entry === undefined || status === null) return;
    if (txId === idOf(entry) && entry.phase === PHASE_OF[status]) return;
    // The id's deadline may be running, so look it up before all other due entries.
    if (status === "COLLECTING") entry.lookUpAtMs = Number.MIN_SAFE_INTEGER;
    else this.lookUpNow(entry);
  }
}

const PHASE_OF: Readonly<Record<TransactionView["status"], IdStanding["kind"]>> = {
  COLLECTING: "collecting",
  THRESHOLD_REACHED: "decided",
  SUBMITTED: "decided",
  CONFIRMED: "confirmed",
  ABORTED_BYZANTINE: "aborted",
};
