import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { afterAll, expect, it } from "vitest";
import { diffDocuments } from "./diff-documents.ts";

const directory = mkdtempSync(join(tmpdir(), "documents-"));
afterAll(() => rmSync(directory, { recursive: true }));

function diff(here: string | Buffer, there: string | Buffer, options = {}) {
  writeFileSync(join(directory, "here"), here);
  writeFileSync(join(directory, "there"), there);
  return diffDocuments(join(directory, "here"), join(directory, "there"), {
    limit: 10_000,
    ...options,
  });
}

const shown = ({ lines }) => lines.map(({ side, line, text }) => `${side} ${line} ${text}`);
const numbered = (count: number, word = "line") =>
  Array.from({ length: count }, (_, at) => `${word} ${at + 1}\n`);

it("finds equal documents equal", async () => {
  expect(await diff("a\n", "a\n")).toEqual({ kind: "equal" });
});

it.each([
  ["a\r\né\r\n", true, false],
  ["a\ré\r", true, false],
  ["a\né", true, false],
  ["\uFEFFa\né\n", false, true],
  [Buffer.from("\uFEFFa\r\né\r\n", "utf16le"), true, true],
])("says that %j differs only in form", async (there, lineEndsDiffer, byteOrderMarkDiffers) => {
  const expected = { lines: [], lineEndsDiffer, byteOrderMarkDiffers };
  expect(await diff("a\né\n", there)).toMatchObject(expected);
});

it("finds the changed line among other line ends, also where a chunk splits one", async () => {
  const start = `${"x\r\n".repeat(21_845)}\r\n`;
  const found = await diff(`${start}a\r\n`, `${start.replaceAll("\r", "")}é\n`);
  expect(shown(found)).toEqual(["here 21847 a", "there 21847 é"]);
  expect(found.lineEndsDiffer).toBe(true);
});

it("tells bytes apart that are no UTF-8", async () => {
  const found = await diff(Buffer.from("é\n", "latin1"), Buffer.from("è\n", "latin1"));
  expect(found.lines).toHaveLength(2);
});

it("gives only sizes and an offset for binary files", async () => {
  const start = "\0".repeat(70_000);
  expect(await diff(start, `${start}b`)).toEqual({
    kind: "binary",
    hereBytes: 70_000,
    thereBytes: 70_001,
    firstDifferenceAt: 70_000,
  });
});

it("names only the changed lines of a long document", async () => {
  const here = numbered(30_000);
  const there = here
    .with(29_000, "other\n")
    .toSpliced(2_005, 1)
    .toSpliced(10, 0, ...numbered(300, "new"));
  expect(shown(await diff(here.join(""), there.join(""))).slice(299)).toEqual([
    "there 310 new 300",
    "here 2006 line 2006",
    "here 29001 line 29001",
    "there 29300 other",
  ]);
});

it("shows the place in JSON of one line", async () => {
  const rows = Array.from({ length: 20_000 }, (_, id) => ({ id, amount: 5 }));
  const here = JSON.stringify(rows);
  const { lines } = await diff(here, JSON.stringify(rows.with(9_000, { id: 9_000, amount: 555 })));
  const column = here.indexOf('{"id":9000,') + 1;
  expect(lines).toEqual([
    { side: "here", line: 1, column, text: '{"id":9000,"amount":5},' },
    { side: "there", line: 1, column, text: '{"id":9000,"amount":555},' },
  ]);
});

it("leaves equal documents once the listed lines are removed, in pages of any size", async () => {
  const lines = fc.array(fc.constantFrom("a\n", "b\n", "\n"), { maxLength: 12 });
  const property = fc.asyncProperty(lines, lines, fc.nat(4), async (here, there, more) => {
    fc.pre(here.join() !== there.join());
    const listed = new Set<string>();
    for (let offset = 0; offset !== null;) {
      const page = await diff(here.join(""), there.join(""), { offset, limit: 1 + more });
      for (const { side, line } of page.lines) listed.add(`${side} ${line}`);
      offset = page.next;
    }
    const rest = (side: string, all: string[]) =>
      all.filter((_, at) => !listed.has(`${side} ${at + 1}`));
    expect(rest("here", here)).toEqual(rest("there", there));
  });
  await fc.assert(property, { numRuns: 40 });
});

it("says so if more lines differ than it shows", async () => {
  const found = await diff("a\n", numbered(20_000).join(""), { offset: 9_999, limit: 5 });
  expect(found).toMatchObject({ lines: [{}], next: null, isTruncated: true });
});
