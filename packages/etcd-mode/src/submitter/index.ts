export { describeRollback, judgeContinuity, recordedRollbackChecks } from "./history/continuity.ts";
export { GarbageCollector } from "./history/garbage-collector.ts";
export { garbageMetrics } from "./history/garbage-metrics.ts";
export { Projector } from "./history/projector.ts";
export { Retirer } from "./history/retirer.ts";
export { submitterWatchMetrics } from "./submitter-gauges.ts";
export { SubmitterService } from "./submitter-service.ts";
