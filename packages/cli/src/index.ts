export { runDemo } from "./demo/run-demo.ts";

export { run } from "./program.ts";
export { processTerminal, type Terminal } from "./terminal.ts";
