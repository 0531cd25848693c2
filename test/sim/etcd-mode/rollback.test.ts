import { expect, test } from "vitest";
import { LAWS } from "./lib/laws/law.ts";
import { findMutant } from "./lib/mutants.ts";
import { ROLLBACKS, type Rollback, rollbackPlan } from "./lib/rollback.ts";
import { runPlan } from "./lib/run-seed.ts";

const calm = (how: Rollback) => ({ ...rollbackPlan(1, [how]), faults: [] });

test.each(ROLLBACKS)("history and the ledger continue after a rollback: %s", async (how) => {
  const { findings, proofs } = await runPlan(calm(how));
  expect([findings, proofs.audits]).toEqual([[], 1]);
});

for (const seed of [9, 29, 49])
  test(`seed ${seed} survives two rollbacks among other faults`, { tags: ["slow"] }, async () => {
    expect((await runPlan(rollbackPlan(seed))).findings).toEqual([]);
  });

for (const [name, how, text] of [
  ["rollback-by-revision", "nodes first", "history restarts once"],
  ["rollback-not-recorded", "submitter first", "one gap is certified"],
  ["node-ignores-rollback", "nodes first", "every node notices"],
  ["no-beacon", "a node was offline", "every node notices"],
] as const)
  test(`the mutant ${name} breaks the law: ${how}`, {
    tags: name === "rollback-by-revision" ? [] : ["slow"],
  }, async () => {
    const { findings } = await runPlan(calm(how), { mutant: findMutant(name) });
    expect(findings).toMatchObject([{ law: LAWS.rollback, text: expect.stringContaining(text) }]);
  });

test("the ledger finds lost commits that history has not recorded, as when both stores went back", async () => {
  const mutant = findMutant("rollback-not-recorded");
  const { findings, proofs } = await runPlan(calm("nodes first"), { mutant });
  expect([findings, proofs.audits]).toEqual([[], 1]);
});
