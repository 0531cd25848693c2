export { backoffMs } from "./backoff.ts";
export {
  bytesToHex,
  concatBytes,
  equalBytes,
  fromBase64,
  hash,
  hashesCompiled,
  hexToBytes,
  keccak256,
  lengthPrefixed,
  sha256,
  toBase64,
  toBinary,
  u64,
  utf8,
} from "./bytes.ts";
export { BlockSpan } from "./chain/block-span.ts";
export {
  blockMsBetween,
  blocksOf,
  ChainPace,
  isAheadBy,
  type TimedBlock,
  timedBlockOf,
} from "./chain/chain-pace.ts";
export {
  checkFollows,
  anchorIdOf,
  type Batch,
  batchIdOf,
  type Certificate,
  certificateIdOf,
  certificateText,
  certificateToJson,
  checkCertificate,
  checkSuccessor,
  isNextOf,
  readCertificate,
  recordKeyOf,
  type ResultBatch,
  type ResultCertificate,
  type ResultItem,
  signaturesNeeded,
  txIdsOf,
} from "./chain/certificate.ts";
export {
  type BlockRange,
  cover,
  type Coverage,
  describeHoles,
  holesWithin,
  lacksBlock,
  reachesDeployment,
  type Rewind,
  rewound,
} from "./chain/coverage.ts";
export { bumpFees, capFees, type FeeOffer, highestOffer, ordinaryCap } from "./chain/fees.ts";
export { chooseReplacement, type Reaction, REACTIONS } from "./chain/replacement.ts";
export {
  ATTEMPT_KINDS,
  type AttemptKind,
  carriesBatch,
  isLiveSlot,
  isOpenSubmission,
  PENDING_STATES,
  SLOT_MOVES,
  SLOT_STATES,
  type SlotState,
  SUBMISSION_MOVES,
  SUBMISSION_STATES,
  type SubmissionState,
  WAITING_STATES,
} from "./chain/submission-fsm.ts";
export {
  anchorDocument,
  batchDocument,
  charterDocument,
  PROBE_DOCUMENT,
  typedDataJson,
  type TypedDocument,
} from "./chain/typed-document.ts";
export {
  charterToJson,
  parseCharterFile,
  readCharter,
  type SignedCharter,
} from "./charter/charter-file.ts";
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
  thresholdProblems,
  type Trustee,
} from "./charter/charter.ts";
export { abortsBindPrevious } from "./charter/abort-binding.ts";
export { newerCharterError } from "./charter/newer-charter.ts";
export type { LogRestart } from "./charter/restart.ts";
export {
  DEFAULT_RULES,
  type DissentPolicy,
  requiresPreVotes,
  type Rules,
  RULES_VERSION,
  rulesProblems,
} from "./charter/rules.ts";
export {
  type Committee,
  committeeOf,
  safeThreshold,
  thresholdAfter,
  thresholdDanger,
} from "./charter/threshold.ts";
export { clipText } from "./clip-text.ts";
export {
  type EvidenceFile,
  evidenceFile,
  evidenceOf,
} from "./evidence-file/evidence-file-shape.ts";
export {
  type EvidenceFileInput,
  evidenceIdText,
  evidenceTxId,
  type EvidenceVerdict,
  makeEvidenceFile,
  parseEvidenceId,
  verifyEvidenceFile,
} from "./evidence-file/evidence-file.ts";
export { type Absence, absenceAfterSilence, absenceAfterVote } from "./evidence/absence.ts";
export {
  convictsMinority,
  doubleVotingEvidence,
  type EnvelopeJson,
  envelopeSigningBytes,
  type Evidence,
  namedVote,
  verifyEvidence,
} from "./evidence/evidence.ts";
export {
  isAuthorVerified,
  type Receipt,
  receiptFromJson,
  receiptSigningBytes,
  REFUSAL_REASONS,
  type RefusalReason,
  refusedMessageHash,
  signReceipt,
  verifyReceipt,
} from "./evidence/receipt.ts";
export {
  REPUTATION,
  reputationAfter,
  type ReputationEvent,
  type ReputationState,
  scoreAt,
  SPOTLESS,
} from "./evidence/reputation.ts";
export {
  BAN_REASONS,
  type BanReason,
  type EvidenceGrade,
  gradeOf,
  outweighs,
  VIOLATION_TYPES,
  type ViolationType,
} from "./evidence/violation.ts";
export { formatMark, type FormatName, markedVersion, whyNewer } from "./format-mark.ts";
export {
  DATA_VERSIONS,
  FORMATS,
  isUpgraded,
  NewerFormatError,
  newerFormatMessage,
  precharterMessage,
  readFormatVersion,
} from "./formats.ts";
export { explainFullDisk, FULL_DISK_ADVICE, hasNoRoom, isFullDisk } from "./full-disk.ts";
export {
  beginCard,
  type Card,
  CARD_FORMAT,
  type CardContent,
  makeCard,
  verifyCard,
} from "./governance/card.ts";
export {
  addTrustee,
  changeRules,
  type ChangeTerms,
  changeThreshold,
  type CharterChange,
  removeTrustee,
  renewCharter,
  restartLog,
} from "./governance/charter-change.ts";
export { changesOf } from "./governance/describe-change.ts";
export {
  checkProposal,
  progressOf,
  type ProposalProgress,
  proposalsToDrop,
} from "./governance/proposal.ts";
export { hostOf } from "./host-of.ts";
export {
  type Bytes32,
  type ClusterId,
  type Epoch,
  type EvmAddress,
  type NodeId,
  parseBytes32,
  parseClusterId,
  parseEpoch,
  parseEvmAddress,
  parseNodeId,
  parsePeerId,
  parseTxId,
  parseValue,
  parseWideValue,
  type PeerId,
  parseQuestionName,
  type QuestionName,
  type TxId,
  type Value,
} from "./ids.ts";
export { isExposed, whyUnreadable } from "./is-exposed.ts";
export { LIMITS } from "./limits.ts";
export {
  compareKeys,
  type ListRow,
  numberMistakeIn,
  parseCell,
  parseListRow,
} from "./list/cells.ts";
export {
  amountColumnsOf,
  LIST_LIMITS,
  type ListType,
  PAYOUT_TYPES,
  parseListTypes,
  showCell,
} from "./list/list-types.ts";
export {
  findPublishedRow,
  type ListManifest,
  PUBLISHED_PATHS,
  type WantedRow,
} from "./list/published-list.ts";
export {
  isProof,
  parseRoot,
  isRowOf,
  type ListSummary,
  leafOfRow,
  type ProvenRow,
  parentOf,
  rootOfRow,
} from "./list/row-proof.ts";
export { LogPace } from "./log-pace.ts";
export { messageOf } from "./message-of.ts";
export {
  advanceQuestion,
  atTime,
  compareQuestion,
  withLateValue,
  withRecord,
} from "./question/advance.ts";
export {
  type AskRefusal,
  askQuestion,
  attemptIn,
  confirmQuestion,
  type QuestionRequest,
  withdrawQuestion,
} from "./question/ask.ts";
export { attemptId, attemptIds, attemptOf } from "./question/attempt-id.ts";
export type { AttemptFacts, QuestionFacts, TrusteeFacts } from "./question/facts.ts";
export { nextStep, type Step } from "./question/next-step.ts";
export { blockersOf, type Outlier, outliersOn } from "./question/outliers.ts";
export { isSamePreVote, type PreVote, preVoteOf } from "./question/pre-vote.ts";
export {
  type AttemptRecord,
  type Dissent,
  holdersOf,
  isAlarming,
  isOpenQuestion,
  needsDecision,
  QUESTION_STATES,
  type Question,
  type QuestionState,
  stateOf,
} from "./question/question.ts";
export { type Stance, type Standing, standingsOf } from "./question/standings.ts";
export { stalledBy, WAIT_KINDS, type Wait, type WaitKind, waitFor } from "./question/wait.ts";
export { RecentCache } from "./recent-cache.ts";
export { assert, AssertionError, assertNever, err, ok, type Result, unwrap } from "./result.ts";
export { orderSignatures, parseSignature, type Recover, type Signature } from "./signature.ts";
export {
  chosenBy,
  fieldsOf,
  isRecord,
  listOf,
  nullable,
  objectOf,
  optional,
  parsedBy,
  parseJson,
  type ReadBy,
  type Reader,
  refined,
  textLike,
  timeMs,
  trueOrFalse,
  wholeNumber,
  wordOf,
} from "./strict-json.ts";
export { epochOfBan, hasEnded, provenOffence } from "./tally/bans.ts";
export {
  type Backing,
  backing,
  type ClaimDecision,
  decideClaim,
  decideConfirm,
  validVotes,
  votedUnder,
} from "./tally/claim.ts";
export { clockVoters, hasClock, votersForClock } from "./tally/clock.ts";
export { Tally } from "./tally/compact-tally.ts";
export { conflictOf } from "./tally/conflict.ts";
export {
  excludedBy,
  excludesFromLoneIds,
  withExcluded,
  withoutExcluded,
} from "./tally/exclusion.ts";
export { isProvenSplit } from "./tally/split.ts";
export {
  decide,
  type DecideContext,
  type DecideInput,
  type DecideStep,
  type Decision,
  type RefusedByRules,
} from "./tally/decide.ts";
export { awaitsVotes, indexChangeOf } from "./tally/open-index.ts";
export { recordFromJson, recordToJson } from "./tally/record-json.ts";
export {
  compactionTarget,
  decisionOf,
  DEFAULT_RETENTION,
  isArchived,
  type RetentionOptions,
} from "./tally/retention.ts";
export { isExcusedSilence } from "./tally/silence.ts";
export {
  ABORT_REASONS,
  type AbortReason,
  addViolation,
  applyWrites,
  type Ban,
  claimOf,
  countVotes,
  emptySnapshot,
  firstRecord,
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
export { isSettled, TX_STATUSES, type TxStatus } from "./tally/vote-fsm.ts";
export { bytes32Of, signingDigest, type SigningDomain } from "./typed-data.ts";
export {
  allFitValueBits,
  fitsValueBits,
  formatValue,
  formatValueHex,
  parseValueInput,
  type ValueBits,
  valueBitsOf,
} from "./value.ts";
export {
  type FramePart,
  framePartsOf,
  isGenuinePart,
  markVerifiedPart,
  partsOfVerified,
  recognizePart,
  verifyByFrame,
  verifyPart,
  votesOfPart,
} from "./vote/frame-part.ts";
export {
  decodeFrame,
  encodeFrame,
  FRAME_OVERHEAD_BYTES,
  frameBytesOf,
  type OpenedFrame,
  openFrame,
  readFrame,
  rootSigningBytes,
  signFrame,
  type VoteFrame,
} from "./vote/frame.ts";
export { signatureOfVote } from "./vote/frame-vote.ts";
export { leafHash, merkleTree, rootFromPath } from "./vote/merkle.ts";
export { fieldsOfPart, formatPart, PART_VOTES_MIN, readPart } from "./vote/part-json.ts";
export { isGenuine, isSameVote } from "./vote/stored-votes.ts";
export {
  isVerifiedBy,
  signOwnVotes,
  type VerifiedVote,
  type Verify,
  verifyFrame,
  verifyOpenedFrame,
  verifyVote,
} from "./vote/verify.ts";
export { isoTime, voteFromJson, type VoteJson, voteToJson } from "./vote/vote-json.ts";
export { decodeVote, encodeVote, type SignedVote, type Vote, valueTextOf } from "./vote/vote.ts";
