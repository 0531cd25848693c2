export { createOnsets } from "./onsets.ts";
export {
  type TokenFileDependencies,
  type TokenSource,
  tokensOf,
} from "./access/token-file.ts";
export type { RouteAccess } from "./access/api-access.ts";
export { createApiToken, parseTokenList, roleOfToken } from "./api-tokens.ts";
export { addEventRoute, createEventFeed, type EventFeed } from "./event-feed.ts";
export { createOpsServer, type OpsServer } from "./ops-server.ts";
export { type Handler, serve } from "./serve-route.ts";
export { addStaticPage } from "./static-page.ts";
export type { MetricsText } from "./metrics-text.ts";
