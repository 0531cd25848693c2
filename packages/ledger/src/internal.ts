// Exports for Quorate's own packages only. They may change in any release.
export { CheckpointPace } from "./writing/checkpoint-pace.ts";
export { namesResults } from "./copy.ts";
export { uncomparedReason } from "./unexplained/gaps.ts";
