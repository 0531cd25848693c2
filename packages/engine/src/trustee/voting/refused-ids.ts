import { LIMITS, type Rules, type TxId } from "@quorate/core";
import type { Clock } from "@quorate/core/ports";

/** An id loses its place this long after its last refusal, in ms. Its client has missed a retry. */
const EXPIRES_MS = 1_000 * (LIMITS.refusedIds.retrySecondsMax + 3);

/**
 * The longest wait for a refused vote. Other trustees may open its id at any time, so it must be
 * repeated well within the deadline. A settle window that outlasts the shortest wait is meant to let
 * refused dissent arrive, so it limits the wait too.
 */
export function retrySecondsMaxUnder({ deadlineMs, settleMs }: Rules): number {
  const forDissentMs = settleMs > 1_000 ? settleMs / 3 : Number.POSITIVE_INFINITY;
  const seconds = Math.floor(Math.min(deadlineMs / 6, forDissentMs) / 1_000);
  return Math.min(LIMITS.refusedIds.retrySecondsMax, seconds);
}

/**
 * The ids of votes that backpressure has refused, in the order of their first refusal. It holds no
 * value, so nothing is cast from it. The trustees' backends vote in about the same order, so all
 * nodes have the same ids at the front.
 */
export class RefusedIds {
  readonly #clock: Clock;
  /** A ticket says how many ids were added earlier. */
  readonly #ids = new Map<TxId, { readonly ticket: number; expiresAtMs: number }>();
  #nextTicket = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Adds ids at the end while there is space. A known id keeps its place. */
  put(txIds: readonly TxId[]): void {
    const expiresAtMs = this.#clock.monotonicMs() + EXPIRES_MS;
    for (const txId of txIds) {
      const known = this.#ids.get(txId);
      if (known !== undefined) known.expiresAtMs = expiresAtMs;
      else if (this.#ids.size < LIMITS.refusedIds.max)
        this.#ids.set(txId, { ticket: this.#nextTicket++, expiresAtMs });
    }
  }

  remove(txId: TxId): void {
    this.#ids.delete(txId);
  }

  /** How many ids are ahead of the first of these, at most. An unknown id is behind all others. */
  placeOf(txIds: readonly TxId[]): number {
    const front = this.#frontTicket();
    let ticket = this.#nextTicket;
    for (const txId of txIds) ticket = Math.min(ticket, this.#ids.get(txId)?.ticket ?? ticket);
    return Math.min(this.#ids.size, ticket - front);
  }

  /** Drops the expired ids that have reached the front, and returns the next one's ticket. */
  #frontTicket(): number {
    const nowMs = this.#clock.monotonicMs();
    for (const [txId, { ticket, expiresAtMs }] of this.#ids) {
      if (expiresAtMs > nowMs) return ticket;
      this.#ids.delete(txId);
    }
    return this.#nextTicket;
  }
}
