import { Problems } from "@quorate/core/runtime";
import { memoryLogger, realClock } from "@quorate/testkit";
import { expect, test } from "vitest";
import { PaidRows } from "./paid-rows.ts";

test("a row that is noted during a read is called unpaid only after its own read", async () => {
  const shared = { clock: realClock, logger: memoryLogger() };
  const problems = new Problems(shared);
  const recordsOf = async (txIds) => txIds.map((txId) => (txId === "paid" ? { value: 7n } : null));
  const rows = new PaidRows({ ...shared, problems, chain: { recordsOf } });

  rows.note([{ txId: "paid", value: 7n }]);
  const reading = rows.take({});
  rows.note([{ txId: "forged", value: 7n }]);
  expect(await reading).toEqual([{ txId: "paid", value: 7n }]);
  expect(problems.all).toEqual([]);

  expect(await rows.take({})).toEqual([]);
  expect(problems.all).toMatchObject([{ text: expect.stringContaining("forged among them") }]);
});
