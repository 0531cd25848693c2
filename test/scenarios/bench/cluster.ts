import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import type { LocalNode } from "@quorate/localcluster";
import { platform } from "../lib/bench/figures.ts";
import type { Cluster } from "../lib/cluster/cluster.ts";
import { metricOf } from "../lib/cluster/metrics.ts";
import { Progress } from "../lib/load/progress.ts";
import { quantile } from "../lib/load/quantile.ts";
import type { Scenario, ScenarioContext } from "../lib/scenario.ts";
import { within } from "../lib/within.ts";

/** Transactions in one request; each goes to all five nodes at once. */
const SATURATION_BATCH = 64;
const SATURATION_REQUESTS = 6;
const LATE_MS = 30_000;

export const scenario: Scenario = {
  name: "cluster",
  summary:
    "transactions that five nodes with real gossip decide a second, at their utmost and at half of it, with many votes a signature and with one",
  short: false,
  play: async (context) => {
    const batched = await measure(context, {});
    const single = await measure(context, { publisher: { frameVotesMax: 1 } });
    return { problems: [], detail: { batched, single, ...(await platform()) } };
  },
};

/** No submitter, for the decision is what is measured. */
async function measure(context: ScenarioContext, nodeSettings: object): Promise<object> {
  const seconds = context.short ? 4 : 10;
  await context.servers({ etcdMembers: 1 });
  const cluster = await context.cluster({
    threshold: 4,
    submitters: 0,
    protocol: { deadlineMs: 600_000 },
    nodeSettings: { log: { level: "error" }, ...nodeSettings },
    stepsDirectory: null,
  });
  const progress = await Progress.follow(cluster.places);
  const decided = (prefix: string): number =>
    [...progress.courses].filter(([txId, course]) => txId.startsWith(prefix) && course.decided)
      .length;
  // Warm up: connections, compiled code, meshes.
  await saturate(cluster, "warm", 1);
  const before = await totals(cluster);
  const saturation = await saturate(cluster, "full", seconds);
  const after = await totals(cluster);
  const full = decided("full-") / saturation.seconds;
  context.say(`saturation: ${full.toFixed(0)} decided transactions a second`);
  const load = context.load(cluster, { rate: full / 2, prefix: "half" });
  const offeredMs = performance.now();
  load.start();
  await sleep(1_000 * seconds);
  load.endOffers();
  // What is slow belongs to the latencies too.
  const isOver = (): boolean =>
    load.offered.every(({ txId }) => progress.courses.get(txId)?.decided !== undefined);
  await within(LATE_MS, isOver, { pollMs: 20 });
  const halfSeconds = (performance.now() - offeredMs) / 1_000;
  await load.stop();
  const latencies = load.offered.flatMap(({ txId, intendedMs }) => {
    const at = progress.courses.get(txId)?.decided;
    return at === undefined ? [] : [at - intendedMs];
  });
  await progress.stop();
  await cluster.stop();
  const votes = saturation.transactions * cluster.nodes.length;
  const perVote = (name: keyof typeof after): number => (after[name] - before[name]) / votes;
  return {
    saturationDecidedPerSecond: full,
    halfLoadDecidedPerSecond: latencies.length / halfSeconds,
    // From when a transaction's votes were due to the decision as an etcd watcher sees it.
    halfLoadP50Ms: quantile(latencies, 0.5),
    halfLoadP99Ms: quantile(latencies, 0.99),
    gossipMessagesPerVote: perVote("published"),
    signaturesPerVote: perVote("frames"),
    cpuMsPerVote: perVote("cpuMs"),
    votes,
    undecided: load.offered.length - latencies.length,
  };
}

/** Closed loop: as many requests in flight as keep every node busy. */
async function saturate(cluster: Cluster, prefix: string, seconds: number) {
  const startedMs = performance.now();
  const endMs = startedMs + seconds * 1_000;
  let next = 0;
  const worker = async (): Promise<void> => {
    while (performance.now() < endMs) {
      const one = () => ({ txId: `${prefix}-${next++}`, value: "7" });
      const votes = Array.from({ length: SATURATION_BATCH }, one);
      await Promise.all(cluster.nodes.map((node) => cast(node, JSON.stringify({ votes }))));
    }
  };
  await Promise.all(Array.from({ length: SATURATION_REQUESTS }, worker));
  return { transactions: next, seconds: (performance.now() - startedMs) / 1_000 };
}

async function cast(node: LocalNode, body: string): Promise<void> {
  const headers = { "content-type": "application/json", authorization: `Bearer ${node.token}` };
  const response = await fetch(`${node.url}/v1/votes/batch`, { method: "POST", headers, body });
  const answer = (await response.json()) as { results?: { httpStatus: number }[] };
  // 202: taken, and not recorded yet; whether it is decided is what the watcher counts.
  const bad = answer.results?.find(({ httpStatus }) => httpStatus !== 200 && httpStatus !== 202);
  if (!response.ok || bad !== undefined)
    throw new Error(`${node.name} refused a vote: ${JSON.stringify(bad ?? answer)}`);
}

async function totals({ nodes }: Cluster) {
  return {
    cpuMs: nodes.reduce((sum, { pid }) => sum + cpuMsOf(pid), 0),
    published: await metricOf(nodes, "gossipsub_messages_total", { direction: "out" }),
    frames: await metricOf(nodes, "vote_frames_published_total"),
  };
}

/** User and system time of a process, in ms; Linux counts them in hundredths of a second. NaN elsewhere. */
function cpuMsOf(pid: number | null): number {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    return (Number(fields[11]) + Number(fields[12])) * 10;
  } catch {
    return Number.NaN;
  }
}
