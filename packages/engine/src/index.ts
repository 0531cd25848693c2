export {
  bansInForce,
  everyCharter,
  hasEnded,
  provenOffence,
} from "./byzantine/verify-violation.ts";
export { nodeMetrics, submitterMetrics } from "./telemetry/metrics.ts";
export type { Standing } from "./certificates/confirmations.ts";
export { drainTrustee } from "./contract/drain-trustee.ts";
export { type CollectorDependencies, GarbageCollector } from "./history/garbage-collector.ts";
export { garbageMetrics } from "./history/garbage-metrics.ts";
export { overriding } from "./util/port-overrides.ts";
export { Problems } from "./util/problems.ts";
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
export { type Check, checkOf } from "./health/readiness.ts";
export { Round } from "./ledger/certification.ts";
export { type HealthDependencies, LedgerHealth, ledgerMetrics } from "./ledger/ledger-health.ts";
export { Job, runTogether } from "./util/job.ts";
export { News } from "./util/news.ts";
export type { RecorderHooks } from "@quorate/ports";
export { verifyOnce } from "./util/verify-once.ts";
export { signFormats, verifiedFormats } from "./tally/announced-formats.ts";
export { Retirer } from "./retirement/retirer.ts";
export { NodeCourier } from "./sending/node-courier.ts";
