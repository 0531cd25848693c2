export {
  type RouteAccess,
  TOKEN_SUBPROTOCOL,
  type TokenSource,
  tokensOf,
} from "./http/api-access.ts";
export { EVENTS_SUBPROTOCOL } from "./http/api-plugins.ts";
export {
  API_ROLES,
  type ApiRole,
  type ApiToken,
  createApiToken,
  isApiRole,
  isTokenName,
  type NewApiToken,
  parseTokenList,
  readTokensFile,
  roleOfToken,
} from "./http/api-tokens.ts";
export {
  DISK_VOLUMES,
  type DiskSpace,
  type DiskVolume,
  DiskWatch,
  diskMetrics,
} from "./disk-space.ts";
export { TelemetryError } from "./errors.ts";
export {
  addEventRoute,
  createEventFeed,
  type EventFeed,
  type FeedSocket,
} from "./http/event-feed.ts";
export { TELEMETRY_LIMITS } from "./limits.ts";
export { createLogger, type FlushableLogger, type LoggerOptions, type LogLevel } from "./logger.ts";
export { createMetrics, type Metrics, type MetricsSettings, type MetricsText } from "./metrics.ts";
export {
  createOpsServer,
  type OpsServer,
  type OpsServerOptions,
  readyWhenAllPass,
} from "./http/ops-server.ts";
export { type Handler, serve } from "./http/serve-route.ts";
export { addStaticPage, type StaticFile } from "./http/static-page.ts";
export { systemClock } from "./system-clock.ts";
export { systemRandom } from "./system-random.ts";
export { traceShareOf } from "./trace-ids.ts";
export { createTracing, type Tracing, type TracingOptions } from "./tracing.ts";
