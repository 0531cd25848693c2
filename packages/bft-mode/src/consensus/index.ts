export type { Block, Certified, Committee, Packet } from "./messages.ts";
export { FINALS_MAX, faultsOf, hashOf, PAYLOAD_CHARS_MAX } from "./messages.ts";
export { quorumSizeOf, readPacket } from "./messages.ts";
export { type Event, restore, step } from "./replica.ts";
export { type Context, type Effect, emptyJournal, type Journal, type Replica } from "./state.ts";
export { leaderOf } from "./transition.ts";
export { readStatements, type Statement } from "./messages.ts";
export { isPrepared } from "./votes.ts";
