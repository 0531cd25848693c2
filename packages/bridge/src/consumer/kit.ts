// The entry point of "quorate/consumer". The released package ships only the type declarations of
// this file and of the modules that it exports, so the exported types must not refer to any others.

export {
  type Block,
  type Cell,
  type Cluster,
  type DocumentOptions,
  fetchRow,
  keyOf,
  type ProvenRow,
  type Provider,
  questionIdOf,
  type QuestionResult,
  questionResultOf,
  resultOf,
  resultsOf,
  type RowOptions,
  type VerificationCode,
  VerificationError,
  verifyDocument,
  verifyResult,
  verifyRow,
} from "@quorate/evm/consumer";
export {
  attemptIdOf,
  FIRST_ATTEMPT,
  type Hex,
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
export { recordedAttemptOf } from "../chain/consumer/recorded-attempt.ts";
