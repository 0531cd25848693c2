import { getEventListeners } from "node:events";
import { expect, test } from "vitest";
import { probe } from "./check.ts";

test("a part that never answers is given up", async () => {
  const found = await probe(() => new Promise(() => {}), 1);
  expect(found).toEqual({ ok: false, problem: "it did not answer in time" });
});

test("a question that throws at once leaves nothing that could fail later", async () => {
  let given;
  const found = await probe((signal) => {
    given = signal;
    throw new Error("no address");
  });
  expect(found).toEqual({ ok: false, problem: "no address" });
  expect(getEventListeners(given, "abort")).toEqual([]);
});
