import { expect, test } from "vitest";
import { OVERLOAD_MISTAKES, OVERLOADS } from "../../kit/overload.ts";
import { MISTAKES } from "./lib/mistakes.ts";
import { runOverload } from "./lib/overload.ts";

for (const overload of Object.keys(OVERLOADS))
  test(`an overload costs only time: ${overload}`, { tags: ["slow"] }, async () => {
    const { broken, counts } = await runOverload(1, { overload });
    expect(broken).toEqual([]);
    expect(counts.claims).toBeGreaterThan(10);
  });

for (const [name, { law, overload }] of Object.entries(OVERLOAD_MISTAKES))
  test(`the mistake ${name} breaks the law that ${law}`, { tags: ["slow"] }, async () => {
    const { broken } = await runOverload(1, { overload, mistake: MISTAKES[name].plant });
    expect(broken[0]).toContain(law);
  });
