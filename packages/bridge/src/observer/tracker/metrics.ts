import type { Gauge, MetricsFactory } from "@quorate/core/ports";
import { UNPAID_STAGES } from "./deposit-book.ts";

export interface TrackerMetrics {
  readonly unpaid: Gauge<"stage">;
  readonly oldestSeconds: Gauge<"stage">;
  readonly payableSeconds: Gauge;
  readonly revertingSeconds: Gauge;
  readonly unchecked: Gauge;
}

export function trackerMetrics(
  factory: MetricsFactory,
  failingSeconds?: () => number,
): TrackerMetrics {
  const labels = ["stage"] as const;
  const initial = UNPAID_STAGES.map((stage) => ({ stage }));
  factory.gauge({
    name: "observer_deposits_failing_seconds",
    help: "For how long these figures could not be updated. 0 while they are current.",
    ...(failingSeconds && { collect: failingSeconds }),
  });
  return {
    unpaid: factory.gauge({
      name: "observer_deposits_unpaid",
      help: "Final deposits that the consumer has not paid.",
      labels,
      initial,
    }),
    oldestSeconds: factory.gauge({
      name: "observer_deposits_oldest_unpaid_seconds",
      help: "Time since the oldest unpaid final deposit was first seen. 0 if there is none.",
      labels,
      initial,
    }),
    payableSeconds: factory.gauge({
      name: "observer_deposits_payable_seconds",
      help: "The longest time that a payable deposit has waited for a relay. 0 if there is none.",
    }),
    revertingSeconds: factory.gauge({
      name: "observer_deposits_reverting_seconds",
      help: "For how long two or more deposits have reverted while no later one was paid. Otherwise 0.",
    }),
    unchecked: factory.gauge({
      name: "observer_deposits_unchecked",
      help: "Old deposits that have not been checked yet, for example after an upgrade.",
    }),
  };
}
