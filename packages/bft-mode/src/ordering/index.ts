export { readHalt, writeHalt } from "./handover/halt.ts";
export { planRestart, type RestartPlan } from "./handover/restart-plan.ts";
export {
  readSurvey,
  restartAdvice,
  stateOfNode,
  type Survey,
  whyUnready,
} from "./handover/survey.ts";
export { LogFiles } from "./log-files.ts";
export { LogOrdering } from "./log-ordering.ts";
export { roomInRestartBlock } from "./replicated/charter-change.ts";
export type { Anchoring } from "./reports/anchorer.ts";
export type { BlockLog, LogStorage } from "./storage/log-storage.ts";
export { StateStore } from "./storage/state-store.ts";
