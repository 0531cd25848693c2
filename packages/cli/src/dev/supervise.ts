import { mkdir, readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseClusterId, unwrap } from "@quorate/core";
import { listenProblem, type ProcessExit, stopEach } from "@quorate/devkit";
import {
  BASE_PORT_DEFAULT,
  type LocalApp,
  type LocalCluster,
  type LocalServers,
  portsFrom,
} from "@quorate/localcluster";
import { CliError } from "../failure.ts";
import { interruptible } from "../signals.ts";
import type { Terminal } from "../terminal.ts";
import { takeOrders } from "./control.ts";
import { withPlayground } from "./playground.ts";
import { processRef } from "./process-ref.ts";
import { type DevComponent, type DevState, isNamed, readState, writeState } from "./state.ts";
import { type DevSummary, summaryOf } from "./summary.ts";

/** The flags of `dev up`. */
export interface SuperviseOptions {
  readonly dir: string;
  readonly trustees: number;
  readonly threshold: number;
  readonly etcd: 1 | 3;
  readonly order: LocalServers["order"];
}

const CLUSTER_ID = unwrap(parseClusterId("dev"));
const RUN_PREFIX = "run-";
const WATCH_INTERVAL_MS = 1_000;
/** An app that is not ready by then waits for another part. It keeps running. */
const RESTART_WAIT_MS = 20_000;

type Part = ReturnType<typeof partsOf>[number];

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
    const { dir, trustees, threshold } = options;
    const etcdMembers = options.order === "etcd" ? options.etcd : 0;
    const supervisor = await processRef(process.pid);
    if (supervisor === null) throw new CliError("this system does not tell when a process started");
    const directory = await prepareDirectory(dir);
    let state: DevState = { phase: "starting", supervisor, components: [] };
    const update = (now: Partial<DevState>) => writeState(dir, (state = { ...state, ...now }));
    await update({});
    const chainFile = join(directory, "chain.json");
    const place = { directory, etcdMembers, chainFile, signal, onStarted: terminal.note } as const;
    await withPlayground(place, terminal, async (servers, start) => {
      const cluster = await start({
        directory: join(directory, "cluster"),
        clusterId: CLUSTER_ID,
        trustees,
        threshold,
        ledger: { anchorMs: 60_000 },
        ...(await usualPorts(trustees, terminal)),
        onProgress: terminal.note,
        onDeath: (app, exit) => void reportDeath(app, exit, terminal),
      });
      const parts = partsOf(servers, cluster);
      const components = await Promise.all(parts.map(componentOf));
      const running = new Set(parts);
      await using control = await takeOrders(async (action, name) => {
        const named = parts.filter((part) => isNamed(part, name));
        for (const part of named) running.delete(part);
        await stopEach(named.map(({ own }) => own));
        if (action === "stop") return;
        // Side by side: members of etcd, and nodes, wait for each other.
        const starts = named.map(async (part) => {
          components[parts.indexOf(part)] = await startAgain(part, signal);
          running.add(part);
        });
        await Promise.allSettled(starts);
        await update({ components });
        await Promise.all(starts);
      });
      const summary = await summaryOf(directory, servers, cluster);
      await update({ phase: "ready", summary, components, controlUrl: control.url });
      onReady(summary);
      await watchServers(running, terminal, signal);
      await update({ phase: "stopping" });
    }).catch((error: unknown) => {
      if (!signal.aborted) throw error;
    });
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
async function watchServers(running: Set<Part>, out: Terminal, signal: AbortSignal) {
  while (await sleep(WATCH_INTERVAL_MS, true, { signal }).catch(() => false))
    for (const part of running) {
      const { name, own } = part;
      if ("restart" in own && (await processRef(own.pid)) === null && running.delete(part))
        out.note(`${out.style.bad(`${name} ended by itself`)}; its log is ${own.logFile}`);
    }
}

function partsOf(servers: LocalServers, { nodes, submitters }: LocalCluster) {
  const { etcd, postgres } = servers.order === "etcd" ? servers : {};
  return [
    ...(etcd?.members ?? []).map(
      (own) => ({ kind: "etcd", name: own.name, url: own.clientUrl, own }) as const,
    ),
    ...(postgres
      ? [{ kind: "postgres", name: "postgres", url: postgres.url, own: postgres } as const]
      : []),
    { kind: "chain", name: "chain", url: servers.anvil.rpcUrl, own: servers.anvil },
    ...nodes.map((own) => ({ kind: "node", name: own.name, url: own.url, own }) as const),
    ...submitters.map((own) => ({ kind: "submitter", name: own.name, url: own.url, own }) as const),
  ] as const;
}

async function startAgain(part: Part, signal: AbortSignal): Promise<DevComponent> {
  const { own } = part;
  const patience = AbortSignal.any([signal, AbortSignal.timeout(RESTART_WAIT_MS)]);
  if ("restart" in own) await own.restart({ signal });
  else
    await own.start({ signal: patience }).catch((error: unknown) => {
      if (!own.running) throw error;
    });
  return await componentOf(part);
}

async function componentOf({ own: { pid, logFile }, ...part }: Part): Promise<DevComponent> {
  const ref = await processRef(pid ?? -1);
  if (ref === null) throw new CliError(`${part.name} ended just after its start; see ${logFile}`);
  return { ...part, process: ref, logFile };
}
