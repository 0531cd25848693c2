export { ABORT_REQUEST_IDS_MAX, type AbortRequests } from "./abort-requests.ts";
export type {
  AuditBatch,
  AuditLog,
  AuditRow,
  BanRow,
  HistoryLineage,
  ReceiptRow,
  ReputationRow,
  TransactionRow,
  ViolationRow,
  PartRow,
  VoteRow,
} from "./audit-log.ts";
export {
  type BlockRef,
  type Chain,
  ChainError,
  type ChainReceipt,
  type ChainRecord,
  type ChainSigner,
  type CharterInForce,
  type Delivery,
  type EndpointReport,
  type Fees,
  type FinalityMode,
  type Hex,
  type ReadOptions,
  type RecordEvent,
  type RecordedKeys,
  SEND_OUTCOMES,
  type SendOutcome,
  type SignedTerms,
  type SignedTransaction,
  SignerError,
  type UnsignedTransaction,
} from "./chain.ts";
export type { Clock } from "./clock.ts";
export { isRetryable, StoreError } from "./errors.ts";
export type {
  Cipher,
  Gossip,
  GossipEnvelope,
  GossipMessage,
  GossipRefusal,
  GossipRefusalListener,
  GossipRefusalReason,
  GossipStatus,
  GossipValidator,
  GossipVerdict,
  PeerLink,
} from "./gossip.ts";
export type { HistoryPruning, PastViolation, PruneQuery, ViolationHistory } from "./history.ts";
export type { Accusation, AccusationJournal } from "./journals/accusation-journal.ts";
export type { CharterFile, KeptCharters } from "./journals/charter-file.ts";
export type { Outcome, OutcomeEntry, OutcomeJournal } from "./journals/outcome-journal.ts";
export type { JournalEntry, VoteJournal } from "./journals/vote-journal.ts";
export { type AbortOptions, abortReasonOf, type Lifecycle, untilAborted } from "./lifecycle.ts";
export { type LogFields, type Logger, SILENT } from "./telemetry/logger.ts";
export {
  type Counter,
  type Gauge,
  type Histogram,
  type Labels,
  type MetricOptions,
  type MetricsFactory,
  oneLabel,
} from "./telemetry/metrics.ts";
export type { Random } from "./random.ts";
export type { Overdue, RetentionStore } from "./retention.ts";
export {
  findUnservedAddress,
  httpOrigin,
  listenAddressFor,
  localOrigin,
  withoutBrackets,
} from "./servers/addresses.ts";
export { proxyAdvice, proxyEnvOf } from "./servers/egress-proxy.ts";
export { isTransientStatus } from "./servers/http-status.ts";
export { parseHttpUrl, percentDecoded, splitCredentials } from "./servers/http-url.ts";
export {
  allowsPlainText,
  describeExposure,
  describeIgnoredEntries,
  exposedHost,
  isLoopback,
  mayHoldCredential,
  PLAIN_HOSTS,
  plainHostsOf,
  plainTextRefusal,
} from "./servers/plain-text.ts";
export { parsePostgresUrl, type PostgresAddress } from "./servers/postgres-url.ts";
export type { ServerSecurity } from "./servers/security.ts";
export { tlsProblemOf } from "./servers/tls-problem.ts";
export {
  type CertificateSigner,
  isRemoteSigner,
  type RemoteCertificateSigner,
  signDocument,
  type TrusteeSigner,
  type VoteSigner,
} from "./signer.ts";
export type {
  Attempt,
  CertifiedBatch,
  EnqueueOutcome,
  FencedOutcome,
  FinalizedItem,
  NewAttempt,
  FinalNonce,
  Loss,
  NewSubmission,
  Sender,
  SenderLease,
  SenderState,
  SenderStore,
  OwnSenderStore,
  SubmissionsPage,
  Slot,
  SlotTransition,
  Submission,
  SubmissionDetail,
  SubmissionStore,
  TakeRefusal,
  TakeRequest,
  UnreadableBatch,
} from "./submission-store.ts";
export type {
  AskedBatch,
  BanEntry,
  Change,
  ChangeSet,
  CharterProposal,
  CharterProposals,
  ClusterConfig,
  CommitOutcome,
  Election,
  OpenTransaction,
  NodeFormats,
  Presence,
  SignedFormats,
  PurgeLevel,
  PurgeOutcome,
  PurgeRequest,
  ReadConfigOptions,
  SignatureExchange,
  StandaloneViolation,
  TallyFeed,
  TallyMaintenance,
  TallyRecorder,
  TallyStorage,
  TallyStore,
  TxCommit,
  VersionedSnapshot,
  ViolationsPage,
  WatchOptions,
} from "./tally-store.ts";
export type { NodeReports, SignatureAnswers, TallyReader } from "./tally-store.ts";
export type {
  CastOutcome,
  CharterRepairs,
  CharterStore,
  Check,
  NodeCharters,
  NodeFeed,
  NodeObservation,
  LogStatus,
  NodeTally,
  Ordering,
  OrderingHost,
  RecorderHooks,
  RecorderMetrics,
  TallyRepairs,
  VoteRecorder,
} from "./ordering/ordering.ts";
export {
  type KnownSpan,
  noTracer,
  type Span,
  SPAN_NAMES,
  type SpanAttributes,
  type SpanName,
  type StartSpanOptions,
  type Tracer,
} from "./telemetry/tracer.ts";
export type {
  Anchor,
  AnchorReader,
  CheckpointExchange,
  ContractEvent,
  ContractEvents,
  DueResult,
  LedgerAppend,
  LedgerDatabase,
  LedgerFiles,
  LedgerHead,
  LedgerPosition,
  LedgerStore,
  PastVotes,
  RewindableLedgerStore,
  SendAnchor,
} from "./ledger.ts";
export type {
  IndexRepair,
  ListedTransaction,
  OpenIndex,
  PageRequest,
  TransactionLists,
  TransactionsPage,
} from "./transaction-lists.ts";
export type { SpentCoverage, SpentIndex, SpentKey } from "./journals/spent-index.ts";
export type { RetirementMark, TallyRetirement } from "./retirement.ts";
export type {
  BatchSignatures,
  Courier,
  CourierCheck,
  OpenResult,
  OpenOutcomes,
  SignatureRequests,
} from "./ordering/courier.ts";
export type { FindRecords, ReadAnchorAt, RecordPlace } from "./chain-reports.ts";
