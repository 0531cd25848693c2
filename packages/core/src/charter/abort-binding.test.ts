import { expect, test } from "vitest";
import { charterOf, trustee } from "../testing/fixtures.ts";
import { unwrap } from "../result.ts";
import { abortsBindPrevious } from "./abort-binding.ts";
import { makeCharter } from "./charter.ts";

const FIRST = charterOf(4, 3);
const RENEWED = charterOf(4, 3, FIRST);
const THREE = FIRST.trustees.slice(0, 3);

test.for([
  ["nothing", {}, true],
  ["the rules", { rules: { ...FIRST.rules, deadlineMs: 60_000 } }, true],
  ["a name", { trustees: [...THREE, trustee(4, 4, "renamed")] }, true],
  ["the threshold, upwards", { threshold: 4 }, false],
  ["the threshold, downwards", { threshold: 2 }, false],
  ["the size, upwards", { trustees: [...FIRST.trustees, trustee(5)] }, false],
  ["the size, downwards", { trustees: THREE }, false],
  ["an account", { trustees: [...THREE, trustee(5, 4, "t-4")] }, false],
  ["a network key", { trustees: [...THREE, trustee(4, 5)] }, false],
] as const)("whether aborts bind the previous charter after a change of %s", ([, terms, binds]) => {
  expect(abortsBindPrevious(unwrap(makeCharter({ ...RENEWED, ...terms })), FIRST)).toBe(binds);
});

test("aborts after a restart of the log do not bind the previous charter", () => {
  expect(abortsBindPrevious({ ...RENEWED, restart: { height: 5 } }, FIRST)).toBe(false);
});
