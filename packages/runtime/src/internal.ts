export { runTasks, type Task, Tasks, untilAborted } from "./tasks.ts";
export { errorOf, firstDiagnosis } from "./problems.ts";
