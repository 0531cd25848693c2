export { diskMetrics, isNearlyFull, watchDisks } from "./disk-space.ts";
export { createLogger } from "./logger.ts";
export { createMetrics } from "./metrics.ts";
export { systemClock } from "./system-clock.ts";
export { traceShareOf } from "./trace-ids.ts";
export { createTracing } from "./tracing.ts";
export { diskOf, storageMetrics, watchStorageGrowth } from "./storage-growth.ts";

// Re-exported because release 0.1.0 exported them from this package. New code imports them from
// `@quorate/http`.
export {
  addEventRoute,
  addStaticPage,
  createApiToken,
  createEventFeed,
  createOnsets,
  createOpsServer,
  type EventFeed,
  type Handler,
  type OpsServer,
  parseTokenList,
  roleOfToken,
  serve,
  tokensOf,
} from "@quorate/http";
export { tokenMetrics } from "./token-metrics.ts";
