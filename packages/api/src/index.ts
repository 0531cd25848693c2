export { formatArchivedOutcome, parseArchivedOutcome } from "./archived-outcome.ts";
export type { Check } from "./fields.ts";
export type {
  BanView,
  CastVote,
  CommittedEvent,
  EvidenceDetail,
  EvidencePage,
  EvidenceSummary,
  FeedMessage,
  NodeStatus,
  ReceiptList,
  SubmitterOverview,
  TransactionUpdate,
  TransactionView,
  TrusteeView,
} from "./node-answers.ts";
export type {
  DocumentOptions,
  FileContent,
  ListContent,
  ListOptions,
  ProgressOptions,
} from "./client/documents/document-calls.ts";
export type {
  DocumentComparison,
  DocumentDiff,
  DocumentPage,
  DocumentView,
  ProvenRow,
  StoredDocument,
} from "./documents/document.ts";
export { LEDGER_API } from "./ledger-api.ts";
export { NODE_API } from "./node-api.ts";
export { createNodeClient, type NodeClient } from "./client/node-client.ts";
export type { AskOptions, GiveOptions } from "./client/questions/question-calls.ts";
export { type AnsweredQuestion, QuestionError } from "./client/questions/question-error.ts";
export { openApiDocument } from "./openapi.ts";
export type { LostResult } from "./lost/lost-results.ts";
export type { OutcomeEntry, OutcomePage } from "./outcomes.ts";
export {
  oneLine,
  type Problem,
  problemList,
  problemOf,
  problemsHeard,
  problemsOfChecks,
  unknownProblems,
} from "./problems.ts";
export { type AlertName, LOG_REMEDIES, REMEDIES } from "./remedies.ts";
export { worstFirst } from "./ranking/problem-ranks.ts";
export type {
  PendingEntry,
  PendingPage,
  QuestionPage,
  QuestionState,
  QuestionSummary,
  QuestionTrustee,
  QuestionView,
  QuestionWait,
} from "./questions/question.ts";
export {
  type ErrorBody,
  errorBody,
  type Receipt,
  type ReceiptView,
  REFUSALS,
  Refusal,
  RETRY_AFTER_SECONDS,
  refuse,
} from "./refusals.ts";
export {
  type ApiAccess,
  ApiError,
  type CallOptions,
  fetchApi,
  reasonOf,
} from "./client/request.ts";
export {
  type Answer,
  type Api,
  type Checked,
  checkRequest,
  EVENT_STREAM,
  type ReadyReport,
  type Route,
} from "./route.ts";
export type {
  SenderView,
  SlotView,
  SubmissionDetailView,
  SubmissionPage,
  SubmissionView,
  SubmitterStatusView,
} from "./submitter-answers.ts";
export { SUBMITTER_API } from "./submitter-api.ts";
export { createSubmitterClient, type SubmitterClient } from "./client/submitter-client.ts";
