import { spawn } from "node:child_process";
import { once } from "node:events";
import { type AppName, appCommand } from "@quorate/dev/apps";
import { attachedEnvironment } from "@quorate/platform/settings/configure-node";
import { exitCodeAfter, handlingSignals } from "./signals.ts";

const APPS: Readonly<Record<string, AppName>> = {
  node: "@quorate/node",
  submitter: "@quorate/submitter",
};

/**
 * If the command line is for the node or the submitter, returns a function that runs that program,
 * and otherwise null. Both programs parse their own flags and print their own help.
 */
export function appInvocation([name = "", ...args]: readonly string[]) {
  if (name === "submitter" && args[0] === "doctor") return null;
  const app = Object.hasOwn(APPS, name) ? APPS[name] : undefined;
  if (app === undefined) return null;
  // The program stops if this process is killed.
  return () => runAttached([...appCommand(app), ...args], attachedEnvironment());
}

/** Runs a Node program as a child on this terminal. @returns the exit code that a shell would report */
export async function runAttached(
  args: readonly string[],
  env: NodeJS.ProcessEnv = process.env,
): Promise<number> {
  const child = spawn(process.execPath, args, { stdio: "inherit", env });
  const forward = (name: NodeJS.Signals): void => {
    // At a terminal, Ctrl-C already reaches the child. Forwarding it would look like a second
    // Ctrl-C.
    if (name !== "SIGINT" || !process.stdin.isTTY) child.kill(name);
  };
  const [code, signal] = await handlingSignals(forward, () => once(child, "exit"));
  return code ?? exitCodeAfter(signal);
}
