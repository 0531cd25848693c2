import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { Command } from "commander";
import { hookedProgram } from "../../kit/hooks/program.ts";
import {
  listCounts,
  printReport,
  runCommandLine,
  say,
  USAGE_ERROR,
} from "../../kit/command-line.ts";
import { checkCalls, stepText, type TraceReport } from "./lib/check-trace.ts";
import { findStepFiles, readCalls, StepFileError } from "./lib/recording.ts";

interface Options {
  readonly demo?: true;
  readonly json?: true;
}

function linesOf({ ok, counts, unfollowed, refusals: [first, ...more] }: TraceReport): string[] {
  const lines = [listCounts(counts), ...unfollowed.map((text) => `NOT FOLLOWED: ${text}`)];
  if (first === undefined) return ok ? [...lines, "every step is a step of the model"] : lines;
  const { about, call, guard, by, state } = first;
  const facts = { "recorded at": call.place, step: stepText(first), guard, ...state };
  return [
    ...lines,
    `REFUSED: ${about} of ${call.run.clusterId}, by ${by}`,
    ...Object.entries(facts).map(([name, value]) => `  ${name.padEnd(12)} ${value}`),
    ...(more.length > 0 ? [`and ${more.length} more; --json tells them all`] : []),
  ];
}

function run(paths: readonly string[], options: Options): number {
  try {
    const missing = paths.filter((path) => !existsSync(path));
    if (missing.length > 0) throw new StepFileError(`there is no ${missing.join(", ")}`);
    const report = checkCalls(readCalls(findStepFiles(paths)));
    printReport(options, report, linesOf(report));
    if (report.ok) return 0;
    return report.isEmpty && report.refusals.length === 0 ? USAGE_ERROR : 1;
  } catch (error) {
    if (!(error instanceof StepFileError)) throw error;
    say(`Not a record of steps: ${error.message}`);
    return USAGE_ERROR;
  }
}

/** @returns the demo's exit code */
async function recordDemo([folder, ...others]: readonly string[]): Promise<number> {
  // Steps of two runs must not mix: both call their clusters the same.
  if (folder === undefined || others.length > 0 || existsSync(folder)) {
    say("--demo needs one path: a folder that does not exist yet.");
    return USAGE_ERROR;
  }
  const { processTerminal, runDemo } = await import("@quorate/cli");
  const terminal = processTerminal();
  return await runDemo(
    { etcd: 1, programOf: (app) => hookedProgram(app, resolve(folder)) },
    { ...terminal, data: terminal.note, dataStyle: terminal.style },
  );
}

const program = new Command("npm run check -- trace")
  .description(
    "Holds what runs recorded against the TLA+ model: every change of durable state must be a step that the\nmodel allows. Shows the first one that is not, what the model held before it, and which guard refused it.",
  )
  .argument("<path...>", "step files, or folders with step files below them")
  .option("--demo", "play the demo first, and record its steps in the path: one new folder")
  .option("--json", "one JSON document on standard output; progress goes to standard error")
  .addHelpText(
    "after",
    `
Exit code 0: every step was followed and is one of the model. 1: one is not, or transactions could not be followed
because no process told their trustee set. 2: a path, a file or an option is not what it should be, or no step is recorded.

Examples:
  npm run check -- trace --demo /tmp/steps
  npm run scenarios -- attacks --short --dir /tmp/attacks && npm run check -- trace /tmp/attacks --json`,
  )
  .action(async (paths: readonly string[], options: Options) => {
    const played = options.demo === true ? await recordDemo(paths) : 0;
    process.exitCode = played === 0 ? run(paths, options) : played;
  });

await runCommandLine(program);
