import { statSync } from "node:fs";
import { scratchFile } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { SqliteFileError } from "../sqlite/file-error.ts";
import { createFeedFile } from "./feed-file.ts";

/** All keys share the prefix that the index holds. */
const keyOf = (number) => `0x${number.toString(16).padStart(64, "0")}`;
const MINED = { key: keyOf(1), value: 2n ** 200n, block: 7n, txHash: "0x0a", singleEndpoint: true };
const OMITTED = { key: keyOf(2), value: 0n, block: null, txHash: null, singleEndpoint: false };

async function open(path = scratchFile("feed"), cluster = "0x01") {
  const file = createFeedFile(path, { cluster });
  onTestFinished(() => file.close());
  await file.open();
  return file;
}

test("every field outlasts a restart, in a private file that no other cluster opens", async () => {
  const path = scratchFile("feed");
  const outcomes = [
    { ...MINED, kind: "result", txId: null, reason: null, forgedAtMs: null },
    { ...OMITTED, kind: "abort", txId: "b", value: null, reason: "SPLIT_VOTE", forgedAtMs: 5 },
  ];
  const coverage = { throughBlock: 9n, holes: [{ fromBlock: 3n, throughBlock: 4n }] };
  const first = await open(path);
  expect([first.size(), first.coverage(), first.compared()]).toEqual([0, null, null]);
  for (const outcome of outcomes) first.append(outcome);
  first.setCoverage(coverage);
  first.setCompared({ atMs: 4, block: 8n });
  await first.sync();
  await first.close();
  await expect(open(path, "0x02")).rejects.toThrow(SqliteFileError);

  const file = await open(path);
  const entries = outcomes.map((one, at) => ({
    ...one,
    position: at + 1,
    stamp: file.stampAt(at + 1),
  }));
  expect([file.entries(0, 1), file.entries(1, 9)].flat()).toEqual(entries);
  expect([file.entriesOf(keyOf(2)), file.forgedSince(4)]).toEqual([[entries[1]], [entries[1]]]);
  expect([file.forgedSince(5), file.stampAt(3)]).toEqual([[], undefined]);
  expect([file.coverage(), file.compared()]).toEqual([coverage, { atMs: 4, block: 8n }]);
  expect(statSync(path).mode & 0o777).toBe(0o600);
});

test("a chain transaction's results are found by its whole hash, up to a limit", async () => {
  const file = await open();
  // These hashes share the indexed prefix too.
  for (const [key, hash] of [
    [1, 7],
    [2, 8],
    [3, 7],
    [4, 7],
  ]) {
    const place = { key: keyOf(key), txHash: keyOf(hash) };
    file.append({ ...MINED, ...place, kind: "result", txId: null, reason: null, forgedAtMs: null });
  }
  const found = (hash, limit) =>
    file.recordedBy(keyOf(hash), limit).map(({ position }) => position);
  expect([found(7, 9), found(7, 2), found(9, 9)]).toEqual([[1, 3, 4], [1, 3], []]);
});

test("ids and unnamed records wait once each, and a failed transaction stores nothing", async () => {
  const file = await open();
  for (const record of [MINED, OMITTED, MINED]) file.putUnnamed(record);
  const failing = () => {
    file.deleteUnnamed(MINED.key);
    throw new Error("the disk is full");
  };
  expect(() => file.transact(failing)).toThrow(SqliteFileError);
  expect([file.countUnnamed(), file.listUnnamed(9, 9)]).toEqual([2, [MINED, OMITTED]]);
  expect([file.listUnnamed(1, 9), file.listUnnamed(9, 1)]).toEqual([[MINED], [MINED]]);
  file.deleteUnnamed(OMITTED.key);
  expect([file.lastUnnamed(), file.getUnnamed(OMITTED.key)]).toEqual([1, undefined]);
  file.putId(keyOf(3), "c");
  expect([file.takeId(keyOf(3)), file.takeId(keyOf(3))]).toEqual(["c", undefined]);
});
