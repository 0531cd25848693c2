import { join } from "node:path";
import { startLocalServers } from "@quorate/dev/cluster";
import { type BenchOptions, type Part, rounded, table, thresholdOf } from "../bench/part.ts";
import { withChain } from "../cluster/cluster.ts";
import { LIMITED_HEAP, watchPeakMemory } from "../cluster/peak-memory.ts";
import type { ScenarioContext } from "../scenario.ts";
import { startPrunedChain } from "../soak/pruned-chain.ts";
import { BacklogRun, type Start } from "./backlog-run.ts";

const RESULTS = 100_000;
const GOAL_TIMES = 2;
/** Each state of the chain is a copy of all records, so it has few. */
const CHAIN = { blockMs: 1_000, statesMax: 8 };

type Order = "etcd" | "trustees";

export const backlog: Part = {
  name: "backlog",
  question:
    "Does a process start as quickly with 100,000 undelivered results, and is each recorded once when the chain returns?",
  minutesMax: 120,
  measure: async (context, options) => {
    const orders: readonly Order[] = options.order ? [options.order] : ["etcd", "trustees"];
    const runs = [];
    for (const order of orders)
      for (const results of options.ids ?? [RESULTS])
        runs.push(await measureIn(order, results, context, options));
    const starts = runs.flatMap(({ order, results, empty, loaded }) =>
      loaded.map(({ name, ms, cpuMs }, i) => ({
        order,
        results,
        "start of": name,
        "empty, ms": empty[i].ms,
        "backlog, ms": ms,
        times: ms / empty[i].ms,
        "empty, CPU ms": empty[i].cpuMs,
        "backlog, CPU ms": cpuMs,
      })),
    );
    const deliveries = runs.map(({ order, results, deliverySeconds, transactions, peaks }) => ({
      order,
      results,
      "delivery, s": deliverySeconds,
      transactions,
      "largest process, MiB": Math.max(...peaks.map(({ peakMiB }) => peakMiB)),
    }));
    const missed = starts
      .filter(({ times }) => times > GOAL_TIMES)
      .map(
        (row) =>
          `Missed (${row.order}): a ${row["start of"]} takes ${rounded(row.times)} times as long.`,
      );
    return {
      figures: { backlog: { runs, missed } },
      lines: [
        ...table(starts),
        "",
        ...table(deliveries),
        "",
        `The goal is at most ${GOAL_TIMES} times the empty cluster's start: until a node is ready, or a submitter leads.`,
        ...missed,
        "The delivery includes a crash of the sending process. Each process is killed beyond its shipped memory limit.",
      ],
      problems: runs.flatMap(({ order, problems }) => problems.map((text) => `${order}: ${text}`)),
    };
  },
};

async function measureIn(
  order: Order,
  results: number,
  context: ScenarioContext,
  { nodes = order === "etcd" ? 3 : 4, rounds = 3, startsOnly }: BenchOptions,
) {
  const { signal, say } = context;
  const directory = join(context.directory, `servers-${order}-${results}`);
  const etcdMembers = order === "etcd" ? 1 : 0;
  const servers = await startLocalServers({ directory, etcdMembers, signal });
  context.atEnd(() => servers.stop());
  let isHalted = false;
  const anvil = await startPrunedChain(context, CHAIN, () => isHalted);
  const newRun = async (): Promise<BacklogRun> => {
    const cluster = await context.cluster({
      servers: withChain(servers, anvil),
      trustees: nodes,
      threshold: thresholdOf(nodes),
      absent: "all",
      submitters: 0,
      protocol: order === "trustees" ? { version: 2 } : {},
      placeOf: () => ({ env: LIMITED_HEAP }),
      stepsDirectory: null,
    });
    return new BacklogRun(cluster, context);
  };

  say(`${order}: starts of an empty cluster`);
  const unused = await newRun();
  await unused.confirmOne("before");
  const empty: readonly Start[] = await unused.measureStarts(rounds);
  await unused.cluster.stop();

  const run = await newRun();
  const endWatch = watchPeakMemory(run.cluster, { enforce: true });
  say(`${order}: writing ${results} undelivered results`);
  await run.pileUp(results, () => (isHalted = true));
  say(`${order}: starts with that backlog`);
  const loaded = await run.measureStarts(rounds);
  say(`${order}: ${JSON.stringify({ empty, loaded })}`);
  await run.expectRefusal(results);
  let delivery = { deliverySeconds: Number.NaN, transactions: 0 };
  if (!startsOnly) {
    say(`${order}: the chain returns`);
    isHalted = false;
    delivery = await run.deliver(results);
  }
  const peaks = endWatch();
  await run.cluster.stop();
  isHalted = true;
  await servers.stop();
  return { order, results, empty, loaded, ...delivery, peaks, problems: run.problems };
}
