export {
  deliveries,
  dnsLabels,
  txIdTexts,
  u64s,
  type VotingPlan,
  votingPlans,
} from "./arbitraries.ts";
export {
  addressOf,
  minorityOffence,
  nodeAt,
  onlySet,
  signedEnvelope,
  signedFrame,
  type TestCluster,
  type TestClusterOptions,
  type TestNode,
  tamper,
  testCertifier,
  testCluster,
  testRecover,
  txIdOf,
  unsignedVote,
  valueOf,
  vote,
  votes,
} from "./builders.ts";
export { type ChainFault, type ChainOperation, MemoryChain } from "./chain/memory-chain.ts";
export { MemoryEndpoint } from "./chain/memory-endpoint.ts";
export { type MemoryTransaction, memoryChainSigner } from "./chain/memory-chain-raw.ts";
export { MemoryReports, NO_ANCHORS } from "./chain/memory-reports.ts";
export { realClock, SimClock } from "./clocks.ts";
export { auditLogContract } from "./contracts/audit-log.contract.ts";
export { CHAIN_CLUSTER, chainContract } from "./contracts/chain.contract.ts";
export { gossipContract, Listener as GossipListener } from "./contracts/gossip.contract.ts";
export { preVoteLinkContract } from "./contracts/pre-vote-link.contract.ts";
export {
  charterFileContract,
  outcomeJournalContract,
  voteJournalContract,
} from "./contracts/journals.contract.ts";
export { questionStoreContract } from "./contracts/question-store.contract.ts";
export { retentionContract } from "./contracts/retention.contract.ts";
export {
  certifiedBatch,
  type SubmissionStoreWorld,
  submissionRows,
} from "./contracts/submission-fixture.ts";
export { submissionStoreContract } from "./contracts/submission-store.contract.ts";
export {
  castVotes,
  TallyFixture,
  type TallyWorld,
  testClusterId,
  Watched,
} from "./contracts/tally-fixture.ts";
export { tallyStoreContract } from "./contracts/tally-store.contract.ts";
export { auditRows } from "./contracts/audit-rows.ts";
export {
  type AuditRecords,
  createMemoryAuditLog,
  type MemoryAuditLog,
} from "./database/memory-audit-log.ts";
export { MemoryRetentionStore } from "./database/memory-retention-store.ts";
export {
  createMemorySubmissionStore,
  type MemorySubmissionStore,
} from "./database/memory-submission-store.ts";
export { slotMayMove, submissionMayMove } from "./database/moves.ts";
export { assertDocumented } from "./documented-answer.ts";
export { tcpStandIn } from "./tcp-stand-in.ts";
export { TEST_KEYSTORE } from "./keystore.ts";
export {
  type GossipDelivery,
  type GossipFault,
  MemoryGossip,
  MemoryNetwork,
} from "./memory-gossip.ts";
export {
  type MemoryAccusationJournal,
  type MemoryOutcomeJournal,
  memoryAccusationJournal,
  memoryCharterFile,
  memoryOutcomeJournal,
  memoryStaleMark,
  memoryVoteJournal,
} from "./journals/memory-journals.ts";
export { memoryQuestionStore } from "./journals/memory-question-store.ts";
export {
  memoryFeedFile,
  memoryLostFile,
  memoryReviewFile,
} from "./journals/memory-record-files.ts";
export { MemoryLinks } from "./memory-links.ts";
export { type LogRecord, type MemoryLogger, memoryLogger } from "./memory-logger.ts";
export { type MemoryMetrics, memoryMetrics, quietMetrics } from "./memory-metrics.ts";
export { nodeVerify, nodeVoteSigner } from "./node-ed25519.ts";
export { loopbackServer, scratchFile } from "./per-test.ts";
export { prng, type SeededRandom } from "./prng.ts";
export { deliveryOf, signaturesOver, signedCharter } from "./sign-documents.ts";
export {
  chainError,
  databaseError,
  type Lie,
  simAuditLog,
  simChainClient,
  simSubmissionStore,
  simTallyClient,
  tallyError,
} from "./simulation/sim-clients.ts";
export { SimDisk, simAccusationJournal, simVoteJournal } from "./simulation/sim-disk.ts";
export { type CallFate, SimLink, SimServer } from "./simulation/sim-link.ts";
export { kindOf, SimNetwork } from "./simulation/sim-network.ts";
export { SimProcess, type SimProcessOptions } from "./simulation/sim-process.ts";
export { simVerify, simVoteSigner } from "./simulation/sim-signatures.ts";
export { MemoryCheckpointExchange, memoryPastVotes } from "./tally/memory-ledger-ports.ts";
export type { TallyGuard } from "./tally/memory-tally-commits.ts";
export { SharedTally } from "./tally/memory-tally-shared.ts";
export {
  MemoryTallyStore,
  type TallyFault,
  type TallyOperation,
} from "./tally/memory-tally-store.ts";
export { allStored } from "./tally/stored-ids.ts";
export { TallyFold } from "./tally/tally-fold.ts";
export type { TallyClient } from "./tally/tally-streams.ts";
export { JSON_SAVINGS, TEXT_SAVINGS } from "./savings.ts";
export { memorySpentIndex } from "./journals/memory-spent-index.ts";
export { senderStoreContract } from "./contracts/sender-store.contract.ts";
export { NODE_STATUS } from "./node-status.ts";
