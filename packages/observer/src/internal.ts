// For Quorate's own packages. These names may change in any release.
export { composeSource, type Environment, routeOf, type SourceConnection } from "./compose.ts";
export { Doubt } from "./errors.ts";
export { Health } from "./health.ts";
export { deadlineProblem, knownSpreadMs } from "./routes/finality-spread.ts";
export { skippedBlocksProblem, verifyRoute } from "./routes/verify-route.ts";
export { refuseTwins, runRoutes } from "./run-observer.ts";
export { findTransaction, type FoundTransaction } from "./source/find-transaction.ts";
export { ScanState } from "./source/scan-state.ts";
export { Scanner, type TransactionSink, type VerifiedTransaction } from "./source/scanner.ts";
export { composeWatch, readOwnGuard, type WatchConnections } from "./watch/compose-watch.ts";
export { obstacleToPause, openGuardian } from "./watch/guardian.ts";
export { watchCounters, watchGauges } from "./watch/metrics.ts";
