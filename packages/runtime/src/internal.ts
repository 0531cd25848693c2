export { runTasks, type Task, Tasks, untilAborted } from "./tasks.ts";
