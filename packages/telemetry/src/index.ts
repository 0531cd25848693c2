export { diskMetrics, watchDisks } from "./disk-space.ts";
export { createLogger } from "./logger.ts";
export { createMetrics } from "./metrics.ts";
export { systemClock } from "./system-clock.ts";
export { traceShareOf } from "./trace-ids.ts";
export { createTracing } from "./tracing.ts";
export { diskOf, storageMetrics, watchStorageGrowth } from "./storage-growth.ts";

// Release 0.1.0 had these here. New code imports them from their own package.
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
