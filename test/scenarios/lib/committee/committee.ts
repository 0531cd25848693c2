import { availableParallelism, freemem } from "node:os";
import { type BenchOptions, type Part, table } from "../bench/part.ts";
import type { ScenarioContext } from "../scenario.ts";
import { faultsOf, missedCriteria, whyInvalid } from "./criteria.ts";
import { type DilatedCluster, startDilated } from "./dilated-cluster.ts";
import { type CommitteeLoad, chooseSlowdown, DESIGN_LOADS, TEN_NODES } from "./loads.ts";
import { type LoadResult, runLoad } from "./run-load.ts";

interface Run extends CommitteeLoad, LoadResult {
  readonly order: "etcd" | "trustees";
  readonly slowdown: number;
  readonly missed: readonly string[];
  readonly invalid: string | null;
}

/** A run stops without a result when the machine has less memory available than this. */
const FREE_BYTES_MIN = 2 ** 30;
const MEMORY_POLL_MS = 250;

export const committee: Part = {
  name: "committee",
  question: "Which of the design's loads would a cluster carry with a machine for each member?",
  minutesMax: 360,
  measure: async (context, options) => {
    const runs: Run[] = [];
    const problems: string[] = [];
    const verdicts: string[] = [];
    const orders = options.order ? [options.order] : (["etcd", "trustees"] as const);
    for (const load of loadsOf(options))
      for (const order of orders) {
        const slowdown = options.slowdown ?? chooseSlowdown(load, availableParallelism());
        context.say(`${titleOf({ ...load, order })}: starting, ${slowdown} times slower`);
        const { profile, window } = options;
        const running = load.nodes - load.byzantine;
        const shape = { ...load, order, running, slowdown, profile, window };
        const dilated = await startDilated(context, shape);
        const result = await withinMemory(play(context, dilated, load)).finally(() =>
          dilated.stop(),
        );
        if (result === null) {
          verdicts.push(
            `${titleOf({ ...load, order })}: stopped at the limit of this machine's memory`,
          );
          continue;
        }
        const judged = { missed: missedCriteria(result), invalid: whyInvalid(result) };
        const run = { ...load, order, slowdown, ...result, ...judged };
        const deaths = dilated.cluster.deaths.map(({ name }) => `${name} died`);
        problems.push(...[...faultsOf(result), ...deaths].map((one) => `${titleOf(run)}: ${one}`));
        context.say(verdictOf(run));
        verdicts.push(verdictOf(run));
        runs.push(run);
      }
    const lines = [...table(runs.map(rowOf)), "", ...verdicts];
    return { figures: { committee: runs }, lines, problems };
  },
};

async function play({ say }: ScenarioContext, dilated: DilatedCluster, load: CommitteeLoad) {
  await dilated.untilReady();
  dilated.govern();
  say(`ready; the load takes at least ${(load.warm + load.seconds) * dilated.slowdown} s`);
  return await runLoad(dilated, load);
}

/** The run's result, or null as soon as the machine's memory is about to run out. */
async function withinMemory(run: Promise<LoadResult>): Promise<LoadResult | null> {
  const full = Promise.withResolvers<null>();
  using _polling = setInterval(() => {
    if (freemem() < FREE_BYTES_MIN) full.resolve(null);
  }, MEMORY_POLL_MS);
  return await Promise.race([run, full.promise]);
}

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
  if (run.measuredSeconds < run.seconds)
    return `${titleOf(run)}: stopped at the limit of this machine's memory, after ${run.measuredSeconds} measured seconds`;
  const verdict = run.missed.length === 0 ? "all criteria met" : `missed: ${run.missed.join("; ")}`;
  return `${titleOf(run)}: ${verdict}${run.invalid === null ? "" : `. INVALID: ${run.invalid}`}`;
}

const rowOf = (run: Run) => ({
  load: run.name,
  mode: modeOf(run.order),
  nodes: run.nodes,
  "ids/s offered": run.rate,
  "on the chain": run.rate * run.carried.chain,
  confirmed: run.rate * run.carried.confirmations,
  "p99 to consensus, ms": run.consensusP99Ms,
  "p99 to a block, ms": run.blockP99Ms,
  unfinished: run.unfinished,
  "slowest abort, ms": Math.max(...run.abortsMs),
  "history's share": run.carried.history ?? Number.NaN,
  "node's thread": run.node.mainThread,
  "submitter's thread": run.submitter.mainThread,
  "other thread": Math.max(run.node.otherThread, run.submitter.otherThread),
  "peak MiB": Math.max(run.node.mib, run.submitter.mib),
  slowdown: run.slowdown,
  machine: run.machineBusy,
});
