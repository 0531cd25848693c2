// Makes mutants with Stryker's instrumenter, which puts all mutants of a file into its text, each
// behind a switch.
import { hash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { installLocked } from "../../kit/foreign.ts";

export interface Mutant {
  /** The name of its switch. */
  readonly id: string;
  /** Identifies the mutant across runs, even if other lines of its file have changed. */
  readonly key: string;
  readonly file: string;
  readonly line: number;
  readonly column: number;
  readonly original: string;
  readonly replacement: string;
}

/** Stryker counts lines and columns from 0. */
interface Position {
  readonly line: number;
  readonly column: number;
}

export interface StrykerMutant {
  readonly id: string;
  readonly fileName: string;
  readonly location: { readonly start: Position; readonly end: Position };
  readonly replacement: string;
  readonly status?: string;
}

export interface Instrumented {
  readonly mutants: readonly Mutant[];
  /** Each file's text with its switches. */
  readonly texts: ReadonlyMap<string, string>;
}

/** Reads these files below `root`. Strings are not mutated, because most of them are messages. */
export async function instrument(root: string, files: readonly string[]): Promise<Instrumented> {
  const project = await installLocked(join(import.meta.dirname, "stryker"));
  const entry = join(project, "node_modules/@stryker-mutator/instrumenter/dist/src/index.js");
  const { Instrumenter } = await import(pathToFileURL(entry).href);
  const silent = { debug() {}, info() {}, warn() {}, isDebugEnabled: () => false };
  const sources = files.map((name) => ({ name, content: readFileSync(join(root, name), "utf8") }));
  const result = await new Instrumenter(silent).instrument(
    sources.map((source) => ({ ...source, mutate: true })),
    { plugins: null, excludedMutations: ["StringLiteral"], ignorers: [] },
  );
  const byFile = Map.groupBy(result.mutants as StrykerMutant[], ({ fileName }) => fileName);
  return {
    mutants: sources.flatMap(({ name, content }) =>
      describeMutants(content, byFile.get(name) ?? []),
    ),
    texts: new Map(result.files.map(({ name, content }) => [name, content])),
  };
}

export function describeMutants(source: string, mutants: readonly StrykerMutant[]): Mutant[] {
  const lines = source.split("\n");
  const counts = new Map<string, number>();
  return mutants
    .filter(({ status }) => status !== "Ignored")
    .map(({ id, fileName: file, location: { start, end }, replacement }) => {
      const touched = lines.slice(start.line, end.line + 1);
      const upToEnd = touched.with(-1, touched.at(-1).slice(0, end.column));
      const original = upToEnd.join("\n").slice(start.column);
      const change = JSON.stringify([file, touched[0].trim(), original, replacement]);
      const count = (counts.get(change) ?? 0) + 1;
      counts.set(change, count);
      const key = hash("sha256", `${change} ${count}`).slice(0, 16);
      const position = { line: start.line + 1, column: start.column + 1 };
      return { id, key, file, ...position, original, replacement };
    });
}

/** Draws by each mutant's key, so an edit changes the sample only where it changes mutants. */
export function sampleOf(mutants: readonly Mutant[], size: number, seed: number): Mutant[] {
  const lots = mutants.map(({ key }) => hash("sha256", `${seed} ${key}`));
  const drawn = new Set(lots.toSorted().slice(0, size));
  return mutants.filter((_, at) => drawn.has(lots[at]));
}
