export { LogFiles } from "./log-files.ts";
export { LogOrdering } from "./log-ordering.ts";
export { roomInRestartBlock } from "./replicated/charter-change.ts";
