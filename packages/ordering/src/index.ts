export { quorumSizeOf } from "@quorate/consensus";
export { LogReader } from "./log-reader.ts";
export { type LogDependencies, TrusteesLog } from "./trustees-log.ts";
