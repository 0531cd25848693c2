import { LIMITS, type Rules, type TxId, type Value } from "@quorate/core";
import type { Clock } from "@quorate/core/ports";

interface Parked {
  readonly value: Value;
  /** How many votes were parked before this one. */
  readonly ticket: number;
  readonly expiresAtMs: number;
}

/** A repeat that comes too early costs another request, so a client is told to come a little late. */
const LATE_FACTOR = 1.2;
/** A stalled cluster may recover at any time, so a lower rate than this is not assumed, in ids a second. */
const ASSUMED_RATE_MIN = 100;
/** A restart drops the parked votes, so a long pause is limited to this share of a deadline. */
const DEADLINE_SHARE = 0.8;

/** The rates at which a node expects to open ids, in ids a second. */
interface Rates {
  /** Null until an overload has been measured. */
  readonly measured: number | null;
  readonly guessed: number;
}

/**
 * After how many seconds a client should repeat a parked vote. That repeat should find the vote cast,
 * and so be the last one. Otherwise small requests take a large part of an overloaded node's time.
 * @param place the vote's place in the queue, from 1
 */
export function parkedRetrySeconds(place: number, rates: Rates, { deadlineMs }: Rules): number {
  const { guessedSecondsMax, retrySecondsMax } = LIMITS.parkedVotes;
  if (rates.measured === null) return Math.min(guessedSecondsMax, Math.ceil(place / rates.guessed));
  const seconds = (LATE_FACTOR * place) / Math.max(rates.measured, ASSUMED_RATE_MIN);
  const byDeadline = Math.max(guessedSecondsMax, Math.floor((DEADLINE_SHARE * deadlineMs) / 1_000));
  return Math.min(retrySecondsMax, byDeadline, Math.ceil(seconds));
}

/**
 * Votes that backpressure has parked, not yet signed, oldest first. A vote expires unless its
 * client repeats the request.
 */
export class ParkedVotes {
  readonly #clock: Clock;
  readonly #votes = new Map<TxId, Parked>();
  #nextTicket = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The number of parked votes. It includes expired votes until `dropExpired` is called. */
  get size(): number {
    return this.#votes.size;
  }

  get isFull(): boolean {
    return this.#votes.size >= LIMITS.parkedVotes.max;
  }

  get oldest(): TxId | undefined {
    return this.#votes.keys().next().value;
  }

  get(txId: TxId): Value | undefined {
    const vote = this.#votes.get(txId);
    return vote && vote.expiresAtMs > this.#clock.monotonicMs() ? vote.value : undefined;
  }

  /**
   * Parks a vote or renews its expiry. A renewed vote keeps its place in the queue.
   * @returns that place, from 1. It is too low if later votes have left before it
   */
  put(txId: TxId, value: Value): number {
    const expiresAtMs = this.#clock.monotonicMs() + LIMITS.parkedVotes.expiresMs;
    const ticket = this.#votes.get(txId)?.ticket ?? this.#nextTicket++;
    this.#votes.set(txId, { value, ticket, expiresAtMs });
    const parkedLater = this.#nextTicket - ticket - 1;
    return Math.max(1, this.#votes.size - parkedLater);
  }

  remove(txId: TxId): void {
    this.#votes.delete(txId);
  }

  /** The oldest ids that have not expired. */
  first(count: number): readonly TxId[] {
    const waiting = this.#votes.keys().filter((txId) => this.get(txId) !== undefined);
    return [...waiting.take(count)];
  }

  dropExpired(): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [txId, { expiresAtMs }] of this.#votes)
      if (expiresAtMs <= nowMs) this.#votes.delete(txId);
  }

  clear(): void {
    this.#votes.clear();
  }
}
