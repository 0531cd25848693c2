// What the observer needs to read a source chain.
export { gather } from "./rpc/gather.ts";
export { eventTopicOf } from "./source/event-topic.ts";
export { LogEndpoint, type SourceLog } from "./source/log-endpoint.ts";
