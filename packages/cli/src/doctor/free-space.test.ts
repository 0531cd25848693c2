import { expect, test } from "vitest";
import { lineOf, useScratch } from "../testing/fixtures.ts";
import { checkFreeSpace, judgeSpace } from "./free-space.ts";

const at = useScratch();
const DISK = { bsize: 2 ** 10, blocks: 2 ** 20, bavail: 2 ** 19, files: 9, ffree: 9 };

test.each([
  [{}, /^ok free space: 512.0 MiB at \/data/],
  [{ files: 0, ffree: 0 }, /^ok/],
  [{ blocks: 2 ** 30, bavail: 2 ** 23 }, /^ok free space: 8.0 GiB/],
  [{ bavail: 2 ** 15 }, /^warn free space: only 32.0 MiB .* → free some space/],
  [{ bavail: 4 }, /^fail free space: the disk is full at \/data → free some space/],
  [{ ffree: 0 }, /^fail free space: the disk is full/],
])("a disk with %j gets %s", (space, said) => {
  expect(lineOf(judgeSpace("/data", { ...DISK, ...space }))).toMatch(said);
});

test("each disk is checked once, and a missing folder is skipped", async () => {
  const checks = await checkFreeSpace([at("missing"), at(""), at(""), "/proc"]);
  expect(checks.map(({ detail }) => detail)).toEqual([
    expect.stringContaining(at("")),
    "the disk is full at /proc",
  ]);
});
