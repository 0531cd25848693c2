// Exports for Quorate's own packages only. They may change in any release.
export {
  describeAbortFinality,
  describeAborts,
  reasonInWords,
  type RecentAborts,
} from "./aborts/abort-words.ts";
export type { OpenProposal } from "./charter/proposals-route.ts";
export { castBatch } from "./client/cast-batch.ts";
export { ownRefusalIn } from "./client/own-refusal.ts";
export { tokenRefusal } from "./client/plain-text.ts";
export { isWaiting } from "./client/questions/question-error.ts";
export { pauseAfter, retry } from "./client/retry.ts";
export {
  DIAGNOSED_REMEDIES,
  formerGuardianRemedy,
  type RemedyCode,
  remedyFor,
} from "./remedies.ts";
export { diagnosed, withProblemsHeard } from "./problems.ts";
export {
  ageInWords,
  type BridgeRow,
  bridgeName,
  bridgeRowsOf,
  describeDoubt,
  describeStages,
  describeUnpaid,
  describeWatches,
  guardianName,
  guardOfBridge,
  missingApproversOf,
  type ObservedGuard,
  unpaidOf,
  watchStateInWords,
} from "./bridge/bridge-words.ts";
export type {
  BridgeExchange,
  BridgeReport,
  DepositPage,
  DepositQuery,
  TrackedBridge,
  TrackedDeposit,
} from "./bridge/tracked-deposits.ts";
export type { DocumentRequest } from "./documents/document-routes.ts";
export { OCTET_STREAM } from "./route.ts";
export { LOSS_WORDS } from "./lost/loss-words.ts";
export { namedOpenApiDocument } from "./openapi.ts";
export { DETAILS_WITHHELD, publicCheck, publicProblem } from "./public-readiness.ts";
export {
  describeQuestion,
  describeStandingVote,
  describeStep,
  dissentersOf,
  groupByValue,
  nextStepOf,
  remarksOn,
} from "./questions/question-words.ts";
export type { SearchMatch, SearchResult } from "./search/search-route.ts";
export { valueInFull } from "./questions/value-text.ts";
export { describeTrustees, THE_SUBMITTER, verdictOf } from "./verdict.ts";
