import { LIMITS } from "@quorate/core";
import { expect, test } from "vitest";
import { names, tx } from "../../testing/fixtures.ts";
import { FinishedIds } from "./finished-ids.ts";

const ids = names(LIMITS.finishedTransactionsMin + 5).map(tx);

test("ids stay while a replay of their votes is not stale, however many they are", () => {
  const finished = new FinishedIds();
  finished.add(ids, 0);
  expect(finished.takeOld(LIMITS.clockSkewRejectedMs)).toEqual([]);
  expect(finished.takeOld(60_000)).toEqual(ids.slice(0, 5));
});

test("the newest stay for good", () => {
  const finished = new FinishedIds();
  finished.add(ids.slice(0, 10), 0);
  expect(finished.takeOld(86_400_000)).toEqual([]);
});
