import type { Clock } from "@quorate/ports";

/** So much of the time since the last round counts towards the window. By default an idle certifier thus asks at once. */
const PAUSE_COUNTS_MS = 100;
/** How long results wait for company while others are being signed or just were, and while others wait for a nonce, in ms. */
const GATHER_MS = { signing: 500, sending: 5_000 } as const;

/** When a certifier asks for results, and for how many batches. All times are of the monotonic clock. */
export class AskingPace {
  readonly #batchWindowMs: number;
  readonly #clock: Pick<Clock, "monotonicMs">;
  /** Since when results wait for company. */
  #gatherSinceMs: number | null = null;
  #gatherMs = 0;
  #roundAtMs = Number.NEGATIVE_INFINITY;
  #certifiedAtMs = Number.NEGATIVE_INFINITY;
  #allowance = Number.POSITIVE_INFINITY;

  constructor(batchWindowMs: number, clock: Pick<Clock, "monotonicMs">) {
    this.#batchWindowMs = batchWindowMs;
    this.#clock = clock;
  }

  /** Batches of results that may be asked for. Unlimited unless the sender is at work. */
  get allowance(): number {
    return this.#allowance;
  }

  /** How long to wait before a round that is to begin now. */
  get windowMs(): number {
    const pausedMs = Math.min(this.#clock.monotonicMs() - this.#roundAtMs, PAUSE_COUNTS_MS);
    return this.#batchWindowMs - pausedMs;
  }

  /** When waiting results are looked at again, or Infinity. The long wait ends early once the sender has caught up. */
  get dueMs(): number {
    if (this.#gatherSinceMs === null) return Number.POSITIVE_INFINITY;
    const reviewMs = this.#clock.monotonicMs() + GATHER_MS.signing;
    return Math.min(this.#gatherSinceMs + this.#gatherMs, reviewMs);
  }

  /** Whether the next results would wait for nothing. */
  get isIdle(): boolean {
    const isGathering = this.#gatherSinceMs !== null || this.#batchWindowMs > PAUSE_COUNTS_MS;
    return !isGathering && !this.#hasJustCertified;
  }

  get #hasJustCertified(): boolean {
    return this.#clock.monotonicMs() - this.#certifiedAtMs < GATHER_MS.signing;
  }

  /**
   * Each batch is a transaction of its own, so one that is not full waits for company while there is no hurry.
   * @param others whether other batches wait for a nonce, or for signatures
   * @returns whether it still waits
   */
  gather(others: { readonly isSending: boolean; readonly isSigning: boolean }): boolean {
    const nowMs = this.#clock.monotonicMs();
    const isBusy = others.isSigning || this.#hasJustCertified;
    this.#gatherMs = others.isSending ? GATHER_MS.sending : isBusy ? GATHER_MS.signing : 0;
    this.#gatherSinceMs ??= nowMs;
    if (nowMs - this.#gatherSinceMs < this.#gatherMs) return true;
    this.endGathering();
    return false;
  }

  endGathering(): void {
    this.#gatherSinceMs = null;
  }

  noteRound(): void {
    this.#roundAtMs = this.#clock.monotonicMs();
  }

  noteAsked(): void {
    this.#allowance = Math.max(0, this.#allowance - 1);
  }

  noteCertified(): void {
    this.#certifiedAtMs = this.#clock.monotonicMs();
  }

  /**
   * While the sender sends one batch after another, each allows one more to be asked for. Nodes take new
   * ids as fast as they sign results, so the votes keep the sender's pace. To stop asking would not do:
   * nodes would soon take the submitter for absent, and take all votes.
   */
  noteSent(): void {
    this.#allowance = Number.isFinite(this.#allowance) ? this.#allowance + 1 : 1;
  }

  /** That the sender waits for batches or for the chain is no reason to hold signatures back. */
  notePaused(): void {
    this.#allowance = Number.POSITIVE_INFINITY;
  }
}
