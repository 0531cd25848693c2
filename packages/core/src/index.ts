export {
  bytesToHex,
  concatBytes,
  equalBytes,
  fromBase58,
  fromBase64,
  hash,
  hexToBytes,
  keccak256,
  toBase58,
  toBase64,
  utf8,
} from "./bytes.ts";
export { type Card, type CardJson, type CardKeys, makeCard, parseCardFile } from "./card.ts";
export {
  type Batch,
  batchIdOf,
  type Certificate,
  type CertificateJson,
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
} from "./certificate.ts";
export {
  type Charter,
  type Charters,
  type CharterTerms,
  type FaultBounds,
  faultBounds,
  makeCharter,
  peerIdBytesOf,
  peerIdOf,
  publicKeyOf,
  quorumOf,
  type Trustee,
  thresholdProblems,
} from "./charter.ts";
export {
  addTrustee,
  type ChangeTerms,
  type CharterChange,
  changeRules,
  changeThreshold,
  removeTrustee,
  renewCharter,
} from "./charter-change.ts";
export {
  type CharterJson,
  charterToJson,
  parseCharterFile,
  readCharter,
  rulesJson,
  type SignedCharter,
} from "./charter-file.ts";
export {
  type Backing,
  backing,
  type ClaimDecision,
  decideClaim,
  decideConfirm,
  type HeardVote,
  validVotes,
  votedUnder,
} from "./claim.ts";
export { clockVoters, hasClock, votersForClock } from "./clock.ts";
export { isGenuine, isSameVote } from "./stored-votes.ts";
export {
  type DecideContext,
  type DecideInput,
  type DecideStep,
  type Decision,
  decide,
  type VoteOutcome,
} from "./decide.ts";
export {
  doubleVotingEvidence,
  type EnvelopeJson,
  type Evidence,
  envelopeSigningBytes,
  evidenceHash,
  type Finding,
  namedVote,
  onlySet,
  verifyEvidence,
} from "./evidence.ts";
export {
  type EvidenceFileInput,
  type EvidenceId,
  type EvidenceVerdict,
  evidenceIdText,
  evidenceTxId,
  makeEvidenceFile,
  parseEvidenceId,
  verifyEvidenceFile,
} from "./evidence-file.ts";
export { type EvidenceFile, evidenceOf } from "./evidence-file-shape.ts";
export { bumpFees, capFees, type FeeOffer, highestOffer, mayRaise, ordinaryCap } from "./fees.ts";
export {
  DIFFERS_REASON,
  HISTORY_REASON,
  mayUnfreezeItself,
  RESTORED_REASON,
} from "./freeze-reason.ts";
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
export { leafHash, merklePaths, merkleRoot, merkleTree, rootFromPath } from "./merkle.ts";
export {
  checkProposal,
  type ProposalProgress,
  progressOf,
  proposalsToDrop,
} from "./proposal.ts";
export {
  isAuthorVerified,
  REFUSAL_REASONS,
  type Receipt,
  type ReceiptFields,
  type ReceiptJson,
  type RefusalReason,
  receiptFromJson,
  receiptSigningBytes,
  receiptToJson,
  refusedMessageHash,
  signReceipt,
  verifyReceipt,
} from "./receipt.ts";
export {
  REPUTATION,
  type ReputationEvent,
  type ReputationState,
  reputationAfter,
  SPOTLESS,
  scoreAt,
} from "./reputation.ts";
export { AssertionError, assert, assertNever, err, ok, type Result, unwrap } from "./result.ts";
export {
  checkRetention,
  compactionTarget,
  DEFAULT_RETENTION,
  decisionOf,
  isArchived,
  type RetentionOptions,
  type RetentionProblem,
} from "./retention.ts";
export {
  DEFAULT_RULES,
  type DissentPolicy,
  RULES_VERSION,
  type Rules,
  rulesProblems,
} from "./rules.ts";
export {
  checkSignatures,
  orderSignatures,
  parseSignature,
  type Recover,
  type Signature,
} from "./signature.ts";
export {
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
  type AttemptKind,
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
} from "./submission-fsm.ts";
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
} from "./tally.ts";
export { type SigningDomain, signingDigest } from "./typed-data.ts";
export {
  BAN_REASONS,
  type BanReason,
  type EvidenceGrade,
  gradeOf,
  outweighs,
  VIOLATION_TYPES,
  type ViolationType,
} from "./violation.ts";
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
  type VoteError,
  type VoteFrame,
  type VoteProof,
  type VoteRefusal,
  verifyFrame,
  verifyOpenedFrame,
  verifyVote,
} from "./vote.ts";
export {
  isSettled,
  stateOf,
  statusOf,
  TX_STATUSES,
  type TxStatus,
  transition,
  VOTE_EVENTS,
  VOTE_STATES,
  type VoteEvent,
  type VoteState,
} from "./vote-fsm.ts";
export { isoTime, type VoteJson, voteFromJson, voteToJson } from "./vote-json.ts";
