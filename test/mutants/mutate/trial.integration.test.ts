// Runs Stryker and vitest on a small module. An upgrade of either can break the runner.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { copyCheckout } from "./copy.ts";
import { ROOT } from "./files.ts";
import { instrument } from "./mutants.ts";
import { TestProcess } from "./test-process.ts";
import { runBaseline, tryMutant } from "./trial.ts";

const SOURCE = `
const LIMIT = 2 * 5;
const SPARE = 3 * 4;
export const isSmall = (n) => n < LIMIT;
export function unused() { return SPARE > 0; }
export function countDown(n) { while (n > 0) n--; return n; }
export function wait() { return new Promise((resolve) => resolve(1)); }
export function background(isWrong) { if (isWrong) Promise.reject(new Error()); }
let balance = 0;
export function lend(n) { balance += n; balance -= n; return balance; }
export function onlyInFailingTest(n) { return n + 1; }
export function second(n) { return n >= 100; }
`;
const TESTS = `
import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import * as rule from "./rule.ts";
let first;
test("small", () => expect([1, 11].map(rule.isSmall)).toEqual([true, false]));
test("count", () => expect(rule.countDown(3)).toBe(0));
test("wait", () => rule.wait());
test("background", () => setImmediate(rule.background(false)));
test("lend", () => expect(rule.lend(1)).toBe(0));
test("fails", () => expect(rule.onlyInFailingTest(1)).toBe(0));
test("first", () => void (first = 200));
test("second", () => expect(rule.second(first)).toBe(true));
`;

let copy, tests, mutants, baseline;

beforeAll(async () => {
  const files = [
    "package.json",
    "test/mutants/mutate/runner.ts",
    "test/mutants/mutate/vitest.config.mjs",
  ];
  copy = copyCheckout(ROOT, files);
  tests = new TestProcess(copy);
  writeFileSync(join(copy.root, "rule.ts"), SOURCE);
  writeFileSync(join(copy.root, "rule.test.ts"), TESTS);
  writeFileSync(join(copy.root, "broken.test.ts"), "throw new Error();");
  const instrumented = await instrument(copy.root, ["rule.ts"]);
  writeFileSync(join(copy.root, "rule.ts"), instrumented.texts.get("rule.ts"));
  mutants = instrumented.mutants;
  baseline = await runBaseline(tests, ["rule.test.ts", "broken.test.ts"], Infinity);
});

afterAll(async () => {
  await tests.stop();
  await copy[Symbol.asyncDispose]();
});

test("tests and files that fail without a mutant are left out", () => {
  expect(baseline.leftOut).toEqual([
    expect.stringContaining("rule.test.ts > fails"),
    expect.stringContaining("broken.test.ts"),
  ]);
});

test.each([
  ["that a test notices", "killed", "n < LIMIT", "true"],
  ["that no test notices", "survived", "n < LIMIT", "n <= LIMIT"],
  ["that no test runs", "unreached", "SPARE > 0", "true"],
  ["that only a failing test runs", "unreached", "n + 1", "n - 1"],
  ["in a constant that a test notices", "killed", "2 * 5", "2 / 5"],
  ["in a constant that no test notices", "survived", "3 * 4", "3 / 4"],
  ["that loops forever", "killed", "n--", "n++"],
  ["that waits forever", "killed", "(resolve) => resolve(1)", "() => undefined"],
  ["that leaves a rejection unhandled", "killed", "isWrong", "true"],
  ["that damages a module's state", "killed", "balance += n", "balance -= n"],
  ["whose test depends on an earlier test", "survived", "n >= 100", "n > 100"],
])("a mutant %s is reported as %s", async (_, outcome, original, replacement) => {
  const mutant = mutants.find(
    (one) => one.original === original && one.replacement === replacement,
  );
  expect(await tryMutant(tests, mutant, baseline)).toBe(outcome);
});
