export { composeConnections, type Connections } from "./compose.ts";
export { dryRun, type Finding } from "./dry-run.ts";
export { fundsMetrics } from "./funds/metrics.ts";
export { observerCounters, observerGauges } from "./metrics.ts";
export { deadlineProblem, knownSpreadMs } from "./routes/deadline.ts";
export { installationGauges, InstallationMonitor } from "./routes/installation-monitor.ts";
export { RouteHistory } from "./routes/route-history.ts";
export { findServedRoutes } from "./routes/served-routes.ts";
export { finalityProblem, skippedBlocksProblem, verifyRoute } from "./routes/verify-route.ts";
export { refuseTwins, runObserver, type RunOptions, runRoutes } from "./run-observer.ts";
export { trackerMetrics } from "./tracker/metrics.ts";
export { readStatus } from "./voting/standing.ts";
export { type ApprovalRule, ApprovalWitness } from "./watch/approvals/approval-witness.ts";
export { obstacleToApproval } from "./watch/approvals/approver.ts";
export {
  composeWatch,
  readOwnGuard,
  type WatchConnections,
  type WatchedSettings,
} from "./watch/compose-watch.ts";
export { delayProblem } from "./watch/delay.ts";
export { obstacleToPause, openGuardian } from "./watch/guardian.ts";
export { watchCounters, watchGauges, watchStateGauges } from "./watch/metrics.ts";
export { judgeStartBlock } from "./watch/omissions/start-check.ts";
