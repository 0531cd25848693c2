import type { Counter, Gauge, MetricsFactory } from "@quorate/core/ports";

export interface FundsMetrics {
  readonly balance: Gauge<"asset">;
  readonly available: Gauge<"asset">;
  readonly capacity: Gauge<"asset">;
  readonly held: Gauge<"asset">;
  readonly paid: Counter<"asset">;
  readonly low: Gauge<"asset">;
  readonly holds: Gauge;
  readonly holdsComplete: Gauge;
  readonly nextHoldSeconds: Gauge;
}

/**
 * Registers the metrics of a guard's funds. Only assets with a configured rate limit get a label,
 * because forged deposits could name any number of other assets.
 */
export function fundsMetrics(factory: MetricsFactory, ageSeconds?: () => number): FundsMetrics {
  const labels = ["asset"] as const;
  const amount = (name: string, help: string) => factory.gauge({ name, help, labels });
  factory.gauge({
    name: "observer_guard_funds_age_seconds",
    help: "Time since these figures were last read, or since the start.",
    ...(ageSeconds && { collect: ageSeconds }),
  });
  return {
    balance: amount(
      "observer_guard_balance",
      "The guard's balance in whole tokens. NaN if it is unknown, or with watch.mints.",
    ),
    available: amount(
      "observer_guard_allowance_available",
      "The guard's remaining allowance, which it would pay without a delay, in whole tokens.",
    ),
    capacity: amount(
      "observer_guard_allowance_capacity",
      "The guard's full allowance, in whole tokens.",
    ),
    held: amount("observer_guard_held", "The sum of the guard's open holds, in whole tokens."),
    paid: factory.counter({
      name: "observer_guard_paid_total",
      help: "The sum that the guard has paid, in whole tokens.",
      labels,
    }),
    low: amount(
      "observer_guard_low",
      "1 if the guard's balance is below its full allowance plus its verified holds.",
    ),
    holds: factory.gauge({
      name: "observer_guard_holds",
      help: "The number of the guard's open holds.",
    }),
    holdsComplete: factory.gauge({
      name: "observer_guard_holds_complete",
      help: "0 if these figures may lack holds.",
    }),
    nextHoldSeconds: factory.gauge({
      name: "observer_guard_next_hold_seconds",
      help: "Time until the first hold ends. NaN without one, and during a pause.",
    }),
  };
}
