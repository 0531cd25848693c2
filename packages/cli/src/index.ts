export { runDemo } from "./local/demo/run-demo.ts";
export { run } from "./program.ts";
export { processTerminal } from "./shell/terminal.ts";
