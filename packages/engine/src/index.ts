export { Admission, type AdmissionDependencies, type AdmissionReason } from "./voting/admission.ts";
export { bansInForce, everyCharter } from "./byzantine/verify-violation.ts";
export {
  type NodeMetrics,
  nodeMetrics,
  type SubmitterMetrics,
  submitterMetrics,
} from "./telemetry/metrics.ts";
export type { Standing } from "./certificates/confirmations.ts";
export { DeadlineMonitor, type DeadlineOptions } from "./voting/deadline-monitor.ts";
export { drainTrustee, type LeavingTrustee } from "./contract/drain-trustee.ts";
export {
  type CollectorDependencies,
  type CollectorOptions,
  GarbageCollector,
  type GcReport,
} from "./history/garbage-collector.ts";
export { type GarbageMetrics, garbageMetrics } from "./history/garbage-metrics.ts";
export { overriding } from "./util/port-overrides.ts";
export { Problems } from "./util/problems.ts";
export { Projector, type ProjectorDependencies } from "./history/projector.ts";
export type { Check } from "./health/readiness.ts";
export {
  ReceiptBook,
  type ReceiptBookDependencies,
  type ReceiptBookOptions,
} from "./receipts/receipt-book.ts";
export { RECEIPT_BOUNDS } from "./receipts/receipt-budget.ts";
export { type ReceiptMetrics, receiptMetrics } from "./receipts/receipt-metrics.ts";
export type { RecordOutcome, Refusal } from "./receipts/refusal.ts";
export { rendezvousRank } from "./voting/rendezvous.ts";
export {
  ReputationKeeper,
  type ReputationKeeperDependencies,
} from "./byzantine/reputation-keeper.ts";
export {
  SubmitterGauges,
  type SubmitterGaugesDependencies,
  type SubmitterWatchMetrics,
  submitterWatchMetrics,
} from "./health/submitter-gauges.ts";
export {
  type SubmitterDependencies,
  type SubmitterOptions,
  SubmitterService,
} from "./submitter-service.ts";
export { TallyView } from "./tally/tally-view.ts";
export {
  CharterError,
  type TrustDependencies,
  TrustedCharters,
  type TrustOptions,
} from "./contract/trusted-charters.ts";
export { type TrusteeMetrics, trusteeMetrics } from "./health/trustee-metrics.ts";
export {
  TrusteeNode,
  type TrusteeNodeDependencies,
  type TrusteeNodeOptions,
} from "./trustee-node.ts";
export { VotePipeline } from "./voting/vote-pipeline.ts";
export type {
  PipelineDependencies,
  PipelineOptions,
} from "./voting/vote-pipeline-options.ts";
export { type CastOutcome, type PublisherOptions, VotePublisher } from "./voting/vote-publisher.ts";
export { VoteSpans, type VoteSpansDependencies } from "./telemetry/vote-spans.ts";
