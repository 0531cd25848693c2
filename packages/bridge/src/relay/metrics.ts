import { type Counter, type Gauge, type MetricsFactory, oneLabel } from "@quorate/core/ports";
import { STAGES } from "./entry.ts";

export interface RelayCounters {
  readonly steps: Counter<"stage">;
  readonly transactions: Counter<"outcome">;
  readonly endpointFaults: Counter<"kind">;
}

export interface RelayGauges {
  readonly lagSeconds: Gauge;
  readonly openLogs: Gauge<"stage">;
  readonly oldestSeconds: Gauge<"stage">;
  readonly unapprovedHolds: Gauge;
  readonly channelBlockedSeconds: Gauge;
  readonly blocked: Gauge;
  readonly dailyGasRatio: Gauge;
  readonly balanceWei: Gauge;
}

export function relayCounters(factory: MetricsFactory): RelayCounters {
  const reached = [...STAGES.filter((stage) => stage !== "new"), "closed", "excluded"];
  return {
    steps: factory.counter({
      name: "relay_steps_total",
      help: "Logs that have entered a stage. A log is closed when its payment is final.",
      ...oneLabel("stage", reached),
    }),
    transactions: factory.counter({
      name: "relay_transactions_total",
      help: "This relay's payment transactions, by what used their nonce. A payment reverts when another relay is faster.",
      ...oneLabel("outcome", ["success", "reverted", "cancelled", "lost"]),
    }),
    endpointFaults: factory.counter({
      name: "relay_endpoint_faults_total",
      help: "Reads in which a source endpoint failed, or contradicted those that agreed.",
      ...oneLabel("kind", ["failed", "contradicted"]),
    }),
  };
}

export function relayGauges(factory: MetricsFactory): RelayGauges {
  return {
    lagSeconds: factory.gauge({
      name: "relay_lag_seconds",
      help: "Time since the cursor was last at the source's final block, or since the start.",
    }),
    openLogs: factory.gauge({
      name: "relay_open_logs",
      help: "Final logs of the source whose payment is not final.",
      ...oneLabel("stage", STAGES),
    }),
    oldestSeconds: factory.gauge({
      name: "relay_oldest_seconds",
      help: "The longest time that an open log has spent in its stage.",
      ...oneLabel("stage", STAGES),
    }),
    unapprovedHolds: factory.gauge({
      name: "relay_unapproved_holds",
      help: "Holds that have passed their delay, and wait for the approvals of guardians.",
    }),
    channelBlockedSeconds: factory.gauge({
      name: "relay_channel_blocked_seconds",
      help: "How long a LayerZero channel has waited for the same final packet, or has been unreadable. 0 on other routes.",
    }),
    blocked: factory.gauge({
      name: "relay_blocked",
      help: "1 while the relay can't pay: the destination or the signer fails, funds are lacking, or a cap is reached.",
    }),
    dailyGasRatio: factory.gauge({
      name: "relay_daily_gas_ratio",
      help: "The share of sender.dailyGasMax that the last day's payments have used.",
    }),
    balanceWei: factory.gauge({
      name: "relay_balance_wei",
      help: "Balance of the account that pays for gas.",
    }),
  };
}
