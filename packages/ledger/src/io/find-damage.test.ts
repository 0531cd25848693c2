import { mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, describe, expect, test } from "vitest";
import { findLedgerDamage } from "./find-damage.ts";

const next = { revision: 9, step: 0 };
const PLEDGED = { year: 2026, size: 5, root: "AAAA", kept: [0], oldest: 0, next };
const STORED = { ...PLEDGED, size: 8, root: "BBBB" };

let directory = "";
const at = (name) => join(directory, name);
const contentOf = (name) => JSON.parse(readFileSync(at(name), "utf8"));

// Unmarked, as release 0.1.0 wrote them.
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "quorate-ledger-"));
  writeFileSync(at("head.json"), JSON.stringify(STORED));
  writeFileSync(at("pledge.json"), JSON.stringify({ head: PLEDGED, checkpoint: "text" }));
  return () => rmSync(directory, { recursive: true });
});

describe.each([
  ["emptied", (file) => truncateSync(file)],
  ["cut", (file) => truncateSync(file, 30)],
  ["zeroed", (file) => writeFileSync(file, Buffer.alloc(99))],
  ["huge", (file) => truncateSync(file, 2 ** 30)],
])("%s", (_, damage) => {
  test.each([
    ["head.json", PLEDGED],
    ["pledge.json", { head: STORED }],
  ])("%s is rebuilt, and binds the trustee to no less", async (name, rebuilt) => {
    damage(at(name));
    const { problem, repair } = await findLedgerDamage(directory);
    expect(problem).toContain(at(name));
    await repair();
    expect(contentOf(name)).toMatchObject(rebuilt);
    expect(await findLedgerDamage(directory)).toBeNull();
  });

  test("a pledge is not rebuilt without a head", async () => {
    for (const name of ["head.json", "pledge.json"]) damage(at(name));
    expect(await findLedgerDamage(directory)).toMatchObject({ repair: null });
    rmSync(at("head.json"));
    expect(await findLedgerDamage(directory)).toMatchObject({ repair: null });
  });
});

test("a newer head is no damage", async () => {
  writeFileSync(at("head.json"), '{"format":"quorate-ledger-head/7"}');
  await expect(findLedgerDamage(directory)).rejects.toThrow(/head\.json has format version 7/);
});
