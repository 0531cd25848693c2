import { fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import {
  type AppPlace,
  type LocalApp,
  type LocalServers,
  startLocalServers,
} from "@quorate/dev/cluster";
import { CURRENT, type Release } from "../../../upgrade/lib/releases.ts";
import { enlargeBlocks } from "../bench/block-gas.ts";
import { thresholdOf } from "../bench/part.ts";
import { delayedPlaces, delayedUrl } from "../bench/relay.ts";
import { type Cluster, trusteesUpTo } from "../cluster/cluster.ts";
import { jsonRpc } from "../json-rpc.ts";
import type { ScenarioContext } from "../scenario.ts";
import { within } from "../within.ts";
import { deployedSemiSpaceMiB, limitedHeap, merged, profiler, slowClock } from "./environment.ts";
import type { Order } from "./loads.ts";
import { shareUsedBy } from "./threads.ts";

export interface DilatedOptions {
  readonly order: Order;
  readonly nodes: number;
  /** The nodes of the first so many trustees are started. */
  readonly running: number;
  /** 1 is real time. */
  readonly slowdown: number;
  /** Each way and in dilated time, from a node to its peers, to etcd and to the submitter. */
  readonly delayMs: number;
  /** Null runs this checkout's source, and profiles the allocations too. */
  readonly release: Release | null;
  /** Replaces the deployed semi-space in all nodes but the first, to save the machine's memory. */
  readonly othersSemiSpaceMiB?: number | undefined;
  /** A folder for CPU profiles of the first node and the submitter. */
  readonly profile?: string | undefined;
  /** Replaces the default of `sender.windowMax`. */
  readonly window?: number | undefined;
}

/** A cluster whose processes see slow clocks. Every time that it takes or gives is dilated. */
export interface DilatedCluster {
  readonly cluster: Cluster;
  readonly slowdown: number;
  readonly nodes: readonly LocalApp[];
  /** The nodes that run, and the submitter. */
  readonly apps: readonly LocalApp[];
  /** The share of a real core that etcd used before it had clients. 0 in BFT mode. */
  readonly etcdIdleShare: number;
  nowMs(): number;
  /** The processes' time since the Unix epoch. */
  wallMs(): number;
  sleep(ms: number): Promise<void>;
  untilReady(): Promise<void>;
  /** From now on, holds each thread to one core of dilated time. */
  govern(): void;
  /** Starts the CPU profiles, or writes them if they are running. */
  toggleProfiles(): void;
  stop(): Promise<void>;
}

const READY_MS_MAX = 180_000;

/** Starts servers, and a cluster with the ledger, 256-bit values, default settings and the deployed heap. */
export async function startDilated(
  context: ScenarioContext,
  options: DilatedOptions,
): Promise<DilatedCluster> {
  const { order, nodes: size, running, slowdown, profile, release } = options;
  const servers = await startLocalServers({
    directory: join(context.directory, `servers-${Date.now()}`),
    etcdMembers: order === "etcd" ? 1 : 0,
  });
  const stopping = new AbortController();
  const signal = AbortSignal.any([stopping.signal, context.signal]);
  const started = new AsyncDisposableStack();
  context.atEnd(() => started.disposeAsync());
  started.defer(() => servers.stop());
  const { rpcUrl } = servers.anvil;
  await jsonRpc(rpcUrl, "anvil_setBlockTimestampInterval", [1]);
  await enlargeBlocks(servers.anvil);

  const places = await placesOf(context, servers, options, () => cluster.submitter.url);
  const { startCluster } = (await release?.load("dev/src/cluster/index.ts")) ?? {};
  const cluster: Cluster = await context.cluster({
    servers,
    trustees: size,
    threshold: thresholdOf(size),
    valueBits: 256,
    ledger: true,
    stepsDirectory: null,
    unbundled: release === null,
    // The usual start waits by the real clock, so the processes are started below.
    absent: trusteesUpTo(size),
    submitters: 0,
    placeOf: (name) => ({
      ...places[trusteesUpTo(size).indexOf(name)],
      ...(running === 1 && { yields: false }),
    }),
    ...(release && {
      startCluster: (parameters) =>
        startCluster({ ...parameters, programOf: (app) => release.programOf(app) }),
    }),
  });
  const etcdIdleShare = order === "etcd" ? await shareUsedBy(servers.etcd.members[0].pid) : 0;

  // Until now the chain ran in real time. Two more blocks make the contract's deployment final.
  await jsonRpc(rpcUrl, "anvil_mine", [2]);
  await jsonRpc(rpcUrl, "evm_setIntervalMining", [slowdown]);

  const originMs = Date.now();
  const nodes = cluster.nodes.slice(0, running);
  const apps = [...nodes, ...cluster.submitters];
  started.defer(async () => {
    stopping.abort();
    await Promise.all(apps.map((app) => app.kill()));
  });
  for (const app of apps) {
    const env = merged(environmentOf(app.name, options), slowClock(slowdown, originMs));
    // The signal skips the usual wait for readiness, whose polls would take a core in a large cluster.
    app.start({ env, signal: AbortSignal.abort() }).catch(() => {});
  }
  const untilReady = async (): Promise<void> => {
    for (const app of apps) {
      const hasEnded = (): boolean => app.pid !== null && !app.running;
      const isOver = async (): Promise<boolean> => hasEnded() || (await isReady(app));
      if (!(await within(READY_MS_MAX * slowdown, isOver, { signal })) || hasEnded())
        throw new Error(`${app.name} did not get ready: ${await app.logTail()}`);
    }
  };
  const govern = (): void => {
    if (slowdown === 1) return;
    const figures = [slowdown, ...apps.map(({ pid }) => pid)].map(String);
    const governor = fork(join(import.meta.dirname, "governor.ts"), figures);
    const ended = once(governor, "exit");
    started.defer(async () => {
      governor.kill();
      await ended;
    });
  };
  return {
    cluster,
    slowdown,
    nodes,
    apps,
    etcdIdleShare,
    untilReady,
    govern,
    nowMs: () => performance.now() / slowdown,
    wallMs: () => originMs + Math.floor((Date.now() - originMs) / slowdown),
    sleep: (ms) => sleep(Math.max(0, ms) * slowdown, undefined, { signal: context.signal }),
    toggleProfiles: () => {
      for (const { name, pid } of apps)
        if (profile !== undefined && isWatched(name) && pid !== null) process.kill(pid, "SIGUSR2");
    },
    stop: () => started.disposeAsync(),
  };
}

/** These processes are profiled, and always have the deployed heap. */
const isWatched = (name: string): boolean => name === "trustee-1" || name === "submitter";

/** The nodes' addresses and settings behind relays. The submitter stays beside etcd. */
async function placesOf(
  context: ScenarioContext,
  servers: LocalServers,
  { nodes, slowdown, delayMs: dilatedMs }: DilatedOptions,
  submitterUrl: () => string,
): Promise<readonly AppPlace[]> {
  const delayMs = dilatedMs * slowdown;
  if (delayMs === 0) return [];
  const places = await delayedPlaces(context, servers, { nodes, delayMs });
  if (servers.order !== "etcd") return places;
  const ledger = { sources: [await delayedUrl(context, submitterUrl, delayMs)] };
  return places.map((place) => ({ ...place, settings: [...(place.settings ?? []), { ledger }] }));
}

function environmentOf(name: string, options: DilatedOptions) {
  const { order, profile, window, release, othersSemiSpaceMiB = Infinity } = options;
  const deployedMiB = deployedSemiSpaceMiB(release ?? CURRENT);
  return merged(
    limitedHeap(isWatched(name) ? deployedMiB : Math.min(deployedMiB, othersSemiSpaceMiB)),
    window === undefined ? {} : { QUORATE_SENDER_WINDOW_MAX: String(window) },
    profile !== undefined && isWatched(name)
      ? profiler(profile, `${order}-${name}`, release === null)
      : {},
  );
}

export async function isReady({ url }: LocalApp): Promise<boolean> {
  const response = await fetch(`${url}/ready`).catch(() => null);
  await response?.body?.cancel();
  return response?.status === 200;
}
