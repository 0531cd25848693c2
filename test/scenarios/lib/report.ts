import type { ScenarioOutcome } from "./scenario.ts";

/** What came of one scenario. */
export interface ScenarioResult extends Required<ScenarioOutcome> {
  readonly group: string;
  readonly name: string;
  /** It was played, and met every expectation. */
  readonly ok: boolean;
  readonly seconds: number;
}

/** What was not played is no success: CI has to see it, and be able to tell it from a failure. */
const INCOMPLETE = 3;

/** @returns the exit code that a run's outcome stands for */
export function exitCodeOf(results: readonly ScenarioResult[]): number {
  if (results.some(({ problems }) => problems.length > 0)) return 1;
  const complete = results.length > 0 && results.every(({ notRun }) => notRun.length === 0);
  return complete ? 0 : INCOMPLETE;
}

/** The one document of `--json`; `problems` and `notRun` are in `detail` where there are any. */
export function toJson(results: readonly ScenarioResult[]): object {
  const scenarios = results.map(({ detail, problems, notRun, ...result }) => {
    const told = Object.entries({ problems, notRun }).filter(([, list]) => list.length > 0);
    return { ...result, detail: { ...detail, ...Object.fromEntries(told) } };
  });
  return { scenarios };
}

const PROBLEMS_SHOWN = 8;

/** One scenario's outcome in some lines. */
export function renderResult(result: ScenarioResult): string {
  const { group, name, seconds, problems, notRun, detail } = result;
  const lines = [`${markOf(result)}  ${group} ${name}, ${seconds} s`, ...linesOf(detail, "  ")];
  for (const what of notRun) lines.push(`  NOT PLAYED: ${what}`);
  for (const problem of problems.slice(0, PROBLEMS_SHOWN)) lines.push(`  ! ${problem}`);
  if (problems.length > PROBLEMS_SHOWN)
    lines.push(`  ! and ${problems.length - PROBLEMS_SHOWN} more`);
  return lines.join("\n");
}

function linesOf(detail: object, indent: string): readonly string[] {
  return Object.entries(detail).flatMap(([name, value]: [string, unknown]) => {
    const isSection = typeof value === "object" && value !== null && !Array.isArray(value);
    if (isSection) return [`${indent}${name}`, ...linesOf(value, `${indent}  `)];
    const text = Array.isArray(value) ? value.map(textOf).join("; ") : textOf(value);
    return text === "" ? [] : [`${indent}${name}: ${text}`];
  });
}

const textOf = (value: unknown): string =>
  typeof value === "string" ? value : (JSON.stringify(value) ?? "");

const markOf = ({ ok, problems }: ScenarioResult): string => {
  if (ok) return "ok";
  return problems.length > 0 ? "FAILED" : "not played";
};

export function renderTotals(results: readonly ScenarioResult[]): string {
  const of = (mark: string) => results.filter((result) => markOf(result) === mark);
  const names = (some: readonly ScenarioResult[]): string =>
    some.length === 0 ? "" : ` (${some.map(({ name }) => name).join(", ")})`;
  const [failed, idle] = [of("FAILED"), of("not played")];
  const partly = results.filter(({ ok, notRun }) => ok && notRun.length > 0);
  const seconds = results.reduce((sum, result) => sum + result.seconds, 0);
  return (
    `${of("ok").length} of ${results.length} scenarios ok, ${failed.length} failed${names(failed)}, ` +
    `${idle.length} not played${names(idle)}, ${partly.length} in part only${names(partly)}; ${Math.round(seconds)} s`
  );
}
