export {
  deliveries,
  dnsLabels,
  HONEST_VALUE,
  type NodePlan,
  txIdTexts,
  u64s,
  type VotingPlan,
  votingPlans,
} from "./arbitraries.ts";
export {
  minorityOffence,
  nodeAt,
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
  type VoteSpec,
  valueOf,
  vote,
  votes,
} from "./builders.ts";
export { type AuditLogWorld, auditLogContract } from "./contracts/audit-log.contract.ts";
export { CHAIN_CLUSTER, type ChainWorld, chainContract } from "./contracts/chain.contract.ts";
export { gossipContract, Listener as GossipListener } from "./contracts/gossip.contract.ts";
export {
  charterFileContract,
  outcomeJournalContract,
  voteJournalContract,
} from "./contracts/journals.contract.ts";
export { type RetentionWorld, retentionContract } from "./contracts/retention.contract.ts";
export { certifiedBatch, type SubmissionStoreWorld } from "./contracts/submission-fixture.ts";
export { submissionRows } from "./contracts/submission-fixture.ts";
export { submissionStoreContract } from "./contracts/submission-store.contract.ts";
export {
  castVotes,
  TallyFixture,
  type TallyWorld,
  testClusterId,
  Watched,
} from "./contracts/tally-fixture.ts";
export { tallyStoreContract } from "./contracts/tally-store.contract.ts";
export { TEST_KEYSTORE } from "./keystore.ts";
export { assertDocumented } from "./documented-answer.ts";
export {
  type MemoryAccusationJournal,
  memoryAccusationJournal,
} from "./memory-accusation-journal.ts";
export {
  type AuditRecords,
  createMemoryAuditLog,
  type MemoryAuditLog,
} from "./database/memory-audit-log.ts";
export {
  type ChainFault,
  type ChainOperation,
  MemoryChain,
  type MemoryChainOptions,
  type MemoryTransaction,
  memoryChainSigner,
} from "./chain/memory-chain.ts";
export { memoryCharterFile } from "./memory-charter-file.ts";
export {
  type GossipDelivery,
  type GossipFault,
  MemoryGossip,
  type MemoryGossipOptions,
  MemoryNetwork,
  type MemoryNetworkOptions,
} from "./memory-gossip.ts";
export { type LogRecord, type MemoryLogger, memoryLogger } from "./memory-logger.ts";
export { type MemoryMetrics, memoryMetrics } from "./memory-metrics.ts";
export { type MemoryOutcomeJournal, memoryOutcomeJournal } from "./memory-outcome-journal.ts";
export type { RecorderCall } from "./chain/memory-recorder.ts";
export { auditRows } from "./database/audit-rows.ts";
export { MemoryRetentionStore } from "./database/memory-retention-store.ts";
export {
  createMemorySubmissionStore,
  type MemorySubmissionStore,
} from "./database/memory-submission-store.ts";
export type {
  MemorySubmissionStoreOptions,
  OperatorLogEntry,
} from "./database/memory-submission-store-tables.ts";
export type { TallyGuard } from "./tally/memory-tally-commits.ts";
export { SharedTally } from "./tally/memory-tally-shared.ts";
export {
  MemoryTallyStore,
  type MemoryTallyStoreOptions,
  type TallyFault,
  type TallyOperation,
} from "./tally/memory-tally-store.ts";
export { memoryVoteJournal } from "./memory-vote-journal.ts";
export { nodeEd25519, nodeVoteSigner } from "./node-ed25519.ts";
export { loopbackServer, scratchFile } from "./per-test.ts";
export { prng, type SeededRandom } from "./prng.ts";
export { realClock } from "./real-clock.ts";
export { deliveryOf, signaturesOver, signedCharter } from "./sign-documents.ts";
export { SimClock, type SimClockOptions } from "./sim-clock.ts";
export { quietMetrics } from "./simulation/quiet-metrics.ts";
export {
  chainError,
  type Lie,
  type SimChainClientOptions,
  simChainClient,
} from "./simulation/sim-chain-client.ts";
export { databaseError, simAuditLog, simSubmissionStore } from "./simulation/sim-database.ts";
export { SimDisk, simAccusationJournal, simVoteJournal } from "./simulation/sim-disk.ts";
export { type CallFate, SimLink, type SimLinkOptions, SimServer } from "./simulation/sim-link.ts";
export { SimProcess, type SimProcessOptions } from "./simulation/sim-process.ts";
export { simEd25519, simVoteSigner } from "./simulation/sim-signatures.ts";
export { simTallyClient, type TallyClient, tallyError } from "./simulation/sim-tally-client.ts";
export { applyWrites, TallyFold } from "./tally/tally-fold.ts";
