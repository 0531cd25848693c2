import type { Clock } from "@quorate/ports";
import type { RelaySettings } from "@quorate/settings/internal";
import type { Payment } from "./entry.ts";
import { RELAY_LIMITS } from "./limits.ts";
import type { RelayState } from "./state.ts";

/** Gas reserved for one transaction, until its receipt shows the actual use. */
export interface Charge {
  readonly kind: "charged";
  readonly atMs: number;
  /** The number of clock jumps detected before this reservation. */
  readonly clockJumps: number;
  readonly gasLimit: bigint;
  readonly isRetry: boolean;
}

export type Grant =
  | Charge
  /**
   * This payment must wait, but others may proceed. `costlyGas` is the gas that it needs, if
   * `sender.usualGasMax` is the cause.
   */
  | { readonly kind: "deferred"; readonly why: string; readonly costlyGas?: bigint }
  /** The daily gas budget has no room for this gas limit. */
  | { readonly kind: "exhausted"; readonly gasLimit: bigint };

/**
 * Enforces `sender.dailyGasMax`. Anyone can deposit, and a recipient contract controls how much gas
 * its payment uses. So costly payments share only half of the budget: those that use more than
 * `sender.usualGasMax`, and those that have failed before.
 *
 * A recipient may be cheap in the simulation and then burn the whole gas limit on the chain. So a
 * gas limit above the usual gas is reserved as costly, and is lowered to the usual gas once the
 * costly half is used up.
 */
export class GasBudget {
  readonly #daily: bigint;
  readonly #usual: bigint;
  readonly #state: RelayState;
  readonly #clock: Clock;
  /** The wall clock minus the monotonic clock, when they were last read. */
  #clockOffsetMs: number;
  #clockJumps = 0;

  constructor(
    { dailyGasMax, paymentGasMax, usualGasMax }: RelaySettings["sender"],
    dependencies: { readonly state: RelayState; readonly clock: Clock },
  ) {
    const usual = Math.max(Math.floor(paymentGasMax / 2), RELAY_LIMITS.usualGasMin);
    this.#daily = BigInt(dailyGasMax);
    this.#usual = BigInt(usualGasMax ?? usual);
    this.#state = dependencies.state;
    this.#clock = dependencies.clock;
    const nowMs = this.#clock.nowMs();
    this.#clockOffsetMs = nowMs - this.#clock.monotonicMs();
    // Move future-dated gas records to now, because an earlier process's clock may have been ahead.
    this.#state.moveGas(nowMs, nowMs);
  }

  /**
   * Reads the wall clock. If it has jumped, shifts the recorded gas use so that it does not expire
   * early.
   * @returns the current time, in ms
   */
  followClock(): number {
    const nowMs = this.#clock.nowMs();
    const jumpMs = nowMs - this.#clock.monotonicMs() - this.#clockOffsetMs;
    this.#clockOffsetMs += jumpMs;
    if (Math.abs(jumpMs) > RELAY_LIMITS.clockJumpMs) {
      this.#state.moveGas(nowMs - jumpMs, nowMs);
      this.#clockJumps++;
    }
    return nowMs;
  }

  hasRoomFor(gas: bigint): boolean {
    return this.#state.gasOfDay(this.followClock()) + gas <= this.#daily;
  }

  /**
   * Reserves a payment's gas before it is sent, so that a process that keeps crashing can't exceed
   * the cap.
   */
  grant(payment: Payment, { isRetry }: { readonly isRetry: boolean }): Grant {
    const atMs = this.followClock();
    const half = this.#daily / 2n;
    // The day's first payment is exempt from the half-budget limit on retries, and its first costly
    // payment from the limit on costly ones. Otherwise a payment above half of a small budget would
    // wait for ever.
    const isFirstOfDay = this.#state.gasOfDay(atMs) === 0n;
    if (isRetry && !isFirstOfDay && !this.hasRoomFor(payment.gasLimit + half))
      return {
        kind: "deferred",
        why: "it has failed before, and half of sender.dailyGasMax is used",
      };
    const costly = this.#state.gasOfDay(atMs, "costly_gas");
    const hasShare = costly === 0n || costly + payment.gasLimit <= half;
    if (!hasShare && payment.gasNeeded > this.#usual) {
      const why = `it needs ${payment.gasNeeded} gas, and payments above sender.usualGasMax, ${this.#usual}, have used their half of sender.dailyGasMax`;
      return { kind: "deferred", why, costlyGas: payment.gasNeeded };
    }
    const gasLimit = hasShare || payment.gasLimit < this.#usual ? payment.gasLimit : this.#usual;
    if (!this.hasRoomFor(gasLimit)) return { kind: "exhausted", gasLimit };
    const charge: Charge = {
      kind: "charged",
      atMs,
      clockJumps: this.#clockJumps,
      gasLimit,
      isRetry,
    };
    this.#state.chargeGas(atMs, gasLimit);
    this.#state.chargeGas(atMs, this.#costlyPart(charge, gasLimit), "costly_gas");
    return charge;
  }

  /** Releases the reserved gas that the transaction did not use. */
  settle(charge: Charge, gasUsed: bigint): void {
    // A clock jump may have moved the reservation to another hour, so it then stays charged in
    // full.
    if (charge.clockJumps !== this.#clockJumps) return;
    const { atMs, gasLimit } = charge;
    const costly = this.#costlyPart(charge, gasUsed) - this.#costlyPart(charge, gasLimit);
    this.#state.chargeGas(atMs, gasUsed - gasLimit);
    this.#state.chargeGas(atMs, costly, "costly_gas");
  }

  #costlyPart({ isRetry }: Charge, gas: bigint): bigint {
    return isRetry || gas > this.#usual ? gas : 0n;
  }
}
