// The entry point of "quorate/consumer". The released package ships only the type declarations of
// this file and of `bridge/consumer`, so the exported types must not refer to any others.

export {
  attemptIdOf,
  FIRST_ATTEMPT,
  type Hex,
  keyOf,
  logHashOf,
  logKeyOf,
  numberLogs,
  type ObservedLog,
  type Route,
  type SourceLog,
} from "../chain/consumer/ids.ts";
export {
  type PayableLog,
  payableLogs,
  type PayableLogsOptions,
} from "../chain/consumer/payable-logs.ts";
export {
  questionIdOf,
  type QuestionResult,
  questionResultOf,
} from "../chain/consumer/questions.ts";
export {
  type Block,
  type Cluster,
  recordedAttemptOf,
  resultOf,
  resultsOf,
} from "../chain/consumer/results.ts";
