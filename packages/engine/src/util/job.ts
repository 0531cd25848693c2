export {
  eachAlone,
  Job,
  type JobDependencies,
  type JobPlan,
  type Running,
  runTogether,
  untilDone,
} from "@quorate/runtime";
