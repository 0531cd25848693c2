export {
  type Certified,
  type Committee,
  faultsOf,
  FINALS_MAX,
  hashOf,
  type Packet,
  quorumSizeOf,
} from "./messages.ts";
export { type Event, restore, step } from "./replica.ts";
export { type Context, type Effect, emptyJournal, type Journal, type Replica } from "./state.ts";
