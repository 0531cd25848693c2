import { Command, Option } from "commander";
import { printReport, runCommandLine, say, wholeNumberFrom } from "../../kit/command-line.ts";
import { MISTAKES, type Run, type RunOptions, World } from "./world.ts";

interface Options extends Pick<RunOptions, "mistake"> {
  readonly seeds: number;
  readonly firstSeed: number;
  readonly trace?: true;
  readonly json?: true;
}

const COUNTED = ["blocks", "syncs", "crashes", "lostDisks", "equivocations", "fetches"] as const;

function simulate(options: Options): boolean {
  const { seeds, firstSeed, mistake, trace } = options;
  const runs: (Run & { readonly seed: number })[] = [];
  for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
    runs.push({ seed, ...new World(seed, { mistake, say: trace && say }).run() });
    if (runs.length % 1_000 === 0) say(`${runs.length} of ${seeds}`);
  }
  const failed = runs.filter(({ broken }) => broken.length > 0);
  const most = (name: "round" | "recoveryMs") => runs.reduce((n, run) => Math.max(n, run[name]), 0);
  const sums = COUNTED.map((name) => [name, runs.reduce((n, run) => n + run[name], 0)] as const);
  const report = {
    ...Object.fromEntries(sums),
    round: most("round"),
    recoveryMs: most("recoveryMs"),
  };
  printReport(options, { seeds, ...report, failed }, [
    ...failed.slice(0, 20).map(({ seed, broken }) => `seed ${seed}: ${broken[0]}`),
    sums.map(([name, sum]) => `${sum} ${name}`).join(", "),
    `highest round ${report.round}, longest recovery ${Math.round(report.recoveryMs)} ms`,
    `${seeds - failed.length} of ${seeds} runs are clean`,
  ]);
  return failed.length === 0;
}

const program = new Command("npm run sim -- consensus")
  .description(
    "Runs the trustees' consensus with twins, loss, delay, partitions, crashes and lost disks.",
  )
  .option("--seeds <n>", "how many runs", wholeNumberFrom(1), 10_000)
  .option("--first-seed <n>", "the first one's seed", wholeNumberFrom(0), 1)
  .addOption(new Option("--mistake <name>", "plant one: runs must then fail").choices(MISTAKES))
  .option("--trace", "say all that happens")
  .option("--json", "print one JSON document")
  .action((options: Options) => {
    process.exitCode = simulate(options) ? 0 : 1;
  });
await runCommandLine(program);
