import { expect, test } from "vitest";
import { MISTAKES, World } from "./world.ts";

const seeds = (count: number) => Array.from({ length: count }, (_, i) => i + 1);

test("300 runs with f twins and every fault have one history, and decide everything", () => {
  const runs = seeds(300).map((seed) => ({ seed, ...new World(seed).run() }));
  expect(runs.filter(({ broken }) => broken.length > 0)).toEqual([]);
  for (const seen of ["crashes", "lostDisks", "equivocations", "fetches"] as const)
    expect(runs.filter((run) => run[seen] > 0).length, seen).toBeGreaterThan(30);
});

test("a crash before and after each sync of a run, of one trustee and of all, changes neither", () => {
  const calm = new World(1, { crash: { sync: 0, isWritten: true, all: false } }).run();
  expect(calm.syncs).toBeGreaterThan(20);
  for (const sync of seeds(calm.syncs))
    for (const [isWritten, all] of [
      [true, true],
      [true, false],
      [false, true],
      [false, false],
    ] as const) {
      const { broken, crashes } = new World(1, { crash: { sync, isWritten, all } }).run();
      expect({ sync, broken, crashes }).toEqual({ sync, broken: [], crashes: all ? 4 : 1 });
    }
});

test.for(MISTAKES)("the laws notice the mistake %s", (mistake) => {
  const isUnsafe = (seed: number) =>
    new World(seed, { mistake }).run().broken.some((law) => !law.startsWith("everything"));
  expect(seeds(500).some(isUnsafe)).toBe(true);
});

test("a seed repeats its run", () => expect(new World(7).run()).toEqual(new World(7).run()));
