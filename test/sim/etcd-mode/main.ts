import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Command, Option } from "commander";
import { printReport, runCommandLine, say, wholeNumberFrom } from "../../kit/command-line.ts";
import { runAll } from "../../kit/threads.ts";
import type { Finding } from "./lib/laws/law.ts";
import { findMutant, MUTANTS } from "./lib/mutants.ts";
import type { Plan } from "./lib/plan.ts";
import { planOf } from "./lib/retirement.ts";
import { parsePlanFile, planFileText } from "./lib/plan-file.ts";
import { type FailedSeed, reportText, sumUp } from "./lib/report.ts";
import { runPlan } from "./lib/run-seed.ts";
import type { HuntAnswer, SeedAnswer, Task } from "./lib/tasks.ts";

interface Options {
  readonly seeds: number;
  readonly firstSeed: number;
  readonly seed?: number;
  readonly replay?: string;
  readonly mutant?: string;
  readonly mutants?: true;
  readonly threads?: number;
  readonly trace?: true;
  readonly json?: true;
}

const ROOT = join(import.meta.dirname, "../../..");
/** The first seed and each so-many-th after it are run twice and their traces are compared. */
const TWICE_EACH = 50;
/** Failing seeds that are cut down: each costs some dozen runs. */
const SHRUNK_MAX = 3;
/** A seed takes a second, and is cut down in some dozens. One that outlasts the patience never ends. */
const WORKERS = { script: new URL("./lib/worker.ts", import.meta.url), patienceMs: 180_000 };

const lineOf = ({ law, text, atMs }: Finding): string => `${law}: ${text} (at ${atMs} ms)`;

/** One plan, in this process. */
async function runOne(plan: Plan, mutant: string | null, options: Options): Promise<boolean> {
  const result = await runPlan(plan, {
    mutant: mutant === null ? null : findMutant(mutant),
    onLine: options.trace ? (options.json ? say : console.log) : null,
  });
  const { findings, digest, lines, virtualMs, transactions } = result;
  printReport(options, result, [
    `seed ${plan.seed}: ${plan.trustees} trustees, threshold ${plan.threshold}, ${plan.policy}, ${plan.submitters} submitters, ${plan.faults.length} faults, Byzantine: ${plan.byzantine.map(({ kind }) => kind).join(", ") || "none"}`,
    `${lines} lines of trace, sha256 ${digest}`,
    `${Math.round(virtualMs / 1_000)} virtual seconds, ${transactions.confirmed} confirmed, ${transactions.aborted} aborted`,
    ...findings.map((finding) => `VIOLATION ${lineOf(finding)}`),
  ]);
  return findings.length === 0;
}

async function runMany(options: Options): Promise<boolean> {
  const { firstSeed, seeds, mutant = null } = options;
  const startedMs = performance.now();
  const tasks = Array.from({ length: seeds }, (_, i): Task => {
    return { kind: "seed", seed: firstSeed + i, twice: i % TWICE_EACH === 0, mutant };
  });
  const answers: SeedAnswer[] = [];
  const failed: FailedSeed[] = [];
  await runAll<Task, SeedAnswer>({ ...WORKERS, ...options }, tasks, (answer, { seed }) => {
    if (answer instanceof Error) return void failed.push({ seed, findings: [answer.message] });
    if (answer.findings[0]) say(`seed ${seed}: ${lineOf(answer.findings[0])}`);
    if (answers.push(answer) % 100 === 0) say(`${answers.length} of ${seeds} seeds`);
  });
  const broken = answers.filter((a) => a.findings.length > 0).sort((a, b) => a.seed - b.seed);
  for (const [i, answer] of broken.entries()) {
    const cut = i < SHRUNK_MAX ? await cutDown(answer, mutant) : {};
    failed.push({ seed: answer.seed, findings: answer.findings.map(lineOf), ...cut });
  }
  const seconds = (performance.now() - startedMs) / 1_000;
  const report = sumUp({ firstSeed, seeds, mutant }, answers, failed, seconds);
  printReport(options, report, [reportText(report)]);
  return report.ok;
}

