import { expect, test } from "vitest";
import { drawPlan } from "./lib/plan.ts";
import { runPlan } from "./lib/run-seed.ts";

test("trustees get a certified checkpoint although its writer has ended before it told them", async () => {
  const { findings, proofs } = await runPlan(drawPlan(529));
  expect(findings).toEqual([]);
  expect(proofs.audits).toBe(1);
});
