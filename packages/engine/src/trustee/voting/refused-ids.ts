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

interface Wait {
  readonly ticket: number;
  readonly untilMs: number;
  /** Resolves to whether the id's turn has come. */
  readonly turn: PromiseWithResolvers<boolean>;
}

/**
 * The ids of votes that backpressure has refused, in the order of their first refusal. It holds no
 * value, so nothing is cast from it. The trustees' backends vote in about the same order, so all
 * nodes have the same ids at the front. A request may wait here for the turn of such an id.
 */
export class RefusedIds {
  readonly #clock: Clock;
  /** A ticket says how many ids were added earlier. */
  readonly #ids = new Map<TxId, { readonly ticket: number; expiresAtMs: number }>();
  /** The ids for which a request waits, in the order in which their waits end. */
  readonly #waits = new Map<TxId, Wait>();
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

  /** For how many ids a request waits. */
  get waiting(): number {
    return this.#waits.size;
  }

  /** Adds the id, and resolves to true at `giveTurn`, or to false once `endWaits` ends its wait. */
  waitForTurn(txId: TxId): Promise<boolean> {
    this.put([txId]);
    const wait = this.#waits.getOrInsertComputed(txId, () => ({
      ticket: this.#ids.get(txId)?.ticket ?? this.#nextTicket,
      untilMs: this.#clock.monotonicMs() + LIMITS.refusedIds.waitMs,
      turn: Promise.withResolvers<boolean>(),
    }));
    return wait.turn.promise;
  }

  /** The oldest ids for which a request waits. */
  firstWaiting(count: number): readonly TxId[] {
    if (count <= 0) return [];
    const waits = [...this.#waits].sort(([, a], [, b]) => a.ticket - b.ticket);
    return waits.slice(0, count).map(([txId]) => txId);
  }

  giveTurn(txId: TxId): void {
    this.#waits.get(txId)?.turn.resolve(true);
    this.#waits.delete(txId);
  }

  /** Ends the waits that are over at this time, by the monotonic clock. Their ids keep their places. */
  endWaits(atMs: number): void {
    for (const [txId, { untilMs, turn }] of this.#waits) {
      if (untilMs > atMs) return;
      turn.resolve(false);
      this.#waits.delete(txId);
    }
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
