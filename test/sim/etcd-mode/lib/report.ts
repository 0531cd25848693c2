import { FAULT_KINDS } from "./faults/faults.ts";
import { BAD_PARTIES } from "./plan.ts";
import type { SeedAnswer } from "./tasks.ts";

export interface FailedSeed {
  readonly seed: number;
  readonly findings: readonly string[];
  /** Where the plan lies that was cut down to what is needed; absent when it was not. */
  readonly file?: string;
  readonly faultsNeeded?: number;
}

/** With fewer seeds it is no wonder when a fault never struck, or nobody misbehaved in one of the ways. */
export const SEEDS_FOR_ALL_FAULTS = 500;

export type SimReport = ReturnType<typeof sumUp>;

export function sumUp(
  request: { readonly firstSeed: number; readonly seeds: number; readonly mutant: string | null },
  answers: readonly SeedAnswer[],
  failed: readonly FailedSeed[],
  wallSeconds: number,
) {
  const total = (of: (answer: SeedAnswer) => number): number =>
    answers.reduce((sum, answer) => sum + of(answer), 0);
  // Of a fault that lasts, each message and call that it befell counts.
  const struck = Object.fromEntries(FAULT_KINDS.map((k) => [k, total((a) => a.struck[k] ?? 0)]));
  const played = (kind: string) => total((a) => a.byzantine.filter((one) => one === kind).length);
  const byzantine = Object.fromEntries(BAD_PARTIES.map((kind) => [kind, played(kind)]));
  const differed = answers.filter((a) => a.isRepeatable === false).map(({ seed }) => seed);
  const neverStruck = FAULT_KINDS.filter((kind) => struck[kind] === 0);
  const neverPlayed = BAD_PARTIES.filter((kind) => byzantine[kind] === 0);
  const isWhole =
    answers.length < SEEDS_FOR_ALL_FAULTS || neverStruck.length + neverPlayed.length === 0;
  const ranTwice = answers.filter((a) => a.isRepeatable !== null).length;
  return {
    ...request,
    violations: failed.length,
    failed,
    simulatedHours: Math.round(total((a) => a.virtualMs) / 36_000) / 100,
    confirmed: total((a) => a.transactions.confirmed),
    aborted: total((a) => a.transactions.aborted),
    faultsDrawn: total((a) => a.faults),
    struck,
    byzantine,
    ranTwice,
    differed,
    neverStruck,
    neverPlayed,
    wallSeconds: Math.round(wallSeconds * 10) / 10,
    ok: failed.length === 0 && differed.length === 0 && ranTwice > 0 && isWhole,
  };
}

export function reportText(report: SimReport): string {
  const { seeds, firstSeed, failed, struck, byzantine } = report;
  const lines = [
    `${seeds} seeds from ${firstSeed}${report.mutant === null ? "" : `, with the mutant ${report.mutant}`}: ${report.violations} with violations`,
    `${report.simulatedHours} simulated hours in ${report.wallSeconds} s; ${report.confirmed} transactions confirmed, ${report.aborted} aborted`,
    `${report.ranTwice} seeds were run twice, ${report.differed.length} differed${report.differed.length === 0 ? "" : ` (${report.differed.join(", ")})`}`,
    "",
    `Faults drawn: ${report.faultsDrawn}. How often each struck (of what lasts: messages and calls):`,
    ...columns(Object.entries(struck)),
    "",
    "Runs with a bad party:",
    ...columns(Object.entries(byzantine)),
  ];
  if (report.neverStruck.length > 0)
    lines.push("", `Never struck: ${report.neverStruck.join(", ")}`);
  if (report.neverPlayed.length > 0)
    lines.push("", `Never played: ${report.neverPlayed.join(", ")}`);
  if (report.ranTwice === 0)
    lines.push("", "No seed was run twice: whether runs repeat is not known");
  for (const { seed, findings, file, faultsNeeded } of failed) {
    lines.push("", `Seed ${seed}:`, ...findings.map((text) => `  ${text}`));
    if (file !== undefined)
      lines.push(
        `  cut down to ${faultsNeeded} faults: npm run sim -- etcd --replay ${file} --trace`,
      );
  }
  return lines.join("\n");
}

function columns(entries: readonly (readonly [string, number])[]): readonly string[] {
  const cells = entries.map(([name, count]) => `${name.padEnd(25)}${String(count).padStart(8)}`);
  const rows: string[] = [];
  for (let i = 0; i < cells.length; i += 3) rows.push(`  ${cells.slice(i, i + 3).join("   ")}`);
  return rows;
}
