import { expect, test } from "vitest";
import { BRIDGE_FORMAT, parseBridge } from "./schema.ts";

function problemsOfCapacity(capacity: string): readonly string[] {
  const guard = { allowances: [{ asset: "native", capacity, refill: "1d" }] };
  const { error } = parseBridge({ format: BRIDGE_FORMAT, guard });
  return error.filter(({ path }) => path.endsWith(".capacity")).map(({ message }) => message);
}

test.each(["30000\u00a0tokens", "30\u202f000 tokens", "5\ttokens"])(
  "the odd space in the amount %j is named",
  (capacity) => {
    expect(problemsOfCapacity(capacity)).toEqual([expect.stringContaining("no-break space")]);
  },
);

test("a no-break space around an amount is ignored", () => {
  expect(problemsOfCapacity("\u00a030000 tokens\u00a0")).toEqual([]);
});
