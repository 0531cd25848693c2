import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { Command } from "commander";
import { hookedProgram } from "../hooks/program.ts";
import { runCommandLine } from "../scenarios/lib/command-line.ts";
import { checkRecording, stepsFollowed } from "./lib/check-trace.ts";
import { findStepFiles, readRecording, StepFileError } from "./lib/read-runs.ts";
import { renderReport } from "./lib/report.ts";

interface Options {
  readonly demo?: true;
  readonly json?: true;
}

const USAGE_ERROR = 2;
const say = (text: string): void => void process.stderr.write(`${text}\n`);

function run(paths: readonly string[], { json }: Options): number {
  const missing = paths.filter((path) => !existsSync(path));
  if (missing.length > 0) {
    say(`There is no ${missing.join(", ")}.`);
    return USAGE_ERROR;
  }
  const files = findStepFiles(paths);
  if (files.length === 0) {
    say(
      `There are no step files (*.ndjson) in ${paths.join(", ")}. Record some: npm run check:trace -- --demo DIR`,
    );
    return USAGE_ERROR;
  }
  say(`reading ${files.length} step files`);
  try {
    const recording = readRecording(files);
    say(`following ${recording.lines} lines through the model`);
    const report = checkRecording(recording);
    process.stdout.write(
      json === true ? `${JSON.stringify(report, null, 2)}\n` : renderReport(report),
    );
    if (report.ok) return 0;
    const isEmpty = report.refusals.length === 0 && stepsFollowed(report.clusters) === 0;
    return isEmpty ? USAGE_ERROR : 1;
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

const program = new Command("check:trace")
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
  npm run check:trace -- --demo /tmp/steps
  npm run attacks -- --short --dir /tmp/attacks && npm run check:trace -- /tmp/attacks --json`,
  )
  .action(async (paths: readonly string[], options: Options) => {
    const played = options.demo === true ? await recordDemo(paths) : 0;
    process.exitCode = played === 0 ? run(paths, options) : played;
  });

await runCommandLine(program);
