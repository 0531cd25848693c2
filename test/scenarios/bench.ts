import { join } from "node:path";
import { Argument, Command, Option } from "commander";
import { printReport, runCommandLine, say, wholeNumberFrom } from "../kit/command-line.ts";
import { age } from "./lib/age/age.ts";
import { backlog } from "./lib/backlog/backlog.ts";
import { catchUp } from "./lib/bench/catch-up.ts";
import { commit } from "./lib/bench/commit.ts";
import { etcdMemory } from "./lib/bench/etcd-memory.ts";
import { feed } from "./lib/bench/feed.ts";
import { growth } from "./lib/bench/growth.ts";
import { idle } from "./lib/bench/idle.ts";
import { lists } from "./lib/bench/lists.ts";
import { manyQuestions } from "./lib/bench/many-questions.ts";
import { newcomer } from "./lib/bench/newcomer.ts";
import { order } from "./lib/bench/order.ts";
import type { BenchOptions, Figures, Part } from "./lib/bench/part.ts";
import { questionDelay } from "./lib/bench/question-delay.ts";
import { questions } from "./lib/bench/questions.ts";
import { rates } from "./lib/bench/rates.ts";
import { saturation } from "./lib/bench/saturation.ts";
import { scaling } from "./lib/bench/scaling.ts";
import { committee } from "./lib/committee/committee.ts";
import { LOADS } from "./lib/committee/loads.ts";
import { idleBridge } from "./lib/cost/idle-bridge.ts";
import { trickle } from "./lib/cost/trickle.ts";
import { waitingQuestions } from "./lib/cost/waiting-questions.ts";
import { inRunDirectory } from "./lib/in-run-directory.ts";
import { payout } from "./lib/lists/payout.ts";
import { measureMachine, measureMemoryRead } from "./lib/machine.ts";
import { oneNode } from "./lib/one-node/one-node.ts";
import { exitCodeOf, type ScenarioResult } from "./lib/report.ts";
import { runScenarios } from "./lib/run-scenarios.ts";
import type { Scenario } from "./lib/scenario.ts";
import { overload } from "./lib/whole/overload.ts";
import { whole } from "./lib/whole/whole.ts";

interface Options extends BenchOptions {
  readonly json?: true;
  readonly dir?: string;
}

const PARTS: readonly Part[] = [
  whole,
  overload,
  commit,
  saturation,
  rates,
  idle,
  trickle,
  idleBridge,
  growth,
  scaling,
  order,
  catchUp,
  newcomer,
  age,
  feed,
  questions,
  questionDelay,
  manyQuestions,
  waitingQuestions,
  lists,
  payout,
  backlog,
  etcdMemory,
  oneNode,
  committee,
];
/** More than a part takes with its defaults. */
const MINUTES_MAX = 10;

async function run(parts: readonly Part[], options: Options): Promise<number> {
  const { verifyCpuMicros, cpus, model, node } = measureMachine();
  const memoryReadNanos = measureMemoryRead();
  const yardstick = `Reference time: one Ed25519 verification takes ${verifyCpuMicros} µs of CPU, one read from memory ${memoryReadNanos} ns.`;
  const lines = [`${model}, ${cpus} cores, Node ${node}`];
  say(yardstick);
  const figures: Figures = {
    whole: null,
    overload: null,
    commitPath: null,
    saturation: null,
    rates: null,
    idle: null,
    trickle: null,
    idleBridge: null,
    start: null,
    growth: null,
    scaling: null,
    order: null,
    catchUp: null,
    newcomer: null,
    age: null,
    feed: null,
    questions: null,
    questionDelay: null,
    manyQuestions: null,
    waitingQuestions: null,
    lists: null,
    payout: null,
    backlog: null,
    etcdMemory: null,
    oneNode: null,
    committee: null,
  };
  const askedSeconds = (options.seconds ?? 0) + (options.warm ?? 0);
  const scenarioOf = (part: Part): Scenario => ({
    name: part.name,
    summary: part.question,
    short: false,
    minutesMax:
      (part.minutesMax ?? MINUTES_MAX) + Math.ceil(((part.rowsMax ?? 6) * askedSeconds) / 60),
    play: async (context) => {
      const answer = await part.measure(context, options);
      Object.assign(figures, answer.figures);
      lines.push("", `${part.name}: ${part.question}`, "", ...answer.lines, yardstick);
      return { problems: answer.problems ?? [], detail: {} };
    },
  });
  return await inRunDirectory(options.dir, async (root, signal) => {
    const results: ScenarioResult[] = [];
    // Each part gets new servers: etcd is slower with the data of the part before.
    for (const [i, part] of parts.entries()) {
      say(`[${i + 1}/${parts.length}] ${part.name}`);
      const scenarios = [{ group: "bench", scenario: scenarioOf(part) }];
      const directory = join(root, part.name);
      results.push(
        ...(await runScenarios({ scenarios, directory, short: false, settings: {}, say, signal })),
      );
    }
    const machine = { verifyMicros: verifyCpuMicros, memoryReadNanos, cpus, model, node };
    printReport(options, { machine, ...figures }, lines);
    return exitCodeOf(results);
  });
}

