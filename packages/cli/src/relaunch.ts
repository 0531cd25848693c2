// On Node 20 to 23, an installed program's launcher runs this module, which restarts the same
// command line on Node 24. This module must therefore use only features of Node 20.

import { ensureFromNpm, NODE_RUNTIME } from "@quorate/dev/servers";
import { configureNode } from "@quorate/platform/settings/configure-node";
import { runOwnProgram } from "./shell/app.ts";
import { EXIT, messageOf } from "./shell/failure.ts";
import { interruptible } from "./shell/signals.ts";

const note = (line: string): void => void process.stderr.write(`${line}\n`);

async function relaunch(): Promise<number> {
  let node: string;
  try {
    node = await interruptible(
      (name) => new Error(`interrupted by ${name}`),
      async (signal) => {
        const found = await ensureFromNpm(NODE_RUNTIME, { signal, onProgress: note });
        signal.throwIfAborted();
        return found;
      },
    );
  } catch (error) {
    note(`quorate: Node 24 could not be fetched: ${messageOf(error).trim()}`);
    note(`This is Node ${process.versions.node}. Try again, or install Node 24 or later.`);
    return EXIT.failed;
  }
  return await runOwnProgram(process.argv.slice(1), node);
}

configureNode();
// A closed stderr must not keep the command from running.
process.stderr.on("error", () => {});
void relaunch().then((code) => {
  process.exitCode = code;
});
