export {
  bytesToHex,
  concatBytes,
  equalBytes,
  fromBase64,
  hash,
  hexToBytes,
  keccak256,
  toBase58,
  toBase64,
  utf8,
} from "./bytes.ts";
export { type Card, makeCard, parseCardFile } from "./governance/card.ts";
export {
  type Batch,
  batchIdOf,
  type Certificate,
  certificateIdOf,
  certificateText,
  certificateToJson,
  checkCertificate,
  checkSuccessor,
  isNextOf,
  parseCertificateFile,
  type ResultBatch,
  type ResultCertificate,
  type ResultItem,
  readCertificate,
  recordKeyOf,
  signaturesNeeded,
  txIdsOf,
} from "./chain/certificate.ts";
export {
  type Charter,
  type Charters,
  type CharterTerms,
  faultBounds,
  makeCharter,
  peerIdBytesOf,
  peerIdOf,
  publicKeyOf,
  quorumOf,
  type Trustee,
  thresholdProblems,
} from "./charter/charter.ts";
export {
  addTrustee,
  type ChangeTerms,
  type CharterChange,
  changeRules,
  changeThreshold,
  removeTrustee,
  renewCharter,
} from "./governance/charter-change.ts";
export {
  charterToJson,
  parseCharterFile,
  readCharter,
  rulesJson,
  type SignedCharter,
} from "./charter/charter-file.ts";
export {
  type Backing,
  backing,
  type ClaimDecision,
  decideClaim,
  decideConfirm,
  type HeardVote,
  validVotes,
  votedUnder,
} from "./tally/claim.ts";
export { clockVoters, hasClock, votersForClock } from "./tally/clock.ts";
export { isGenuine, isSameVote } from "./vote/stored-votes.ts";
export {
  type DecideContext,
  type DecideInput,
  type DecideStep,
  type Decision,
  decide,
  type RefusedByRules,
} from "./tally/decide.ts";
export {
  doubleVotingEvidence,
  type EnvelopeJson,
  type Evidence,
  envelopeSigningBytes,
  onlySet,
  verifyEvidence,
} from "./evidence/evidence.ts";
export {
  type EvidenceFileInput,
  type EvidenceVerdict,
  evidenceIdText,
  evidenceTxId,
  makeEvidenceFile,
  parseEvidenceId,
  verifyEvidenceFile,
} from "./evidence-file/evidence-file.ts";
export { type EvidenceFile, evidenceOf } from "./evidence-file/evidence-file-shape.ts";
export {
  bumpFees,
  capFees,
  type FeeOffer,
  highestOffer,
  mayRaise,
  ordinaryCap,
} from "./chain/fees.ts";
export { backoffMs } from "./backoff.ts";
export { recordFromJson, recordToJson } from "./tally/record-json.ts";
export { hostOf } from "./host-of.ts";
export {
  type Bytes32,
  type ClusterId,
  type Epoch,
  type EvmAddress,
  type NodeId,
  type ParseError,
  type PeerId,
  parseBytes32,
  parseClusterId,
  parseEpoch,
  parseEvmAddress,
  parseNodeId,
  parsePeerId,
  parseTxId,
  parseValue,
  type TxId,
  type Value,
} from "./ids.ts";
export { isExposed } from "./is-exposed.ts";
export { LIMITS } from "./limits.ts";
export { LogPace } from "./log-pace.ts";
export { leafHash, merkleRoot, merkleTree } from "./vote/merkle.ts";
export {
  checkProposal,
  type ProposalProgress,
  progressOf,
  proposalsToDrop,
} from "./governance/proposal.ts";
export {
  isAuthorVerified,
  REFUSAL_REASONS,
  type Receipt,
  type RefusalReason,
  receiptFromJson,
  receiptSigningBytes,
  refusedMessageHash,
  signReceipt,
  verifyReceipt,
} from "./evidence/receipt.ts";
export {
  REPUTATION,
  type ReputationEvent,
  type ReputationState,
  reputationAfter,
  SPOTLESS,
  scoreAt,
} from "./evidence/reputation.ts";
export { AssertionError, assert, assertNever, err, ok, type Result, unwrap } from "./result.ts";
export {
  checkRetention,
  compactionTarget,
  DEFAULT_RETENTION,
  decisionOf,
  isArchived,
  type RetentionOptions,
} from "./tally/retention.ts";
export { DEFAULT_RULES, type DissentPolicy, type Rules } from "./charter/rules.ts";
export { orderSignatures, parseSignature, type Recover, type Signature } from "./signature.ts";
export {
  isRecord,
  listOf,
  nullable,
  objectOf,
  parsedBy,
  type Reader,
  textLike,
  trueOrFalse,
  wholeNumber,
  wordOf,
} from "./strict-json.ts";
export {
  ATTEMPT_KINDS,
  type AttemptKind,
  carriesBatch,
  SLOT_STATES,
  SUBMISSION_STATES,
  isLiveSlot,
  isOpenSubmission,
  PENDING_STATES,
  SLOT_MOVES,
  type SlotState,
  SUBMISSION_MOVES,
  type SubmissionState,
  slotMayMove,
  submissionMayMove,
  WAITING_STATES,
} from "./chain/submission-fsm.ts";
export {
  ABORT_REASONS,
  type AbortReason,
  addViolation,
  type Ban,
  claimOf,
  countVotes,
  emptySnapshot,
  type FinalDecision,
  guardedPeers,
  needsNoClaim,
  statusWrites,
  type TxRecord,
  type TxSnapshot,
  type TxWrites,
  type Violation,
  withClaim,
} from "./tally/tally.ts";
export { type SigningDomain, signingDigest } from "./typed-data.ts";
export {
  BAN_REASONS,
  type BanReason,
  type EvidenceGrade,
  gradeOf,
  outweighs,
  VIOLATION_TYPES,
  type ViolationType,
} from "./evidence/violation.ts";
export {
  decodeFrame,
  decodeVote,
  encodeFrame,
  encodeVote,
  FRAME_OVERHEAD_BYTES,
  frameBytesOf,
  type OpenedFrame,
  openFrame,
  readFrame,
  rootSigningBytes,
  type SignedVote,
  signFrame,
  type VerifiedVote,
  type Verify,
  type Vote,
  type VoteFrame,
  verifyFrame,
  verifyOpenedFrame,
  verifyVote,
} from "./vote/vote.ts";
export { isSettled, TX_STATUSES, type TxStatus } from "./tally/vote-fsm.ts";
export { isoTime, type VoteJson, voteFromJson, voteToJson } from "./vote/vote-json.ts";
