export {
  bansInForce,
  everyCharter,
} from "./byzantine/verify-violation.ts";
export { nodeMetrics, submitterMetrics } from "./telemetry/metrics.ts";
export type { Standing } from "./certificates/confirmations.ts";
export { drainTrustee } from "./contract/drain-trustee.ts";
export { type CollectorDependencies, GarbageCollector } from "./history/garbage-collector.ts";
export { garbageMetrics } from "./history/garbage-metrics.ts";
export { overriding } from "./util/port-overrides.ts";
export { Projector } from "./history/projector.ts";
export { ReceiptBook, receiptMetrics } from "./receipts/receipt-book.ts";
export type { CastOutcome } from "./receipts/refusal.ts";
export { rendezvousRank } from "./voting/rendezvous.ts";
export { SubmitterGauges, submitterWatchMetrics } from "./health/submitter-gauges.ts";
export { type SubmitterDependencies, SubmitterService } from "./submitter-service.ts";
export { fillOpenIndex, isIndexFilled } from "./tally/open-index.ts";
export { TallyView } from "./tally/tally-view.ts";
export { TrustedCharters } from "./contract/trusted-charters.ts";
export { trusteeMetrics } from "./health/trustee-metrics.ts";
export type { NodeStore, OrderingPorts } from "./wire-ordering.ts";
export type { Order, OrderedNode, Recorder } from "./released-order.ts";
export { TrusteeNode } from "./trustee-node.ts";
export { recoverOnce, verifyOnce } from "./util/verify-once.ts";
export { signFormats, verifiedFormats } from "./tally/announced-formats.ts";
export { Retirer } from "./retirement/retirer.ts";
export { deliveryMetrics } from "./telemetry/delivery-metrics.ts";
export { logMetrics } from "./telemetry/log-metrics.ts";
export { NodeCourier } from "./sending/node-courier.ts";

// Release 0.1.0 had these here. New code imports them from their own package.
export { checkOf, Job, News, Problems, runTogether } from "@quorate/runtime";
export { type HealthDependencies, LedgerHealth, ledgerMetrics, Round } from "@quorate/ledger";
export { hasEnded, provenOffence } from "@quorate/core";
export type { Check, RecorderHooks } from "@quorate/ports";
