import { spawnSync } from "node:child_process";
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import {
  BASE_FILES,
  CLI_EXCLUDES,
  FOLDERS,
  LAYERS,
  NODE_BUILTINS,
  REPLICATED_IMPORTS,
} from "./layers.ts";

export const REPOSITORY = join(import.meta.dirname, "../..");

export const read = (file: string): string => readFileSync(join(REPOSITORY, file), "utf8");

export const find = (...patterns: readonly string[]): readonly string[] =>
  globSync(patterns, { cwd: REPOSITORY, exclude: ["**/node_modules", "**/dist"] });

/** The names in one section of a folder's package.json. */
export const declared = (folder: string, section = "dependencies"): readonly string[] =>
  Object.keys(JSON.parse(read(`${folder}/package.json`))[section] ?? {});

const ROOT_TOOLS = Object.keys(
  parse(read("pnpm-workspace.yaml")).packageExtensions.quorate.dependencies,
);

/** It runs before a release, with the tools of development. */
const BUILD = "build-page.ts";

/**
 * Restricts the imports of some files of a package.
 * @param folders what they may import from above their own folder, as globs
 * @param beside what they may import from their own folder.
 * @param without the packages of their layer that they may not import
 */
function restricted(
  name: string,
  files: string,
  folders: readonly string[] = ["**"],
  {
    beside = ["**"],
    without = [],
  }: { beside?: readonly string[]; without?: readonly string[] } = {},
) {
  const isSupport = files.includes("testing") || files === BUILD;
  const own = `packages/${name}`;
  const forTests = [...declared(own, "devDependencies"), ...ROOT_TOOLS];
  const packages = [...(LAYERS[name] ?? []), ...(isSupport ? ["testkit", "devkit"] : [])];
  const allowed = [...declared(own), ...(isSupport ? forTests : [])]
    .filter((one) => !one.startsWith("@quorate/") || packages.includes(one.split("/")[1]!))
    .flatMap((one) => [one, `${one}/**`])
    .concat(
      "node:*",
      "node:*/*",
      ...beside.map((one) => `./${one}`),
      ...folders.map((one) => `../${one}`),
    );
  const builtins = isSupport ? undefined : NODE_BUILTINS[name];
  const support = String.raw`/testing(/|$)|\.(test|contract)\.ts$`;
  const patterns = [
    { regex: "^[.@].*/(src|test|scripts)/", message: "leaves its package's sources" },
    builtins && { regex: "^node:", allowTypeImports: builtins === "types", message: "Node" },
    !isSupport && name !== "testkit" && { regex: support, message: "only tests may" },
    without.length > 0 && {
      regex: `^@quorate/(${without.join("|")})(/internal)?$`,
      message: "not of its layer",
    },
    // It must come last: oxlint looks no further after an exception.
    { group: ["**", ...allowed.map((one) => `!${one}`)], message: "not of its layer" },
  ].filter(Boolean);
  const rules = { "no-restricted-imports": ["error", { patterns }] };
  return { files: [`**/${own}/src/${files}`], rules };
}

/** How many levels of folders a package with rules may have. Deeper files may import none. */
const FOLDER_LEVELS = 4;

/** Restricts the files in a folder, at any level, to the same top folder and to `others`. */
function filesIn(name: string, folder: string, others: readonly string[]) {
  const without = name === "cli" ? (CLI_EXCLUDES[folder] ?? []) : [];
  const depth = folder.split("/").length - 1;
  return Array.from({ length: FOLDER_LEVELS - depth }, (_, i) => {
    const up = (levels: number): string => "../".repeat(levels);
    const own = Array.from({ length: depth + i }, (_, level) => [
      `${up(level)}*`,
      `${up(level)}[a-z]*/**`,
    ]);
    const allowed = [...own.flat(), ...others.map((one) => up(depth + i) + one)];
    return restricted(name, folder + "/*".repeat(i + 1), allowed, { without });
  });
}

/** Restricts a package's folders. */
function foldersOf(name: string, rules: Readonly<Record<string, readonly string[]>>) {
  const base = BASE_FILES[name] ?? [];
  const subfolders = Object.keys(name === "cli" ? CLI_EXCLUDES : {}).filter((one) =>
    one.includes("/"),
  );
  const ofFolders = [...Object.keys(rules), ...subfolders].flatMap((folder) => {
    const allowed = rules[folder.split("/")[0]!]!;
    return filesIn(name, folder, [...allowed.map((one) => `${one}/**`), ...base]);
  });
  // The other files at the top wire the folders together. A folder without a rule may use none.
  return [
    restricted(name, "*/**/*.ts", []),
    ...ofFolders,
    ...base.map((file) => restricted(name, file, [], { beside: base })),
  ];
}

/** The replicated state reaches no clock, timer, randomness or peer, by an import or by a global. */
function deterministic() {
  const why = "differs from node to node";
  const paths = Object.entries(REPLICATED_IMPORTS).flatMap(([name, allowImportNames]) =>
    allowImportNames === "any" ? [] : { name, allowImportNames, message: why },
  );
  const allowed = ["./*", ...Object.keys(REPLICATED_IMPORTS)].map((one) => `!${one}`);
  const patterns = [{ group: ["**", ...allowed], message: "not of its layer" }];
  const globals = [
    "crypto",
    "fetch",
    "globalThis",
    "performance",
    "process",
    "setImmediate",
    "setInterval",
    "setTimeout",
  ];
  const rules = {
    "no-restricted-imports": ["error", { paths, patterns }],
    "no-restricted-globals": ["error", ...globals.map((name) => ({ name, message: why }))],
    "no-restricted-properties": [
      "error",
      { object: "Date", property: "now", message: why },
      { object: "Math", property: "random", message: why },
    ],
  };
  return { files: ["**/packages/ordering/src/replicated/**"], rules };
}

/** With these, a package has no way to import that `no-restricted-imports` does not see. */
const PLAIN_IMPORTS = {
  "import/no-cycle": ["error", { ignoreTypes: false }],
  "import/no-dynamic-require": ["error", { esmodule: true }],
  "typescript/no-require-imports": "error",
  "typescript/triple-slash-reference": ["error", { types: "never" }],
};
const FREE_IN_TESTS = ["no-restricted-imports", ...Object.keys(PLAIN_IMPORTS)];

// Of two overrides for one file, the later one counts.
const config = () => ({
  plugins: ["typescript", "import", "unicorn"],
  categories: { correctness: "off" },
  rules: { "import/no-default-export": "error" },
  overrides: [
    { files: ["**/packages/*/src/**"], rules: PLAIN_IMPORTS },
    ...Object.keys(LAYERS).map((name) => restricted(name, "**")),
    ...Object.entries(FOLDERS).flatMap(([name, rules]) => foldersOf(name, rules)),
    restricted("cli", "*.ts", ["**"], { without: CLI_EXCLUDES["."] }),
    deterministic(),
    ...Object.keys(LAYERS).map((name) => restricted(name, "**/testing/**")),
    restricted("dashboard", BUILD),
    {
      files: ["**/*.test.ts"],
      rules: Object.fromEntries(FREE_IN_TESTS.map((rule) => [rule, "off"])),
    },
  ],
});

/** Lets oxlint hold files against layers.ts. @returns each broken rule as "file: why" */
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
