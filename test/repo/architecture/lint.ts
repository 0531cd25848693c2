import { spawnSync } from "node:child_process";
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PURE } from "./layers.ts";

export const REPOSITORY = join(import.meta.dirname, "../../..");

export const read = (file: string): string => readFileSync(join(REPOSITORY, file), "utf8");

export const find = (...patterns: readonly string[]): readonly string[] =>
  globSync(patterns, { cwd: REPOSITORY, exclude: ["**/node_modules", "**/dist"] });

/** The names of the dependencies in a folder's package.json. */
export const declared = (folder: string): readonly string[] =>
  Object.keys(JSON.parse(read(`${folder}/package.json`)).dependencies ?? {});

/** With these, a package has no way to import that imports.ts does not see. */
const PLAIN_IMPORTS = {
  "import/no-cycle": ["error", { ignoreTypes: false }],
  "import/no-dynamic-require": ["error", { esmodule: true }],
  "typescript/no-require-imports": "error",
  "typescript/triple-slash-reference": ["error", { types: "never" }],
};

const message = "differs from node to node";
const GLOBALS = [
  "crypto",
  "fetch",
  "globalThis",
  "performance",
  "process",
  "setImmediate",
  "setInterval",
  "setTimeout",
];
/** Deterministic code reaches no clock, timer, randomness or peer through a global. */
const DETERMINISTIC = {
  "no-restricted-globals": ["error", ...GLOBALS.map((name) => ({ name, message }))],
  "no-restricted-properties": [
    "error",
    { object: "Date", property: "now", message },
    { object: "Math", property: "random", message },
  ],
};

const without = (rules: object) =>
  Object.fromEntries(Object.keys(rules).map((one) => [one, "off"]));

// Of two overrides for one file, the later one counts. `PURE` lists a folder before its subfolders.
const config = () => ({
  plugins: ["typescript", "import", "unicorn"],
  categories: { correctness: "off" },
  rules: { "import/no-default-export": "error" },
  overrides: [
    { files: ["**/packages/*/src/**"], rules: PLAIN_IMPORTS },
    ...Object.entries(PURE).map(([folder, purity]) => ({
      files: [`**/packages/${folder.replace(/^[^/]+/, "$&/src")}/**`],
      rules: purity?.isDeterministic ? DETERMINISTIC : without(DETERMINISTIC),
    })),
    { files: ["**/testing/**"], rules: without(DETERMINISTIC) },
    { files: ["**/*.test.ts"], rules: without({ ...PLAIN_IMPORTS, ...DETERMINISTIC }) },
  ],
});

/** Lets oxlint check files for these rules. @returns each broken rule as "file: why" */
export function lint(cwd: string, files: readonly string[]): readonly string[] {
  const folder = mkdtempSync(join(tmpdir(), "quorate-lint-"));
  const file = join(folder, "rules.json");
  writeFileSync(file, JSON.stringify(config()));
  const args = [join(REPOSITORY, "node_modules/oxlint/bin/oxlint"), "-c", file, "-f", "json"];
  const { stdout } = spawnSync(process.execPath, [...args, ...files], { cwd, encoding: "utf8" });
  rmSync(folder, { recursive: true });
  const { diagnostics, number_of_files: count } = JSON.parse(stdout);
  if (count !== files.length) throw new Error(`oxlint read ${count} of ${files.length} files`);
  return diagnostics.map(
    ({ filename, code, message, help }: Record<string, string>) =>
      `${filename}: ${code} ${message} ${help}`,
  );
}
