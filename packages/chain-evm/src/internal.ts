// For Quorate's own packages. These names are no offer, and may change in any release.
export { LogProbe } from "./client/log-probe.ts";
export {
  type ConsumerChain,
  type ConsumerLook,
  passesChecksum,
  readConsumer,
} from "./consumer/read-consumer.ts";
export type { SourceHeader, SourceReceipt } from "./source/source-shapes.ts";
