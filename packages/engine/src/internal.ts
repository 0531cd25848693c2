export type { CourierPorts } from "./delivery/node-courier.ts";
export { RollbackDetector } from "./etcd/rollback-detector.ts";
export { finalityChecks } from "./trustee/records/finality-checks.ts";
export { RecordFollower } from "./trustee/records/record-follower.ts";
export { RecordReview, type ReviewPorts } from "./trustee/records/record-review.ts";
export type { OwnLogPorts } from "./wire-ordering.ts";
export { type ExportDependencies, exportEvidence } from "./shared/evidence/export-evidence.ts";
export {
  recordedRollbackChecks,
  describeRollback,
  judgeContinuity,
} from "./submitter/history/continuity.ts";
export { type IdSource, ledgerIds } from "./trustee/feed/id-sources.ts";
export { type FeedPorts, OutcomeFeed } from "./trustee/feed/outcome-feed.ts";
export { recoverOnce, verifyOnce } from "./shared/util/verify-once.ts";
export { bytesOfSet } from "./submitter/history/change-bytes.ts";
export type { History, HistoryStatus } from "./submitter/history/history.ts";
export { HistoryService } from "./submitter/history/history-service.ts";
export {
  packChanges,
  type PackedChanges,
  unpackChanges,
} from "./submitter/history/packed-changes.ts";
export { historyStallGauge } from "./shared/monitoring/metrics.ts";
