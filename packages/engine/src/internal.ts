export type { CourierPorts } from "./delivery/node-courier.ts";
export type { OwnLogPorts } from "./wire-ordering.ts";
export { withLists } from "./shared/tally/with-lists.ts";
