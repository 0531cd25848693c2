// For the simulators and the engine's tests, which need a submitter.
export { AbortReplay } from "../abort-replay.ts";
export { LostDeliveries } from "../lost-deliveries.ts";
export { ClaimsStage, DEADLINE_MS } from "./claims-world.ts";
export { submitterInOneThread } from "./one-thread.ts";
