export { composeSubmitter, type SubmitterPorts } from "./compose.ts";
export { type HistoryPorts, runHistory } from "./thread/run-history.ts";
