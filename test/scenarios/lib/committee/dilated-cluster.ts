import { fork } from "node:child_process";
import { once } from "node:events";
import { mkdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type LocalApp, type LocalServers, startLocalServers } from "@quorate/dev/cluster";
import { enlargeBlocks } from "../bench/block-gas.ts";
import { thresholdOf } from "../bench/part.ts";
import { type Cluster, preloading, trusteesUpTo } from "../cluster/cluster.ts";
import { jsonRpc } from "../json-rpc.ts";
import type { ScenarioContext } from "../scenario.ts";
import { within } from "../within.ts";

export interface DilatedOptions {
  readonly order: "etcd" | "trustees";
  readonly nodes: number;
  /** The nodes of the first so many trustees are started. */
  readonly running: number;
  /** 1 is real time. */
  readonly slowdown: number;
  /** A folder for CPU profiles of the first node and the submitter. */
  readonly profile?: string | undefined;
  /** Replaces the default of `sender.windowMax`. */
  readonly window?: number | undefined;
  /** Runs the processes from their source, and profiles their allocations too. */
  readonly bySource?: boolean;
}

/** A cluster whose processes see slow clocks. Every time that it takes or gives is dilated. */
export interface DilatedCluster {
  readonly cluster: Cluster;
  readonly slowdown: number;
  readonly nodes: readonly LocalApp[];
  /** The nodes that run, and the submitter. */
  readonly apps: readonly LocalApp[];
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
/** In real time. It is below the shortest lease that the product asks for. */
const RENEW_MS = 1_500;

/** Starts servers, and a cluster with the ledger and default settings. */
export async function startDilated(
  context: ScenarioContext,
  options: DilatedOptions,
): Promise<DilatedCluster> {
  const { order, nodes: size, running, slowdown, profile, window } = options;
  const servers = await startLocalServers({
    directory: join(context.directory, `servers-${Date.now()}`),
    etcdMembers: order === "etcd" ? 1 : 0,
    blockTimeSeconds: slowdown,
  });
  const stopping = new AbortController();
  const signal = AbortSignal.any([stopping.signal, context.signal]);
  const started = new AsyncDisposableStack();
  context.atEnd(() => started.disposeAsync());
  started.defer(() => servers.stop());
  await jsonRpc(servers.anvil.rpcUrl, "anvil_setBlockTimestampInterval", [1]);
  await enlargeBlocks(servers.anvil);
  if (order === "etcd") void renewLeases(servers, signal);

  const originMs = Date.now();
  const sender = window === undefined ? {} : { QUORATE_SENDER_WINDOW_MAX: String(window) };
  const cluster = await context.cluster({
    servers,
    trustees: size,
    threshold: thresholdOf(size),
    ledger: true,
    stepsDirectory: null,
    unbundled: options.bySource,
    // The usual start waits by the real clock, so the processes are started below.
    absent: trusteesUpTo(size),
    submitters: 0,
    placeOf: (name) => ({ env: { ...environmentOf(name, options, originMs), ...sender } }),
  });
  const nodes = cluster.nodes.slice(0, running);
  const apps = [...nodes, ...cluster.submitters];
  started.defer(async () => {
    stopping.abort();
    await Promise.all(apps.map((app) => app.kill()));
  });
  for (const app of apps) app.start().catch(() => {});
  const untilReady = async (): Promise<void> => {
    for (const app of apps)
      if (!(await within(READY_MS_MAX * slowdown, () => isReady(app), { pollMs: 1_000, signal })))
        throw new Error(`${app.name} did not get ready: ${await app.logTail()}`);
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
    untilReady,
    govern,
    nowMs: () => performance.now() / slowdown,
    wallMs: () => originMs + Math.floor((Date.now() - originMs) / slowdown),
    sleep: (ms) => sleep(Math.max(0, ms) * slowdown, undefined, { signal: context.signal }),
    toggleProfiles: () => {
      for (const { name, pid } of apps)
        if (profile !== undefined && isProfiled(name) && pid !== null) process.kill(pid, "SIGUSR2");
    },
    stop: () => started.disposeAsync(),
  };
}

const isProfiled = (name: string): boolean => name === "trustee-1" || name === "submitter";

function environmentOf(name: string, options: DilatedOptions, originMs: number) {
  const { order, slowdown, profile } = options;
  const clock = preloading(join(import.meta.dirname, "preload-slow-clock.ts"), {
    BENCH_SLOWDOWN: String(slowdown),
    BENCH_ORIGIN_MS: String(originMs),
  });
  if (profile === undefined || !isProfiled(name)) return clock;
  mkdirSync(profile, { recursive: true });
  const profiler = preloading(join(import.meta.dirname, "../bench/preload-profile.ts"), {
    BENCH_PROFILE_FILE: resolve(profile, `${order}-${name}.cpuprofile`),
    BENCH_PROFILE_HEAP: options.bySource ? "1" : "",
  });
  return { ...clock, ...profiler, NODE_OPTIONS: `${clock.NODE_OPTIONS} ${profiler.NODE_OPTIONS}` };
}

export async function isReady({ url }: LocalApp): Promise<boolean> {
  const response = await fetch(`${url}/ready`).catch(() => null);
  await response?.body?.cancel();
  return response?.status === 200;
}

/** etcd keeps real time, so a lease would expire between two renewals by a slow process. */
async function renewLeases({ etcd }: LocalServers, signal: AbortSignal): Promise<void> {
  const [endpoint = ""] = etcd.endpoints;
  const base = endpoint.startsWith("http") ? endpoint : `http://${endpoint}`;
  const ask = async (path: string, body: object) => {
    const request = { method: "POST", body: JSON.stringify(body), signal };
    return await (await fetch(`${base}/v3/lease/${path}`, request)).json();
  };
  while (!signal.aborted)
    try {
      await sleep(RENEW_MS, undefined, { signal });
      const { leases = [] } = await ask("leases", {});
      await Promise.all(leases.map((lease: object) => ask("keepalive", lease)));
    } catch {
      // If etcd stays away, the run shows that.
    }
}