/** Leaves out of a failing seed what it does not need, and writes the rest to a file. */
async function cutDown({ seed, findings }: SeedAnswer, mutant: string | null) {
  say(`cutting seed ${seed} down`);
  let written: Partial<FailedSeed> = {};
  const task: Task = { kind: "shrink", seed, law: findings[0]!.law, mutant };
  await runAll<Task, Plan>(WORKERS, [task], (plan) => {
    if (plan instanceof Error) return;
    const file = `.cache/sim/seed-${seed}${mutant === null ? "" : `-${mutant}`}.json`;
    const text = planFileText({ version: 1, mutant, findings: findings.map(lineOf), plan });
    mkdirSync(join(ROOT, ".cache/sim"), { recursive: true });
    writeFileSync(join(ROOT, file), text);
    written = { file, faultsNeeded: plan.faults.length };
  });
  return written;
}

async function runMutants(options: Options): Promise<boolean> {
  const { firstSeed, seeds } = options;
  const names = options.mutant === undefined ? Object.keys(MUTANTS) : [options.mutant];
  const tasks = names.map((mutant): Task => ({ kind: "hunt", mutant, seed: firstSeed, seeds }));
  const answers = new Map<string | null, HuntAnswer | Error>();
  const mutantLine = (name: string): string => {
    const answer = answers.get(name);
    let text = "NOT FOUND";
    if (answer instanceof Error) text = `NOT TRIED  ${answer.message}`;
    else if (answer) text = `seed ${String(answer.seed).padStart(4)}  ${lineOf(answer.finding)}`;
    return `${name.padEnd(36)} ${text.split("\n")[0]}`;
  };
  await runAll<Task, HuntAnswer>({ ...WORKERS, ...options }, tasks, (answer, { mutant }) => {
    answers.set(mutant, answer);
    say(mutantLine(mutant ?? ""));
  });
  const mutants = names.map((name) => {
    const answer = answers.get(name);
    return { name, ...(answer instanceof Error ? { problem: answer.message } : answer) };
  });
  const missed = names.filter((name) => answers.get(name) === null);
  const problems = names.filter((name) => answers.get(name) instanceof Error);
  const found = names.length - missed.length - problems.length;
  const ok = found === names.length;
  printReport(options, { firstSeed, seeds, mutants, missed, problems, ok }, [
    ...names.map(mutantLine),
    `${found} of ${names.length} mutants found`,
  ]);
  return ok;
}

function run(options: Options): Promise<boolean> {
  const { seed, replay, mutant = null } = options;
  if (options.mutants) return runMutants(options);
  if (replay === undefined)
    return seed === undefined ? runMany(options) : runOne(planOf(seed), mutant, options);
  try {
    const read = parsePlanFile(readFileSync(replay, "utf8"));
    return runOne(read.plan, mutant ?? read.mutant, options);
  } catch (error) {
    return program.error(`${replay}: ${error instanceof Error ? error.message : String(error)}`);
  }
}

const program: Command = new Command("npm run sim -- etcd")
  .description(
    "Runs whole clusters (trustees, submitters, etcd, PostgreSQL, chain, network, clocks) in one process under virtual time, with faults and Byzantine trustees. One seed decides everything. Laws that share no code with the product check what happens. Signatures are simulated by a keyed hash.",
  )
  .option("--seeds <n>", "how many seeds", wholeNumberFrom(1), 1_000)
  .option("--first-seed <n>", "the first one", wholeNumberFrom(0), 1)
  .option("--seed <n>", "one seed only", wholeNumberFrom(0))
  .option("--replay <file>", "one plan from a file, as a failing seed is written to")
  .option("--trace", "of one seed or plan, print all that happened (with --json on standard error)")
  .addOption(new Option("--mutant <name>", "plant a mistake").choices(Object.keys(MUTANTS)))
  .option("--mutants", "plant each mistake in turn, and say which seed found it")
  .option("--threads <n>", "default: one for each core", wholeNumberFrom(1))
  .option("--json", "the report as JSON on standard output")
  .addHelpText(
    "after",
    `
Exit code 0: no violation, no seed that differed when run twice, every kind of fault struck and of Byzantine trustee was played
(from 500 seeds on), every mutant found by a law that holds on the same seed without it. 1: one of these is not so, or the
simulator itself failed. 2: an option or a plan's file is not what it should be.`,
  )
  .action(async (options: Options) => {
    process.exitCode = (await run(options)) ? 0 : 1;
  });

await runCommandLine(program);
