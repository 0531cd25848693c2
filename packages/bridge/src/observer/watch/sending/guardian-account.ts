import { highestOffer } from "@quorate/core";
import type { Clock, Fees } from "@quorate/core/ports";
import { WATCH_LIMITS } from "../../limits.ts";

type OfferAt = (nonce: bigint) => Fees | null;

/**
 * Gives pauses priority over approvals on one guardian's account. The routes of an observer may
 * share a key, so one route's pause must also stop the approvals of the others.
 */
export class GuardianAccount {
  readonly #clock: Clock;
  readonly #offersByGuard = new Map<string, OfferAt>();
  #approvals = new AbortController();
  #runningPauses = 0;
  /**
   * For each guard whose last pause was not mined, when that attempt ended, by the monotonic clock.
   */
  readonly #unminedMs = new Map<string, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The number of guards that the account may have to pause. */
  get guards(): number {
    return this.#offersByGuard.size;
  }

  /**
   * Registers a guard that this account may pause.
   * @param offerAt returns the fees of that guard's pending approval transaction at a nonce
   */
  addGuard(guard: string, offerAt: OfferAt): void {
    this.#offersByGuard.set(guard, offerAt);
  }

  /** The fees that a pause must outbid to take this nonce from an approval. */
  approvalOffer(nonce: bigint): Fees | null {
    const offers = [...this.#offersByGuard.values()].flatMap((offerAt) => offerAt(nonce) ?? []);
    return offers.length === 0 ? null : highestOffer(offers);
  }

  /** A signal that aborts when a pause begins. Null while the account is reserved for a pause. */
  approvalSignal(): AbortSignal | null {
    const sinceUnminedMs = this.#clock.monotonicMs() - Math.max(...this.#unminedMs.values());
    const isTaken = this.#runningPauses > 0 || sinceUnminedMs < WATCH_LIMITS.pauseRetryMsMax;
    return isTaken ? null : this.#approvals.signal;
  }

  beginPause(): void {
    this.#runningPauses++;
    this.#approvals.abort();
    this.#approvals = new AbortController();
  }

  endPause(guard: string, { isMined }: { readonly isMined: boolean }): void {
    this.#runningPauses--;
    if (isMined) this.#unminedMs.delete(guard);
    else this.#unminedMs.set(guard, this.#clock.monotonicMs());
  }
}

/** Keyed by clock. A process has one clock, so this keeps simulated processes in one test apart. */
const accounts = new WeakMap<Clock, Map<string, GuardianAccount>>();

/** The one `GuardianAccount` of an address in this process. */
export function guardianAccountOf(chainId: number, address: string, clock: Clock): GuardianAccount {
  const byName = accounts.getOrInsertComputed(clock, () => new Map());
  return byName.getOrInsertComputed(`${chainId} ${address}`, () => new GuardianAccount(clock));
}
