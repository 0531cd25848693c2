// For Quorate's own packages. These names are not a public API, and may change in any release.

export { AgreedChain, newestBlockNumber } from "./calls/agreed-chain.ts";
export {
  CallSender,
  type Ending,
} from "./calls/call-sender.ts";
export type { Reserve } from "./calls/fee-rules.ts";
export { approvalPolicy, GUARDIAN_GAS, pausePolicy, paymentPolicy } from "./calls/policies.ts";
export { type Call, simulate } from "./calls/simulate.ts";
export { readAgreed } from "./client/agreement.ts";
export { withChecksum } from "./client/checksum.ts";
export { DevNode } from "./client/dev-node.ts";
export { LogProbe } from "./client/log-probe.ts";
export { isDeployed, quoteRecorder } from "./deploy.ts";
export { type Answer, ENDPOINT_GRACE_MS, Panel, type Question } from "./rpc/panel.ts";
export { requestLogs } from "./logs/list-logs.ts";
export { entriesOf } from "./logs/log-shapes.ts";
export { encodeAdvance, encodeDelivery } from "./recorder/recorder-codec.ts";
export { withDeadline } from "./rpc/deadline.ts";
export { isPrunedHistory, outlastingLag, RpcFailure } from "./rpc/json-rpc.ts";
export { agreeing, majorityOf } from "./rpc/quorum.ts";
export { readData } from "./rpc/rpc-shapes.ts";
export { KeyError } from "./signer/local-signer.ts";
export { readLocalKey, readRemoteOptions, type SignerSource } from "./signer/open-signer.ts";
export { signMessageRemotely } from "./signer/remote-message-signer.ts";
export { idleIntervalMs, type PollSettings } from "./heads/block-time.ts";
export { type HeadOptions, HeadReader, type Section } from "./stalls/head-reader.ts";
export { StallMonitor, stallGauges } from "./stalls/stall-monitor.ts";
export { countRpcCalls, rpcCallCounter } from "./rpc/call-counter.ts";
export {
  type HeadersFile,
  requireHeadersFile,
  useHeadersFile,
} from "./rpc/headers/headers-file.ts";
export { hasRpcHeaders } from "./rpc/headers/process-headers.ts";
