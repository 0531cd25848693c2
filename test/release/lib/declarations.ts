import { spawnSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { parseAst } from "rolldown/parseAst";
import { entriesOf } from "./exports.ts";

/** What the compiler tells a program about a release's packages. */
export interface Declarations {
  /** The file of each entry, such as "@quorate/core". */
  readonly entries: Readonly<Record<string, string>>;
  /** The text of each declaration file, by its path below `packages`. */
  readonly files: Readonly<Record<string, string>>;
}

export const TSC = join(import.meta.dirname, "..", "..", "..", "node_modules", ".bin", "tsc");

/** It takes a moment if they are built already. */
export function buildPackages(root: string): void {
  const projects = globSync("packages/*/tsconfig.json", { cwd: root });
  const { status, stdout } = spawnSync(TSC, ["-b", ...projects], { cwd: root, encoding: "utf8" });
  if (status !== 0) throw new Error(`the packages in ${root} do not compile:\n${stdout}`);
}

/** Collects the files that the entries of built packages reach. */
export function declarationsOf(root: string): Declarations {
  const entries = {};
  const files = {};
  const add = (path: string) => {
    if (path in files) return;
    files[path] = structural(readFileSync(join(root, "packages", path), "utf8"));
    for (const [, specifier] of files[path].matchAll(/(?:from |import\()"(\.[^"]+)"/g))
      add(declarationFile(path, specifier));
  };
  for (const { specifier, folder, targets } of entriesOf(root)) {
    if (targets.types === undefined) continue;
    entries[specifier] = join(folder, targets.types);
    add(entries[specifier]);
  }
  return { entries, files };
}

/** Two releases never have the same private member or the same symbol, so these are taken out. */
function structural(text: string): string {
  return text
    .replaceAll(/^\s*(\/\*\*[^]*?\*\/|\/\/.*|#private;|private (?!constructor).*;)$/gm, "")
    .replaceAll(/^\s*protected (?!constructor)/gm, "")
    .replaceAll(/\[(brand|verified)\]/g, "$$$1")
    .replaceAll(/\n+/g, "\n");
}

export const declarationFile = (from: string, specifier: string): string =>
  join(dirname(from), specifier.replace(/\.[jt]s$/, ".d.ts"));

export const statementsOf = (text: string) => parseAst(text, { lang: "dts" }).body;
