import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { StandardMerkleTree } from "@openzeppelin/merkle-tree";
import {
  findPublishedRow,
  isRowOf,
  type ListType,
  NewerFormatError,
  PAYOUT_TYPES,
  unwrap,
} from "@quorate/core";
import * as fc from "fast-check";
import { afterAll, describe, expect, it } from "vitest";
import { countDifferences, differingRows } from "./diff-lists.ts";
import { findRow } from "./find-row.ts";
import { hashList } from "./hash-list.ts";
import { writePublishedList } from "./publish-list.ts";
import { saveList } from "./save-list.ts";

const directory = mkdtempSync(join(tmpdir(), "lists-"));
afterAll(() => rmSync(directory, { recursive: true }));
let paths = 0;
const newPath = (): string => join(directory, String(paths++));

async function save(rows: readonly unknown[][], types: readonly ListType[] = PAYOUT_TYPES) {
  const files = { listPath: newPath(), indexPath: newPath() };
  const text = Buffer.from(rows.map((row) => `${row.join()}\n`).join(""));
  const summary = unwrap(await saveList([text], files, { types, asWritten: true }));
  return { files, summary, root: summary.root, types };
}

const address = (n: number): string => `0x${n.toString(16).padStart(40, "0")}`;
/** The keys are even, so each odd key is missing. */
const payouts = (count: number) =>
  Array.from({ length: count }, (_, n) => [address(2 * n + 2), String(1_000 + n)]);

const hex = (size: number) =>
  fc.uint8Array({ minLength: size, maxLength: size }).map((bytes) => `0x${bytes.toHex()}`);
const CELLS = {
  address: hex(20),
  bool: fc.boolean(),
  bytes1: hex(1),
  bytes32: hex(32),
  int8: fc.bigInt(-128n, 127n),
  int256: fc.bigInt(-(2n ** 255n), 2n ** 255n - 1n),
  uint64: fc.bigInt(0n, 2n ** 64n - 1n),
  uint256: fc.bigInt(0n, 2n ** 256n - 1n),
};
const anyTypes = fc.array(fc.constantFrom(...Object.keys(CELLS)), { minLength: 1, maxLength: 4 });
const listsOf = (types: string[], minLength: number, maxLength: number) =>
  fc.uniqueArray(fc.tuple(...types.map((type) => CELLS[type])), {
    minLength,
    maxLength,
    size: "max",
    selector: ([key]) => key,
  });

describe("root and proofs equal those of OpenZeppelin's library", () => {
  async function compare(types, rows): Promise<void> {
    const tree = StandardMerkleTree.of(rows, types);
    const list = await save(rows, types);
    expect(list.summary).toMatchObject({ root: tree.root, count: rows.length });
    for (const [at, row] of rows.entries()) {
      const found = unwrap(await findRow(list.files, { ...list, key: row[0] }));
      expect(found).toEqual({ row: row.map(String), proof: tree.getProof(at) });
      expect(isRowOf(tree.root, types, found)).toBe(true);
    }
  }

  it.each([1, 2, 3, 4, 5])("for %i payouts", async (count) => {
    const lists = listsOf([...PAYOUT_TYPES], count, count);
    const property = fc.asyncProperty(lists, (rows) => compare(PAYOUT_TYPES, rows));
    await fc.assert(property, { numRuns: 5 });
  });

  it("for any types", async () => {
    const lists = anyTypes.chain((types) => fc.tuple(fc.constant(types), listsOf(types, 1, 20)));
    const property = fc.asyncProperty(lists, ([types, rows]) => compare(types, rows));
    await fc.assert(property, { numRuns: 40 });
  });

  it("for a list of several chunks", async () => {
    const rows = payouts(2_500);
    const tree = StandardMerkleTree.of(rows, [...PAYOUT_TYPES]);
    const list = await save(rows.toReversed());
    expect(list.summary).toMatchObject({ root: tree.root, totals: [null, "5623750"] });
    for (const at of [0, 1_365, 2_499])
      expect(unwrap(await findRow(list.files, { ...list, key: rows[at][0] })).proof).toEqual(
        tree.getProof(at),
      );
  });
});

