import { Command } from "commander";
import {
  listCounts,
  printReport,
  runCommandLine,
  say,
  USAGE_ERROR,
  wholeNumberFrom,
} from "../../kit/command-line.ts";
import { type FuzzReport, fuzz, replay } from "./fuzz.ts";

interface Options {
  readonly frames: number;
  readonly seed?: number;
  readonly json?: true;
  readonly replay?: readonly string[];
}

function linesOf(report: FuzzReport): readonly string[] {
  const { failure } = report;
  const lines = [
    `seed ${report.seed}: ${report.frames} frames in ${report.seconds.toFixed(1)} s, on ${report.nodes} nodes and ${report.epochs} epochs`,
    `verdicts          ${listCounts(report.verdicts)}`,
    `banned            ${report.banned} Byzantine, ${report.honestBanned} honest: ${listCounts(report.bans)}`,
    `refusals          ${report.refusals}, in receipts ${report.receipts}: ${listCounts(report.reasons)}`,
    `blocks reached    ${report.blocksReached} of ${report.blocksKnown} known, ${report.corpus} frames kept`,
    `memory            heap +${(report.heapGrowthBytes / 1_048_576).toFixed(1)} MiB, largest collection ${report.largestCollection} entries`,
    failure === null ? "no law was broken" : `BROKEN at input ${failure.input}: ${failure.error}`,
  ];
  if (failure === null) return lines;
  return [
    ...lines,
    failure.alone
      ? `It fails alone: npm run sim -- fuzz --replay ${failure.hex}`
      : `It does not fail alone (${failure.trail.length} inputs came before it on the same node; --json lists them): npm run sim -- fuzz --seed ${report.seed} --frames ${failure.input}`,
    `input ${failure.hex}`,
  ];
}

async function run(options: Options): Promise<number> {
  const { frames, seed = Math.floor(Math.random() * 2 ** 32), replay: hexes } = options;
  if (hexes === undefined) {
    say(`seed ${seed}, ${frames} frames`);
    const report = await fuzz({ frames, seed, say });
    printReport(options, report, linesOf(report));
    return report.failure === null ? 0 : 1;
  }
  const broken = await replay(hexes.flatMap((hex) => hex.split(","))).catch((error: Error) =>
    say(error.message),
  );
  if (broken === undefined) return USAGE_ERROR;
  printReport(options, { broken }, [broken === null ? "no law was broken" : `BROKEN: ${broken}`]);
  return broken === null ? 0 : 1;
}

const program = new Command("npm run sim -- fuzz")
  .description(
    "Sends mutated frames through the real decoding, admission, pipeline and accusations of a node, and checks after each that nothing throws, nobody is framed, and nothing forged is recorded.",
  )
  .option("--frames <n>", "how many inputs", wholeNumberFrom(0), 100_000)
  .option("--seed <n>", "draws the same inputs again; a random one when absent", wholeNumberFrom(0))
  .option("--replay <hex...>", "run only these inputs, on one fresh node")
  .option("--json", "one JSON document on standard output")
  .action(async (options: Options) => {
    process.exitCode = await run(options);
  });

await runCommandLine(program);
