import { resolve } from "node:path";
import { createNodeClient } from "@quorate/api";
import type { Cluster } from "../cluster/cluster.ts";
import { metricOf } from "../cluster/metrics.ts";
import { Surge } from "../load/surge.ts";
import { Records } from "../whole/records.ts";
import { within } from "../within.ts";
import { type Part, rounded, table, thresholdOf } from "./part.ts";
import { cpuMsOf, sum } from "./usage.ts";

const GOAL = 0.75;
/** The clients wait while this many of their ids are not on the chain. */
const BACKLOG_MAX = 4_000;
const DRAIN_MS = 120_000;
const POLL_MS = 100;
/**
 * The share of a load's results that its rate counts. The test chain at times leaves a load's last
 * transaction unmined until it is replaced, which takes longer than the whole load.
 */
const COUNTED = 0.9;

type Kind = "votes" | "questions";

interface Load {
  readonly kind: Kind;
  readonly results: number;
  /** The results that the rate counts, and their time. */
  readonly counted: number;
  readonly ms: number;
  readonly cpuMs: number;
}

export const questions: Part = {
  name: "questions",
  question: "Do questions in batches get their results as fast as plain votes?",
  rowsMax: 12,
  measure: async (context, options) => {
    const { nodes = 4, warm = 4, seconds = 6, rounds = 2, unpaced = false } = options;
    const orders = options.order === undefined ? (["etcd", "trustees"] as const) : [options.order];
    const rows = [];
    for (const order of orders) {
      const servers = await context.servers({ etcdMembers: order === "etcd" ? 1 : 0 });
      const size = { trustees: nodes, threshold: thresholdOf(nodes) };
      const placeOf = (name: string) =>
        name === "trustee-1" ? profiled(options.profile, order) : {};
      // A saturated machine can cost the submitter a short lease, and nothing would restart it.
      const settings = { stepsDirectory: null, submitterSettings: { leaseTtlSeconds: 60 } };
      const cluster = await context.cluster({ servers, ...size, ...settings, placeOf });
      const records = new Records(servers.anvil.rpcUrl, cluster.recorder.address);
      const run = async (kind: Kind, time: number): Promise<Load> => {
        const load = await saturate(
          cluster,
          records,
          { kind, seconds: time, unpaced },
          context.signal,
        );
        context.say(`${order}: ${rounded(rateOf([load]))} ${kind} a second`);
        return load;
      };
      // Questions also warm up the code of votes.
      await run("questions", warm);
      const loads: Load[] = [];
      // Every second round runs in reverse, so that a steady drift favours neither kind.
      const kinds: readonly Kind[] = ["votes", "questions"];
      for (let round = 0; round < rounds; round++)
        for (const kind of round % 2 === 0 ? kinds : kinds.toReversed())
          loads.push(await run(kind, seconds));
      await cluster.stop();
      const [votes, asked] = kinds.map((kind) => loads.filter((load) => load.kind === kind));
      rows.push({
        order,
        "votes a second": rateOf(votes),
        "questions a second": rateOf(asked),
        ratio: rateOf(asked) / rateOf(votes),
        "nodes' CPU ms a vote's result": cpuMsPerResultOf(votes),
        "a question's": cpuMsPerResultOf(asked),
      });
    }
    return {
      figures: { questions: { rows } },
      lines: [
        ...table(rows),
        "",
        `The goal is a ratio of at least ${GOAL}. ${nodes} nodes take ${rounds} loads of each kind in turns, each for ${seconds} s.`,
        `A rate counts from the first request until ${100 * COUNTED} % of the results are on the chain. Plain votes use parking.`,
      ],
    };
  },
};

/** Makes a node write a CPU profile of its whole run, if `--profile` names a folder. */
function profiled(folder: string | undefined, order: string) {
  if (folder === undefined) return {};
  const file = `--cpu-prof-name=questions-${order}.cpuprofile --cpu-prof-dir=${JSON.stringify(resolve(folder))}`;
  return { env: { NODE_OPTIONS: `--cpu-prof ${file}` } };
}

const totalOf = (loads: readonly Load[], field: Exclude<keyof Load, "kind">): number =>
  sum(loads.map((load) => load[field]));
const rateOf = (loads: readonly Load[]): number =>
  (1_000 * totalOf(loads, "counted")) / totalOf(loads, "ms");
const cpuMsPerResultOf = (loads: readonly Load[]): number =>
  totalOf(loads, "cpuMs") / totalOf(loads, "results");

/** Offers ids as fast as the cluster takes them, and waits until every node has finished them. */
async function saturate(
  cluster: Cluster,
  records: Records,
  { kind, seconds, unpaced }: { kind: Kind; seconds: number; unpaced: boolean },
  signal: AbortSignal,
): Promise<Load> {
  const cpuMs = (): number => sum(cluster.nodes.map(cpuMsOf));
  const before = { results: records.count, ms: performance.now(), cpuMs: cpuMs() };
  // A node answers a vote when it is recorded, but a question as soon as it is stored. So only a
  // client that waits for the decisions has as few questions under way as it has votes.
  const how = { parks: true, asks: kind === "questions", awaitsDecisions: !unpaced };
  const surge = new Surge(cluster.nodes, signal, { ...how, prefix: `after-${before.results}` });
  const missing = (): number => surge.offered - (records.count - before.results);
  const endMs = before.ms + 1_000 * seconds;
  const progress: Pick<Load, "counted" | "ms">[] = [];
  const isRecorded = async (): Promise<boolean> => {
    await records.refresh();
    progress.push({ counted: records.count - before.results, ms: performance.now() - before.ms });
    return performance.now() > endMs && missing() === 0;
  };
  const [isComplete] = await Promise.all([
    within(1_000 * seconds + DRAIN_MS, isRecorded, { pollMs: POLL_MS, signal }),
    surge.saturate(1_000 * seconds, () => missing() >= BACKLOG_MAX),
  ]);
  if (!isComplete || surge.faults.size > 0)
    throw new Error(`${missing()} ${kind} have no result. ${[...surge.faults].join(", ")}`);
  const isIdle = (): Promise<boolean> => areIdle(cluster, records.count);
  if (!(await within(DRAIN_MS, isIdle, { pollMs: 5 * POLL_MS, signal })))
    throw new Error(`a node does not finish its ${kind}`);
  const most = progress.find(({ counted }) => counted >= COUNTED * surge.offered);
  return { kind, results: surge.offered, ...most, cpuMs: cpuMs() - before.cpuMs };
}

/** The nodes must have confirmed all results too, or the next load would pay for that. */
async function areIdle({ nodes }: Cluster, results: number): Promise<boolean> {
  if ((await metricOf(nodes, "outcome_feed_entries")) < results * nodes.length) return false;
  const all = await Promise.all(nodes.map((node) => createNodeClient(node).status()));
  return all.every((status) => status.openTransactions === 0 && status.questions?.waiting === 0);
}
