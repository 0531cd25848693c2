import { execFile } from "node:child_process";
import { existsSync, mkdtempDisposableSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DEFENCES_OUT, type Defence, noteOf } from "../../scenarios/lib/cluster/defence.ts";
import type { Fault } from "./faults.ts";

export const ROOT = join(import.meta.dirname, "../../..");
const VITEST = join(ROOT, "node_modules", "vitest", "vitest.mjs");
const CONFIG = join(import.meta.dirname, "vitest.config.mjs");

/** Runs the faults' tests in one process, without these defences. */
async function runTests(faults: readonly Fault[], without: readonly Defence[]) {
  using folder = mkdtempDisposableSync(join(tmpdir(), "quorate-planted-"));
  const reportFile = join(folder.path, "report.json");
  const files = new Set(faults.map(({ test: [file] }) => file));
  const pattern = faults.map(({ test: [, name] }) => RegExp.escape(name)).join("|");
  const report = ["--reporter=json", `--outputFile=${reportFile}`];
  const args = [VITEST, "run", "--config", CONFIG, ...report, "-t", pattern, ...files];
  const env = { ...process.env, [DEFENCES_OUT]: JSON.stringify(without) };
  const output = await new Promise<string>((resolve) => {
    const options = { cwd: ROOT, env, maxBuffer: Infinity };
    execFile(process.execPath, args, options, (_, stdout, stderr) => resolve(stdout + stderr));
  });
  if (!existsSync(reportFile)) throw new Error(`vitest has written no report:\n${output}`);
  const { testResults } = JSON.parse(readFileSync(reportFile, "utf8"));
  const statusesOf = ({ test: [file, name] }: Fault): string[] =>
    testResults
      .filter((result) => result.name === join(ROOT, file))
      .flatMap(({ assertionResults }) => assertionResults)
      .filter(({ title }) => title.includes(name))
      .map(({ status }) => status);
  return { statusesOf, output };
}

/** A test that fails without the fault proves nothing. @returns the problems, by the fault's name */
export async function whyUnfit(faults: readonly Fault[]): Promise<Map<string, string>> {
  const { statusesOf } = await runTests(faults, []);
  const problems = new Map();
  for (const fault of faults) {
    const statuses = statusesOf(fault);
    if (statuses.length === 0) problems.set(fault.name, "has no test that runs");
    else if (statuses.some((status) => status !== "passed"))
      problems.set(fault.name, "has a test that does not pass without it");
  }
  return problems;
}

/** Null if the fault's test fails with it. */
export async function whyMissed(fault: Fault): Promise<string | null> {
  const { statusesOf, output } = await runTests([fault], [fault]);
  if (!output.includes(noteOf(fault))) return "is not loaded by its test";
  const statuses = statusesOf(fault);
  if (statuses.length === 0) return "keeps its test from loading";
  return statuses.includes("failed") ? null : "survives";
}
