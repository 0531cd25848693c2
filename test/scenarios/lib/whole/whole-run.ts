import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { createNodeClient } from "@quorate/api";
import { DEFAULT_RULES } from "@quorate/core";
import { type LocalServers, startLocalServers } from "@quorate/dev/cluster";
import type { Release } from "../../../upgrade/lib/releases.ts";
import { enlargeBlocks } from "../bench/block-gas.ts";
import { thresholdOf } from "../bench/part.ts";
import { delayedPlaces } from "../bench/relay.ts";
import { recordKey } from "../check/judge.ts";
import { type Cluster, trusteesUpTo } from "../cluster/cluster.ts";
import { watchPeakMemory } from "../cluster/peak-memory.ts";
import { quantile } from "../load/quantile.ts";
import { Surge } from "../load/surge.ts";
import { sampleYardstick } from "../machine.ts";
import type { ScenarioContext } from "../scenario.ts";
import { within } from "../within.ts";
import { costsBetween, type Mark } from "./costs.ts";
import { IDLE_IDS, measureIdleLatency } from "./latency.ts";
import { Meters } from "./meters.ts";
import { Records } from "./records.ts";

export interface WholePlan {
  readonly order: "etcd" | "trustees";
  readonly release: Release;
  /** Each way, from a node to its peers and to etcd. */
  readonly delayMs: number;
  readonly nodes: number;
  /** Ids a second. Without it the cluster is saturated. */
  readonly rate?: number | undefined;
  readonly warm: number;
  readonly seconds: number;
  /** Where the first two nodes and the submitter write a CPU profile of their whole run. */
  readonly profile?: string | undefined;
}

/** Figures by their label. */
export type WholeFigures = Record<string, number>;

/** Results come in bursts, which sway a rate between two moments. This one covers the whole load. */
export const OVERALL_RATE = "results a second from the first vote to the last record";
export const IDLE_TO_POOL = "idle, ms to the chain's pool";
/** While so many offered ids are not on the chain, a saturating load waits, and a fixed one is given up. */
const BACKLOG_MAX = 6_000;
const DRAIN_MS = 180_000;
const POLL_MS = 100;

/** Starts servers and a cluster, measures it idle and then under load, and stops them. */
export async function runWhole(context: ScenarioContext, plan: WholePlan, name: string) {
  const { signal } = context;
  const directory = join(context.directory, name);
  const etcdMembers = plan.order === "etcd" ? 1 : 0;
  const servers = await startLocalServers({ directory, etcdMembers, signal });
  context.atEnd(() => servers.stop());
  const { rpcUrl } = servers.anvil;
  const meters = new Meters(directory);
  const cluster = await startCluster(context, plan, servers, meters, name);
  const endWatch = watchPeakMemory(cluster);
  const records = new Records(rpcUrl, cluster.recorder.address);

  const latencies = await measureIdleLatency(cluster.nodes, servers.anvil, signal);
  const surge = new Surge(cluster.nodes, signal, { parks: true });
  const missing = () => surge.offered + IDLE_IDS - records.count;
  const instruments = { cluster, meters, records, signal };
  const loadMs = (plan.warm + plan.seconds) * 1_000;
  const isSwamped = () => missing() > BACKLOG_MAX;
  const beganMs = performance.now();
  const load =
    plan.rate === undefined
      ? surge.saturate(loadMs, isSwamped)
      : surge.pace(plan.rate, loadMs, isSwamped);
  const measureAndDrain = async () => ({
    ...(await measureLoaded(instruments, plan)),
    ...(await drain(instruments, surge, load)),
  });
  const [{ fromMs, costs, timedOut }] = await Promise.all([measureAndDrain(), load]);

  const waits = waitsOf(instruments, surge, fromMs);
  const lastRecordMs = records.seenMs.values().reduce((a, b) => Math.max(a, b));
  const figures: WholeFigures = {
    [OVERALL_RATE]: (1_000 * (records.count - IDLE_IDS)) / (lastRecordMs - beganMs),
    ...costs,
    "under load, ms to a block: p50": quantile(waits, 0.5),
    "under load, ms to a block: p99": quantile(waits, 0.99),
  };
  for (const { name, peakMiB } of endWatch()) {
    const label = `peak MiB: ${name.startsWith("trustee") ? "largest node" : "submitter"}`;
    figures[label] = Math.max(figures[label] ?? 0, peakMiB);
  }
  for (const [step, ms] of Object.entries(latencies)) figures[`idle, ms to ${step}`] = ms;
  figures["results sent twice"] = records.duplicates;
  figures["accepted ids that timed out"] = timedOut;

  const problems = missing() === 0 ? [] : [`${missing()} results are not on the chain`];
  for (const app of cluster.deaths) problems.push(`${app.name} died: ${await app.logTail()}`);
  await cluster.stop();
  await servers.stop();
  return { figures, problems };
}

