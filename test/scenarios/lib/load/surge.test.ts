import { expect, test } from "vitest";
import { Surge } from "./surge.ts";

test("a fixed load is given up when the cluster is swamped, and says what to do", async () => {
  const surge = new Surge([], new AbortController().signal);
  const paced = surge.pace(100, 2_000, () => surge.offered >= 20);
  await expect(paced).rejects.toThrow("does not keep up with 100 ids a second");
  expect(surge.offered).toBe(20);
});
