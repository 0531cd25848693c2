export { checkOf } from "./check-of.ts";
export { FencedError, throwIfFenced } from "./fenced-error.ts";
export { FundsError } from "./funds-error.ts";
export {
  eachAlone,
  Job,
  type JobDependencies,
  type JobPlan,
  type Options,
  type Running,
  runTogether,
  untilDone,
} from "./job.ts";
export { News } from "./news.ts";
export { type Need, NEEDS, type Problem, Problems } from "./problems.ts";
export { systemErrorCode, TelemetryError } from "./system-errors.ts";
export { countWrites } from "./count-writes.ts";

// Re-exported because release 0.2.0 exported it here. New code imports it from `core`.
export { conflictOf } from "@quorate/core/internal";