describe("a peer's list", () => {
  const HEAD = "quorate-list/1\naddress,uint256\n";
  const rows = [
    [address(10), "5"],
    [address(11), "6"],
  ];
  const [first, second] = rows.map((row) => `${row.join()}\n`);
  const { root } = StandardMerkleTree.of(rows, [...PAYOUT_TYPES]);
  const hash = (text: string, indexPath?: string) =>
    hashList([Buffer.from(text)], { types: PAYOUT_TYPES, root, indexPath });

  it("is accepted in canonical form", async () => {
    expect(unwrap(await hash(HEAD + first + second)).totals).toEqual([null, "11"]);
  });

  it.each([
    [HEAD + second + first, /^line 4: .*out of order/],
    [HEAD + first + first + second, /^line 4: .*repeated/],
    [HEAD + first.replace("a", "A") + second, /^line 3: .*canonical/],
    [HEAD + first.replace(",5", ",0x5") + second, /^line 3: .*canonical/],
    [HEAD + first.replace("\n", "\r\n") + second, /^line 3: /],
    [HEAD + first.replace("\n", ",\n") + second, /^line 3: /],
    [`${HEAD + first + second}\n`, /^line 5: /],
    [HEAD + first + second.trim(), /cut off/],
    [HEAD + first, /^it has the root 0x\w+, and not 0x/],
    [HEAD, /no rows/],
    [HEAD.replace("256", "128") + first + second, /other types/],
    [HEAD.replace("/1", "/2") + first + second, /format version 2/],
    [first + second, /not a list/],
  ])("is refused as %j, and gets no index", async (text, problem) => {
    const before = readdirSync(directory);
    expect((await hash(text, newPath())).error).toMatch(problem);
    expect(readdirSync(directory)).toEqual(before);
  });

  it("is refused if it never ends a line", async () => {
    function* endless() {
      for (;;) yield Buffer.alloc(1_000, "1");
    }
    expect((await hashList(endless(), { types: PAYOUT_TYPES })).error).toMatch(/no row can fill/);
  });
});

describe("a stored list", () => {
  it("tells a missing key from a malformed one", async () => {
    const list = await save(payouts(3));
    for (const key of [1, 3, 7].map(address))
      expect(await findRow(list.files, { ...list, key })).toEqual({ ok: true, value: null });
    expect((await findRow(list.files, { ...list, key: "0x1" })).error.kind).toBe("bad-key");
  });

  it.each(["listPath", "indexPath"])("never misses a row after damage to its %s", async (file) => {
    const rows = payouts(5);
    const list = await save(rows);
    const intact = readFileSync(list.files[file]);
    const flips = [...intact].map((byte, at) => intact.with(at, byte ^ 1));
    for (const damaged of [...flips, intact.subarray(0, 40), intact.subarray(0, 0)]) {
      writeFileSync(list.files[file], damaged);
      for (const row of rows) {
        const found = await findRow(list.files, { ...list, key: row[0] });
        expect(found.ok ? found.value?.row : found.error.kind).toBeOneOf([row, "damaged"]);
      }
    }
  });

  it("is not taken for damaged if a newer release wrote it", async () => {
    const list = await save(payouts(1));
    writeFileSync(list.files.indexPath, "quorate-list-index/2\n");
    await expect(findRow(list.files, { ...list, key: address(2) })).rejects.toThrow(
      NewerFormatError,
    );
  });
});

