import { CompactedError } from "@quorate/core/ports";
import { SimClock } from "@quorate/testkit";
import { expect, test } from "vitest";
import { readRetained } from "./retained-revisions.ts";

/** Reads after revision 1. The store sends a revision of 3,000 changes every 6 s, up to `last`. */
async function pagesOf({ through, last, failure }) {
  const clock = new SimClock();
  const watch = async (after, take, { signal }) => {
    for (let revision = after + 1n; revision <= last; revision++) {
      await clock.sleep(6_000);
      await take({ revision, changes: Array(3_000) });
    }
    if (failure !== undefined) throw failure;
    await clock.sleep(Infinity, { signal }).catch(() => {});
  };
  const pages = [];
  const onPage = async (sets) => void pages.push(sets.map(({ revision }) => Number(revision)));
  const reading = readRetained({ store: { watch }, clock }, { after: 1n, through }, onPage, {});
  await Promise.all([reading, clock.advance(60_000)]);
  return pages;
}

test.each([
  ["are passed on in pages", { through: 6n, last: 9n }, [[2, 3], [4, 5], [6]]],
  ["may be none", { through: 1n, last: 9n }, []],
  ["end when no more arrive", { through: 9n, last: 4n }, [[2, 3], [4]]],
  ["end at a compaction", { through: 9n, last: 2n, failure: new CompactedError("", 5n) }, [[2]]],
])("the retained revisions %s", async (_, store, pages) => {
  expect(await pagesOf(store)).toEqual(pages);
});

test("any other failure of the watch is passed on", async () => {
  const failure = new Error("etcd is down");
  await expect(pagesOf({ through: 9n, last: 2n, failure })).rejects.toBe(failure);
});
