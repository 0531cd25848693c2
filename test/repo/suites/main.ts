import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { join } from "node:path";
import { Command } from "commander";
import { printReport, runCommandLine, say, USAGE_ERROR } from "../../kit/command-line.ts";
import { thisMachine } from "./programs.ts";
import { exitCodeOf, runSuites, tableOf } from "./run-suites.ts";
import { SHORTER_SUITES, type Suite, SUITES } from "./suites.ts";

interface Options {
  readonly full?: true;
  readonly list?: true;
  readonly resume?: true;
  readonly json?: true;
}

const ROOT = join(import.meta.dirname, "../../..");
const INTERRUPTED = 130;

/** The commit, and a hash of the changes to its files if there are any. */
function readVersion(): string {
  const git = (...args: string[]) => execFileSync("git", args, { cwd: ROOT, maxBuffer: 2 ** 30 });
  const commit = String(git("rev-parse", "--short=12", "HEAD")).trim();
  // The suite `gated` rewrites gates.json.
  const changes = git("diff", "--binary", "HEAD", "--", ":!test/repo/suites/gates.json");
  if (changes.length === 0) return commit;
  return `${commit}+${createHash("sha256").update(changes).digest("hex").slice(0, 8)}`;
}

/** A word selects the suites that have it as a part of their name: `soak`, `trustees`, `soak-etcd`. */
const isSelectedBy = (word: string, { name }: Suite): boolean => `-${name}-`.includes(`-${word}-`);

function list(suites: readonly Suite[], options: Options): void {
  const width = Math.max(...suites.map(({ name }) => name.length));
  const lines = suites.map(({ name, order, command: [script, ...args] }) => {
    const needsOrder = script === "scenarios" && order === "trustees";
    const variable = needsOrder ? "SCENARIOS_ORDER=trustees " : "";
    const rest = args.length > 0 ? ` -- ${args.join(" ")}` : "";
    return `${name.padEnd(width)}  ${variable}npm run ${script}${rest}`;
  });
  printReport(options, { suites }, lines);
}

async function run(words: readonly string[], options: Options): Promise<number> {
  const unknown = words.filter((word) => !SUITES.some((suite) => isSelectedBy(word, suite)));
  if (unknown.length > 0) {
    say(`There is no suite ${unknown.join(", ")}; --list shows all.`);
    return USAGE_ERROR;
  }
  const suites = (options.full ? SUITES : SHORTER_SUITES).filter(
    (suite) => words.length === 0 || words.some((word) => isSelectedBy(word, suite)),
  );
  if (options.list) {
    list(suites, options);
    return 0;
  }
  const stopped = new AbortController();
  for (const name of ["SIGINT", "SIGTERM", "SIGHUP"] as const)
    process.on(name, () => {
      say(`${name}: stopping the running suite. Go on later with --resume.`);
      stopped.abort();
    });
  const version = readVersion();
  const results = await runSuites({
    suites,
    launcher: [process.execPath, join(ROOT, "scripts", "bootstrap.mjs")],
    machine: thisMachine(say, stopped.signal),
    // A shorter suite that has passed must not count for a resumed run of the full one.
    directory: join(ROOT, ".cache", "suites", options.full ? "full" : "shorter"),
    readVersion,
    resume: options.resume === true,
    say,
    signal: stopped.signal,
  });
  const exitCode = exitCodeOf(results);
  const report = { ok: exitCode === 0, version, full: options.full === true, suites: results };
  printReport(options, report, [`Commit ${version}`, "", ...tableOf(results)]);
  return stopped.signal.aborted ? INTERRUPTED : exitCode;
}

const program = new Command("test:release")
  .description(
    "Runs every long suite in both ordering modes, and prints one table. That takes a little over two hours on two cores, and needs the machine to itself.",
  )
  .argument("[suite...]", "names, or parts of them such as soak or trustees; default all")
  .option("--full", "every scenario, with all seeds and the full load: about eight hours")
  .option("--list", "show the suites with their commands, and play none")
  .option("--resume", "skip the suites that have passed on this commit")
  .option("--json", "one JSON document on standard output; progress goes to standard error")
  .addHelpText(
    "after",
    `
As root on Debian it installs the programs that a suite needs. Elsewhere that suite fails, and names them.

Logs and results stay in .cache/suites. A result counts only for its commit, with the same uncommitted changes.

Exit code 0: every suite is ok. 1: one has failed. 2: wrong usage. 3: nothing failed, but something was not played.`,
  )
  .action(async (words: readonly string[], options: Options) => {
    process.exitCode = await run(words, options);
  });

await runCommandLine(program);
