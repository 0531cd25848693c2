export type { ChainCursor, CursorFile, KnownBlock } from "./journals/cursor-file.ts";
export type {
  FeedComparison,
  FeedEntry,
  FeedFile,
  FeedOutcome,
  FeedPlace,
  FeedRewind,
  FeedSearch,
  FeedTrailStart,
  FinalRecord,
} from "./journals/feed-file.ts";
export type {
  ReviewFile,
  ReviewProgress,
  SuspectRecord,
  SuspectState,
} from "./journals/review-file.ts";
export type { StaleMark } from "./journals/stale-mark.ts";
export type { BlockTrace, BlockTracing } from "./ordering/block-tracing.ts";
export type { Payer } from "./ordering/courier.ts";
export type { BatchInbox, BatchListener, LogPorts, OrderedTally } from "./ordering/log-ports.ts";
export { CompactedError } from "./servers/compacted-error.ts";
export type {
  ContinuityState,
  HistoryContinuity,
  Rollback,
  SeenEtcd,
  TallyContinuity,
} from "./servers/continuity.ts";
export { DIAGNOSES, type Diagnosis, diagnoseFreeze, diagnosisOf } from "./servers/diagnosis.ts";
export { distinctEndpoints, lacksSecondProvider } from "./servers/distinct-endpoints.ts";
export type { MemberFault, MemberHealth } from "./servers/member-health.ts";
export { postgresParameters } from "./servers/postgres-url.ts";
export { currentSecurity } from "./servers/security.ts";
