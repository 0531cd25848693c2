export { ABORT_REQUEST_IDS_MAX, type AbortRequests } from "./abort-requests.ts";
export type {
  AuditBatch,
  AuditLog,
  AuditRow,
  BanRow,
  HistoryLineage,
  PartRow,
  ReceiptRow,
  ReputationRow,
  TransactionRow,
  ViolationRow,
  VoteRow,
} from "./audit-log.ts";
export type { FindRecords, ReadAnchorAt, RecordPlace } from "./chain-reports.ts";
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
  type RecordedKeys,
  type RecordEvent,
  SEND_OUTCOMES,
  type SendOutcome,
  type SignedTerms,
  type SignedTransaction,
  SignerError,
  type UnsignedTransaction,
} from "./chain.ts";
export { type Check, CHECK_ALERTS, CHECK_REMEDIES, type CheckKind } from "./check.ts";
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
export type { ChainCursor, CursorFile, KnownBlock } from "./journals/cursor-file.ts";
export type {
  FeedEntry,
  FeedFile,
  FeedOutcome,
  FeedPlace,
  FeedRewind,
  FeedTrailStart,
  FinalRecord,
} from "./journals/feed-file.ts";
export type { LostFile, LostPage, LostResult } from "./journals/lost-file.ts";
export type { Outcome, OutcomeEntry, OutcomeJournal } from "./journals/outcome-journal.ts";
export type {
  FeedProgress,
  QuestionPage,
  QuestionStore,
  QuestionWrites,
  TrusteeNotes,
  UnaskedRecord,
} from "./journals/question-store.ts";
export type { ReviewFile, ReviewProgress, SuspectRecord } from "./journals/review-file.ts";
export type { SpentCoverage, SpentIndex, SpentKey } from "./journals/spent-index.ts";
export { STALE_JOURNAL_ADVICE, type StaleMark } from "./journals/stale-mark.ts";
export type { JournalEntry, VoteJournal } from "./journals/vote-journal.ts";
export type {
  Anchor,
  AnchorReader,
  CheckpointExchange,
  ContractEvent,
  ContractEvents,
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
export { type AbortOptions, abortReasonOf, type Lifecycle, untilAborted } from "./lifecycle.ts";
export type { BlockTrace, BlockTracing } from "./ordering/block-tracing.ts";
export type {
  BatchSignatures,
  Courier,
  OpenOutcomes,
  OpenResult,
  Payer,
  SignatureRequests,
} from "./ordering/courier.ts";
export type { BatchInbox, BatchListener, OrderedTally } from "./ordering/log-ports.ts";
export type {
  CastOutcome,
  CharterRepairs,
  CharterStore,
  LogStatus,
  NodeCharters,
  NodeFeed,
  NodeObservation,
  NodeTally,
  Ordering,
  OrderingHost,
  RecorderHooks,
  TallyRepairs,
  VoteRecorder,
} from "./ordering/ordering.ts";
export { PEER_REQUEST_BYTES_MAX, type PeerAnswer, type PeerRequests } from "./peer-requests.ts";
export type { PreVoteLink, PreVoteListener } from "./pre-vote-link.ts";
export type { Random } from "./random.ts";
export type { Overdue, RetentionStore } from "./retention.ts";
export type { RetirementMark, TallyRetirement } from "./retirement.ts";
export { CompactedError } from "./servers/compacted-error.ts";
export type { ContinuityState, Rollback, SeenEtcd, TallyContinuity } from "./servers/continuity.ts";
export { DIAGNOSES, type Diagnosis, diagnosisOf } from "./servers/diagnosis.ts";
export type { MemberFault, MemberHealth } from "./servers/member-health.ts";
export { currentSecurity, type ServerSecurity } from "./servers/security.ts";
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
  FinalNonce,
  Loss,
  NewAttempt,
  NewSubmission,
  OwnSenderStore,
  Sender,
  SenderLease,
  SenderState,
  SenderStore,
  Slot,
  SlotTransition,
  Submission,
  SubmissionDetail,
  SubmissionsPage,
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
  NodeFormats,
  OpenTransaction,
  Presence,
  PurgeLevel,
  PurgeOutcome,
  PurgeRequest,
  ReadConfigOptions,
  SignatureAnswers,
  SignatureExchange,
  SignedFormats,
  StandaloneViolation,
  TallyFeed,
  TallyMaintenance,
  TallyReader,
  TallyRecorder,
  TallyStorage,
  TallyStore,
  TxCommit,
  VersionedSnapshot,
  ViolationsPage,
  WatchOptions,
} from "./tally-store.ts";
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
  IndexRepair,
  ListedTransaction,
  OpenIndex,
  PageRequest,
  TransactionLists,
  TransactionsPage,
} from "./transaction-lists.ts";
