export { composeSubmitter, type SubmitterPorts } from "./compose.ts";
