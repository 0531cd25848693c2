import { backoffMs } from "@quorate/core";
import type { WatchSettings } from "@quorate/platform/settings";
import { WATCH_LIMITS } from "../../limits.ts";
import type { WatchConnections } from "../compose-watch.ts";
import type { HoldBook } from "./hold-book.ts";
import { APPROVAL_LIMITS } from "./limits.ts";

const HOUR_MS = 3_600_000;

/**
 * Sends the approvals of verified holds in batches. While the guard's rate limit is exhausted,
 * anyone can create many tiny holds, so a steadily refilling budget limits the gas that the
 * guardian spends.
 *
 * A batch is charged `gasPerItem` for the transaction and for each hold. Unless
 * `watch.approvalGasPerHour` is set, it is charged its receipt's gas if that is more, up to the
 * chain's surcharge for one storage slot per hold. So a false receipt can neither drain the budget
 * nor lift it.
 */
export class BatchScheduler {
  readonly #pollMs: number;
  readonly #gasPerHour: number;
  readonly #isBudgetExplicit: boolean;
  readonly #holds: HoldBook;
  readonly #deps: WatchConnections;
  #gasLeft: number;
  /** The chain's surcharge for a storage slot, when holds last waited. */
  #surcharge = 0;
  #refilledMs: number;
  #failures = 0;
  /** Since when approvals have waited without a mined batch, by the monotonic clock. */
  #waitingSinceMs: number | null = null;
  #problem: string | null = null;

  constructor(settings: WatchSettings, holds: HoldBook, dependencies: WatchConnections) {
    this.#pollMs = settings.pollMs;
    this.#gasPerHour = settings.approvalGasPerHour ?? APPROVAL_LIMITS.gasPerHour;
    this.#isBudgetExplicit = settings.approvalGasPerHour !== undefined;
    this.#holds = holds;
    this.#deps = dependencies;
    this.#gasLeft = this.#gasPerHour;
    this.#refilledMs = dependencies.clock.monotonicMs();
  }

  /** Why approvals of verified holds are not being mined, or null if no cause is known. */
  get problem(): string | null {
    const waitedMs = this.#deps.clock.monotonicMs() - (this.#waitingSinceMs ?? Infinity);
    const isStuck = waitedMs >= WATCH_LIMITS.lapseMs;
    return this.#problem ?? (isStuck ? "its approvals have not been mined for two minutes" : null);
  }

  /**
   * Sends one batch, or resumes the batch in progress.
   * @returns the wait before the next call, in ms
   */
  async sendBatch(signal: AbortSignal): Promise<number> {
    const { guardian, clock, counters, logger } = this.#deps;
    const { gasPerItem, openCheckMsMax } = APPROVAL_LIMITS;
    this.#refillBudget();
    const wanted = this.#holds.toApprove(WATCH_LIMITS.approvalsPerBatchMax);
    if (wanted.length > 0 && !this.#isBudgetExplicit)
      this.#surcharge = Number(await guardian.readSlotSurcharge(signal));
    const affordable = Math.floor((this.#gasLeft - gasPerItem) / (gasPerItem + this.#surcharge));
    const batch = wanted.slice(0, Math.max(0, affordable));
    this.#waitingSinceMs =
      batch.length === 0 ? null : (this.#waitingSinceMs ?? clock.monotonicMs());
    const outcome = await guardian.approve(batch, signal);
    if (outcome.kind === "approved" || outcome.kind === "reverted")
      this.#gasLeft -= this.#chargeFor(outcome.logHashes.length, Number(outcome.gasUsed));
    if (outcome.kind !== "approved" && outcome.kind !== "pending") {
      this.#problem = outcome.problem;
      return backoffMs(this.#failures++, this.#pollMs, openCheckMsMax);
    }
    this.#problem =
      batch.length < wanted.length
        ? "its gas budget is used up, so smaller holds wait. To spend more, raise watch.approvalGasPerHour"
        : null;
    if (outcome.kind === "approved") {
      const { logHashes, transactionHash } = outcome;
      this.#failures = 0;
      this.#waitingSinceMs = null;
      for (const logHash of logHashes) this.#holds.noteApproved(logHash);
      counters.approvals.inc({}, logHashes.length);
      logger.info("the watch has approved holds", { logHashes, transactionHash });
    }
    return this.#pollMs;
  }

  #chargeFor(holds: number, gasUsed: number): number {
    const minimum = APPROVAL_LIMITS.gasPerItem * (1 + holds);
    return Math.min(Math.max(gasUsed, minimum), minimum + holds * this.#surcharge);
  }

  #refillBudget(): void {
    const nowMs = this.#deps.clock.monotonicMs();
    const refill = (this.#gasPerHour * (nowMs - this.#refilledMs)) / HOUR_MS;
    this.#gasLeft = Math.min(this.#gasPerHour, this.#gasLeft + refill);
    this.#refilledMs = nowMs;
  }
}
