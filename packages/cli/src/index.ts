export { runDemo } from "./local/demo/run-demo.ts";

export { run } from "./program.ts";
export { processTerminal, type Terminal } from "./shell/terminal.ts";
