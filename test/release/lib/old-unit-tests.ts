import { execFile } from "node:child_process";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import { promisify } from "node:util";
import { entriesOf, isInternal } from "./exports.ts";
import { checkOut, type Release, type Tag } from "./releases.ts";

// A release's unit tests are programs that were written for it. Here each name that its public
// entries offered comes from other packages, also where a test imports it by a relative path.
// All else stays the release's own code.

export interface Outcome {
  readonly passed: number;
  /** The messages by "FILE > TEST", or by "FILE" if that does not load. */
  readonly failed: ReadonlyMap<string, string>;
  /** Each as "FILE > TEST". */
  readonly skipped: readonly string[];
}

const RELATIVE_IMPORT = /^(import|export) \{([^}]*)\} from "(\.[^"]+)";/gm;
const ENTRY_IMPORT = /(?<=from |import\()"(@quorate\/[^"]+)"/g;
const ERROR_CLASS = /^export class \w+ extends Error \{/gm;
/** A released function throws its own copy of an error class that no entry offers. */
const MATCHED_BY_NAME =
  "static [Symbol.hasInstance](error) { return error?.constructor?.name === this.name || super[Symbol.hasInstance](error); }";
const RUN_MS_MAX = 30 * 60_000;
/** The release's own options for unit tests, on one core and with Node's loader, which is quicker. */
const CONFIG = `import released from "./vitest.config.ts";
const { tags, projects } = released.test;
const { test } = projects.find(({ test }) => test.name === "unit");
const experimental = { viteModuleRunner: false, nodeLoader: false };
const execArgv = ["--conditions=@quorate/source"];
export default { test: { ...test, tags, experimental, execArgv, maxWorkers: 1 } };`;

/**
 * @param select is given each test's file, such as packages/core/src/bytes.test.ts
 * @param leftOut tests that are skipped, each as "FILE > TEST"
 */
export async function runUnitTestsOf(
  { commit }: Tag,
  packages: Release,
  select: (file: string) => boolean,
  leftOut: readonly string[] = [],
): Promise<Outcome> {
  using scratch = fs.mkdtempDisposableSync(join(tmpdir(), "quorate-old-units-"));
  const root = fs.realpathSync(scratch.path);
  await checkOut(commit, root, ["."]);
  redirectImports(root, packages.root);
  lendLibraries(root, packages.root);
  const files = fs
    .globSync("packages/*/src/**/*.test.ts", { cwd: root })
    .filter((file) => !file.endsWith(".integration.test.ts") && select(file));
  if (files.length === 0) throw new Error(`no unit test of commit ${commit} is selected`);
  return await runVitest(root, files, leftOut);
}

/** Rewrites a checkout, so that it takes each released name from the packages below `offering`. */
export function redirectImports(root: string, offering: string): void {
  const own = sourcesOfEntries(root);
  const offered = sourcesOfEntries(offering);
  const released = releasedNames(own);
  const locate = (entry: string) => (isInternal(entry) ? own : offered).get(entry) ?? entry;
  for (const file of fs.globSync(join(root, "{packages/*/src,test}/**/*.ts"))) {
    const split = (statement: string, keyword: string, list: string, path: string) => {
      const module = join(dirname(file), path);
      const lines = valuesIn(list).map(({ name, alias }) => {
        const offer = released.get(`${module} ${name}`) ?? { entry: path, name };
        return `${keyword} { ${offer.name} as ${alias} } from "${offer.entry}";`;
      });
      // Stack traces keep their line numbers.
      return lines.join(" ") + statement.replaceAll(/[^\n]/g, "");
    };
    const text = fs
      .readFileSync(file, "utf8")
      .replaceAll(RELATIVE_IMPORT, split)
      .replaceAll(ENTRY_IMPORT, (_, entry) => JSON.stringify(locate(entry)))
      .replaceAll(ERROR_CLASS, `$& ${MATCHED_BY_NAME}`)
      // A generated page lists what is offered, which may grow. surface.test.ts guards that list.
      .replaceAll(".toMatchFileSnapshot(", ".not.toBe(");
    fs.writeFileSync(file, text);
  }
}

const sourcesOfEntries = (root: string) =>
  new Map<string, string>(
    entriesOf(root)
      .filter(({ specifier }) => specifier.startsWith("@quorate/"))
      .map(({ specifier, folder, targets }) => [
        specifier,
        join(root, "packages", folder, targets["@quorate/source"] ?? targets),
      ]),
  );

/** Where a public entry offers each "MODULE NAME", and under which name. */
function releasedNames(entries: ReadonlyMap<string, string>) {
  const offers = new Map<string, { readonly entry: string; readonly name: string }>();
  for (const [entry, file] of entries) {
    if (isInternal(entry)) continue;
    for (const [, keyword, list, path] of fs.readFileSync(file, "utf8").matchAll(RELATIVE_IMPORT))
      for (const { name, alias } of keyword === "export" ? valuesIn(list) : [])
        offers.set(`${join(dirname(file), path)} ${name}`, { entry, name: alias });
  }
  return offers;
}

/** Of a list such as "a, type B, c as d". */
const valuesIn = (list: string) =>
  list
    .replaceAll(/\/\/.*|\/\*[^]*?\*\//g, "")
    .split(",")
    .map((one) => one.trim())
    .filter((one) => one !== "" && !one.startsWith("type "))
    .map((one) => one.split(" as "))
    .map(([name, alias = name]) => ({ name, alias }));

/** A library that a package no longer uses is found among those of all packages. */
function lendLibraries(root: string, offering: string): void {
  const lend = (folder: string, libraries = join(folder, "node_modules")) =>
    fs.symlinkSync(join(offering, libraries), join(root, folder, "node_modules"));
  for (const manifest of fs.globSync("packages/*/package.json", { cwd: root }))
    lend(dirname(manifest));
  lend("packages", "node_modules/.pnpm/node_modules");
  lend(".");
}

/** A report joins the names of a test and its suites by spaces, and the filter by " > ". */
function allBut(tests: readonly string[]): string {
  const patternOf = (test: string): string =>
    test
      .slice(test.indexOf(" > ") + " > ".length)
      .split(" ")
      .map((word) => RegExp.escape(word))
      .join(" (?:> )?");
  return `^(?!(?:${tests.map(patternOf).join("|")})$)`;
}

async function runVitest(
  cwd: string,
  files: readonly string[],
  leftOut: readonly string[],
): Promise<Outcome> {
  const report = join(cwd, "report.json");
  fs.writeFileSync(join(cwd, "units.config.ts"), CONFIG);
  const flags = ["--config=units.config.ts", "--reporter=json", `--outputFile=${report}`];
  flags.push(`--testNamePattern=${allBut(leftOut)}`);
  const args = [join(cwd, "node_modules/vitest/vitest.mjs"), "run", ...flags, ...files];
  const variables = Object.entries(process.env).filter(([name]) => !name.startsWith("VITEST"));
  const options = {
    cwd,
    env: Object.fromEntries(variables),
    timeout: RUN_MS_MAX,
    maxBuffer: 1 << 28,
  };
  await promisify(execFile)(process.execPath, args, options).catch((error) => {
    if (!fs.existsSync(report)) throw error;
  });
  const { numPassedTests, testResults } = JSON.parse(fs.readFileSync(report, "utf8"));
  const failed = new Map<string, string>();
  const skipped: string[] = [];
  for (const { name, message, assertionResults } of testResults) {
    const file = relative(cwd, name);
    if (message) failed.set(file, message);
    for (const { status, fullName, failureMessages } of assertionResults)
      if (status === "failed") failed.set(`${file} > ${fullName}`, failureMessages.join("\n"));
      else if (status === "skipped") skipped.push(`${file} > ${fullName}`);
  }
  return { passed: numPassedTests, failed, skipped };
}
