// What the observer needs to read a source chain.
export { gather } from "./rpc/gather.ts";
export { eventTopicOf } from "./source/event-topic.ts";
export { LogEndpoint } from "./source/log-endpoint.ts";
export type { SourceLog } from "./source/source-shapes.ts";
