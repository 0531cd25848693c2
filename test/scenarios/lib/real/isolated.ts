// Plays a scenario in Linux namespaces of its own. Its network has no route out, its mounts are
// private, and the kernel ends all its processes when the first one ends.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { readlinkSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { must, run } from "../../../deploy/compose/program.ts";
import { NotRunError, type ScenarioContext, type ScenarioOutcome } from "../scenario.ts";

/** By their names in /proc/self/ns, with the flags of `unshare` that make them. */
const NAMESPACES = {
  net: "--net",
  mnt: "--mount",
  pid: "--pid",
  uts: "--uts",
  ipc: "--ipc",
  cgroup: "--cgroup",
} as const;
const UNSHARE = [...Object.values(NAMESPACES), "--fork", "--kill-child", "--mount-proc"];
/** Lists the namespaces of the run that has started this process. */
const OUTER = "SCENARIOS_OUTER_NAMESPACES";
/** The shell stays as the first process, which must reap orphans. */
const INIT = ["bash", "-c", '"$@"; exit $?', "init"];
const MAIN = join(import.meta.dirname, "../../main.ts");

const ownNamespaces = (): string[] =>
  Object.keys(NAMESPACES).map((kind) => readlinkSync(`/proc/self/ns/${kind}`));

/** Whether `playIsolated` has started this process, so that it shares no namespace with its run. */
export function isIsolated(): boolean {
  const outer = process.env[OUTER]?.split(" ") ?? [];
  if (outer.length !== Object.keys(NAMESPACES).length) return false;
  return process.ppid === 1 && ownNamespaces().every((own) => !outer.includes(own));
}

/** Runs `ip` on the scenario's own network. @throws Error in any other process */
export async function ip(words: string): Promise<void> {
  if (!isIsolated()) throw new Error(`refusing to run ip ${words} on this machine's network`);
  await must("ip", words.split(" "));
}

/** @throws NotRunError unless this process can make the namespaces */
export async function requireNamespaces(): Promise<void> {
  const { code, stderr } = await run("unshare", [...UNSHARE, "ip", "link", "set", "lo", "up"]);
  if (code !== 0)
    throw new NotRunError(
      `its namespaces need Linux, root, util-linux and iproute2: ${stderr.trim()}`,
    );
}

/**
 * Plays the scenario of this name in a new process, in which `isIsolated` holds. The trustees order
 * the votes there. Nothing can be fetched there, so fetch it first.
 * @param prefix is put in front of the command that makes the namespaces
 */
export async function playIsolated(
  { directory, signal, atEnd }: ScenarioContext,
  name: string,
  prefix: readonly string[] = [],
): Promise<ScenarioOutcome> {
  const node = [process.execPath, "--conditions=@quorate/source"];
  const scenario = [...node, MAIN, name, "--json", "--dir", directory];
  const command = [...prefix, "unshare", ...UNSHARE, ...INIT, ...scenario];
  // With `--pdeathsig`, the namespaces also end if this process is killed.
  const child = spawn("setpriv", ["--pdeathsig", "KILL", ...command], {
    env: { ...process.env, [OUTER]: ownNamespaces().join(" "), SCENARIOS_ORDER: "trustees" },
    stdio: ["ignore", "pipe", "inherit"],
    detached: true,
  });
  const closed = once(child, "close");
  atEnd(async () => {
    child.kill("SIGKILL");
    await closed;
  });
  const report = await text(child.stdout);
  const [code] = await closed;
  signal.throwIfAborted();
  if (report === "") throw new Error(`the scenario's process exited with ${code}, and no report`);
  const { problems = [], notRun = [], ...detail } = JSON.parse(report).scenarios[0].detail;
  return { problems, notRun, detail };
}
