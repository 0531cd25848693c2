import { availableParallelism } from "node:os";
import { Command, Option } from "commander";
import { printReport, runCommandLine, say } from "../../kit/command-line.ts";
import { FAULTS } from "./faults.ts";
import { whyMissed, whyUnfit } from "./play.ts";

const PARTS = [...new Set(FAULTS.map(({ part }) => part))];

async function check(names: string[], options, command: Command) {
  const unknown = names.find((name) => !FAULTS.some((fault) => fault.name === name));
  if (unknown !== undefined) command.error(`error: there is no fault ${unknown}: see --list`);
  const chosen = FAULTS.filter(
    ({ name, part }) =>
      (names.length === 0 || names.includes(name)) && (options.part ?? part) === part,
  );
  if (chosen.length === 0) command.error(`error: none of these faults is in ${options.part}`);
  if (options.list) {
    const lines = chosen.map(
      ({ name, part, rule }) => `${name.padEnd(32)} ${part.padEnd(9)} ${rule}`,
    );
    return printReport(options, { faults: chosen }, lines);
  }

  say("running the tests without any fault");
  const unfit = await whyUnfit(chosen);
  const results = [];
  const waiting = chosen.values();
  const plantInTurn = async () => {
    for (const fault of waiting) {
      const { name, test } = fault;
      const problem = unfit.get(name) ?? (await whyMissed(fault));
      results.push({ name, test, problem });
      say(`${results.length} of ${chosen.length}: ${name} ${problem ?? "is caught"}`);
    }
  };
  // A fault's test keeps one core busy, and changes no file.
  await Promise.all(Array.from({ length: availableParallelism() }, plantInTurn));
  const missed = results.filter(({ problem }) => problem !== null);
  printReport(options, { results }, [
    ...missed.map(({ name, test, problem }) => `${name} ${problem}: ${test.join(" > ")}`),
    `${results.length - missed.length} of ${results.length} planted faults are caught`,
  ]);
  process.exitCode = missed.length === 0 ? 0 : 1;
}

await runCommandLine(
  new Command("npm run check -- planted")
    .description("Plants each fault in the product as it loads, and expects its test to fail.")
    .argument("[names...]", "only these faults")
    .addOption(new Option("--part <name>", "only the faults of this part").choices(PARTS))
    .option("--list", "list the faults, and run nothing")
    .option("--json", "print one JSON document")
    .action(check),
);
