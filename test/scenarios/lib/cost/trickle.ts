import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import type { LocalNode } from "@quorate/dev/cluster";
import { type BenchOptions, type Part, table } from "../bench/part.ts";
import { cpuMsOf, residentMiBOf, sum } from "../bench/usage.ts";
import { metricOf } from "../cluster/metrics.ts";
import type { ScenarioContext } from "../scenario.ts";
import type { Totals } from "../whole/meters.ts";
import { Records } from "../whole/records.ts";
import { within } from "../within.ts";
import {
  BLOCK_SECONDS,
  type CostPlan,
  type MeteredCluster,
  nameOf,
  plansOf,
  startMeteredCluster,
} from "./metered-cluster.ts";

/** After the last record: finality, the log's confirmations, and the time until a node is idle. */
const SETTLE_MS = 90_000;
const DRAIN_MS = 120_000;
const MESSAGES = "peer messages sent";

export const trickle: Part = {
  name: "trickle",
  question: "What does each node do under a trickle of single votes, and without any?",
  rowsMax: 8,
  minutesMax: 25,
  measure: async (context, options) => {
    const { nodes = 10, rate = 1 } = options;
    const runs = [];
    for (const plan of await plansOf(context, options))
      runs.push({ name: nameOf(plan), ...(await run(context, plan, { ...options, nodes, rate })) });
    const tableOf = (load: "trickle" | "idle", heading: string): string[] =>
      table(
        Object.keys(runs[0][load]).map((label) => ({
          [heading]: label,
          ...Object.fromEntries(runs.map((one) => [one.name, one[load][label]])),
        })),
      );
    return {
      figures: { trickle: { nodes, rate, runs } },
      lines: [
        ...tableOf("trickle", `a node's second at ${rate} ids/s`),
        "",
        ...tableOf("idle", "an idle node's second"),
        "",
        `Figures are means of ${nodes} nodes with the ledger, default poll settings, three endpoints and blocks of ${BLOCK_SECONDS.destination} s.`,
        "Bytes are TCP payload. Syncs that SQLite makes itself are not counted.",
      ],
      problems: runs.flatMap(({ name, problems }) => problems.map((text) => `${name}: ${text}`)),
    };
  },
};

async function run(context: ScenarioContext, plan: CostPlan, options: BenchOptions) {
  const { nodes, rate, warm = 15, seconds = 60 } = options;
  const { signal } = context;
  const metered = await startMeteredCluster(context, plan, { nodes, valueBits: 64 });
  const { cluster } = metered;

  context.say(`${nameOf(plan)}: ${rate} ids a second for ${warm + seconds} s`);
  const load = context.load(cluster, { rate });
  load.start();
  await sleep(warm * 1_000, null, { signal });
  const trickle = await measureWork(metered, seconds, signal);
  load.endOffers();
  const records = new Records(cluster.places.rpcUrl, cluster.recorder.address);
  const hasAll = async () => (await records.refresh()) >= load.offered.length;
  await within(DRAIN_MS, hasAll, { pollMs: 1_000, signal });
  await load.stop();

  context.say(`${nameOf(plan)}: idle for ${SETTLE_MS / 1_000 + seconds} s`);
  await sleep(SETTLE_MS, null, { signal });
  const idle = await measureWork(metered, seconds, signal);

  const problems = await metered.stop();
  const missing = load.offered.length - records.count;
  if (missing > 0) problems.push(`${missing} results are not on the chain`);
  if (trickle[MESSAGES] === 0) problems.push("preload-counts.mjs has found no libp2p stream");
  return { trickle, idle, problems };
}

/** The mean node's work in a second, and its memory at the end. */
export async function measureWork(metered: MeteredCluster, seconds: number, signal: AbortSignal) {
  const { nodes } = metered.cluster;
  const mark = () => Promise.all(nodes.map((node) => totalsOf(metered, node)));
  const submitterCalls = (): number =>
    metered.rpc.calls.filter(({ process }) => process.startsWith("submitter")).length;
  const before = await mark();
  const submitterBefore = submitterCalls();
  const startedMs = performance.now();
  await sleep(seconds * 1_000, null, { signal });
  const after = await mark();
  const nodeSeconds = (nodes.length * (performance.now() - startedMs)) / 1_000;
  const figures: Totals = {};
  for (const label of Object.keys(after[0]))
    figures[label] = sum(after.map((totals, i) => totals[label] - before[i][label])) / nodeSeconds;
  figures["the submitter's RPC calls"] =
    ((submitterCalls() - submitterBefore) * nodes.length) / nodeSeconds;
  figures["resident MiB"] = sum(nodes.map(residentMiBOf)) / nodes.length;
  return figures;
}

async function totalsOf({ cluster, rpc, countsFileOf }: MeteredCluster, node: LocalNode) {
  const { messages, syncs, ports } = JSON.parse(readFileSync(countsFileOf(node.name), "utf8"));
  const bytesOf = (wanted: readonly string[], direction: "received" | "sent"): number =>
    sum(wanted.map((port) => ports[port]?.[direction] ?? 0));
  const peers = cluster.nodes.map(({ address }) => /\/tcp\/(\d+)/.exec(address)[1]);
  const etcd = cluster.servers.order === "etcd" ? cluster.places.etcd : [];
  const serverUrls = [...etcd, ...cluster.submitters.map(({ url }) => url)];
  const servers = serverUrls.map((url) => new URL(url).port);
  return {
    "CPU, ms": cpuMsOf(node),
    [MESSAGES]: messages,
    "peer bytes received": bytesOf(peers, "received"),
    "peer bytes sent": bytesOf(peers, "sent"),
    "bytes from etcd and submitter": bytesOf(servers, "received"),
    "bytes to etcd and submitter": bytesOf(servers, "sent"),
    syncs,
    "RPC calls": rpc.calls.filter(({ process }) => process === node.name).length,
    "blocks of the log": await metricOf(node, "log_height"),
  };
}
