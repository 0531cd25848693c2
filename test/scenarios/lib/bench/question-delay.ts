import { setTimeout as sleep } from "node:timers/promises";
import { createNodeClient } from "@quorate/api";
import type { LocalNode } from "@quorate/dev/cluster";
import { trusteesUpTo } from "../cluster/cluster.ts";
import { type CostPlan, nameOf, plansOf } from "../cost/metered-cluster.ts";
import { quantile } from "../load/quantile.ts";
import type { ScenarioContext } from "../scenario.ts";
import { type Part, table, thresholdOf } from "./part.ts";
import { delayedPlaces } from "./relay.ts";

/** Each way. It is long enough for a round trip to stand out from the nodes' own work. */
const DELAY_MS = 50;
const WARM_QUESTIONS = 3;
/** The wait for an id's status goes out so long before the values, so that its cost is not measured. */
const ASKING_MS = 200;
const DECIDED = ["THRESHOLD_REACHED", "SUBMITTED", "CONFIRMED"] as const;

export const questionDelay: Part = {
  name: "question-delay",
  question: "How long does a single question take in an idle cluster, beside the last release?",
  minutesMax: 20,
  measure: async (context, options) => {
    const { nodes = 4, rounds = 15 } = options;
    const rows = [];
    for (const plan of await plansOf(context, options)) {
      context.say(nameOf(plan));
      const times = await run(context, plan, nodes, rounds);
      const medianMs = quantile(times, 0.5);
      rows.push({
        cluster: nameOf(plan),
        "minimum, ms": Math.min(...times),
        "median, ms": medianMs,
        "in round trips": medianMs / (2 * DELAY_MS),
      });
    }
    return {
      figures: { questionDelay: { rows } },
      lines: [
        ...table(rows),
        "",
        `All ${nodes} backends give their value at once, for ${rounds} questions in turn. The time ends when the first node knows the decision.`,
        `A round trip to a peer or to etcd takes ${2 * DELAY_MS} ms. The goal is at most one more than release 0.7.0 needs.`,
      ],
    };
  },
};

async function run(
  context: ScenarioContext,
  { order, release }: CostPlan,
  nodes: number,
  rounds: number,
): Promise<number[]> {
  const servers = await context.servers({ etcdMembers: order === "etcd" ? 1 : 0 });
  const places = await delayedPlaces(context, servers, { nodes, delayMs: DELAY_MS });
  const { startCluster } = await release.load("dev/src/cluster/index.ts");
  const cluster = await context.cluster({
    servers,
    trustees: nodes,
    threshold: thresholdOf(nodes),
    stepsDirectory: null,
    placeOf: (name) => places[trusteesUpTo(nodes).indexOf(name)] ?? {},
    startCluster: (parameters) =>
      startCluster({ ...parameters, programOf: (app) => release.programOf(app) }),
  });
  const times: number[] = [];
  for (let i = 0; i < WARM_QUESTIONS + rounds; i++)
    times.push(await timeQuestion(cluster.nodes, `idle-${i}`, context.signal));
  await cluster.stop();
  return times.slice(WARM_QUESTIONS);
}

/** Returns once the result is final, so that the cluster is idle for the next question. */
async function timeQuestion(
  nodes: readonly LocalNode[],
  name: string,
  signal: AbortSignal,
): Promise<number> {
  const clients = nodes.map((node) => createNodeClient(node));
  let startedMs = 0;
  const decide = async (): Promise<number> => {
    const wait = { until: DECIDED, timeoutMs: 60_000, signal };
    const transaction = await clients[0].transaction(`${name}:1`, wait);
    if (!DECIDED.includes(transaction?.status)) throw new Error(`${name} is not decided`);
    return performance.now() - startedMs;
  };
  const ask = async (): Promise<void> => {
    await sleep(ASKING_MS, null, { signal });
    startedMs = performance.now();
    await Promise.all(clients.map((client) => client.ask(name, "7", { signal })));
  };
  const [ms] = await Promise.all([decide(), ask()]);
  return ms;
}
