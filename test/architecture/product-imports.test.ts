import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, posix } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, it, onTestFinished } from "vitest";
import { APPS } from "./layers.ts";
import { readImports } from "./read-imports.ts";

const REPOSITORY = fileURLToPath(new URL("../../", import.meta.url));

/** Files and libraries that exist for tests. */
const TEST_SUPPORT = [
  /^test\//,
  /^packages\/testkit\//,
  /\/testing\//,
  /\.(?:test|contract)\.ts$/,
  /^(?:vitest|fast-check)(?:\/|$)/,
];
/** Starts servers and kills processes. The command line needs it for `demo` and `dev`. */
const LOCAL_CLUSTERS = /^packages\/(?:devkit|localcluster)\//;

/** @returns the imported file from the root, or the specifier of a library */
function resolveImport(root: string, file: string, specifier: string): string {
  if (specifier.startsWith(".")) return posix.join(posix.dirname(file), specifier);
  const [scope, name = "", ...inside] = specifier.split("/");
  if (scope !== "@quorate") return specifier;
  const { exports } = JSON.parse(
    readFileSync(join(root, "packages", name, "package.json"), "utf8"),
  );
  return posix.join("packages", name, exports[[".", ...inside].join("/")]["@quorate/source"]);
}

/** Follows every import from an app's main.ts, across packages, and stops at test support. */
function walk(root: string, app: string): { reached: string[]; problems: string[] } {
  const forbidden = app === "cli" ? TEST_SUPPORT : [...TEST_SUPPORT, LOCAL_CLUSTERS];
  const reached = new Set([`packages/${app}/src/main.ts`]);
  const problems: string[] = [];
  // A set's iterator also visits what is added on the way.
  for (const file of reached)
    for (const { specifier } of readImports(readFileSync(join(root, file), "utf8"))) {
      // The layering test refuses computed imports.
      if (specifier === null) continue;
      const target = resolveImport(root, file, specifier);
      if (forbidden.some((pattern) => pattern.test(target)))
        problems.push(`${file} imports ${target}`);
      else if (/\.tsx?$/.test(target) && existsSync(join(root, target))) reached.add(target);
    }
  return { reached: [...reached], problems };
}

/** A repository in which each app reaches `packages/engine/src/deep.ts`, which has this text. */
function planted(text: string): string {
  const root = mkdtempSync(join(tmpdir(), "quorate-product-"));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  const manifest = JSON.stringify({ exports: { ".": { "@quorate/source": "./src/index.ts" } } });
  const files = [
    ...APPS.map((app) => [`packages/${app}/src/main.ts`, 'await import("@quorate/engine");']),
    ...["engine", "testkit", "devkit"].map((name) => [`packages/${name}/package.json`, manifest]),
    ["packages/engine/src/index.ts", 'export { deep } from "./deep.ts";'],
    ["packages/engine/src/deep.ts", text],
  ];
  for (const [file = "", content = ""] of files) {
    mkdirSync(dirname(join(root, file)), { recursive: true });
    writeFileSync(join(root, file), content);
  }
  return root;
}

describe("the product", () => {
  it.each(APPS)("reaches no test support from the main.ts of %s", (app) => {
    const { reached, problems } = walk(REPOSITORY, app);
    expect(problems).toEqual([]);
    expect(reached).toContain("packages/core/src/index.ts");
    expect(reached.length).toBeGreaterThan(100);
  });

  it.each([
    ["../../../test/hooks/hooks.ts", "test/hooks/hooks.ts"],
    ["@quorate/testkit", "packages/testkit/src/index.ts"],
    ["./testing/proxy.ts", "packages/engine/src/testing/proxy.ts"],
    ["./deep.test.ts", "packages/engine/src/deep.test.ts"],
    ["vitest", "vitest"],
  ])("is caught when it imports %s", (specifier, target) => {
    const root = planted(`import "${specifier}";`);
    for (const app of APPS)
      expect(walk(root, app).problems).toEqual([`packages/engine/src/deep.ts imports ${target}`]);
  });

  it("may start local servers in the command line only", () => {
    const root = planted('import "@quorate/devkit";');
    expect(APPS.filter((app) => walk(root, app).problems.length === 0)).toEqual(["cli"]);
  });
});
