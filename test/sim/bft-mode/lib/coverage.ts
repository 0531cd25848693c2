import { globSync, readFileSync } from "node:fs";
import { Session } from "node:inspector/promises";
import { stripTypeScriptTypes } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

// Which lines of packages/bft-mode/src/ordering the runs have executed, by V8's counts of blocks.

const SOURCE = join(import.meta.dirname, "../../../../packages/bft-mode/src/ordering");

/** What is not counted, and why. */
export const EXCLUDED = {
  "**/*.test.ts": "tests",
  "testing/**": "what only tests and benchmarks use",
};

/** Comments, and lists of imports and exports. Types are blank already. */
const NO_CODE = /\/\*[^]*?\*\/|^\s*\/\/.*$|^(?:import|export)\s*\{[^}]*\}\s*from .*$/gm;

/** Call it before the product is loaded. V8 counts no blocks of functions that it has compiled by then. */
export async function startCoverage() {
  const session = new Session();
  session.connect();
  await session.post("Profiler.enable");
  await session.post("Profiler.startPreciseCoverage", { callCount: false, detailed: true });
  return async () => {
    const { result } = await session.post("Profiler.takePreciseCoverage");
    session.disconnect();
    const files = globSync("**/*.ts", { cwd: SOURCE, exclude: Object.keys(EXCLUDED) }).sort();
    return files.map((file) => {
      const path = join(SOURCE, file);
      const script = result.find(({ url }) => url === pathToFileURL(path).href);
      return { file, ...linesOf(readFileSync(path, "utf8"), script?.functions ?? []) };
    });
  };
}

/**
 * A line counts if it has a word of code, and has run if its first word has.
 * @param functions as V8 reports them. A range overrides those around it
 * @returns how many lines count, and the numbers of those that have not run
 */
export function linesOf(source: string, functions) {
  const hasRun = new Uint8Array(source.length);
  const widthOf = ({ startOffset, endOffset }) => endOffset - startOffset;
  const ranges = functions.flatMap((one) => one.ranges).sort((a, b) => widthOf(b) - widthOf(a));
  for (const { startOffset, endOffset, count } of ranges)
    hasRun.fill(count > 0 ? 1 : 0, startOffset, endOffset);
  const code = stripTypeScriptTypes(source).replace(NO_CODE, (text) => text.replace(/./g, " "));
  const missed = [];
  let lines = 0;
  let offset = 0;
  for (const [index, line] of code.split("\n").entries()) {
    const column = line.search(/\w/);
    if (column >= 0) lines++;
    if (column >= 0 && !hasRun[offset + column]) missed.push(index + 1);
    offset += line.length + 1;
  }
  return { lines, missed };
}

export function percentOf(files) {
  const sum = (countOf) => files.reduce((total, file) => total + countOf(file), 0);
  const lines = sum((file) => file.lines);
  const run = lines - sum(({ missed }) => missed.length);
  return { lines, run, percent: Math.floor((1_000 * run) / lines) / 10 };
}

export function coverageLines(files): string[] {
  const { lines, run, percent } = percentOf(files);
  const excluded = Object.entries(EXCLUDED).map(([pattern, why]) => `${pattern} (${why})`);
  return [
    ...files.flatMap(({ file, missed }) =>
      missed.length > 0 ? `${file}: ${missed.join(" ")}` : [],
    ),
    `Not counted: ${excluded.join(", ")}`,
    `${run} of ${lines} lines of packages/bft-mode/src/ordering have run: ${percent} %. The others are listed above`,
  ];
}
