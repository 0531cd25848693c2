import type { Hex } from "@quorate/core/ports";
import type { GuardEvent, PaymentEvent } from "../../chain/guard/guard-events.ts";

/** `until` is the end of the delay, in seconds since the Unix epoch. */
export type OpenHold = PaymentEvent & { readonly until: number };

/**
 * Finds a guard's pending holds (timelocked payments). The contract can't list them, so candidates
 * come from its events, and its `holdOf` function tells which are still pending.
 */
export class OpenHolds {
  readonly #sizeMax: number;
  /**
   * Holds that may still be pending, by the hash of their deposit, least recently looked up first.
   * `until` is null until the guard has confirmed the hold.
   */
  readonly #candidates = new Map<
    Hex,
    { readonly event: PaymentEvent; readonly until: number | null }
  >();
  #hasDropped = false;

  constructor(sizeMax = Number.POSITIVE_INFINITY) {
    this.#sizeMax = sizeMax;
  }

  /** The holds that the guard has confirmed, sorted by when their delay ends. */
  get confirmed(): OpenHold[] {
    return [...this.#candidates.values()]
      .flatMap(({ event, until }) => (until === null ? [] : [{ ...event, until }]))
      .sort((a, b) => a.until - b.until || a.at.block - b.at.block);
  }

  /** The hashes of the holds to look up in the guard, the unconfirmed ones first. */
  get candidates(): Hex[] {
    return [...this.#candidates.values()]
      .sort((a, b) => Number(a.until !== null) - Number(b.until !== null))
      .map(({ event }) => event.logHash);
  }

  get hasUnconfirmed(): boolean {
    return this.#candidates.values().some(({ until }) => until === null);
  }

  /** Whether a hold was left out because the list was full. */
  get hasDropped(): boolean {
    return this.#hasDropped;
  }

  /** Applies a guard event. Pass events in chain order. Repeating an event is harmless. */
  note(event: GuardEvent): void {
    if (event.kind === "held") this.#add(event);
    else if (event.kind === "paid") this.#candidates.delete(event.logHash);
    else if (event.kind === "cancelled") this.#unconfirm([event.logHash], event.at.block);
    else if (event.kind === "moved") this.#unconfirm(this.#candidates.keys(), event.at.block);
  }

  /**
   * Records the guard's answer about a candidate hold.
   * @param until the end of the hold's delay, or null if the deposit is not held
   */
  resolve(logHash: Hex, until: number | null): void {
    const event = this.#candidates.get(logHash)?.event;
    this.#candidates.delete(logHash);
    if (event !== undefined && until !== null) this.#candidates.set(logHash, { event, until });
  }

  /**
   * Adds a candidate hold. A deposit can be held again after a cancellation or a move to another
   * recorder, so only its newest event is kept.
   */
  #add(event: PaymentEvent): void {
    const known = this.#candidates.get(event.logHash);
    if (known === undefined && this.#candidates.size >= this.#sizeMax) this.#hasDropped = true;
    else if (known === undefined || known.event.at.block <= event.at.block)
      this.#candidates.set(event.logHash, { event, until: known?.until ?? null });
  }

  /**
   * Marks holds for another lookup. They are not deleted, because a reorg may undo the event that
   * voided them.
   */
  #unconfirm(logHashes: Iterable<Hex>, block: number): void {
    for (const logHash of logHashes) {
      const event = this.#candidates.get(logHash)?.event;
      if (event !== undefined && event.at.block <= block)
        this.#candidates.set(logHash, { event, until: null });
    }
  }
}
