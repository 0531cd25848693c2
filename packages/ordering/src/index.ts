export { quorumSizeOf } from "@quorate/consensus";
export { LogReader } from "./log-reader.ts";
export { type LogDependencies, TrusteesLog } from "./trustees-log.ts";
export type { BlockLog, LogStorage } from "./storage/log-storage.ts";
export { StateStore } from "./storage/state-store.ts";
