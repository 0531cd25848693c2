// Exports for Quorate's own packages only. They may change in any release.
export { BRIDGE_FORMAT, type Bridge, type BridgeProblem, parseBridge } from "./bridge/schema.ts";
export { keepingEtcdSize, peekEtcdSize, readEtcdSize } from "./charter/etcd-size.ts";
export { loadRoutes, type RouteSettings, type Routes } from "./observer/load-routes.ts";
export { type RelaySettings, relaySchema } from "./relay/schema.ts";
export { guardianKeySourceOf, type WatchSettings } from "./observer/schema.ts";
export { FIELDS, IDLE_POLL_MS, rpcHeadersSchema } from "./schemas.ts";
export { rotatingSecurityOf } from "./server-security.ts";
export { settleTree } from "./load-settings.ts";
export { beginJournal } from "./charter/begin-journal.ts";
export { logNodeWarnings } from "./node-warnings.ts";
export { statePathsOf } from "./writable-state.ts";
