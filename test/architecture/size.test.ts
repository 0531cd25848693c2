import { globSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";

const REPOSITORY = fileURLToPath(new URL("../../", import.meta.url));

/** Lower it when the product shrinks. Raise it only for a feature that pays for its lines. */
const PRODUCT_LINES_MAX = 60_847;

const SOURCES = ["packages/*/{src,page,contracts}/**/*.{ts,tsx,css,sol}", "sql/*.sql"];
/** Tests, their support, generated files, and the checks of dashboards and alerts. */
const NO_PRODUCT = /\.(?:test|generated)\.ts$|\/testing\/|^packages\/(?:testkit|observability)\//;

test(`the product has at most ${PRODUCT_LINES_MAX} lines of source`, () => {
  const files = globSync(SOURCES, { cwd: REPOSITORY }).filter((file) => !NO_PRODUCT.test(file));
  const linesOf = (file: string): number =>
    readFileSync(REPOSITORY + file, "utf8").split("\n").length - 1;
  const lines = files.reduce((sum, file) => sum + linesOf(file), 0);
  console.log(`the product has ${lines} lines in ${files.length} files`);
  expect(files).toContain("packages/core/src/tally/decide.ts");
  expect(lines).toBeLessThanOrEqual(PRODUCT_LINES_MAX);
});
