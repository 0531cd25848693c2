import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { Command } from "commander";
import { printReport, runCommandLine, say, wholeNumberFrom } from "../../kit/command-line.ts";
import { copyCheckout } from "./copy.ts";
import {
  listCheckout,
  packageOf,
  quickTestsOf,
  ROOT,
  sourcesIn,
  testsIn,
  UsageError,
} from "./files.ts";
import { instrument, sampleOf } from "./mutants.ts";
import { linesOf, type Result, reportOf } from "./report.ts";
import { TestProcess } from "./test-process.ts";
import { runBaseline, tryMutant } from "./trial.ts";

/** What a run mutates. It is saved for `--survivors`. */
interface Run {
  readonly paths: readonly string[];
  readonly sample?: number;
  readonly seed: number;
  readonly tests?: readonly string[];
  /** The keys of the mutants that were killed. */
  readonly killed: string[];
}

interface Options {
  readonly sample?: number;
  readonly seed?: number;
  readonly survivors?: boolean;
  readonly tests?: readonly string[];
  readonly slowMs: number;
  readonly json?: boolean;
}

const LAST_RUN = join(ROOT, ".cache", "mutate.json");
const PROGRESS_EVERY_MS = 10_000;

const fromRoot = (path: string): string => relative(ROOT, resolve(path));

function chooseRun(paths: readonly string[], options: Options): Run {
  const { sample, seed, survivors } = options;
  const tests = options.tests?.map(fromRoot);
  if (survivors) {
    if (paths.length > 0 || sample !== undefined || seed !== undefined)
      throw new UsageError("--survivors repeats the last run's files and sample: name none");
    if (!existsSync(LAST_RUN)) throw new UsageError("--survivors needs an earlier run");
    const last: Run = JSON.parse(readFileSync(LAST_RUN, "utf8"));
    return { ...last, tests: tests ?? last.tests };
  }
  if (paths.length === 0) throw new UsageError("name the files or folders to mutate");
  if (seed !== undefined && sample === undefined) throw new UsageError("--seed needs --sample");
  return { paths: paths.map(fromRoot), sample, seed: seed ?? 1, tests, killed: [] };
}

function save(run: Run): void {
  mkdirSync(dirname(LAST_RUN), { recursive: true });
  writeFileSync(`${LAST_RUN}.new`, JSON.stringify(run));
  renameSync(`${LAST_RUN}.new`, LAST_RUN);
}

async function mutate(paths: string[], options: Options): Promise<void> {
  const run = chooseRun(paths, options);
  const checkout = listCheckout();
  const sources = sourcesIn(run.paths, checkout);
  const chosenTests = run.tests && testsIn(run.tests, checkout);

  say("copying the checkout, and making the mutants (the first run installs Stryker)");
  await using copy = copyCheckout(ROOT, checkout);
  const { mutants: all, texts } = await instrument(copy.root, sources);
  const mutants = sampleOf(all, run.sample ?? all.length, run.seed);
  if (mutants.length === 0) throw new UsageError("these files have no code that can be mutated");
  const killedBefore = new Set(run.killed);
  const open = mutants.filter(({ key }) => !killedBefore.has(key));
  // Switches slow the code down, so only the files that need them get them.
  for (const file of new Set(open.map((mutant) => mutant.file)))
    writeFileSync(join(copy.root, file), texts.get(file));
  const outcomes = new Map<string, Result["outcome"]>();
  const leftOut: string[] = [];
  say(`trying ${open.length} of ${all.length} mutants`);
  save(run);

  let saidMs = performance.now();
  const sayProgress = (line: string) => {
    if (performance.now() - saidMs < PROGRESS_EVERY_MS) return;
    saidMs = performance.now();
    say(line);
  };
  const groups = Map.groupBy(open, ({ file }) => (chosenTests ? "--tests" : packageOf(file)));
  for (const [name, group] of groups) {
    await using tests = new TestProcess(copy);
    const files = chosenTests ?? quickTestsOf(name, checkout);
    say(`running ${files.length} test files of ${name} without a mutant`);
    const baseline = await runBaseline(tests, files, options.slowMs, (file) =>
      sayProgress(`running ${file}`),
    );
    leftOut.push(...baseline.leftOut);
    for (const line of baseline.leftOut) say(`left out: ${line}`);
    for (const mutant of group) {
      const outcome = await tryMutant(tests, mutant, baseline);
      outcomes.set(mutant.key, outcome);
      if (outcome === "killed") run.killed.push(mutant.key);
      save(run);
      const killed = run.killed.length - killedBefore.size;
      sayProgress(`${outcomes.size} of ${open.length} tried, ${killed} killed`);
    }
  }

  const report = reportOf(
    mutants.map((mutant) => ({ ...mutant, outcome: outcomes.get(mutant.key) ?? "killed" })),
  );
  printReport(options, { ...report, leftOut }, linesOf(report));
  process.exitCode = report.survivors.length === 0 ? 0 : 1;
}

await runCommandLine(
  new Command("npm run check -- mutate")
    .description(
      "Makes small changes (mutants) in a copy of the source, runs the quick tests of each file's package, and lists the changes that no test notices. The exit code is 1 if there are any.",
    )
    .argument("[paths...]", "source files or folders in packages")
    .option("--survivors", "repeat or resume the last run, without the mutants that it killed")
    .option("--sample <count>", "try only this many of the mutants", wholeNumberFrom(1))
    .option("--seed <number>", "chooses the sample (default: 1)", wholeNumberFrom(0))
    .option("--tests <paths...>", "run these test files or folders instead")
    .option("--slow-ms <ms>", "leave out tests that need more CPU time", wholeNumberFrom(1), 2_000)
    .option("--json", "print one JSON document")
    .action((paths: string[], options: Options, command: Command) =>
      mutate(paths, options).catch((error) => {
        if (error instanceof UsageError) command.error(`error: ${error.message}`);
        throw error;
      }),
    ),
);
