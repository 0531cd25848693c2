import { expect, test } from "vitest";
import { LAWS } from "./lib/laws/law.ts";
import { findMutant } from "./lib/mutants.ts";
import { MISHAPS, retirementPlan } from "./lib/retirement.ts";
import { runPlan } from "./lib/run-seed.ts";

for (const seed of [1, 2, 3, 4, 5, 6])
  test(`seed ${seed} gives no retired id a second outcome, and bans no trustee`, {
    tags: seed === 2 ? [] : ["slow"],
  }, async () => {
    expect((await runPlan(retirementPlan(seed))).findings).toEqual([]);
  });

test.each(MISHAPS)("without the index of spent keys, %s alone breaks a law", async (mishap) => {
  const plan = { ...retirementPlan(1, [mishap]), faults: [] };
  const { findings } = await runPlan(plan, { mutant: findMutant("no-spent-index") });
  expect(findings).toContainEqual(
    expect.objectContaining({
      law: LAWS.retired,
      text: expect.stringMatching(/signed another value/),
    }),
  );
});
