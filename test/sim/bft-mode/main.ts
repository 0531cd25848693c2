import { Command, Option } from "commander";
import { printReport, runCommandLine, say, wholeNumberFrom } from "../../kit/command-line.ts";
import { coverageLines, percentOf, startCoverage } from "./lib/coverage.ts";

// The product is loaded only after this.
const takeCoverage = process.argv.includes("--coverage") ? await startCoverage() : null;
const { playBlocks } = await import("./lib/any-blocks.ts");
const { INCIDENTS, runBadDay } = await import("./lib/bad-day.ts");
const { isChainTroubleSeed } = await import("../../kit/chain-troubles.ts");
const { isIdlingSeed } = await import("../../kit/idling.ts");
const { runChainTrouble } = await import("./lib/chain-trouble.ts");
const { MISTAKES } = await import("./lib/mistakes.ts");
const { isOverloadSeed } = await import("../../kit/overload.ts");
const { runOverload } = await import("./lib/overload.ts");
const { runStorm } = await import("./lib/storm.ts");

/** The first seed, and each so many after it, runs twice. */
const REPEAT_EVERY = 100;

/** A bad day costs as much as three storms. */
const BAD_DAY_EVERY = 4;
const KINDS = {
  storms: runStorm,
  "bad-days": runBadDay,
  overloads: runOverload,
  "chain-troubles": runChainTrouble,
};

function playerOf({ blocks, only, incident }) {
  if (blocks) return playBlocks;
  if (incident !== undefined) return (seed, options) => runBadDay(seed, { ...options, incident });
  const mixed = (seed, options) => {
    if (isOverloadSeed(seed)) return runOverload(seed, options);
    if (isChainTroubleSeed(seed)) return runChainTrouble(seed, options);
    return (seed % BAD_DAY_EVERY === 0 ? runBadDay : runStorm)(seed, options);
  };
  return KINDS[only] ?? mixed;
}

async function simulate(options) {
  const { seeds, firstSeed, trace } = options;
  const mistake = MISTAKES[options.mistake]?.plant;
  const play = playerOf(options);
  const counts: Record<string, number> = {};
  const failed = [];
  for (let done = 0; done < seeds; done++) {
    const seed = firstSeed + done;
    const given = { mistake, idles: isIdlingSeed(seed) };
    const run = await play(seed, { ...given, say: trace && say });
    if (done % REPEAT_EVERY === 0 && (await play(seed, given)).digest !== run.digest)
      run.broken.push("a second run of this seed differs");
    for (const [what, n] of Object.entries(run.counts)) counts[what] = (counts[what] ?? 0) + n;
    if (run.broken.length > 0) {
      failed.push({ seed, broken: run.broken });
      say(`seed ${seed}: ${run.broken[0]}`);
    }
    if ((done + 1) % 100 === 0) say(`${done + 1} of ${seeds}`);
  }
  const { user, system } = process.cpuUsage();
  const cpuSeconds = Math.round((user + system) / 1e6);
  const sums = Object.entries(counts).map(([what, n]) => `${n} ${what}`);
  const files = await takeCoverage?.();
  const coverage = files && { ...percentOf(files), files };
  printReport(options, { seeds, cpuSeconds, counts, failed, coverage }, [
    ...(files ? coverageLines(files) : []),
    sums.join(", "),
    `${seeds - failed.length} of ${seeds} runs are clean, in ${cpuSeconds} s of CPU`,
    ...failed
      .slice(0, 1)
      .map(({ seed }) => `To see one, add: --first-seed ${seed} --seeds 1 --trace`),
  ]);
  return failed.length === 0;
}

const program = new Command("npm run sim -- bft")
  .description(
    "Runs whole nodes in the trustees' order through storms of liars and crashes, and through bad days of outages, new charters and restarts.",
  )
  .option("--seeds <n>", "how many runs", wholeNumberFrom(1), 2_000)
  .option("--first-seed <n>", "the first one's seed", wholeNumberFrom(0), 1)
  .addOption(
    new Option("--mistake <name>", "plant one: runs must then fail").choices(Object.keys(MISTAKES)),
  )
  .addOption(new Option("--only <kind>", "one kind of run").choices(Object.keys(KINDS)))
  .addOption(
    new Option("--incident <name>", "only bad days, each with this one incident")
      .choices(Object.keys(INCIDENTS))
      .conflicts("only"),
  )
  .addOption(
    new Option("--blocks", "only execute random valid blocks, without nodes").conflicts([
      "mistake",
      "only",
      "incident",
    ]),
  )
  .option("--coverage", "list the lines of packages/bft-mode/src/ordering that no run has executed")
  .option("--trace", "say all that happens")
  .option("--json", "print one JSON document")
  .action(async (options) => {
    process.exitCode = (await simulate(options)) ? 0 : 1;
  });
await runCommandLine(program);
