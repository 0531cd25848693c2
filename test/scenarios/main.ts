import { Command, InvalidArgumentError } from "commander";
import { printReport, runCommandLine, say, USAGE_ERROR } from "../kit/command-line.ts";
import { ORDER } from "./lib/cluster/cluster.ts";
import { type FoundScenario, findScenarios } from "./lib/find-scenarios.ts";
import { inRunDirectory } from "./lib/in-run-directory.ts";
import { exitCodeOf, renderTotals, toJson } from "./lib/report.ts";
import { runScenarios } from "./lib/run-scenarios.ts";

interface Options {
  readonly group?: string;
  readonly set: Readonly<Record<string, number>>;
  readonly short?: true;
  readonly list?: true;
  readonly json?: true;
  readonly dir?: string;
}

/** @returns what was asked for; null when something is not there, and says so */
function chosen(
  all: readonly FoundScenario[],
  wanted: readonly string[],
  { group, short, set }: Options,
): readonly FoundScenario[] | null {
  const there = all.filter((one) => group === undefined || one.group === group);
  const named = (one: FoundScenario): boolean => wanted.includes(one.scenario.name);
  const unknown = wanted.filter(
    (word) => !there.some((one) => one.group === word || one.scenario.name === word),
  );
  if (unknown.length > 0 || there.length === 0) {
    say(`There is no ${[...unknown, group ?? ""].join(" ").trim()}; --list shows all.`);
    return null;
  }
  const asked = there.filter(
    (one) =>
      named(one) ||
      ((wanted.length === 0 || wanted.includes(one.group)) &&
        (short !== true || one.scenario.short)),
  );
  const leftOut = asked.filter(({ scenario }) => ORDER === "trustees" && scenario.needs);
  const picked = asked.filter((one) => !leftOut.includes(one));
  const refused = leftOut.filter(named);
  for (const { name, needs } of refused.map(({ scenario }) => scenario))
    say(`${name} needs ${needs}. Play it without SCENARIOS_ORDER=trustees.`);
  if (refused.length > 0) return null;
  for (const [needs, some] of Map.groupBy(leftOut, ({ scenario }) => scenario.needs)) {
    const names = some.map(({ scenario }) => scenario.name).join(", ");
    say(`${some.length} left out for lack of ${needs}: ${names}`);
  }
  const idle = Object.keys(set).filter(
    (name) => !picked.some(({ scenario }) => Object.hasOwn(scenario.settings ?? {}, name)),
  );
  if (idle.length === 0) return picked;
  say(`No scenario that was chosen has a setting ${idle.join(", ")}.`);
  return null;
}

function list(found: readonly FoundScenario[], options: Options): void {
  const scenarios = found.map(({ group, scenario: { name, summary, short, settings = {} } }) => {
    return { group, name, summary, short, settings };
  });
  const lines = scenarios.map(({ group, name, summary, settings }) => {
    const own = Object.entries(settings).map(([key, value]) => ` ${key}=${value}`);
    return `${group} ${name}${own.length === 0 ? "" : ` (--set${own.join("")})`}\n  ${summary}`;
  });
  printReport(options, { scenarios }, lines);
}

async function run(wanted: readonly string[], options: Options): Promise<number> {
  const scenarios = chosen(await findScenarios(), wanted, options);
  if (scenarios === null) return USAGE_ERROR;
  if (options.list === true) {
    list(scenarios, options);
    return 0;
  }
  return await inRunDirectory(options.dir, async (directory, signal) => {
    const results = await runScenarios({
      scenarios,
      directory,
      short: options.short === true,
      settings: options.set,
      say,
      signal,
    });
    printReport(options, toJson(results), [renderTotals(results)]);
    return exitCodeOf(results);
  });
}

function assignment(text: string, before: Options["set"]): Options["set"] {
  const [, name, number] = /^([a-zA-Z]+)=([0-9]+(?:\.[0-9]+)?)$/.exec(text) ?? [];
  if (name === undefined) throw new InvalidArgumentError("It must be NAME=NUMBER.");
  return { ...before, [name]: Number(number) };
}

const program = new Command("npm run scenarios --")
  .description(
    "Plays scenarios on real clusters of this machine: each starts one, does something to it, and checks what comes of it.",
  )
  .argument("[group|name...]", "what to play; everything when nothing is named")
  .option("--group <group>", "only scenarios of this group")
  .option("--short", "those of the short run, with shorter faults and less load")
  .option(
    "--set <name=number>",
    "a setting of the scenarios that have it; may come again",
    assignment,
    {},
  )
  .option("--list", "say which scenarios there are, and play none")
  .option("--json", "one JSON document on standard output; progress goes to standard error")
  .option("--dir <dir>", "keep keys, data, logs and recorded steps in a new folder there")
  .addHelpText(
    "after",
    `
Exit code 0: every scenario is ok. 1: one is not. 2: the command line is not what it should be. 3: nothing failed, but
something could not be played on this machine, and the report says what.`,
  )
  .action(async (wanted: readonly string[], options: Options) => {
    process.exitCode = await run(wanted, options);
  });

await runCommandLine(program);