export async function startCluster(
  context: ScenarioContext,
  { release, nodes, delayMs, profile }: WholePlan,
  servers: LocalServers,
  meters: Meters,
  run: string,
): Promise<Cluster> {
  const { startCluster: startOfRelease } = await release.load("dev/src/cluster/index.ts");
  await enlargeBlocks(servers.anvil);
  const places = delayMs === 0 ? [] : await delayedPlaces(context, servers, { nodes, delayMs });
  const envOf = (name: string) => {
    const env = { ...meters.env };
    if (profile !== undefined && ["trustee-1", "trustee-2", "submitter"].includes(name))
      env.NODE_OPTIONS += ` --cpu-prof --cpu-prof-name=whole-${run}-${name}.cpuprofile --cpu-prof-dir=${JSON.stringify(resolve(profile))}`;
    return env;
  };
  return await context.cluster({
    servers,
    trustees: nodes,
    threshold: thresholdOf(nodes),
    ledger: true,
    protocol: { deadlineMs: DEFAULT_RULES.deadlineMs },
    stepsDirectory: null,
    placeOf: (name) => ({ ...places[trusteesUpTo(nodes).indexOf(name)], env: envOf(name) }),
    startCluster: (parameters) =>
      startOfRelease({
        ...parameters,
        // An anchor would be taken for the idle id's transaction.
        ledger: { anchorMs: 86_400_000 },
        programOf: (app) => release.programOf(app),
      }),
  });
}

interface Instruments {
  readonly cluster: Cluster;
  readonly meters: Meters;
  readonly records: Records;
  readonly signal: AbortSignal;
}

type Witnesses = Omit<Instruments, "meters">;

/** Reads the chain until the load is answered, and each of its ids is recorded or aborted. */
export async function drain(witnesses: Witnesses, surge: Surge, load: Promise<void>) {
  const { cluster, records, signal } = witnesses;
  const node = createNodeClient(cluster.nodes[0]);
  const aborted = new Set<string>();
  let isOffering = true;
  void load.catch(() => {}).then(() => (isOffering = false));
  let open: string[] | undefined;
  const isRecorded = (txId: string) =>
    records.seenMs.has(recordKey(cluster.places.clusterId, txId));
  const hasEnded = async () => {
    await records.refresh();
    if (isOffering) return false;
    open = (open ?? [...surge.dueMs.keys()]).filter(
      (txId) => !isRecorded(txId) && !aborted.has(txId),
    );
    // An aborted id is soon among the oldest.
    for (const txId of open) {
      const tx = await node.transaction(txId).catch(() => null);
      if (tx?.status !== "ABORTED_BYZANTINE") break;
      aborted.add(txId);
    }
    return open.length === 0;
  };
  await within(DRAIN_MS, hasEnded, { pollMs: POLL_MS, signal });
  const missing = [...surge.dueMs.keys()].filter((id) => !isRecorded(id) && !aborted.has(id));
  return { timedOut: aborted.size, missing: missing.length };
}

/** Reads the chain for so long. */
export async function follow({ records, signal }: Witnesses, seconds: number): Promise<void> {
  for (const endMs = performance.now() + seconds * 1_000; performance.now() < endMs;) {
    await sleep(POLL_MS, undefined, { signal });
    await records.refresh();
  }
}

async function measureLoaded(instruments: Instruments, { warm, seconds }: WholePlan) {
  const { cluster, meters, records } = instruments;
  const mark = async (): Promise<Mark> => {
    const now = { atMs: performance.now(), ids: records.count, cpuMs: meters.cpuMs(cluster) };
    return { ...now, work: await meters.work(cluster, records.calls) };
  };
  await follow(instruments, warm);
  const from = await mark();
  const endYardstick = sampleYardstick();
  await follow(instruments, seconds);
  const to = await mark();
  return {
    fromMs: from.atMs,
    costs: { ...costsBetween(from, to), "reference time, µs": endYardstick() },
  };
}

/** For each id that was due after the warm-up, the time until its record was read. */
export function waitsOf({ cluster, records }: Witnesses, surge: Surge, fromMs: number): number[] {
  return [...surge.dueMs]
    .filter(([, dueMs]) => dueMs >= fromMs)
    .map(([txId, dueMs]) => {
      const seenMs = records.seenMs.get(recordKey(cluster.places.clusterId, txId));
      return (seenMs ?? Number.POSITIVE_INFINITY) - dueMs;
    });
}
