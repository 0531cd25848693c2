import { setTimeout as sleep } from "node:timers/promises";
import { createNodeClient } from "@quorate/api";
import type { LocalNode } from "@quorate/dev/cluster";
import { type BenchOptions, type Part, table } from "../bench/part.ts";
import { LIMITED_HEAP, watchPeakMemory } from "../cluster/peak-memory.ts";
import type { ScenarioContext } from "../scenario.ts";
import { within } from "../within.ts";
import { type CostPlan, plansOf, startMeteredCluster } from "./metered-cluster.ts";
import { measureWork } from "./trickle.ts";

const GOAL_MIB = 450;
const BATCH = 1_000;
const SHARE_MS = 300_000;
const HASH = 2n ** 256n - 1n;

export const waitingQuestions: Part = {
  name: "waiting-questions",
  question: "What do many waiting questions cost an idle cluster?",
  rowsMax: 4,
  minutesMax: 25,
  measure: async (context, options) => {
    const { ids: [count = 100_000] = [] } = options;
    const runs = [];
    for (const plan of await plansOf(context, { ...options, alone: true }))
      runs.push({ order: plan.order, ...(await run(context, plan, count, options)) });
    const rows = Object.keys(runs[0].none).map((label) => ({
      "an idle node's second": label,
      ...Object.fromEntries(
        runs.flatMap(({ order, none, many }) => [
          [`${order}, none`, none[label]],
          [`${order}, ${count}`, many[label]],
        ]),
      ),
    }));
    return {
      figures: { waitingQuestions: { count, runs } },
      lines: [
        ...table(rows),
        "",
        "Two of four backends have given the same hashes. Figures are means of the nodes, which have the heap of a deployment.",
        `The goals are unchanged traffic, and a peak under ${GOAL_MIB} MiB.`,
      ],
      problems: runs.flatMap(({ problems }) => problems),
    };
  },
};

async function run(context: ScenarioContext, plan: CostPlan, count: number, options: BenchOptions) {
  const { warm = 20, seconds = 30 } = options;
  const { signal, say } = context;
  const metered = await startMeteredCluster(context, plan, {
    nodes: 4,
    valueBits: 256,
    nodeOptions: LIMITED_HEAP.NODE_OPTIONS,
  });
  const { nodes } = metered.cluster;
  const measureIdle = async () => {
    say(`${plan.order}: idle for ${warm + seconds} s`);
    await sleep(warm * 1_000, null, { signal });
    const work = await measureWork(metered, seconds, signal);
    const peaks = watchPeakMemory({ nodes, submitters: [] })().map(({ peakMiB }) => peakMiB);
    return { ...work, "the largest node's peak MiB": Math.max(...peaks) };
  };

  const none = await measureIdle();
  say(`${plan.order}: giving ${count} values`);
  await Promise.all(nodes.slice(0, 2).map((node) => give(node, count, signal)));
  for (const node of nodes.slice(2)) {
    const hasAll = async () => (await createNodeClient(node).pending({ limit: 1 })).total === count;
    if (!(await within(SHARE_MS, hasAll, { pollMs: 2_000, signal })))
      throw new Error(`${node.name} does not list all questions as pending`);
  }
  return { none, many: await measureIdle(), problems: await metered.stop() };
}

async function give(node: LocalNode, count: number, signal: AbortSignal): Promise<void> {
  const client = createNodeClient(node);
  for (let first = 0; first < count; first += BATCH) {
    const values = Array.from({ length: Math.min(BATCH, count - first) }, (_, i) => ({
      name: `order-${String(first + i).padStart(15, "0")}`,
      value: String(HASH - BigInt(first + i)),
    }));
    const options = { signal, retryMs: SHARE_MS };
    await Promise.all(values.map(({ name, value }) => client.give(name, value, options)));
  }
}
