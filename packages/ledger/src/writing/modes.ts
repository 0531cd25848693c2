export const MODES = ["SYNC_WS", "DEGRADED", "SYNC_FV"] as const;
/**
 * SYNC_WS: checkpoints are being certified. DEGRADED: certification has stopped. SYNC_FV: it has
 * resumed, and is on probation.
 */
export type Mode = (typeof MODES)[number];

const FAILURES_MIN = 3;
const FAILING_MS_MIN = 10_000;
const QUIET_MS = 30_000;

/**
 * The ledger's mode in one process. Going down and coming back take different times, so it does not flap.
 *
 *     SYNC_WS  → DEGRADED  three failures in a row over 10 s, or a broken invariant at once
 *     DEGRADED → SYNC_FV   a success. After a broken invariant it counts only after a verified replay
 *     SYNC_FV  → SYNC_WS   30 s without a failure
 *
 * Times are in ms of a monotonic clock.
 */
export class Modes {
  /** Why the mode is DEGRADED, or null. */
  problem: string | null = null;
  /** True after a broken invariant. No checkpoint may be signed until it is cleared. */
  isBroken = false;
  #failures = 0;
  #failingSinceMs = 0;
  #probationUntilMs = Number.NEGATIVE_INFINITY;

  at(nowMs: number): Mode {
    if (this.problem !== null) return "DEGRADED";
    return nowMs < this.#probationUntilMs ? "SYNC_FV" : "SYNC_WS";
  }

  fail(nowMs: number, why: string): void {
    if (this.at(nowMs) === "SYNC_FV") this.#probationUntilMs = nowMs + QUIET_MS;
    if (this.#failures++ === 0) this.#failingSinceMs = nowMs;
    const lasts = this.#failures >= FAILURES_MIN && nowMs - this.#failingSinceMs >= FAILING_MS_MIN;
    if (lasts && !this.isBroken) this.problem = why;
  }

  break(why: string): void {
    this.isBroken = true;
    this.problem = why;
  }

  /**
   * Call after the stored entries were replayed and verified. The mode stays DEGRADED until the
   * next success.
   */
  replayed(): void {
    this.isBroken = false;
  }

  succeed(nowMs: number): void {
    if (this.isBroken) return;
    if (this.problem !== null) this.#probationUntilMs = nowMs + QUIET_MS;
    this.problem = null;
    this.#failures = 0;
  }
}
