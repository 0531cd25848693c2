export {
  bansInForce,
  everyCharter,
} from "./shared/evidence/verify-violation.ts";
export { nodeMetrics, submitterMetrics } from "./shared/monitoring/metrics.ts";
export type { Standing } from "./trustee/outcomes/confirmations.ts";
export { drainTrustee } from "./shared/contract/drain-trustee.ts";
export {
  type CollectorDependencies,
  GarbageCollector,
} from "./submitter/history/garbage-collector.ts";
export { garbageMetrics } from "./submitter/history/garbage-metrics.ts";
export { overriding } from "./shared/util/port-overrides.ts";
export { Projector } from "./submitter/history/projector.ts";
export { ReceiptBook, receiptMetrics } from "./trustee/receipts/receipt-book.ts";
export type { CastOutcome } from "./trustee/receipts/refusal.ts";
export { rendezvousRank } from "./trustee/voting/rendezvous.ts";
export { SubmitterGauges, submitterWatchMetrics } from "./submitter/submitter-gauges.ts";
export { type SubmitterDependencies, SubmitterService } from "./submitter-service.ts";
export { fillOpenIndex, isIndexFilled } from "./shared/tally/open-index.ts";
export { TallyView } from "./shared/tally/tally-view.ts";
export { TrustedCharters } from "./shared/contract/trusted-charters.ts";
export { trusteeMetrics } from "./trustee/monitoring/trustee-metrics.ts";
export type { OrderingPorts } from "./wire-ordering.ts";
export { BATCHING, type NodeStore, wireEtcd } from "./etcd/wire-etcd.ts";
export { TrusteeNode } from "./trustee-node.ts";
export { recoverOnce, verifyOnce } from "./shared/util/verify-once.ts";
export { signFormats, verifiedFormats } from "./shared/tally/announced-formats.ts";
export { Retirer } from "./submitter/history/retirer.ts";
export { deliveryMetrics } from "./delivery/delivery-metrics.ts";
export { logMetrics } from "./trustee/monitoring/log-metrics.ts";
export { NodeCourier } from "./delivery/node-courier.ts";

// Re-exported because release 0.1.0 exported them here. New code imports them from their own
// packages.
export { checkOf, Job, News, Problems, runTogether } from "@quorate/runtime";
export { type HealthDependencies, LedgerHealth, ledgerMetrics, Round } from "@quorate/ledger";
export { hasEnded, provenOffence } from "@quorate/core";
export type { Check } from "@quorate/ports";
