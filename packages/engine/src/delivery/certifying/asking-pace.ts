import type { Clock } from "@quorate/core/ports";

/**
 * Maximum idle time, in ms, that is subtracted from the batch window (the wait before a round of
 * signature requests). With the default window, a certifier that has been idle does not wait at
 * all.
 */
const PAUSE_COUNTS_MS = 100;
/**
 * How long a partial batch waits for more results, in ms. `signing` applies while other batches are
 * being signed or just were, and `sending` while other batches wait for a nonce.
 */
const GATHER_MS = { signing: 500, sending: 5_000 } as const;

/**
 * Decides when the certifier requests signatures for results, and for how many batches. All times
 * are monotonic.
 */
export class AskingPace {
  readonly #batchWindowMs: number;
  readonly #clock: Pick<Clock, "monotonicMs">;
  /** When the current partial batch began to wait for more results. */
  #gatherSinceMs: number | null = null;
  #gatherMs = 0;
  #roundAtMs = Number.NEGATIVE_INFINITY;
  #certifiedAtMs = Number.NEGATIVE_INFINITY;
  #allowance = Number.POSITIVE_INFINITY;

  constructor(batchWindowMs: number, clock: Pick<Clock, "monotonicMs">) {
    this.#batchWindowMs = batchWindowMs;
    this.#clock = clock;
  }

  /**
   * How many more batches of results may be requested. Unlimited unless the sender is working
   * through a backlog.
   */
  get allowance(): number {
    return this.#allowance;
  }

  /** How long to collect results before the next round of signature requests, in ms. */
  get windowMs(): number {
    const pausedMs = Math.min(this.#clock.monotonicMs() - this.#roundAtMs, PAUSE_COUNTS_MS);
    return this.#batchWindowMs - pausedMs;
  }

  /**
   * When the waiting partial batch is checked again, or Infinity if there is none. A wait of
   * `GATHER_MS.sending` is checked periodically, so that it ends early once the sender has caught
   * up.
   */
  get dueMs(): number {
    if (this.#gatherSinceMs === null) return Number.POSITIVE_INFINITY;
    const reviewMs = this.#clock.monotonicMs() + GATHER_MS.signing;
    return Math.min(this.#gatherSinceMs + this.#gatherMs, reviewMs);
  }

  /** Whether the next results would be requested without any delay. */
  get isIdle(): boolean {
    const isGathering = this.#gatherSinceMs !== null || this.#batchWindowMs > PAUSE_COUNTS_MS;
    return !isGathering && !this.#hasJustCertified;
  }

  get #hasJustCertified(): boolean {
    return this.#clock.monotonicMs() - this.#certifiedAtMs < GATHER_MS.signing;
  }

  /**
   * Makes a partial batch wait for more results while other batches are ahead of it, because each
   * batch costs a chain transaction.
   * @param others whether other batches wait for a nonce, or for signatures
   * @returns whether the batch must still wait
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
   * Allows one more request for each batch sent while the sender works through a backlog. Nodes
   * accept new ids as fast as they sign results, so this slows voting to the sender's pace.
   * Stopping requests entirely would not work: nodes would assume that the submitter is offline,
   * and accept all votes.
   */
  noteSent(): void {
    this.#allowance = Number.isFinite(this.#allowance) ? this.#allowance + 1 : 1;
  }

  /**
   * Removes the limit on requests, because the sender is now waiting for batches or for the chain.
   */
  notePaused(): void {
    this.#allowance = Number.POSITIVE_INFINITY;
  }
}
