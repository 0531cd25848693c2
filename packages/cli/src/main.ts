import { configureNode } from "@quorate/platform/settings/configure-node";
import { run } from "./program.ts";
import { processTerminal } from "./shell/terminal.ts";

configureNode();
// A bundle has no top-level await. Preset a failure, so that a command whose promise never settles
// does not exit with 0.
process.exitCode = 1;
void run(process.argv.slice(2), processTerminal()).then((code) => {
  process.exitCode = code;
});
