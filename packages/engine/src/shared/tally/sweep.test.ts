import { Problems } from "@quorate/core/runtime";
import { memoryLogger } from "@quorate/testkit";
import { expect, test, vi } from "vitest";
import { names, tx } from "../../testing/fixtures.ts";
import { Tally } from "../../testing/tally.ts";
import { fillOpenIndex, PAGE } from "./open-index.ts";
import { Sweep } from "./sweep.ts";

function sweep(tally, plan, store = tally.store) {
  const parts = { store, repairs: store, clock: tally.clock, logger: memoryLogger() };
  const defaults = { onPage: async () => {}, pruneEveryMs: 60_000, isIndexFilled: () => true };
  void new Sweep({ ...defaults, ...plan }, { ...parts, problems: new Problems(parts) }).run(tally);
}

/** Confirmed ids and one open id behind them, as release 0.1.0 leaves them: without an index. */
async function oldTally(confirmed) {
  const tally = new Tally();
  await tally.vote("done", "....7");
  await tally.confirm("done");
  const { transactions, openIndex } = tally.shared;
  for (const id of names(confirmed - 1, "done")) transactions.set(tx(id), transactions.get("done"));
  await tally.vote("open", "7");
  openIndex.clear();
  return tally;
}

test("filling the index adds the open ids of all pages, and no others", async () => {
  const tally = await oldTally(2 * PAGE);
  expect(await fillOpenIndex(tally)).toEqual({ scanned: 2 * PAGE + 1, open: 1 });
  expect([...tally.shared.openIndex]).toEqual(["open"]);
});

test("after a failure the sweep continues with the page that failed, and ends once", async () => {
  const tally = await oldTally(2 * PAGE);
  const seen = [];
  let failures = 3;
  const onPage = async (page) => {
    if (seen.length === PAGE && failures-- > 0) throw new Error("not now");
    seen.push(...page.map(({ txId }) => txId));
  };
  const onEnd = vi.fn(async () => {});
  sweep(tally, { onPage, onEnd });
  await tally.pass(200_000);
  expect(seen).toEqual([...tally.shared.transactions.keys()].sort());
  expect(onEnd).toHaveBeenCalledOnce();
});

test.each([
  [false, ["open"]],
  [true, []],
])("the sweep hurries only while the index is not filled (filled: %s)", async (isFilled, found) => {
  const tally = await oldTally(2 * PAGE);
  sweep(
    tally,
    { isIndexFilled: () => isFilled },
    tally.client(() => ({ delayMs: 50 })),
  );
  await tally.pass(1_000);
  expect([...tally.shared.openIndex]).toEqual(found);
});

test.each([
  [true, 0],
  [false, 2],
])("the read of all ids waits only with a filled index (filled: %s)", async (isFilled, early) => {
  const tally = await oldTally(1);
  const seen = [];
  const onPage = async (page) => void seen.push(...page);
  sweep(tally, { onPage, storedAfterMs: 5_000, isIndexFilled: () => isFilled });
  await tally.pass(4_000);
  expect(seen).toHaveLength(early);
  await tally.pass(2_000);
  expect(seen).toHaveLength(2);
});

test("entries that release 0.1.0 leaves behind are pruned, and an unreviewed abort stays", async () => {
  const tally = await oldTally(1);
  await tally.vote("aborted", "77778");
  sweep(tally, {});
  await tally.pass(1_000);
  tally.shared.openIndex.add("done").add("purged");
  await tally.pass(60_000);
  expect([...tally.shared.openIndex]).toEqual(["aborted", "open"]);
});

test.each([
  ["COLLECTING", 9],
  ["THRESHOLD_REACHED", 9],
  ["SUBMITTED", 2],
])("the sweep rests longer after a page of claimed results (%s)", async (status, pages) => {
  const tally = new Tally();
  const listOpen = async () => {
    await tally.clock.sleep(50);
    return { transactions: [{ txId: tx("one"), status }], orphans: [], next: "more" };
  };
  const onPage = vi.fn(async () => {});
  sweep(tally, { onPage }, { listOpen });
  await tally.pass(900);
  expect(onPage).toHaveBeenCalledTimes(pages);
});
