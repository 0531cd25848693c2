import type { Clock } from "@quorate/ports";
import { LRUCache } from "lru-cache";

/** Work that a party may cause, in ms of a core as `COST_MS` estimates it. */
export interface WorkShare {
  readonly msPerSecond: number;
  readonly burstMs: number;
}

/** More than the trustees of two charters, and their hosts. */
const PARTIES_MAX = 2_000;

/** An account of work for each party. Work is charged when it is known, so an account can be in debt. */
export class WorkBudget {
  readonly #share: WorkShare;
  readonly #clock: Pick<Clock, "monotonicMs">;
  /** When all that was charged is paid off. */
  readonly #paidAtMs = new LRUCache<string, number>({
    maxSize: PARTIES_MAX,
    sizeCalculation: () => 1,
  });

  constructor(share: WorkShare, clock: Pick<Clock, "monotonicMs">) {
    this.#share = share;
    this.#clock = clock;
  }

  charge(party: string, workMs: number): void {
    const fromMs = Math.max(this.#paidAtMs.get(party) ?? 0, this.#clock.monotonicMs());
    this.#paidAtMs.set(party, fromMs + this.#timeFor(workMs));
  }

  /** How long the party stays in debt, in ms; 0 when it is within its share. */
  waitMs(party: string): number {
    const aheadMs = (this.#paidAtMs.get(party) ?? 0) - this.#clock.monotonicMs();
    return Math.max(0, aheadMs - this.#timeFor(this.#share.burstMs));
  }

  /** Charges a party that is not in debt. @returns whether it did */
  take(party: string, workMs: number): boolean {
    if (this.waitMs(party) > 0) return false;
    this.charge(party, workMs);
    return true;
  }

  #timeFor(workMs: number): number {
    return (1_000 * workMs) / this.#share.msPerSecond;
  }
}
