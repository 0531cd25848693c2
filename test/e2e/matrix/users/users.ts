import type { Task } from "../profiles/chain-profile.ts";
import type { Stage } from "../stage.ts";
import * as commands from "./commands.ts";
import * as recorder from "./recorder.ts";
import * as services from "./services.ts";

interface User {
  /** Does the user's job on a stage, and checks the outcome. */
  readonly play: (stage: Stage) => Promise<void>;
  readonly tasks: readonly Task[];
}

/** The readers of a chain, and the senders to one. */
export const USERS: Readonly<Record<string, User>> = {
  submitter: { play: recorder.submitter, tasks: ["sending"] },
  courier: { play: recorder.courier, tasks: ["sending"] },
  anchors: { play: recorder.anchors, tasks: ["sending"] },
  sendCall: { play: recorder.singleCall, tasks: ["sending"] },
  audit: { play: recorder.audit, tasks: ["reading"] },
  observer: { play: services.observer, tasks: ["reading"] },
  watch: { play: services.watch, tasks: ["reading", "sending"] },
  relay: { play: services.relay, tasks: ["reading", "sending"] },
  payableLogs: { play: services.payable, tasks: ["reading"] },
  deposit: { play: commands.deposit, tasks: ["reading"] },
  "guard check": { play: commands.guardReading, tasks: ["reading"] },
  "guard pause": { play: commands.guardPause, tasks: ["sending"] },
  "sender's doctor": { play: recorder.senderDoctor, tasks: ["sending"] },
  "relay's doctor": { play: commands.relayDoctor, tasks: ["sending"] },
  "watch's doctor": { play: commands.watchDoctor, tasks: ["sending"] },
};
