import { availableParallelism } from "node:os";
import { Command } from "commander";
import { printReport, runCommandLine, say, USAGE_ERROR } from "../../kit/command-line.ts";
import { runAll } from "../../kit/threads.ts";
import type { InstanceReport } from "./lib/check-instance.ts";
import type { TraceStep } from "./lib/counterexample.ts";
import { instanceFiles, mutants, problemOf } from "./lib/instances.ts";

const WORKERS = {
  script: new URL("./check-worker.ts", import.meta.url),
  threads: Math.min(availableParallelism(), 4),
  patienceMs: 3_600_000,
};

function stepLines(steps: readonly TraceStep[], from: number): readonly string[] {
  return steps.map(
    ({ action, changes }, i) => `      ${from + i}. ${action}: ${changes.join("; ") || "nothing"}`,
  );
}

/** An instance's verdict in lines, with the counterexample if there is one. Of a mutant it is said what it must break. */
function verdictLines(report: InstanceReport, breaks: string | undefined): readonly string[] {
  const { file, verdict, states, durationMs } = report;
  const seconds = `${(durationMs / 1_000).toFixed(1)} s`;
  if (verdict.kind === "holds") {
    const found = `${states} distinct states, ${report.properties.length} properties, ${seconds}`;
    return [breaks ? `✗ ${file}: NO counterexample (${found})` : `✓ ${file}: holds (${found})`];
  }
  if (verdict.kind === "failed") return [`✗ ${file}: not checked: ${verdict.message}`];
  const { steps, cycle } = verdict.counterexample;
  const how = verdict.property === breaks ? "✓" : "✗";
  const lines = [
    `${how} ${file}: ${verdict.property} is broken after ${steps.length} steps (${seconds})`,
    ...stepLines(steps, 1),
  ];
  if (cycle === null) return lines;
  if (cycle.length === 0) return [...lines, "      and then nothing happens for ever"];
  return [...lines, "      and then for ever:", ...stepLines(cycle, steps.length + 1)];
}

async function run(options: { readonly json?: boolean; readonly only?: string }): Promise<void> {
  const startedMs = performance.now();
  const wanted = (file: string): boolean =>
    options.only === undefined || file.includes(options.only);
  const holding = instanceFiles().filter(wanted);
  const defective = mutants().filter(({ file }) => wanted(file));
  if (holding.length + defective.length === 0) {
    say(`No instance's name has "${options.only}" in it`);
    process.exitCode = USAGE_ERROR;
    return;
  }
  const breaks = new Map(defective.map((mutant) => [mutant.file, mutant.breaks]));
  const reports = new Map<string, InstanceReport>();
  const problems: string[] = [];
  await runAll<string, InstanceReport>(WORKERS, [...holding, ...breaks.keys()], (report, file) => {
    if (report instanceof Error) return void problems.push(`${file}: ${report.message}`);
    reports.set(file, report);
    say(verdictLines(report, breaks.get(file)).join("\n"));
    const problem = problemOf(file, report.verdict, breaks.get(file));
    if (problem !== null) problems.push(problem);
  });
  const of = (files: readonly string[]): readonly InstanceReport[] =>
    files.flatMap((file) => reports.get(file) ?? []);
  const ok = problems.length === 0;
  const durationMs = performance.now() - startedMs;
  const [instances, broken] = [of(holding), of([...breaks.keys()])];
  const report = { ok, durationMs, instances, twins: broken, problems };
  const states = report.instances.reduce((sum, one) => sum + one.states, 0);
  printReport(options, report, [
    `${report.instances.length} instances, ${states} distinct states in all; ${report.twins.length} mutants; ${(durationMs / 1_000).toFixed(0)} s`,
    ...problems.map((problem) => `✗ ${problem}`),
    ...(ok ? ["Every property holds in every instance, and every planted defect is caught."] : []),
  ]);
  process.exitCode = ok ? 0 : 1;
}

const program = new Command("npm run check -- tla")
  .description(
    "Explores every reachable state of the small instances of the TLA+ model (tla/*.cfg) and checks all that they name, safety and liveness; " +
      "then of their mutants (tla/broken), each of which must break the property that its defect is about. Exit codes: 0 all is well, 1 not, 2 wrong usage. What is checked and what is abstracted is in tla/README.md; " +
      "larger instances are for TLC (tla/check.sh).",
  )
  .option("--json", "write the report as JSON to standard output, counterexamples included")
  .option("--only <text>", "only instances and mutants with this in their name")
  .action(run);

await runCommandLine(program);
