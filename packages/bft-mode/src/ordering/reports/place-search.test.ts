import { SILENT } from "@quorate/core/ports";
import { SimClock, txIdOf } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { PlaceSearch } from "./place-search.ts";

test("each id gets its own time for the search, also behind an older one", async () => {
  const clock = new SimClock();
  const place = { txHash: "0x01", blockNumber: 1n };
  const searched = [];
  let isChainAway = true;
  const search = new PlaceSearch({
    clock,
    logger: SILENT,
    isAwaited: () => true,
    findRecords: async (txIds) => {
      if (isChainAway) throw new Error("no endpoint answers");
      return new Map(txIds.map((txId) => [txId, place]));
    },
    onSearched: (txIds, found) => searched.push(...txIds.map((id) => [id, found.get(id)])),
  });
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  void search.run({ signal: stop.signal });

  for (const [id, thenMs] of [
    ["first", 100],
    ["old", 4_400],
    ["fresh", 1_500],
  ]) {
    search.add([txIdOf(id)]);
    await clock.advance(thenMs);
  }
  isChainAway = false;
  await clock.advance(5_000);
  expect(searched).toEqual([
    ["first", undefined],
    ["old", undefined],
    ["fresh", place],
  ]);
});
