export { composeSubmitter, type SubmitterPorts } from "./compose.ts";
export { VERSION } from "./version.ts";
