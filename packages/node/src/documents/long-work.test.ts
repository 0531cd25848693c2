import { Refusal } from "@quorate/api";
import { realClock } from "@quorate/testkit";
import { expect, test } from "vitest";
import { LongWork } from "./long-work.ts";

const errorOf = (outcome: unknown) => (outcome instanceof Refusal ? outcome.body.error : outcome);

test("a repeated request joins its work, sees its progress, and gets its outcome once", async () => {
  const work = new LongWork(realClock);
  const end = Promise.withResolvers<string>();
  let starts = 0;
  const join = () =>
    work.join("key", 1, (progress) => (progress(`start ${++starts}`), end.promise));
  const pending = { code: "DOCUMENT_PENDING", message: "start 1" };
  expect([await join(), await join()].map(errorOf)).toEqual([pending, pending]);
  end.reject(new Error("it failed between two requests"));
  await expect(join()).rejects.toThrow("between two requests");
  expect(starts).toBe(1);
  await expect(join()).rejects.toThrow();
  expect(starts).toBe(2);
});

test("the works at once are bounded, and one that ends makes room", async () => {
  const work = new LongWork(realClock);
  const end = Promise.withResolvers<string>();
  const join = (key: number) => work.join(String(key), 1, () => end.promise);
  await Promise.all(Array.from({ length: 32 }, (_, key) => join(key)));
  expect(errorOf(await join(32))).toMatchObject({ code: "DOCUMENTS_UNAVAILABLE" });
  end.resolve("done");
  expect([await join(0), await join(32)]).toEqual(["done", "done"]);
});
