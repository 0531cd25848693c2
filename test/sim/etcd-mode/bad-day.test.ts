import { expect, test } from "vitest";
import { badDayPlan } from "./lib/bad-day.ts";
import { runPlan } from "./lib/run-seed.ts";

test.for(["outage", "late newcomers"] as const)(
  "everything settles after: %s",
  async (incident) => {
    const { findings, transactions } = await runPlan(badDayPlan(1, [incident]));
    expect(findings).toEqual([]);
    expect(transactions.confirmed).toBeGreaterThan(1);
  },
);

test("aborts with late votes become final, however many nodes restart or lag", async () => {
  for (const seed of [1, 2, 3]) {
    const { findings, transactions } = await runPlan(badDayPlan(seed, ["late votes"]));
    expect(findings, `seed ${seed}`).toEqual([]);
    expect(transactions.aborted).toBeGreaterThan(1);
  }
});

test.for([
  ["ids get their outcomes after two charters in a row", "two charters", 2],
  ["late questions get their results after restarts, without a timeout", "questions", 0],
  ["a former leader reopens no abort that its successor has stored", "paused leader", 1],
  ["a new charter ends a split between a result and its abort", "split signatures", 2],
] as const)("%s", async ([, incident, aborted]) => {
  const { findings, transactions } = await runPlan(badDayPlan(1, [incident]));
  expect([findings, transactions.aborted]).toEqual([[], aborted]);
});

test("votes in advance abort no id, also after their trustee's ban has ended", async () => {
  const plan = { ...badDayPlan(1, ["votes in advance"]), rulesVersion: 3 };
  const { findings, transactions } = await runPlan({ ...plan, policy: "strict-abort" });
  expect([findings, transactions.aborted, transactions.confirmed]).toEqual([[], 1, 5]);
});

test("a trustee that has missed several charters starts with the newest", async () => {
  const { findings, transactions } = await runPlan(badDayPlan(1, ["several charters"]));
  expect(findings).toEqual([]);
  expect(transactions.confirmed).toBeGreaterThan(4);
});

test("the audit passes and evidence exports after a ban that ends on an open id", async () => {
  const { findings, proofs } = await runPlan(badDayPlan(8, ["new charter"]));
  expect(findings).toEqual([]);
  expect(proofs.audits).toBe(1);
  expect(proofs.exports).toBeGreaterThan(0);
});
