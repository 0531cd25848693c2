export { createAnchorReader, createAnchorsAtBlocks, createAnchorSender } from "./anchors.ts";
export { AgreedChain, newestBlockNumber } from "./calls/agreed-chain.ts";
export { CallSender, type Ending } from "./calls/call-sender.ts";
export type { Reserve } from "./calls/fee-rules.ts";
export { currentCount } from "./calls/payer-reads.ts";
export { chainOf, NO_CAP_WEI, pay, type PayerOptions, sendCall, SENDING } from "./calls/payer.ts";
export { plausibleCount, plausibleEstimate } from "./calls/plausible.ts";
export {
  approvalPolicy,
  commandPolicy,
  GUARDIAN_GAS,
  pausePolicy,
  paymentPolicy,
} from "./calls/policies.ts";
export { type Call, simulate } from "./calls/simulate.ts";
export { type LogSearch, searchBack, searchLogs } from "./client/agreed-logs.ts";
export { middleOf, readAgreed, readSeveral } from "./client/agreement.ts";
export { passing } from "./client/chain-errors.ts";
export { blockByNumber, codeAt, finalBlock } from "./client/chain-reads.ts";
export { withChecksum } from "./client/checksum.ts";
export { DevNode } from "./client/dev-node.ts";
export type { PoolDependencies, Work } from "./client/endpoint-pool.ts";
export { blockGas, chooseEstimate, gatherEstimates, withHeadroom } from "./client/gas.ts";
export { LogProbe } from "./client/log-probe.ts";
export { LogUnion } from "./client/log-union.ts";
export { describeRevert } from "./client/revert.ts";
export { type CommandReader, openCommandReader } from "./consumer/command-reader.ts";
export { openListHost } from "./consumer/list-host.ts";
export type { Reading } from "./consumer/result-reader.ts";
export {
  deployRecorder,
  isDeployed,
  quoteRecorder,
  recorderAddressOf,
  WELL_KNOWN_FACTORY,
} from "./deploy.ts";
export { idleIntervalMs, type PollSettings, slowsWhenIdle } from "./heads/block-time.ts";
export { HeadPoller, type HeadTag, type PollOptions } from "./heads/head-poller.ts";
export {
  blockUpTo,
  describesEarlierBlocks,
  heightOf,
  receiptByHash,
  receiptIn,
  transactionsOf,
} from "./logs/blocks.ts";
export { isAboutRate, listEntries, requestLogs } from "./logs/list-logs.ts";
export { type Page, pageLogs } from "./logs/log-pages.ts";
export {
  type BlockRange,
  byIndex,
  type ChainLog,
  entriesOf,
  type Fields,
  listOf,
  type LogFilter,
  matches,
  readLogs,
} from "./logs/log-shapes.ts";
export { precharterRecorderAt } from "./recorder/precharter-recorder.ts";
export { encodeAdvance, encodeDelivery } from "./recorder/recorder-codec.ts";
export { recorderAbi } from "./recorder/recorder.generated.ts";
export { recorder256Abi } from "./recorder/recorder256.generated.ts";
export { createEvmChain } from "./records/evm-chain.ts";
export { type ChainLook, lookAtChain } from "./records/look-at-chain.ts";
export { contractEventsAt, readRecordedEvents } from "./records/read-events.ts";
export { createRecordFinder } from "./records/record-finder.ts";
export type { Rank } from "./rpc/budget.ts";
export { countRpcCalls, rpcCallCounter } from "./rpc/call-counter.ts";
export { chainIdOf, requireBlock } from "./rpc/common-reads.ts";
export { contractReaderOf } from "./rpc/contract-reader.ts";
export { withDeadline } from "./rpc/deadline.ts";
export {
  type HeadersFile,
  requireHeadersFile,
  useHeadersFile,
} from "./rpc/headers/headers-file.ts";
export { hasRpcHeaders } from "./rpc/headers/process-headers.ts";
export { addressHex, keccakOfHex, parseHex, toEvmAddress } from "./rpc/hex.ts";
export {
  type Body,
  type BodyReader,
  createRpcEndpoint,
  isPrunedHistory,
  isRefusal,
  malformed,
  nullOn,
  outlastingLag,
  type RpcCall,
  RpcFailure,
  withOptions,
} from "./rpc/json-rpc.ts";
export { type Answer, ENDPOINT_GRACE_MS, Panel, type Question } from "./rpc/panel.ts";
export { majorityOf } from "./rpc/quorum.ts";
export type { ReadContract } from "./rpc/read-contract.ts";
export {
  quantity,
  quantityOrNull,
  readBytes,
  readData,
  readHeight,
  readQuantity,
  readSeconds,
} from "./rpc/rpc-shapes.ts";
export { createCertificateSigner, recoverSigner } from "./signer/certificate-signer.ts";
export { loadKeyFile, readKeyFile } from "./signer/key-file.ts";
export { createLocalSigner, KeyError, toAccount } from "./signer/local-signer.ts";
export {
  openKey,
  openSigner,
  readLocalKey,
  readRemoteOptions,
  type SignerSource,
} from "./signer/open-signer.ts";
export { signMessageRemotely } from "./signer/remote-message-signer.ts";
export { openTrusteeKey, type TrusteeKey } from "./signer/trustee-key.ts";
export { type HeadOptions, HeadReader, type Section } from "./stalls/head-reader.ts";
export { stallGauges, StallMonitor } from "./stalls/stall-monitor.ts";
