import { availableParallelism } from "node:os";
import { type BenchOptions, type Part, table } from "../bench/part.ts";
import { faultsOf, missedCriteria, whyInvalid } from "./criteria.ts";
import { startDilated } from "./dilated-cluster.ts";
import { type CommitteeLoad, chooseSlowdown, DESIGN_LOADS, TEN_NODES } from "./loads.ts";
import { type LoadResult, runLoad } from "./run-load.ts";

interface Run extends CommitteeLoad, LoadResult {
  readonly order: "etcd" | "trustees";
  readonly slowdown: number;
  readonly missed: readonly string[];
  readonly invalid: string | null;
}

export const committee: Part = {
  name: "committee",
  question: "Which of the design's loads would a cluster carry with a machine for each member?",
  minutesMax: 360,
  measure: async (context, options) => {
    const runs: Run[] = [];
    const problems: string[] = [];
    const orders = options.order ? [options.order] : (["etcd", "trustees"] as const);
    for (const load of loadsOf(options))
      for (const order of orders) {
        const slowdown = options.slowdown ?? chooseSlowdown(load, availableParallelism());
        context.say(`${titleOf({ ...load, order })}: starting, ${slowdown} times slower`);
        const { profile } = options;
        const running = load.nodes - load.byzantine;
        const dilated = await startDilated(context, { ...load, order, running, slowdown, profile });
        await dilated.untilReady();
        dilated.govern();
        context.say(`ready; the load takes at least ${(load.warm + load.seconds) * slowdown} s`);
        const result = await runLoad(dilated, load).finally(() => dilated.stop());
        const judged = { missed: missedCriteria(result), invalid: whyInvalid(result) };
        const run = { ...load, order, slowdown, ...result, ...judged };
        const deaths = dilated.cluster.deaths.map(({ name }) => `${name} died`);
        problems.push(...[...faultsOf(result), ...deaths].map((one) => `${titleOf(run)}: ${one}`));
        context.say(verdictOf(run));
        runs.push(run);
      }
    const lines = [...table(runs.map(rowOf)), "", ...runs.map(verdictOf)];
    return { figures: { committee: runs }, lines, problems };
  },
};

function loadsOf({ nodes, rate, load, warm, seconds }: BenchOptions): readonly CommitteeLoad[] {
  const isOwn = load === undefined && (nodes !== undefined || rate !== undefined);
  const loads = isOwn
    ? [{ name: "custom", ...TEN_NODES }]
    : DESIGN_LOADS.filter(({ name }) => load === undefined || name === load);
  const given = Object.entries({ nodes, rate, warm, seconds }).filter(([, n]) => n !== undefined);
  return loads.map((one) => ({ ...one, ...Object.fromEntries(given) }));
}

const modeOf = (order: Run["order"]): string => (order === "etcd" ? "etcd" : "BFT");

const titleOf = ({ name, order }: Pick<Run, "name" | "order">): string =>
  `${name}, ${modeOf(order)} mode`;

function verdictOf(run: Run): string {
  const verdict = run.missed.length === 0 ? "all criteria met" : `missed: ${run.missed.join("; ")}`;
  return `${titleOf(run)}: ${verdict}${run.invalid === null ? "" : `. INVALID: ${run.invalid}`}`;
}

const rowOf = (run: Run) => ({
  load: run.name,
  mode: modeOf(run.order),
  nodes: run.nodes,
  "ids/s offered": run.rate,
  "on the chain": run.onChainPerSecond,
  "p99 to consensus, ms": run.consensusP99Ms,
  "p99 to a block, ms": run.blockP99Ms,
  unfinished: run.unfinished,
  "slowest abort, ms": Math.max(...run.abortsMs),
  "history's lag": run.historyLag,
  "node's thread": run.node.mainThread,
  "submitter's thread": run.submitter.mainThread,
  "other thread": Math.max(run.node.otherThread, run.submitter.otherThread),
  MiB: Math.max(run.node.mib, run.submitter.mib),
  slowdown: run.slowdown,
  machine: run.machineBusy,
});
