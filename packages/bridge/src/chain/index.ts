export type { Delivery, DeliveryState } from "./adapters/adapter.ts";
export { judgeBacklog } from "./adapters/installation/backlog.ts";
export { judgeChannel, judgeMatch } from "./adapters/installation/both-halves.ts";
export type { Finding } from "./adapters/installation/findings.ts";
export { Installation, isAdapterTopic } from "./adapters/installation/installation.ts";
export { findLayerZeroEndpoint } from "./adapters/layerzero-channel.ts";
export { DISPATCH_TOPIC, JOB_EVENT, JOB_TOPIC } from "./adapters/open-adapter.ts";
export { callView, contractAt, readMessagePath } from "./adapters/views.ts";
export {
  ConsumerAt,
  ConsumerError,
  type ConsumerFacts,
  readConsumerFacts,
} from "./consumer/consumer-state.ts";
export { type ContractAt, readViews } from "./consumer/consumer-views.ts";
export {
  attemptIdOf,
  FIRST_ATTEMPT,
  logHashOf,
  logKeyOf,
  numberLogs,
  type ObservedLog,
  type Route,
} from "./consumer/ids.ts";
export { passesChecksum } from "./consumer/read-consumer.ts";
export { type AssetUnit, readAssetUnit, readTokenBalance, UNKNOWN_UNIT } from "./guard/assets.ts";
export { ConsumerHistory } from "./guard/consumer-history.ts";
export { readAssetBalance } from "./guard/guard-assets.ts";
export {
  type Allowance,
  callHashOf,
  describeGuardCall,
  type ForgedPayment,
  guardCalls,
  NATIVE_ASSET,
} from "./guard/guard-calls.ts";
export { type GuardEvent, PAYMENT_TOPICS } from "./guard/guard-events.ts";
export { type GuardOrigin, GuardReader, type GuardStatus } from "./guard/guard-reader.ts";
export {
  approvalGuardAbi,
  approvalPayoutAbi,
  approvalPayoutBytecode,
  guardAbi,
  guardedPayoutAbi,
  guardedPayoutBytecode,
  mockRecorderAbi,
  mockRecorderBytecode,
} from "./guard/guard.generated.ts";
export { safeBatchFileOf } from "./guard/safe-batch.ts";
export { type Artifact, loadArtifact, loadDvnSourceArtifact } from "./setup/artifact.ts";
export { payoutAbi, payoutBytecode, vaultAbi } from "./setup/bridge.generated.ts";
export { costOfCall, finalizedDepth, hasCode, readWord, readWords } from "./setup/chain-facts.ts";
export { bareName, creationDataOf, integerOf } from "./setup/constructor-arguments.ts";
export { addressOfCreation, ContractCreator, type Creation } from "./setup/contract-creator.ts";
export { type Bridge, deployBridge, DEPOSIT_EVENT } from "./setup/deploy-bridge.ts";
export { deployListPayout, type ListPayout } from "./setup/deploy-list-payout.ts";
export { deployGuardedBridge, type GuardedBridge } from "./setup/deploy-guarded-bridge.ts";
export {
  findEventInCode,
  hasConstant,
  hasSelector,
  isDelegatedKey,
  readCode,
  runConstructor,
} from "./setup/deployed-code.ts";
export { type Asset, readDepositedAsset } from "./setup/route-assets.ts";
export { compareRuntimeCode, type ImmutableDifference } from "./setup/runtime-code.ts";
export { readBlockTime, readSender } from "./setup/transaction-facts.ts";
export {
  type Overpayment,
  type PaymentTrialResult,
  simulateDelivery,
  simulateDeposit,
  simulatePayment,
  type TrialAsset,
  type TrialHold,
  type TrialPayment,
} from "./setup/trial-transfer.ts";
export { openWallet } from "./setup/wallet.ts";
export { argumentFilterOf, isKept } from "./source/argument-filter.ts";
export { eventTopicOf } from "./source/event-topic.ts";
export { LogEndpoint } from "./source/log-endpoint.ts";
export { type LoggedTransfer, loggedTransferOf } from "./source/logged-transfer.ts";
