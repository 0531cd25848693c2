export { Tasks, untilAborted } from "./tasks.ts";
