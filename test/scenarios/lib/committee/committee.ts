import { availableParallelism, freemem } from "node:os";
import { buildCurrent, buildRelease, releaseOf } from "../../../upgrade/lib/releases.ts";
import { type BenchOptions, type Part, table, thresholdOf } from "../bench/part.ts";
import type { ScenarioContext } from "../scenario.ts";
import { faultsOf, missedCriteria, whyInvalid } from "./criteria.ts";
import { type DilatedCluster, startDilated } from "./dilated-cluster.ts";
import { type CommitteeLoad, chooseSlowdown, LOADS, type Order, runningOf } from "./loads.ts";
import { type LoadResult, runLoad } from "./run-load.ts";

interface Run extends CommitteeLoad, LoadResult {
  readonly release: string;
  readonly slowdown: number;
  /** Set if all nodes but the first had a smaller semi-space than the deployed one. */
  readonly othersSemiSpaceMiB: number | undefined;
  readonly missed: readonly string[];
  readonly invalid: string | null;
}

/** A run stops without a result when the machine has less memory available than this. */
const FREE_BYTES_MIN = 2 ** 30;
const MEMORY_POLL_MS = 250;
/** What a busy node takes from the machine, without the pages that all nodes share. */
const NODE_BYTES = 300 * 2 ** 20;
/** It saves a node at least 32 MiB, and costs it a little more CPU. */
const SMALL_SEMI_SPACE_MIB = 16;

export const committee: Part = {
  name: "committee",
  question: "Which loads would a cluster carry with a machine for each member?",
  minutesMax: 360,
  measure: async (context, options) => {
    const runs: Run[] = [];
    const problems: string[] = [];
    const verdicts: string[] = [];
    const loads = loadsOf(options);
    const release =
      options.release === undefined
        ? await buildCurrent()
        : await buildRelease(releaseOf(options.release), context.say);
    for (const load of loads) {
      const say = (text: string): void => context.say(`${titleOf(load)}: ${text}`);
      const { profile, window, slowdown = chooseSlowdown(load, availableParallelism()) } = options;
      const running = runningOf(load);
      const fits = running * NODE_BYTES < freemem();
      const emulation = { slowdown, othersSemiSpaceMiB: fits ? undefined : SMALL_SEMI_SPACE_MIB };
      say(`starting, ${slowdown} times slower`);
      const shape = { ...load, ...emulation, release, running, profile, window };
      const dilated = await startDilated(context, shape);
      const result = await withinMemory(play(dilated, load, say)).finally(() => dilated.stop());
      if (result === null) {
        verdicts.push(`${titleOf(load)}: stopped at the limit of this machine's memory`);
        continue;
      }
      const judged = { missed: missedCriteria(result), invalid: whyInvalid(result) };
      const run = { ...load, release: release.version, ...emulation, ...result, ...judged };
      const deaths = dilated.cluster.deaths.map(({ name }) => `${name} died`);
      problems.push(...[...faultsOf(result), ...deaths].map((one) => `${titleOf(run)}: ${one}`));
      // A later run may take half an hour, or fail.
      context.say([verdictOf(run), ...table([rowOf(run)])].join("\n"));
      verdicts.push(verdictOf(run));
      runs.push(run);
    }
    const conditions = `Release ${release.version}, with the heap of the deployed memory limit. Values are hashes.`;
    const lines = [...table(runs.map(rowOf)), "", ...verdicts, conditions];
    return { figures: { committee: runs }, lines, problems };
  },
};

async function play(dilated: DilatedCluster, load: CommitteeLoad, say: ScenarioContext["say"]) {
  await dilated.untilReady();
  dilated.govern();
  say(`ready; after the warm-up, the measurement takes ${load.seconds * dilated.slowdown} s`);
  return await runLoad(dilated, load, say);
}

/** The run's result, or null as soon as the machine's memory is about to run out. */
async function withinMemory(run: Promise<LoadResult>): Promise<LoadResult | null> {
  const full = Promise.withResolvers<null>();
  using _polling = setInterval(() => {
    if (freemem() < FREE_BYTES_MIN) full.resolve(null);
  }, MEMORY_POLL_MS);
  return await Promise.race([run, full.promise]);
}

