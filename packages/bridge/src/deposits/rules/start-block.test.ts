import { expect, test } from "vitest";
import { safeStartBlocks } from "./start-block.ts";

const deposits = (from, count) =>
  Array.from({ length: count }, (_, i) => ({ key: from + i, hash: "own", block: from + i }));

async function* pages() {
  yield { through: 99, logs: [] };
  yield { through: 150, logs: deposits(100, 20) };
  yield { through: 160, logs: [] };
  yield { through: 170, logs: deposits(165, 1) };
}

// A row gives the hash that was paid for each deposit that is not paid with its own.
test.each([
  ["passes each paid page, once one has listed a deposit", {}, [151, 161, 171]],
  ["stops at the oldest unpaid deposit", { 110: null, 111: null, 119: null }, [110]],
  ["stops at a page's last deposit", { 119: null }, [119]],
  ["stops in a later page", { 165: null }, [151, 161, 165]],
  ["passes only deposits that are paid with their own hash", { 103: "forged", 110: null }, [103]],
])("the start block %s", async (_, paid, blocks) => {
  const paidHashOf = async (key) => (key in paid ? paid[key] : "own");
  expect(await Array.fromAsync(safeStartBlocks(pages(), paidHashOf))).toEqual(blocks);
});

test("each deposit is read once, and at most eight at a time", async () => {
  const reads = { all: 0, open: 0, openMax: 0 };
  const paidHashOf = async () => {
    reads.all += 1;
    reads.openMax = Math.max(reads.openMax, ++reads.open);
    await Promise.resolve();
    reads.open -= 1;
    return "own";
  };
  await Array.fromAsync(safeStartBlocks(pages(), paidHashOf));
  expect(reads).toEqual({ all: 21, open: 0, openMax: 8 });
});
