import { dirname } from "node:path";
import type { Mutant } from "./mutants.ts";
import type { Outcome } from "./trial.ts";

export interface Result extends Mutant {
  readonly outcome: Outcome;
}

export interface Score {
  readonly mutants: number;
  readonly killed: number;
  /** Rounded down to a tenth, so that 100 means all. */
  readonly percent: number;
}

export interface Report {
  readonly survivors: readonly Omit<Result, "id" | "key">[];
  readonly folders: Readonly<Record<string, Score>>;
  readonly total: Score;
}

const SHOWN_LENGTH_MAX = 90;

function scoreOf(results: readonly Result[]): Score {
  const killed = results.filter(({ outcome }) => outcome === "killed").length;
  const mutants = results.length;
  return { mutants, killed, percent: Math.floor((1_000 * killed) / mutants) / 10 };
}

export function reportOf(results: readonly Result[]): Report {
  const byFolder = [...Map.groupBy(results, ({ file }) => dirname(file))];
  return {
    survivors: results
      .filter(({ outcome }) => outcome !== "killed")
      .map(({ id: _id, key: _key, ...survivor }) => survivor),
    folders: Object.fromEntries(byFolder.map(([folder, some]) => [folder, scoreOf(some)])),
    total: scoreOf(results),
  };
}

function inOneLine(code: string): string {
  const line = code.replaceAll(/\s+/g, " ");
  return line.length > SHOWN_LENGTH_MAX ? `${line.slice(0, SHOWN_LENGTH_MAX - 1)}…` : line;
}

export function linesOf({ survivors, folders, total }: Report): string[] {
  const scoreLine = (name: string, { percent, killed, mutants }: Score) =>
    `${percent.toFixed(1).padStart(5)} %  ${killed} of ${mutants} killed in ${name}`;
  return [
    ...survivors.flatMap(({ file, line, column, outcome, original, replacement }) => [
      `${file}:${line}:${column} ${outcome}`,
      `  - ${inOneLine(original)}`,
      `  + ${inOneLine(replacement)}`,
    ]),
    ...Object.entries(folders).map(([folder, score]) => scoreLine(folder, score)),
    ...(Object.keys(folders).length > 1 ? [scoreLine("all", total)] : []),
  ];
}
