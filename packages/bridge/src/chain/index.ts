// The bridge's contract access, for Quorate's own bridge packages. These names are not a public API,
// and may change in any release.

export type { Adapter, Delivery, DeliveryState } from "./bridge/adapters/adapter.ts";
export { judgeBacklog } from "./bridge/adapters/installation/backlog.ts";
export { judgeChannel, judgeMatch } from "./bridge/adapters/installation/both-halves.ts";
export type { Finding } from "./bridge/adapters/installation/findings.ts";
export { Installation, isAdapterTopic } from "./bridge/adapters/installation/installation.ts";
export {
  findLayerZeroEndpoint,
  type LayerZeroChannel,
  openChannel,
} from "./bridge/adapters/layerzero-channel.ts";
export {
  DISPATCH_TOPIC,
  JOB_EVENT,
  JOB_TOPIC,
  openAdapter,
} from "./bridge/adapters/open-adapter.ts";
export { findAttestation } from "./bridge/adapters/recent-events.ts";
export { callView, contractAt, readMessagePath } from "./bridge/adapters/views.ts";
export { attemptsToSearch, firstAttempts, lookPauseMs } from "./bridge/consumer/attempts.ts";
export {
  ConsumerAt,
  ConsumerError,
  type ConsumerFacts,
  encodePresentation,
  readConsumerFacts,
} from "./bridge/consumer/consumer-state.ts";
export {
  type ConsumerSource,
  type ContractAt,
  differencesFromRoute,
  readViews,
} from "./bridge/consumer/consumer-views.ts";
export { type ReadContract } from "./rpc/read-contract.ts";
export {
  type ConsumerChain,
  type ConsumerLook,
  passesChecksum,
  readConsumer,
} from "./bridge/consumer/read-consumer.ts";
export {
  type AssetUnit,
  NATIVE_UNIT,
  readAssetUnit,
  readTokenBalance,
  UNKNOWN_UNIT,
} from "./bridge/guard/assets.ts";
export { ConsumerHistory, type Inclusion } from "./bridge/guard/consumer-history.ts";
export { isDangerousCall } from "./bridge/guard/dangerous-call.ts";
export { type AssetBalance, readAssetBalance } from "./bridge/guard/guard-assets.ts";
export {
  type Allowance,
  amountInCall,
  callHashOf,
  describeGuardCall,
  type ForgedPayment,
  guardCalls,
  NATIVE_ASSET,
} from "./bridge/guard/guard-calls.ts";
export {
  type GuardEvent,
  guardFilter,
  NOTICE_TOPICS,
  PAYMENT_TOPICS,
  type PaymentEvent,
  readNotice,
  readPayment,
} from "./bridge/guard/guard-events.ts";
export {
  type GuardOrigin,
  GuardReader,
  type GuardStatus,
  type HoldTimes,
} from "./bridge/guard/guard-reader.ts";
export {
  approvalGuardAbi,
  approvalPayoutAbi,
  approvalPayoutBytecode,
  guardAbi,
  guardedPayoutAbi,
  guardedPayoutBytecode,
  mockRecorderAbi,
  mockRecorderBytecode,
} from "./bridge/guard/guard.generated.ts";
export { safeBatchFileOf } from "./bridge/guard/safe-batch.ts";
export { type Artifact, loadArtifact, loadDvnSourceArtifact } from "./bridge/setup/artifact.ts";
export { payoutBytecode } from "./bridge/setup/bridge.generated.ts";
export {
  costOfCall,
  finalizedDepth,
  hasCode,
  readWord,
  readWords,
} from "./bridge/setup/chain-facts.ts";
export { bareName, creationDataOf, integerOf } from "./bridge/setup/constructor-arguments.ts";
export {
  addressOfCreation,
  ContractCreator,
  type Creation,
} from "./bridge/setup/contract-creator.ts";
export { deployGuardedBridge, type GuardedBridge } from "./bridge/setup/deploy-guarded-bridge.ts";
export {
  findEventInCode,
  hasConstant,
  hasSelector,
  isDelegatedKey,
  readCode,
  runConstructor,
} from "./bridge/setup/deployed-code.ts";
export { type Asset, readDepositedAsset, readPaidToken } from "./bridge/setup/route-assets.ts";
export { compareRuntimeCode, type ImmutableDifference } from "./bridge/setup/runtime-code.ts";
export {
  type MinedTransaction,
  readBlockTime,
  readEffects,
  readSender,
  type TokenEvent,
} from "./bridge/setup/transaction-facts.ts";
export {
  type Overpayment,
  type PaymentTrialResult,
  simulateDelivery,
  simulateDeposit,
  simulatePayment,
  type TrialAsset,
  type TrialHold,
  type TrialPayment,
} from "./bridge/setup/trial-transfer.ts";
export { openWallet } from "./bridge/setup/wallet.ts";
export { type ArgumentFilter, argumentFilterOf, isKept } from "./bridge/source/argument-filter.ts";
export { type LoggedTransfer, loggedTransferOf } from "./bridge/source/logged-transfer.ts";
export type { SourceHeader, SourceReceipt } from "./bridge/source/source-shapes.ts";
export { formatUnits } from "viem";
