export { CHANNEL_CHECK } from "./channel-monitor.ts";
export { composeRelay, type Connections, verifyConsumer } from "./compose.ts";
export { DELAY_CHECKS } from "./delays.ts";
export { relayCounters, relayGauges } from "./metrics.ts";
export { type LogReport, relayTransaction } from "./relay-transaction.ts";
export { runRelay } from "./run-relay.ts";
