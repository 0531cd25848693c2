import type { Clock } from "@quorate/core/ports";
import { LRUCache } from "lru-cache";

/**
 * A rate limit on the CPU work that one peer or host may cause, in ms as estimated by `COST_MS`.
 */
export interface WorkShare {
  readonly msPerSecond: number;
  readonly burstMs: number;
}

/**
 * Maximum peers and hosts that are tracked. It exceeds the trustees of two charters plus their
 * hosts.
 */
const PARTIES_MAX = 2_000;

interface Account {
  /** The monotonic time at which all charges will be paid off. */
  paidAtMs: number;
}

/**
 * A rate limiter with one account per party (a peer or a host). Work is charged once its cost is
 * known, so an account can be overdrawn.
 */
export class WorkBudget {
  readonly #share: WorkShare;
  readonly #clock: Pick<Clock, "monotonicMs">;
  /**
   * The accounts are mutable for speed, because a gossip peer is charged several times per message.
   */
  readonly #accounts = new LRUCache<string, Account>({
    maxSize: PARTIES_MAX,
    sizeCalculation: () => 1,
  });

  constructor(share: WorkShare, clock: Pick<Clock, "monotonicMs">) {
    this.#share = share;
    this.#clock = clock;
  }

  charge(party: string, workMs: number): void {
    const account = this.#accounts.get(party);
    const fromMs = Math.max(account?.paidAtMs ?? 0, this.#clock.monotonicMs());
    const paidAtMs = fromMs + this.#timeFor(workMs);
    if (account === undefined) this.#accounts.set(party, { paidAtMs });
    else account.paidAtMs = paidAtMs;
  }

  /**
   * How long until the party is within its rate limit again, in ms. It is 0 if the party is within
   * the limit now.
   */
  waitMs(party: string): number {
    const aheadMs = (this.#accounts.get(party)?.paidAtMs ?? 0) - this.#clock.monotonicMs();
    return Math.max(0, aheadMs - this.#timeFor(this.#share.burstMs));
  }

  /**
   * Charges the party unless it is over its rate limit.
   * @returns whether it was charged
   */
  take(party: string, workMs: number): boolean {
    if (this.waitMs(party) > 0) return false;
    this.charge(party, workMs);
    return true;
  }

  #timeFor(workMs: number): number {
    return (1_000 * workMs) / this.#share.msPerSecond;
  }
}
