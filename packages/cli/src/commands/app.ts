import { spawn } from "node:child_process";
import { once } from "node:events";
import { type AppName, appCommand } from "@quorate/localcluster/apps";
import { exitCodeAfter, handlingSignals } from "../signals.ts";

const APPS: Readonly<Record<string, AppName>> = {
  node: "@quorate/node",
  submitter: "@quorate/submitter",
};

/** What runs the app, if the command line belongs to one. It reads its own flags and prints its own help. */
export function appInvocation([name = "", ...args]: readonly string[]) {
  if (name === "submitter" && args[0] === "doctor") return null;
  const app = Object.hasOwn(APPS, name) ? APPS[name] : undefined;
  return app === undefined ? null : () => runAttached([...appCommand(app), ...args]);
}

/** Runs a Node program as a child on this terminal. @returns the exit code that a shell would report */
export async function runAttached(
  args: readonly string[],
  node: string = process.execPath,
): Promise<number> {
  const child = spawn(node, args, { stdio: "inherit" });
  const forward = (name: NodeJS.Signals): void => {
    // Ctrl-C at a terminal reaches the child by itself; twice would look impatient.
    if (name !== "SIGINT" || !process.stdin.isTTY) child.kill(name);
  };
  const [code, signal] = await handlingSignals(forward, () => once(child, "exit"));
  return code ?? exitCodeAfter(signal);
}
