import { globSync, readFileSync } from "node:fs";
import { join, posix, sep } from "node:path";
import { ENGINE_FOLDERS } from "./layers.ts";
import { readImports } from "./read-imports.ts";

const FILES_MAX = 20;
const ENGINE = "packages/engine/src";

/** Each source file of the packages, with the files that it imports. Paths begin at the root. */
export type ImportGraph = ReadonlyMap<string, readonly string[]>;

export function readImportGraph(root: string): ImportGraph {
  const files = globSync("packages/*/src/**/*.ts", { cwd: root })
    .map((file) => file.split(sep).join("/"))
    .filter((file) => !file.endsWith(".test.ts"));
  const importsOf = (file: string): string[] =>
    readImports(readFileSync(join(root, file), "utf8")).flatMap(({ specifier }) =>
      specifier?.startsWith(".") ? [posix.join(posix.dirname(file), specifier)] : [],
    );
  return new Map(files.map((file) => [file, importsOf(file)]));
}

/** The rules inside a package. Imports of types count too. @returns each broken rule as a sentence */
export function checkFolders(graph: ImportGraph): readonly string[] {
  const edges = [...graph].flatMap(([from, targets]) => targets.map((to) => ({ from, to })));
  const folders = Map.groupBy(graph.keys(), (file) => posix.dirname(file));
  return [
    ...[...folders]
      .filter(([, files]) => files.length > FILES_MAX)
      .map(([folder, files]) => `${folder} has ${files.length} source files side by side`),
    ...edges.flatMap(({ from, to }) => {
      const why = problemOf(from, to);
      return why === null ? [] : [`${from} imports ${to}: ${why}`];
    }),
    ...circlesOf(graph).map((circle) => `a circle: ${circle.join(" → ")}`),
  ];
}

function problemOf(from: string, to: string): string | null {
  if (from.includes("/testing/")) return null;
  if (to.includes("/testing/")) return "only tests may";
  if (!from.startsWith(ENGINE)) return null;
  const [source, target] = [engineFolderOf(from), engineFolderOf(to)];
  // The files at the top wire the folders together.
  if (source === "." || source === target) return null;
  return ENGINE_FOLDERS[source]?.includes(target) ? null : `${source} may not import ${target}`;
}

const engineFolderOf = (file: string): string => posix.dirname(posix.relative(ENGINE, file));

/** Depth first: an import of a file that is still on the path closes a circle. */
function circlesOf(graph: ImportGraph): readonly (readonly string[])[] {
  const circles: string[][] = [];
  const seen = new Set<string>();
  const visit = (file: string, path: readonly string[]): void => {
    if (path.includes(file)) circles.push([...path.slice(path.indexOf(file)), file]);
    if (seen.has(file)) return;
    seen.add(file);
    for (const next of new Set(graph.get(file))) visit(next, [...path, file]);
  };
  for (const file of graph.keys()) visit(file, []);
  return circles;
}
