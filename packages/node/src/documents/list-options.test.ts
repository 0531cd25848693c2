import { expect, test } from "vitest";
import { addressOf, documentsWorld } from "./testing/world.ts";

test("each column of amounts has its own decimals", async () => {
  const [{ client }] = (await documentsWorld()).nodes;
  const options = { types: ["address", "uint256", "uint64"], decimals: [18, 6] };
  const { totals } = await client.storeList("q", [[addressOf(1), "1.5", "2.25"]], options);
  expect(totals).toEqual([null, "1500000000000000000", "2250000"]);
});

test("a number that may be rounded is refused, and a safe one is taken", async () => {
  const [{ client }] = (await documentsWorld()).nodes;
  const store = (amount) => client.storeList("q", [[addressOf(1), amount]]);
  for (const amount of [2 ** 53, 0.1 + 0.2, Number.NaN])
    await expect(store(amount)).rejects.toThrow(/^row 1: .* not a safe integer/);
  expect((await store(2 ** 53 - 1)).totals[1]).toBe("9007199254740991");
});
