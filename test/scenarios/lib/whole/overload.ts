import { join } from "node:path";
import { startLocalServers } from "@quorate/dev/cluster";
import { buildRelease, CURRENT, releaseOf } from "../../../upgrade/lib/releases.ts";
import { type BenchOptions, type Part, rounded, table } from "../bench/part.ts";
import { sum } from "../bench/usage.ts";
import { watchPeakMemory } from "../cluster/peak-memory.ts";
import { quantile } from "../load/quantile.ts";
import { BATCH, Surge } from "../load/surge.ts";
import type { ScenarioContext } from "../scenario.ts";
import { Meters } from "./meters.ts";
import { Records } from "./records.ts";
import { drain, follow, startCluster, waitsOf } from "./whole-run.ts";

/** The offered loads, as multiples of the capacity. */
const TIMES = [0.5, 1, 2, 3, 5];
/** A node stores questions at any rate, so their source holds back while this many lack a result. */
const QUESTIONS_AHEAD_MAX = 6_000;
/** Each load is sent in requests of the closed loop's size, and in small ones, which cost more. */
const REQUEST_SIZES = [BATCH, 10];
const BAR_CHARS = 40;
const RESULTS = "results a second";

export const overload: Part = {
  name: "overload",
  question: "How many results a second reach the contract when more ids are offered than that?",
  rowsMax: 24,
  minutesMax: 60,
  measure: async (context, options) => {
    const orders = options.order === undefined ? (["etcd", "trustees"] as const) : [options.order];
    const runs = [];
    for (const order of orders) runs.push({ order, ...(await run(context, order, options)) });
    return {
      figures: { overload: runs },
      lines: [
        ...runs.flatMap(({ order, rows, peakMiB }) => [
          ...table(rows.map(({ load, ...row }) => ({ [`order: ${order}`]: load, ...row }))),
          "",
          ...plotOf(rows),
          `The largest process took ${rounded(peakMiB)} MiB.`,
          "",
        ]),
        `Clients ${clientsOf(options)}. The deadline is the default.`,
        `A load "by 10" has requests of 10 votes. The closed loop's have ${BATCH}.`,
        "CPU is that of the nodes, the submitter and their servers, until a load's last result.",
      ],
      problems: runs.flatMap(({ problems }) => problems),
    };
  },
};

function clientsOf({ plain, questions }: BenchOptions): string {
  if (questions) return "give values for questions";
  return `${plain ? "are refused" : "ask for parking"}, and obey Retry-After`;
}

function plotOf(rows): string[] {
  const most = Math.max(1, ...rows.map((row) => row[RESULTS]));
  const barOf = (rate: number) => "█".repeat(Math.round((BAR_CHARS * rate) / most));
  return rows.map(
    (row) => `${row.load.padStart(18)} ${barOf(row[RESULTS])} ${rounded(row[RESULTS])}`,
  );
}

/** Measures one cluster's capacity, and then each load. Each starts when the last has ended. */
async function run(context: ScenarioContext, order: "etcd" | "trustees", options: BenchOptions) {
  const { nodes = 5, warm = 15, seconds = 30, rate, times = TIMES, profile } = options;
  const { plain = false, questions = false } = options;
  const { signal } = context;
  const directory = join(context.directory, order);
  const etcdMembers = order === "etcd" ? 1 : 0;
  const servers = await startLocalServers({ directory, etcdMembers, signal });
  context.atEnd(() => servers.stop());
  const release =
    options.release === undefined
      ? CURRENT
      : await buildRelease(releaseOf(options.release), context.say);
  const plan = { order, release, delayMs: 0, nodes, warm, seconds, profile };
  const meters = new Meters(directory);
  const cluster = await startCluster(context, plan, servers, meters, order);
  const endWatch = watchPeakMemory(cluster);
  const records = new Records(servers.anvil.rpcUrl, cluster.recorder.address);
  const surge = new Surge(cluster.nodes, signal, { parks: !plain, asks: questions });
  const instruments = { cluster, records, signal };
  const loadMs = (warm + seconds) * 1_000;
  const problems: string[] = [];
  const mustWait = () => questions && surge.offered - records.count >= QUESTIONS_AHEAD_MAX;
  const totals = () => {
    const cpuMs = meters.cpuMs(cluster);
    const cpuSeconds = sum(Object.values({ ...cpuMs.nodes, ...cpuMs.servers })) / 1_000;
    return { cpuSeconds, results: records.count, votes: surge.offered * nodes, sent: surge.sent };
  };

  async function measure(load: string, offer: () => Promise<void>) {
    const before = totals();
    const offering = offer();
    await follow(instruments, warm);
    const from = { atMs: performance.now(), results: records.count, offered: surge.offered };
    await follow(instruments, seconds);
    const perSecond = (count: number) => (1_000 * count) / (performance.now() - from.atMs);
    const rates = {
      "ids sent a second": perSecond(surge.offered - from.offered),
      [RESULTS]: perSecond(records.count - from.results),
    };
    const { timedOut, missing } = await drain(instruments, surge, offering);
    const after = totals();
    const grown = (total: keyof typeof before): number => after[total] - before[total];
    const costs = {
      "for a second of CPU": grown("results") / grown("cpuSeconds"),
      "times a vote is sent": grown("sent") / grown("votes"),
    };
    const waits = waitsOf(instruments, surge, from.atMs);
    surge.dueMs.clear();
    context.say(`${order}, ${load}: ${rounded(rates[RESULTS])} ${RESULTS}`);
    if (timedOut > 0 && !plain) problems.push(`${order}, ${load}: ${timedOut} ids timed out`);
    if (missing > 0) problems.push(`${order}, ${load}: ${missing} ids have not ended`);
    const ends = { "timed out": timedOut, "ms to a block: p99": quantile(waits, 0.99) };
    return { load, ...rates, ...costs, ...ends };
  }

  const rows = [];
  const saturate = () => surge.saturate(loadMs, mustWait);
  const press = async (load: string, perSecond: number): Promise<void> => {
    for (const batch of REQUEST_SIZES) {
      const offer = () => surge.press(perSecond, loadMs, { batch, mustWait });
      rows.push(await measure(`${load}, by ${batch}`, offer));
    }
  };
  // The first load's CPU would include the compilation of the code.
  await drain(instruments, surge, surge.saturate(warm * 1_000, mustWait));
  if (rate === undefined) {
    rows.push(await measure("closed loop", saturate));
    for (const one of times) await press(`${one} times`, one * rows[0][RESULTS]);
    // The machine's speed drifts, and the stores have grown since the first measurement.
    rows.push(await measure("closed loop, again", saturate));
  } else await press(`${rate} a second`, rate);
  const peakMiB = Math.max(...endWatch().map((app) => app.peakMiB));
  for (const app of cluster.deaths) problems.push(`${app.name} died: ${await app.logTail()}`);
  await cluster.stop();
  await servers.stop();
  return { rows, peakMiB, problems };
}
