export { BatchSize } from "./delivery/certifying/batch-size.ts";
export {
  BatchCertifier,
  type CertifierDependencies,
  type CertifierOptions,
} from "./delivery/certifying/certifier.ts";
export { deliveryMetrics } from "./delivery/delivery-metrics.ts";
export { type CourierPorts, NodeCourier } from "./delivery/node-courier.ts";
export { accountCheck, leadAccount } from "./delivery/sending/account.ts";
export { Finality } from "./delivery/sending/finality.ts";
export {
  type SenderDependencies,
  type SenderOptions,
  SubmissionSender,
} from "./delivery/sending/submission-sender.ts";
export { SubmissionSpans, withSpans } from "./delivery/submission-spans.ts";
export type { SubmitterUses } from "./delivery/uses.ts";
export { readChangedConfig } from "./shared/contract/changed-config.ts";
export { drainTrustee } from "./shared/contract/drain-trustee.ts";
export { agreedHead, readSpent } from "./shared/contract/read-spent.ts";
export { RecentRecords, recentBlock } from "./shared/contract/recent-records.ts";
export { TrustedCharters } from "./shared/contract/trusted-charters.ts";
export { type ExportDependencies, exportEvidence } from "./shared/evidence/export-evidence.ts";
export { Muted } from "./shared/evidence/muted.ts";
export { SeenVotes } from "./shared/evidence/seen-votes.ts";
export {
  withVerifiedReads,
  withVerifiedViolations,
} from "./shared/evidence/verified-violations.ts";
export {
  bansInForce,
  epochOfBan,
  everyCharter,
  verifyViolation,
  violationBehind,
} from "./shared/evidence/verify-violation.ts";
export {
  isVotedOn,
  openCharters,
  recordOf,
  storedVotesSay,
  type VotesSay,
  type VotesSayDependencies,
  votesSay,
} from "./shared/evidence/votes-say.ts";
export { Sources } from "./shared/ledger/sources.ts";
export {
  historyStallGauge,
  nodeMetrics,
  type SubmitterMetrics,
  submitterMetrics,
} from "./shared/monitoring/metrics.ts";
export { type Check, checkOf } from "./shared/monitoring/readiness.ts";
export { signFormats, verifiedFormats } from "./shared/tally/announced-formats.ts";
export { currentSnapshot } from "./shared/tally/current-snapshot.ts";
export { followTally, type TallyFollower } from "./shared/tally/follow-tally.ts";
export { fillOpenIndex, isIndexFilled, pagesAtStart, pagesOf } from "./shared/tally/open-index.ts";
export { Sweep, type SweepPlan } from "./shared/tally/sweep.ts";
export { TallyView } from "./shared/tally/tally-view.ts";
export type { Options, Uses } from "./shared/uses.ts";
export { LeastCost, type LeastCostDependencies } from "./shared/util/least-cost.ts";
export { forgetOldest, growingLru } from "./shared/util/lru.ts";
export { MovingAverage } from "./shared/util/moving-average.ts";
export { overriding } from "./shared/util/port-overrides.ts";
export { recoverOnce, verifyOnce } from "./shared/util/verify-once.ts";
export { finalityChecks } from "./trustee/feed/finality-checks.ts";
export { type IdSource, ledgerIds } from "./trustee/feed/id-sources.ts";
export { OutcomeFeed } from "./trustee/feed/outcome-feed.ts";
export { logMetrics } from "./trustee/monitoring/log-metrics.ts";
export { questionMetrics } from "./trustee/monitoring/question-metrics.ts";
export { summarizeQuestions } from "./trustee/monitoring/question-summary.ts";
export { trusteeMetrics } from "./trustee/monitoring/trustee-metrics.ts";
export type { VoteSpans } from "./trustee/monitoring/vote-spans.ts";
export { VoteTurn } from "./trustee/monitoring/vote-turn.ts";
export type { FoundId } from "./trustee/node-events.ts";
export type {
  ConnectedMode,
  ModeHost,
  ModeOptions,
  OrderingMode,
} from "./trustee/ordering-mode.ts";
export type { FinalEvents } from "./trustee/outcomes/final-events.ts";
export type { Standing } from "./trustee/outcomes/known-results.ts";
export type {
  Asked,
  NameUse,
  Questions,
  QuestionView,
  TrusteeView,
} from "./trustee/questions/questions.ts";
export { ReceiptBook, receiptMetrics } from "./trustee/receipts/receipt-book.ts";
export type { CastOutcome } from "./trustee/receipts/refusal.ts";
export { checksumJob } from "./trustee/records/checksum-job.ts";
export {
  CURRENT_MS,
  LATE_MS,
  type PollOutcome,
  RecordFollower,
} from "./trustee/records/record-follower.ts";
export { RecordReview } from "./trustee/records/record-review.ts";
export type { RecordedSpan, RecordSink } from "./trustee/records/record-sink.ts";
export type { NodeUses } from "./trustee/uses.ts";
export { type CharterForDependencies, charterFor } from "./trustee/voting/charter-for.ts";
export type { ScreenRefusal } from "./trustee/voting/may-sign.ts";
export { liveTrustees, ownerOf, rendezvousRank } from "./trustee/voting/rendezvous.ts";
export { TrusteeNode } from "./trustee-node.ts";
