export { diskMetrics, isNearlyFull, watchDisks } from "./disk-space.ts";
export { createLogger } from "./logger.ts";
export { createMetrics } from "./metrics.ts";
export { systemClock } from "./system-clock.ts";
export { traceShareOf } from "./trace-ids.ts";
export { createTracing } from "./tracing.ts";
export { diskOf, storageMetrics, watchStorageGrowth } from "./storage-growth.ts";
export { tokenMetrics } from "./token-metrics.ts";
