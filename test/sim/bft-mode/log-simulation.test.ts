import { expect, test } from "vitest";
import { playBlocks } from "./lib/any-blocks.ts";
import { runBadDay } from "./lib/bad-day.ts";
import { runStorm } from "./lib/storm.ts";

// The short version of `npm run sim -- bft`.

function expectClean(runs, seen: string[]) {
  expect(runs.filter(({ broken }) => broken.length > 0)).toEqual([]);
  expect(seen.filter((what) => !runs.some(({ counts }) => counts[what] > 0))).toEqual([]);
}

test("four storms break no law, and a seed repeats its run", async () => {
  const runs = [];
  for (const seed of [1, 2, 3, 4]) runs.push(await runStorm(seed));
  expectClean(runs, ["claims", "aborts", "lies", "forgeries", "lost writes", "audits"]);
  expect(await runStorm(1)).toEqual(runs[0]);
});

// Each of these has found a fault.
for (const [incident, seed, seen] of [
  ["late newcomers", 1, "installed snapshots"],
  ["restart", 6, "restarts with loss"],
  ["new charter", 10, "exported violations"],
  ["return", 3, "exported violations"],
])
  test(`a bad day breaks no law: ${incident}`, {
    // test/sim/ordering/restart.test.ts is quicker, and the storms lose writes too.
    tags: incident === "restart" ? ["slow"] : [],
  }, async () => {
    expectClean([await runBadDay(seed, { incident })], [seen]);
  });

test("a trustee that has missed several charters catches up", async () => {
  const run = await runBadDay(1, { incident: "several charters" });
  expectClean([run], ["claims"]);
  expect(run.counts.charters).toBeGreaterThan(1);
});

test("lone ids open again after two charters in a row", async () => {
  expectClean([await runBadDay(1, { incident: "two charters and lone ids" })], ["claims"]);
});

test("votes in advance abort no id, also after their trustee's ban has ended", async () => {
  expectClean([await runBadDay(1, { incident: "votes in advance" })], ["exclusions"]);
});

test("aborts with late votes become final at nodes that restart or lag", async () => {
  expectClean([await runBadDay(1, { incident: "late votes" })], ["aborts"]);
});

test("former keys forge no snapshot for trustees that have lost their blocks", async () => {
  expectClean([await runBadDay(1, { incident: "former keys" })], ["offers of former keys"]);
});

test("evidence exports after a ban that ends on an open id", async () => {
  expectClean([await runBadDay(3, { incident: "ended ban" })], ["bans", "exported violations"]);
});

test("evidence exports after the votes are archived", async () => {
  expectClean([await runBadDay(1, { incident: "old opinions" })], ["exports of archived ids"]);
});

test.for([1, 2, 3, 4, 5, 6])("no valid block makes execution throw: seed %i", async (seed) => {
  const { broken, counts } = await playBlocks(seed);
  expect(broken).toEqual([]);
  expect(counts.blocks).toBeGreaterThan(20);
});
