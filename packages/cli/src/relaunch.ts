// The launcher of an installed program runs this module on Node 20 to 23. It starts the same
// command line again on Node 24. So it may use nothing that Node 20 lacks.

import { ensureFromNpm, NODE_RUNTIME } from "@quorate/devkit";
import { runAttached } from "./commands/app.ts";
import { EXIT, messageOf } from "./failure.ts";
import { interruptible } from "./signals.ts";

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
  return await runAttached(process.argv.slice(1), node);
}

// A closed stderr must not keep the command from running.
process.stderr.on("error", () => {});
void relaunch().then((code) => {
  process.exitCode = code;
});
