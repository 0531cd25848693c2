import type { Hex } from "@quorate/core/ports";
import type { Entry, Finding } from "./entry.ts";
import { RELAY_LIMITS } from "./limits.ts";

/** The checks of `/ready` that name delayed payments. `quorate doctor` repeats them. */
export const DELAY_CHECKS = ["approvals", "costly payments", "parked"] as const;

/** Each check's problem, or null. */
export type DelayProblems = Readonly<Record<(typeof DELAY_CHECKS)[number], string | null>>;

/**
 * Remembers the causes of delay that a deposit's stage does not show. They are not stored, because
 * a new process examines every pending deposit again.
 */
export class Delays {
  /**
   * The source transaction of each held payment whose delay has passed but which lacks approvals,
   * by the deposit's key.
   */
  readonly #unapproved = new Map<Hex, Hex>();
  /**
   * The gas needed by each payment that is postponed for exceeding `sender.usualGasMax`, by the
   * deposit's key.
   */
  readonly #costly = new Map<Hex, number>();

  get unapprovedHolds(): number {
    return this.#unapproved.size;
  }

  record({ key, log }: Entry, { stage, awaitsApprovals, costlyGas }: Finding): void {
    if (stage !== "parked") this.#costly.delete(key);
    if (costlyGas !== undefined) setIfRoom(this.#costly, key, Number(costlyGas));
    if (awaitsApprovals === true) setIfRoom(this.#unapproved, key, log.transactionHash);
    else this.#unapproved.delete(key);
  }

  clear(): void {
    this.#unapproved.clear();
    this.#costly.clear();
  }

  /**
   * Describes the current delays for `/ready`.
   * @param parked the number of deposits in the stage `parked`, which wait out a backoff
   */
  problems(parked: number): DelayProblems {
    const failed = parked - this.#costly.size;
    return {
      approvals: this.#approvalsProblem(),
      "costly payments": this.#costlyProblem(),
      parked:
        failed > 0
          ? `parked payments: ${failed}. The relay's log gives the cause of each. To send one now, run \`quorate relay TXHASH\` with another key`
          : null,
    };
  }

  #approvalsProblem(): string | null {
    const [oldest] = this.#unapproved.values();
    if (oldest === undefined) return null;
    return `holds that have passed their delay and wait for approvals: ${this.#unapproved.size}. \`quorate deposit ${oldest}\` names the guardians that have not approved`;
  }

  #costlyProblem(): string | null {
    if (this.#costly.size === 0) return null;
    const needed = Math.max(...this.#costly.values());
    // A payment's gas varies a little, so the advice adds a tenth and rounds up.
    const advised = Math.ceil((1.1 * needed) / 10_000) * 10_000;
    return `payments that sender.usualGasMax delays: ${this.#costly.size}. They need up to ${needed} gas, and such payments have used their half of sender.dailyGasMax. Unless they are spam, set sender.usualGasMax to ${advised} and restart the relay`;
  }
}

function setIfRoom<T>(map: Map<Hex, T>, key: Hex, value: T): void {
  if (map.size < RELAY_LIMITS.delaysMax) map.set(key, value);
}
