// What the observer needs to read a source chain.
export { gather } from "./rpc/gather.ts";
export { eventTopicOf } from "./bridge/source/event-topic.ts";
export { LogEndpoint } from "./bridge/source/log-endpoint.ts";
export type { SourceLog } from "./bridge/source/source-shapes.ts";
