import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseClusterId, type Rules, unwrap } from "@quorate/core";
import type { LocalApp, LocalServers } from "@quorate/dev/cluster";
import { type ProcessExit, stopEach } from "@quorate/dev/servers";
import { CliError } from "../../shell/failure.ts";
import { interruptible } from "../../shell/signals.ts";
import type { Terminal } from "../../shell/terminal.ts";
import { takeOrders } from "./control.ts";
import { type ClusterShape, portOf } from "./last-run.ts";
import type { OwnChain } from "./own-chain.ts";
import { withPlayground } from "./playground.ts";
import type { ChosenPorts } from "./ports.ts";
import { processRef } from "./process-ref.ts";
import { type RunningCluster, resumeCluster } from "./resume.ts";
import { beginRun, chainFileOf, linkAsCurrent } from "./runs.ts";
import { type DevComponent, type DevState, isNamed, writeState } from "./state.ts";
import { type DevSummary, summaryOf } from "./summary.ts";

export interface SuperviseOptions {
  readonly dir: string;
  readonly shape: ClusterShape;
  /** The rules of a new cluster. Omitted rules get their defaults. */
  readonly rules: Partial<Rules>;
  /** The ports and chain of a new cluster. Without `chain`, a local Anvil is started. */
  readonly place: ChosenPorts & { readonly chain?: OwnChain | undefined };
  /** The cluster to resume, or null to create a new one. */
  readonly last: DevSummary | null;
}

const CLUSTER_ID = unwrap(parseClusterId("dev"));
const WATCH_INTERVAL_MS = 1_000;
/**
 * How long, in ms, a restart waits for a node or submitter to become ready. After that the process
 * is assumed to be waiting for another component, and is left running.
 */
const RESTART_WAIT_MS = 20_000;

type Part = ReturnType<typeof partsOf>[number];

/** Runs a whole local cluster until a signal arrives, then shuts it down cleanly. */
export function supervise(
  options: SuperviseOptions,
  terminal: Terminal,
  onReady: (summary: DevSummary) => void,
): Promise<void> {
  const onSignal = (name: NodeJS.Signals): Error => {
    terminal.note(`\n${name}: stopping everything (repeat to exit at once)…`);
    return new Error("the cluster was stopped while it was starting");
  };
  return interruptible(onSignal, async (signal) => {
    const { dir, shape, rules, last } = options;
    const { warnings, ...given } = options.place;
    const isOwnChain = last === null ? given.chain !== undefined : last.chain.isOwn;
    const supervisor = await processRef(process.pid);
    if (supervisor === null) throw new CliError("can't read a process's start time on this system");
    const directory = last?.directory ?? (await beginRun(dir));
    let state: DevState = { phase: "starting", supervisor, components: [] };
    const update = (now: Partial<DevState>) => writeState(dir, (state = { ...state, ...now }));
    await update(last === null ? {} : { summary: last });
    await linkAsCurrent(dir, directory);
    const place = {
      directory,
      etcdMembers: shape.order === "etcd" ? shape.etcd : 0,
      withAnvil: !isOwnChain,
      chainFile: chainFileOf(directory),
      anvilPort: last === null ? undefined : portOf(last.chain.rpcUrl),
      postgresPort: last?.postgres && portOf(last.postgres.url),
      signal,
      onStarted: terminal.note,
    } as const;
    const onDeath = (app: LocalApp, exit: ProcessExit) => void reportDeath(app, exit, terminal);
    await withPlayground(place, terminal, async (servers, start, stopLater) => {
      const begin = async (): Promise<RunningCluster> => {
        const made = await start({
          directory: join(directory, "cluster"),
          clusterId: CLUSTER_ID,
          trustees: shape.trustees,
          threshold: shape.threshold,
          valueBits: shape.valueBits,
          rules,
          ledger: { anchorMs: 60_000 },
          ...given,
          onProgress: (text) => {
            terminal.note(text);
            // With `--detach`, the parent process prints the progress.
            if (process.connected) process.send?.(text);
          },
          onDeath,
        });
        const summary = await summaryOf(directory, servers, made, { isOwnChain, warnings });
        return { nodes: made.nodes, submitters: made.submitters, summary };
      };
      const cluster =
        last === null ? await begin() : await resumeCluster(last, { onDeath, stopLater, signal });
      const parts = partsOf(servers, cluster);
      const components = await Promise.all(parts.map(componentOf));
      const running = new Set(parts);
      const stopParts = async (some: readonly Part[]): Promise<void> => {
        for (const part of some) running.delete(part);
        await stopEach(some.map(({ own }) => own));
      };
      const startParts = async (some: readonly Part[]): Promise<void> => {
        // Start concurrently, because etcd members wait for each other, and so do nodes.
        const starts = some.map(async (part) => {
          components[parts.indexOf(part)] = await startAgain(part, signal);
          running.add(part);
        });
        await Promise.allSettled(starts);
        await update({ components });
        await Promise.all(starts);
      };
      await using control = await takeOrders(async (action, name) => {
        const named = parts.filter((part) => isNamed(part, name));
        await stopParts(named);
        if (action === "stop") return;
        const wasEtcdDown = !hasEtcdQuorum(parts, running);
        await startParts(named);
        if (!wasEtcdDown || !hasEtcdQuorum(parts, running)) return;
        // A submitter exits once it has lost its lease, which can be just after etcd's return.
        const submitters = [...running].filter(({ kind }) => kind === "submitter");
        await stopParts(submitters);
        await startParts(submitters);
      });
      const { summary } = cluster;
      await update({ phase: "ready", summary, components, controlUrl: control.url });
      onReady(summary);
      await watchServers(running, terminal, signal);
      await update({ phase: "stopping" });
    }).catch((error: unknown) => {
      if (!signal.aborted) throw error;
    });
  });
}

