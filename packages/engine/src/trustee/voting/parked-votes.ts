import { LIMITS, type TxId, type Value } from "@quorate/core";
import type { Clock } from "@quorate/core/ports";

/**
 * Votes that backpressure has postponed, not yet signed, oldest first. A vote expires unless its
 * client repeats the request.
 */
export class ParkedVotes {
  readonly #clock: Clock;
  readonly #votes = new Map<TxId, { readonly value: Value; readonly expiresAtMs: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The number of postponed votes. It includes expired votes until `dropExpired` is called. */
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

  /** Parks a vote or renews its expiry. A renewed vote keeps its place in the queue. */
  put(txId: TxId, value: Value): void {
    const expiresAtMs = this.#clock.monotonicMs() + LIMITS.parkedVotes.expiresMs;
    this.#votes.set(txId, { value, expiresAtMs });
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
