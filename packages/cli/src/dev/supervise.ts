import { mkdir, readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseClusterId, unwrap } from "@quorate/core";
import { listenProblem, type ProcessExit } from "@quorate/devkit";
import {
  BASE_PORT_DEFAULT,
  type LocalApp,
  type LocalServers,
  portsFrom,
} from "@quorate/localcluster";
import { CliError, describeError } from "../failure.ts";
import { interruptible } from "../signals.ts";
import type { Terminal } from "../terminal.ts";
import { withPlayground } from "./playground.ts";
import { isAlive, processRef } from "./process-ref.ts";
import { type DevComponent, type DevState, readState, writeState } from "./state.ts";
import { type DevSummary, summaryOf } from "./summary.ts";

export interface SuperviseOptions {
  readonly directory: string;
  readonly trustees: number;
  readonly threshold: number;
  readonly etcd: 1 | 3;
}

const CLUSTER_ID = unwrap(parseClusterId("dev"));
const RUN_PREFIX = "run-";
const WATCH_INTERVAL_MS = 1_000;

/** Runs a whole cluster until a signal comes, then stops it in order. */
export function supervise(
  options: SuperviseOptions,
  terminal: Terminal,
  onReady: (summary: DevSummary) => void,
): Promise<void> {
  const onSignal = (name: NodeJS.Signals): Error => {
    terminal.note(`\n${name}: stopping everything (again to end at once)…`);
    return new Error("stopped while it was starting");
  };
  return interruptible(onSignal, async (signal) => {
    const { directory, trustees, threshold } = options;
    const self = await processRef(process.pid);
    if (self === null) throw new CliError("this system does not tell when a process started");
    const runDirectory = await prepareDirectory(directory);
    let state: DevState = {
      version: 1,
      phase: "starting",
      error: null,
      supervisor: self,
      components: [],
      summary: null,
    };
    const update = async (change: Partial<DevState>): Promise<void> => {
      state = { ...state, ...change };
      await writeState(directory, state);
    };
    await update({});
    try {
      await withPlayground(
        { directory: runDirectory, etcdMembers: options.etcd, signal, onStarted: terminal.note },
        terminal,
        async (servers, start) => {
          const own = await serverComponents(servers);
          await update({ components: own });
          const cluster = await start({
            directory: join(runDirectory, "cluster"),
            clusterId: CLUSTER_ID,
            trustees,
            threshold,
            ...(await usualPorts(trustees, terminal)),
            onProgress: terminal.note,
            onDeath: (app, exit) => void reportDeath(app, exit, terminal),
          });
          const summary = await summaryOf(runDirectory, servers, cluster);
          const apps = await Promise.all([
            ...cluster.nodes.map((node) => component("node", node)),
            component("submitter", cluster.submitter),
          ]);
          await update({ phase: "ready", summary, components: [...own, ...apps] });
          onReady(summary);
          await watchServers(own, terminal, signal);
          await update({ phase: "stopping" });
        },
      );
      await update({ phase: "stopped" });
    } catch (error) {
      await update({ phase: signal.aborted ? "stopped" : "failed", error: describeError(error) });
      if (!signal.aborted) throw error;
    }
  });
}

/** A run's own folder, so that no old data is taken for new. Earlier runs are removed. */
async function prepareDirectory(directory: string): Promise<string> {
  await mkdir(directory, { recursive: true });
  const entries = await readdir(directory);
  const known = (name: string): boolean =>
    name.startsWith(RUN_PREFIX) || name.startsWith("state.json") || name === "supervisor.log";
  const foreign = entries.find((name) => !known(name));
  if (foreign !== undefined && (await readState(directory)) === null)
    throw new CliError(
      `${directory} holds something else (${foreign}); choose another directory with --dir`,
    );
  for (const name of entries.filter((entry) => entry.startsWith(RUN_PREFIX)))
    await rm(join(directory, name), { recursive: true, force: true });
  const run = join(directory, `${RUN_PREFIX}${Date.now()}-${process.pid}`);
  await mkdir(run);
  return run;
}

async function reportDeath(app: LocalApp, { code, signal }: ProcessExit, terminal: Terminal) {
  const ended = terminal.style.bad(`${app.name} ended by itself (${code ?? signal})`);
  terminal.note(`${ended}; its log is ${app.logFile}:\n${await app.logTail()}`);
}

async function usualPorts(trustees: number, terminal: Terminal) {
  const ports = portsFrom(BASE_PORT_DEFAULT, trustees);
  const all = [ports.submitterApi, ...ports.nodes.flatMap((node) => [node.network, node.api])];
  const problems = await Promise.all(all.map((port) => listenProblem(port)));
  if (problems.every((problem) => problem === null)) return { ports };
  terminal.note("the usual ports are taken; free ones are used");
  return {};
}

/** Until the signal: says when a server's process is gone. The apps say so themselves. */
async function watchServers(servers: DevComponent[], out: Terminal, signal: AbortSignal) {
  const alive = new Set(servers);
  while (await sleep(WATCH_INTERVAL_MS, true, { signal }).catch(() => false))
    for (const server of alive) {
      if (await isAlive(server.process)) continue;
      alive.delete(server);
      out.note(`${out.style.bad(`${server.name} ended by itself`)}; its log is ${server.logFile}`);
    }
}

function serverComponents({ etcd, postgres, anvil }: LocalServers): Promise<DevComponent[]> {
  return Promise.all([
    ...etcd.members.map((member) => component("etcd", { ...member, url: member.clientUrl })),
    component("postgres", { ...postgres, name: "postgres" }),
    component("anvil", { ...anvil, url: anvil.rpcUrl, name: "anvil" }),
  ]);
}

async function component(
  kind: DevComponent["kind"],
  { name, url, pid, logFile }: Pick<LocalApp, "name" | "url" | "pid" | "logFile">,
): Promise<DevComponent> {
  const ref = await processRef(pid ?? -1);
  if (ref === null) throw new CliError(`${name} ended just after it was ready; see ${logFile}`);
  return { name, kind, url, process: ref, logFile };
}
