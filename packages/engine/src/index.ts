export { Admission, type AdmissionDependencies, type AdmissionReason } from "./admission.ts";
export { bansInForce, everyCharter } from "./borne-out.ts";
export {
  type NodeMetrics,
  nodeMetrics,
  type SubmitterMetrics,
  submitterMetrics,
} from "./catalogue.ts";
export type { Standing } from "./confirmations.ts";
export { DeadlineMonitor, type DeadlineOptions } from "./deadline-monitor.ts";
export { drainTrustee, type LeavingTrustee } from "./drain-trustee.ts";
export {
  type CollectorDependencies,
  type CollectorOptions,
  GarbageCollector,
  type GcReport,
} from "./garbage-collector.ts";
export { type GarbageMetrics, garbageMetrics } from "./garbage-metrics.ts";
export { overriding } from "./port-overrides.ts";
export { Problems } from "./problems.ts";
export { Projector, type ProjectorDependencies } from "./projector.ts";
export type { Check } from "./readiness.ts";
export {
  ReceiptBook,
  type ReceiptBookDependencies,
  type ReceiptBookOptions,
} from "./receipt-book.ts";
export { RECEIPT_BOUNDS } from "./receipt-budget.ts";
export { type ReceiptMetrics, receiptMetrics } from "./receipt-metrics.ts";
export type { RecordOutcome, Refusal } from "./refusal.ts";
export { rendezvousRank } from "./rendezvous.ts";
export { ReputationKeeper, type ReputationKeeperDependencies } from "./reputation-keeper.ts";
export {
  SubmitterGauges,
  type SubmitterGaugesDependencies,
  type SubmitterWatchMetrics,
  submitterWatchMetrics,
} from "./submitter-gauges.ts";
export {
  type SubmitterDependencies,
  type SubmitterOptions,
  SubmitterService,
} from "./submitter-service.ts";
export { TallyView } from "./tally-view.ts";
export {
  CharterError,
  type TrustDependencies,
  TrustedCharters,
  type TrustOptions,
} from "./trusted-charters.ts";
export { type TrusteeMetrics, trusteeMetrics } from "./trustee-metrics.ts";
export {
  TrusteeNode,
  type TrusteeNodeDependencies,
  type TrusteeNodeOptions,
} from "./trustee-node.ts";
export { VotePipeline } from "./vote-pipeline.ts";
export type {
  PipelineDependencies,
  PipelineOptions,
} from "./vote-pipeline-options.ts";
export { type CastOutcome, type PublisherOptions, VotePublisher } from "./vote-publisher.ts";
export { VoteSpans, type VoteSpansDependencies } from "./vote-spans.ts";
