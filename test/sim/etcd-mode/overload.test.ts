import { expect, test } from "vitest";
import { OVERLOAD_MISTAKES, OVERLOADS } from "../../kit/overload.ts";
import { findMutant } from "./lib/mutants.ts";
import { overloadPlan } from "./lib/overload.ts";
import { runPlan } from "./lib/run-seed.ts";

const tagsOf = (overload: string) => (overload === "slow processes" ? [] : ["slow"]);

for (const overload of Object.keys(OVERLOADS))
  test(`an overload costs only time: ${overload}`, { tags: tagsOf(overload) }, async () => {
    const { findings, transactions } = await runPlan(overloadPlan(1, overload));
    expect(findings).toEqual([]);
    expect(transactions.confirmed).toBeGreaterThan(10);
  });

for (const [name, { law, overload }] of Object.entries(OVERLOAD_MISTAKES))
  test(`the mutant ${name} breaks the law that ${law}`, { tags: ["slow"] }, async () => {
    const { findings } = await runPlan(overloadPlan(1, overload), { mutant: findMutant(name) });
    expect(findings[0]?.law).toBe(law);
  });
