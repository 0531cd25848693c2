import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, open } from "node:fs/promises";
import { join } from "node:path";
import { waitUntil } from "@quorate/devkit";
import { appCommand } from "@quorate/localcluster/apps";
import { CliError } from "../failure.ts";
import type { Terminal } from "../terminal.ts";
import { readState } from "./state.ts";
import type { SuperviseOptions } from "./supervise.ts";

const READY_TIMEOUT_MS = 180_000;

/** Starts a supervisor in a process of its own, and waits until its cluster is ready. */
export async function startDetached(options: SuperviseOptions, terminal: Terminal) {
  const { directory, trustees, threshold, etcd } = options;
  await mkdir(directory, { recursive: true });
  const logFile = join(directory, "supervisor.log");
  const log = await open(logFile, "w", 0o600);
  const flags = Object.entries({ trustees, threshold, etcd, dir: directory }).map(
    ([name, value]) => `--${name}=${value}`,
  );
  const args = [...appCommand("@quorate/cli"), "dev", "up", "--supervised", ...flags];
  const child = spawn(process.execPath, args, {
    detached: true,
    stdio: ["ignore", log.fd, log.fd],
  });
  await once(child, "spawn");
  await log.close();
  terminal.note(`starting ${trustees} trustees and their servers (log: ${logFile})…`);
  const ownState = async () => {
    const state = await readState(directory);
    return state?.supervisor.pid === child.pid ? state : null;
  };
  const isSettled = async () =>
    (child.exitCode ?? child.signalCode) !== null ||
    ["ready", "failed"].includes((await ownState())?.phase ?? "");
  const wait = { timeoutMs: READY_TIMEOUT_MS, pollMs: 100, what: "the cluster; it is stopped" };
  await waitUntil(isSettled, wait).catch((error: unknown) => {
    child.kill("SIGTERM");
    throw error;
  });
  child.unref();
  const state = await ownState();
  if (state?.phase !== "ready" || state.summary === null)
    throw new CliError(
      state?.error ?? `the cluster did not start; its supervisor's last words are in ${logFile}`,
    );
  return { ...state.summary, supervisorPid: state.supervisor.pid };
}