const names = PARTS.map(({ name }) => name);
const program = new Command("bench")
  .description("Measures speed and cost on this machine, one question a table.")
  .addArgument(
    new Argument(
      "[part...]",
      "what to measure; default all but committee, which takes hours",
    ).choices(names),
  )
  .option(
    "--nodes <n>",
    "size of the cluster (default: 5; rates: 5 and 10; trickle: 10; idle-bridge, questions, question-delay: 4; growth: up to 40; scaling: up to 100; order: 4 and 7; age, etcd-memory: 3; backlog: 3 with etcd, else 4; one-node: 50)",
    wholeNumberFrom(3),
  )
  .option(
    "--rate <r>",
    "transactions a second (default for rates: 20, 50, 100; trickle: 1; growth: 50; scaling: 1; order: 20; whole: as many as it takes; overload: 0.5 to 5 times that; one-node: 400; committee: by the load)",
    wholeNumberFrom(1),
  )
  .option(
    "--seconds <s>",
    "length of one measurement (default: 15 to 30; trickle, idle-bridge: 60; growth: 40 / N; scaling: 10; order: 8; questions: 6; one-node: 4; committee: 10)",
    wholeNumberFrom(1),
  )
  .option(
    "--warm <s>",
    "seconds before it that do not count (default: 15 to 90; order: 8; questions: 4; waiting-questions: 20; one-node: 2; committee: until the first id is confirmed)",
    wholeNumberFrom(0),
  )
  .option(
    "--batch <n>",
    "saturation, order, catch-up: votes in one request, up to 256",
    wholeNumberFrom(1),
    128,
  )
  .option(
    "--in-flight <n>",
    "saturation, order, catch-up: open requests at each node",
    wholeNumberFrom(1),
    4,
  )
  .option(
    "--ids <n,n>",
    "age: numbers of finished ids beside 0 (default: 100000,1000000); feed: outcomes (default: 1000,1000000); many-questions: finished and waiting ones (default: 1000000,20000); waiting-questions: waiting ones (default: 100000); lists: rows (default: 1000,100000,1000000); payout: rows (default: 1000,100000,1000000); backlog: undelivered results (default: 100000)",
    (text) => text.split(",").map((one) => wholeNumberFrom(0)(one)),
  )
  .option("--votes <n>", "newcomer: votes in the log (default: 1000000)", wholeNumberFrom(1))
  .option("--before-upgrade", "age: with the data version of release 0.1.0")
  .addOption(
    new Option(
      "--order <order>",
      "whole, overload, trickle, idle-bridge, scaling, questions, question-delay, waiting-questions, backlog, one-node, committee: only this order",
    ).choices(["etcd", "trustees"]),
  )
  .option(
    "--rounds <n>",
    "whole: runs of each cluster; backlog: starts (default: 3); questions: pairs of loads (default: 2); question-delay: questions (default: 15)",
    wholeNumberFrom(1),
  )
  .addOption(
    new Option(
      "--load <name>",
      "committee: only this load; without it, --nodes or --rate change the smallest load with that many trustees",
    ).choices(LOADS.map(({ name }) => name)),
  )
  .option(
    "--absent <n>",
    "committee: trustees whose node never starts (default: 1)",
    wholeNumberFrom(0),
  )
  .option(
    "--drain <s>",
    "committee: how long to wait for the last ids after the measurement (default: 8)",
    wholeNumberFrom(0),
  )
  .option(
    "--slowdown <factor>",
    "committee, one-node: how many times slower the clocks run; 1 is real time (default: by the load; one-node: 6)",
    wholeNumberFrom(1),
  )
  .option(
    "--window <n>",
    "committee: the setting sender.windowMax (default: the product's)",
    wholeNumberFrom(1),
  )
  .option("--starts-only", "backlog: leave the delivery out, which takes most of the time")
  .option(
    "--alone",
    "whole, trickle, idle-bridge, question-delay: only this checkout; whole also omits delay and bare sender",
  )
  .option(
    "--release <version>",
    "overload, trickle, idle-bridge, committee: only this release, built from git history",
  )
  .option("--plain", "overload: clients do not ask for parking")
  .option("--unpaced", "questions: clients send more questions without waiting for decisions")
  .option("--questions", "overload, committee: clients give values for questions in place of votes")
  .option(
    "--times <n,n>",
    "overload: the loads, as multiples of the capacity (default: 0.5,1,2,3,5)",
    (text) => text.split(",").map((one) => wholeNumberFrom(1)(one)),
  )
  .option(
    "--no-delay",
    "whole: without the cluster whose links are delayed; committee: without delay",
  )
  .option("--profile <dir>", "write a .cpuprofile of one node for each measurement of a cluster")
  .option("--dir <dir>", "keep keys, data and logs in a new folder there")
  .option("--json", "one JSON document on standard output; a part that did not run is null")
  .addHelpText(
    "after",
    `
Parts:
${PARTS.map(({ name, question }) => `  ${name.padEnd(19)}${question}`).join("\n")}

Every trustee votes on every transaction. More than two thirds decide: 4 of 5, 7 of 10. Only whole, overload, trickle, idle-bridge, scaling, age, feed, the four parts on questions, payout, backlog, one-node and committee run a submitter.
"CPU a vote and node" is the CPU time of all nodes / (votes cast x nodes). 100 % is one core.
Compare machines by the reference time: the CPU time of one Ed25519 verification.

Exit code 0: all was measured, however slow. 1: a part broke off, or saw a wrong result. 2: wrong usage.`,
  )
  .action(async (wanted: readonly string[], options: Options) => {
    const parts = PARTS.filter((part) =>
      wanted.length === 0 ? part !== committee : wanted.includes(part.name),
    );
    process.exitCode = await run(parts, options);
  });

await runCommandLine(program);
