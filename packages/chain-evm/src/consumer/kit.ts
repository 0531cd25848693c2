// The entry of "quorate/consumer". The package ships this folder's declarations and has no
// dependencies, so the exported types of this folder must not name another package's.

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
} from "./ids.ts";
export { type PayableLog, payableLogs, type PayableLogsOptions } from "./payable-logs.ts";
export { type Block, type Cluster, recordedAttemptOf, resultOf, resultsOf } from "./results.ts";