function hasEtcdQuorum(parts: readonly Part[], running: ReadonlySet<Part>): boolean {
  const members = parts.filter(({ kind }) => kind === "etcd");
  return 2 * members.filter((member) => running.has(member)).length > members.length;
}

async function reportDeath(app: LocalApp, { code, signal }: ProcessExit, terminal: Terminal) {
  const ended = terminal.style.bad(`${app.name} exited unexpectedly (${code ?? signal})`);
  terminal.note(`${ended}; its log is ${app.logFile}:\n${await app.logTail()}`);
}

/**
 * Reports each server that exits unexpectedly, until `signal` aborts. Nodes and the submitter are
 * covered by `onDeath` instead.
 */
async function watchServers(running: Set<Part>, out: Terminal, signal: AbortSignal) {
  while (await sleep(WATCH_INTERVAL_MS, true, { signal }).catch(() => false))
    for (const part of running) {
      const { name, own } = part;
      if ("restart" in own && (await processRef(own.pid)) === null && running.delete(part))
        out.note(`${out.style.bad(`${name} exited unexpectedly`)}; its log is ${own.logFile}`);
    }
}

function partsOf(servers: LocalServers, { nodes, submitters, summary }: RunningCluster) {
  const { etcd, postgres } = servers.order === "etcd" ? servers : {};
  return [
    ...(etcd?.members ?? []).map(
      (own) => ({ kind: "etcd", name: own.name, url: own.clientUrl, own }) as const,
    ),
    ...(postgres
      ? [{ kind: "postgres", name: "postgres", url: postgres.url, own: postgres } as const]
      : []),
    ...(summary.chain.isOwn
      ? []
      : [{ kind: "chain", name: "chain", url: servers.anvil.rpcUrl, own: servers.anvil } as const]),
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
  if (ref === null) throw new CliError(`${part.name} exited just after it started; see ${logFile}`);
  return { ...part, process: ref, logFile };
}
