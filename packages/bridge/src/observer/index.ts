export { composeConnections, type Connections } from "./compose.ts";
export { dryRun, type Finding } from "./dry-run.ts";
export { observerCounters, observerGauges } from "./metrics.ts";
export { type RunOptions, runObserver } from "./run-observer.ts";
export { readStatus } from "./voting/standing.ts";