describe("the differences of two lists", () => {
  async function allPages(here, there, limit: number) {
    const rows = [];
    let after: string | undefined;
    do {
      const page = await differingRows(here.files, there.files, { after, limit });
      if (page.next !== null) expect(page.rows).toHaveLength(limit);
      rows.push(...page.rows);
      after = page.next ?? undefined;
    } while (after !== undefined);
    return rows;
  }

  it("are exactly the rows that differ, in pages of any size", async () => {
    const list = fc
      .uniqueArray(fc.tuple(fc.nat(20), fc.nat(2)), { minLength: 1, selector: ([key]) => key })
      .map((rows) => new Map(rows));
    const rowOf = (rows, key) => (rows.has(key) ? [String(key), String(rows.get(key))] : null);
    const property = fc.asyncProperty(list, list, fc.nat(3), async (a, b, more) => {
      const expected = [...Array(21).keys()]
        .filter((key) => a.get(key) !== b.get(key))
        .map((key) => ({ key: String(key), here: rowOf(a, key), there: rowOf(b, key) }));
      const here = await save([...a], ["uint8", "uint8"]);
      const there = await save([...b], ["uint8", "uint8"]);
      expect(await allPages(here, there, 1 + more)).toEqual(expected);
      expect(await countDifferences(here.files, there.files)).toEqual({
        changed: expected.filter((row) => row.here && row.there).length,
        onlyHere: expected.filter((row) => !row.there).length,
        onlyThere: expected.filter((row) => !row.here).length,
      });
    });
    await fc.assert(property, { numRuns: 30 });
  });

  it("are found across chunks", async () => {
    const rows = payouts(4_000);
    const other = rows.with(3_000, [rows[3_000][0], "1"]).toSpliced(1_400, 1);
    const found = await allPages(await save(rows), await save([...other, [address(9_001), 1]]), 1);
    expect(found.map(({ key }) => key)).toEqual([2_802, 6_002, 9_001].map(address));
  });
});

describe("a published list", () => {
  async function publish(rows) {
    const list = await save(rows);
    const site = newPath();
    await writePublishedList(list.files, site, { summary: list.summary, name: "may" });
    const loaded: string[] = [];
    const load = async (path: string): Promise<unknown> => {
      loaded.push(path);
      return JSON.parse(readFileSync(join(site, path), "utf8"));
    };
    return { ...list, site, load, loaded };
  }

  it("gives each row with its proof from the manifest and one shard", async () => {
    const rows = payouts(513);
    const list = await publish(rows);
    for (const at of [0, 255, 256, 511, 512]) {
      const wanted = { ...list, key: rows[at][0] };
      expect(await findPublishedRow(list.load, wanted)).toEqual(await findRow(list.files, wanted));
      expect(list.loaded.splice(0)).toEqual(["manifest.json", `rows/${at >> 8}.json`]);
    }
    for (const key of [1, 513, 9_999].map(address))
      expect(unwrap(await findPublishedRow(list.load, { ...list, key }))).toBeNull();
    expect(readFileSync(join(list.site, "list.csv"))).toEqual(readFileSync(list.files.listPath));
  });

  it.each([
    ["rows/0.json", '"1001"', '"9001"', /^rows\/0.json does not belong/],
    ["rows/0.json", /"proof":\["0x/g, '"proof":["0x0', /^rows\/0.json does not belong/],
    ["rows/0.json", /^[^]*$/, "[]", /^rows\/0.json does not belong/],
    ["manifest.json", /"root":"0x\w\w/, '"root":"0x', /another list/],
    ["manifest.json", "uint256", "bytes32", /other types/],
    ["manifest.json", "manifest/1", "manifest/2", /format version 2/],
    ["manifest.json", /^[^]*$/, "null", /not the manifest/],
  ])("is not believed if %s has a changed %s", async (path, from, to, problem) => {
    const list = await publish(payouts(3));
    const file = join(list.site, path);
    writeFileSync(file, readFileSync(file, "utf8").replace(from, to));
    const found = await findPublishedRow(list.load, { ...list, key: address(4) });
    expect(found.error).toMatch(problem);
  });

  it("overwrites nothing", async () => {
    const { files, summary } = await save(payouts(1));
    await expect(writePublishedList(files, directory, { summary })).rejects.toThrow("not empty");
    expect(existsSync(join(directory, "list.csv"))).toBe(false);
  });

  it.each(["listPath", "indexPath"])("is not written from a damaged %s", async (file) => {
    const { files, summary } = await save(payouts(3));
    const bytes = readFileSync(files[file]);
    writeFileSync(files[file], bytes.with(-50, bytes.at(-50) ^ 1));
    const site = newPath();
    await expect(writePublishedList(files, site, { summary })).rejects.toThrow("damaged");
    expect(existsSync(site) ? readdirSync(site) : []).toEqual([]);
  });
});
