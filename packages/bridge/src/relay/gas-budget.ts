import type { Clock } from "@quorate/core/ports";
import type { RelaySettings } from "@quorate/platform/settings";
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
  /** The gas above which a payment counted as costly at the time of this reservation. */
  readonly usualGas: bigint;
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

interface GrantOptions {
  readonly isRetry: boolean;
  /** The gas that a new storage slot costs above Ethereum's old price. */
  readonly slotSurcharge?: bigint;
}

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
  readonly #settings: RelaySettings["sender"];
  readonly #state: RelayState;
  readonly #clock: Clock;
  /** The wall clock minus the monotonic clock, when they were last read. */
  #clockOffsetMs: number;
  #clockJumps = 0;

  constructor(
    settings: RelaySettings["sender"],
    dependencies: { readonly state: RelayState; readonly clock: Clock },
  ) {
    this.#daily = BigInt(settings.dailyGasMax);
    this.#settings = settings;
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
  grant(payment: Payment, { isRetry, slotSurcharge = 0n }: GrantOptions): Grant {
    const atMs = this.followClock();
    const usualGas = this.#usualGas(slotSurcharge);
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
    if (!hasShare && payment.gasNeeded > usualGas) {
      const why = `it needs ${payment.gasNeeded} gas, and payments above sender.usualGasMax, ${usualGas}, have used their half of sender.dailyGasMax`;
      return { kind: "deferred", why, costlyGas: payment.gasNeeded };
    }
    const gasLimit = hasShare || payment.gasLimit < usualGas ? payment.gasLimit : usualGas;
    if (!this.hasRoomFor(gasLimit)) return { kind: "exhausted", gasLimit };
    const charge: Charge = {
      kind: "charged",
      atMs,
      clockJumps: this.#clockJumps,
      gasLimit,
      isRetry,
      usualGas,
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

  #costlyPart({ isRetry, usualGas }: Charge, gas: bigint): bigint {
    return isRetry || gas > usualGas ? gas : 0n;
  }

  /** `sender.usualGasMax`, or its default, which follows the chain's price of storage. */
  #usualGas(slotSurcharge: bigint): bigint {
    const { paymentGasMax, usualGasMax } = this.#settings;
    if (usualGasMax !== undefined) return BigInt(usualGasMax);
    const minimum = BigInt(RELAY_LIMITS.usualGasMin) + RELAY_LIMITS.usualSlots * slotSurcharge;
    const half = BigInt(paymentGasMax) / 2n;
    return half > minimum ? half : minimum;
  }
}
