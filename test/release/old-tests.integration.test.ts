import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { scratchFile } from "@quorate/testkit";
import { expect, test } from "vitest";
import { buildPackages } from "./lib/declarations.ts";
import { fixturesOf, readGzipped } from "./lib/fixtures.ts";
import { compileTestsOf } from "./lib/old-tests.ts";
import { redirectImports, runUnitTestsOf } from "./lib/old-unit-tests.ts";
import { buildRelease, CURRENT, LATEST, RELEASED } from "./lib/releases.ts";
import { TEST_EXCEPTIONS } from "./test-exceptions.ts";

const SLOW = { tags: ["slow"], timeout: 3_600_000 };
/** Under a minute of what users' programs import most: clients, files, settings, and reading a chain. */
const MOST_USED =
  /^packages\/(api\/|files\/|settings\/src\/(?!all-)|chain-evm\/src\/consumer\/|(observer|deposits)\/src\/source\/)/;

for (const tag of RELEASED)
  test(
    `the tests of ${tag.version} compile against today's packages as against their own`,
    tag === LATEST ? {} : SLOW,
    async () => {
      buildPackages(CURRENT.root);
      const own = new Set(readGzipped(fixturesOf(tag).untypedLines));
      const errors = [...(await compileTestsOf(tag, CURRENT))].filter(([place]) => !own.has(place));
      expect(Object.fromEntries(errors)).toEqual({});
    },
  );

test(
  `the unit tests of ${LATEST.version} pass on today's most used packages`,
  { timeout: 900_000 },
  () => expectToPass((file) => MOST_USED.test(file)),
);

test(`the unit tests of ${LATEST.version} pass on today's other packages`, SLOW, () =>
  expectToPass((file) => !MOST_USED.test(file)),
);

const fileOf = (name: string) => name.split(" > ")[0];

async function expectToPass(select: (file: string) => boolean) {
  const excepted = Object.values(TEST_EXCEPTIONS[LATEST.version] ?? {}).flat();
  const { passed, failed, skipped } = await runUnitTestsOf(LATEST, CURRENT, select, excepted);
  expect(passed).toBeGreaterThan(failed.size);
  const unexplained = new Map(failed);
  if (unexplained.size > 0) {
    // A test that needs more than the entries offer fails on its own release's packages too.
    const files = new Set(unexplained.keys().map(fileOf));
    const own = await runUnitTestsOf(LATEST, await buildRelease(LATEST, console.log), (file) =>
      files.has(file),
    );
    const unjudged = [...unexplained.keys()].filter((name) => own.failed.has(name));
    for (const name of unjudged) unexplained.delete(name);
    const title = `Not judged, because they fail on ${LATEST.version} too: ${unjudged.length}`;
    console.log([`${title} (${passed} passed)`, ...unjudged].join("\n  "));
  }
  const advice = "Keep the released behaviour. A correction goes into test-exceptions.ts";
  expect(Object.fromEntries(unexplained), advice).toEqual({});
  const stale = excepted.filter((name) => select(fileOf(name)) && !skipped.includes(name));
  expect(stale, "These exceptions name no test").toEqual([]);
}

test("an old test gets each released name from the other packages, and all else from its own", () => {
  const [old, today] = ["old", "today"].map((name) => scratchFile(name));
  const exports = { ".": "./src/index.ts", "./internal": "./src/internal.ts" };
  const files = {
    "package.json": JSON.stringify({ name: "@quorate/a", exports }),
    "src/index.ts": 'export { inner as offered, type T } from "./a.ts";',
    "src/internal.ts": 'export { hidden } from "./a.ts";',
    "src/a.test.ts":
      'import { hidden, inner, type T } from "./a.ts";\nimport("@quorate/a/internal");',
  };
  for (const root of [old, today]) {
    mkdirSync(join(root, "packages/a/src"), { recursive: true });
    for (const [path, text] of Object.entries(files))
      writeFileSync(join(root, "packages/a", path), text);
  }
  redirectImports(old, today);
  expect(readFileSync(join(old, "packages/a/src/a.test.ts"), "utf8").split(/;\s*/)).toEqual([
    'import { hidden as hidden } from "./a.ts"',
    `import { offered as inner } from "${today}/packages/a/src/index.ts"`,
    `import("${old}/packages/a/src/internal.ts")`,
    "",
  ]);
});