/** The loads that the options choose, in each ordering mode, with the figures that they replace. */
function loadsOf(options: BenchOptions): readonly CommitteeLoad[] {
  const { nodes, rate, absent, warm, seconds, drain, questions = false } = options;
  const orders: readonly Order[] = options.order ? [options.order] : ["etcd", "trustees"];
  const delayMs = options.delay === false ? 0 : undefined;
  const given = Object.entries({ nodes, rate, absent, delayMs, warm, seconds, drain });
  const replaced = Object.fromEntries(given.filter(([, figure]) => figure !== undefined));
  const loads = chosenBy(options).flatMap(({ rates, ...load }) =>
    orders.map((order) => ({ ...load, order, questions, rate: rates[order], ...replaced })),
  );
  for (const load of loads)
    if (runningOf(load) < thresholdOf(load.nodes))
      throw new Error(
        `${titleOf(load)}: too few nodes would run. Lower --absent, or raise --nodes`,
      );
  return loads;
}

function chosenBy({ load, nodes, rate }: BenchOptions): readonly (typeof LOADS)[number][] {
  if (load !== undefined) return LOADS.filter(({ name }) => name === load);
  if (nodes === undefined && rate === undefined) return LOADS;
  const fitting = LOADS.find((one) => one.nodes >= (nodes ?? 0));
  if (fitting === undefined) throw new Error(`no cluster has ${nodes} trustees. Lower --nodes`);
  return [fitting];
}

const modeOf = (order: Order): string => (order === "etcd" ? "etcd" : "BFT");

const kindOf = ({ byzantine, questions }: CommitteeLoad): string =>
  `${questions ? "questions" : "votes"}${byzantine > 0 ? `, ${byzantine} Byzantine` : ""}`;

const titleOf = (load: CommitteeLoad): string =>
  `${load.nodes} trustees, ${kindOf(load)}, ${modeOf(load.order)} mode`;

function verdictOf(run: Run): string {
  if (run.measuredSeconds < run.seconds)
    return `${titleOf(run)}: stopped at the limit of this machine's memory, after ${run.measuredSeconds} measured seconds`;
  const verdict = run.missed.length === 0 ? "all criteria met" : `missed: ${run.missed.join("; ")}`;
  const sentences = [`${titleOf(run)}: ${verdict}`];
  if (run.othersSemiSpaceMiB !== undefined)
    sentences.push(
      `To fit into this machine, all nodes but the first had a semi-space of at most ${run.othersSemiSpaceMiB} MiB`,
    );
  if (run.invalid !== null) sentences.push(`INVALID: ${run.invalid}`);
  return sentences.join(". ");
}

function rowOf(run: Run) {
  const { submitter: submitterMiB = Number.NaN, ...nodesMiB } = run.peaksMiB;
  const peaks = Object.values(nodesMiB);
  return {
    load: kindOf(run),
    mode: modeOf(run.order),
    trustees: run.nodes,
    absent: run.absent,
    "delay, ms": run.delayMs,
    "ids/s offered": run.rate,
    "on the chain": run.rate * run.carried.chain,
    confirmed: run.rate * run.carried.confirmations,
    "p99 to consensus, ms": run.consensusP99Ms,
    "p99 to a block, ms": run.blockP99Ms,
    refusals: run.refusals,
    unfinished: run.unfinished,
    "slowest abort, ms": Math.max(...run.abortsMs),
    "history's share": run.carried.history ?? Number.NaN,
    "node's thread": run.node.mainThread,
    "submitter's thread": run.submitter.mainThread,
    "other thread": Math.max(run.node.otherThread, run.submitter.otherThread),
    "nodes' peak MiB": `${Math.min(...peaks)} to ${Math.max(...peaks)}`,
    "submitter's": submitterMiB,
    "etcd's cores": run.etcd?.cores ?? Number.NaN,
    "MB/s from etcd": (run.etcd?.sentBytes ?? Number.NaN) / 1e6,
    "to etcd": (run.etcd?.receivedBytes ?? Number.NaN) / 1e6,
    slowdown: run.slowdown,
    machine: run.machineBusy,
  };
}
