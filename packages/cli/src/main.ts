import { run } from "./program.ts";
import { processTerminal } from "./terminal.ts";

// A bundle has no top-level await. A command that never settles must not count as a success.
process.exitCode = 1;
void run(process.argv.slice(2), processTerminal()).then((code) => {
  process.exitCode = code;
});
