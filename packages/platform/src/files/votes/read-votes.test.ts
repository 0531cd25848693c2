import { Readable } from "node:stream";
import { expect, it } from "vitest";
import { streamInput } from "../rows/stream.ts";
import { hashFile } from "./hash-file.ts";
import { readVotes } from "./read-votes.ts";

/** Byte by byte, as a slow pipe may deliver it. */
const trickle = (content) =>
  Readable.from(Array.from(Buffer.from(content), (byte) => Buffer.of(byte)));
const read = (content, options = {}) => readVotes(trickle(content), { valueBits: 64, ...options });
const pairsOf = (file) =>
  file.error ?? file.value.votes.slice().map(({ txId, value }) => [txId, value]);

const ODD = 9007199254740993n;
const CLEAN = `id,value\na,1\nb,${ODD}\n`;

it.each(
  Object.entries({
    clean: CLEAN,
    semicolons: CLEAN.replaceAll(",", ";"),
    "tabs and an empty cell": `note\tid\tvalue\n\ta\t1\nx\tb\t${ODD}`,
    BOM: `\uFEFF${CLEAN}`,
    "UTF-16": Buffer.from(`\uFEFF${CLEAN}`, "utf16le"),
    "UTF-16BE": Buffer.from(`\uFEFF${CLEAN}`, "utf16le").swap16(),
    "Latin-1 in another column": Buffer.from(`id,value,gebühr\na,1,ü\nb,${ODD},é`, "latin1"),
    CRLF: CLEAN.replaceAll("\n", "\r\n"),
    CR: CLEAN.replaceAll("\n", "\r"),
    "empty rows": CLEAN.replaceAll("\n", "\n\n,\n \n"),
    title: `Payouts; "May, 2026\n\n${CLEAN}`,
    "letter case": CLEAN.replace("id,value", "Tx ID,VALUE"),
    "quotes and other columns": `"value", note,id\n "${ODD}" ,"x,\ny",b\n0x01,,a`,
    "joined files": CLEAN + CLEAN,
    "JSON Lines": `\n{"txId":"a","value":"0x1"}\r\n\n{"Value":${ODD},"id":"b","n":[1]}`,
  }),
)("%s: the votes are the same", async (_, content) => {
  expect(pairsOf(await read(content))).toEqual([
    ["a", 1n],
    ["b", ODD],
  ]);
});

it.each([
  [`${CLEAN}c,2.5E+19`, /^line 4: .*"2.5E\+19" is in scientific/],
  [`${CLEAN}c,"1,000"`, /^line 4: .*"1,000" has a separator/],
  [`${CLEAN}c,1,000`, /^line 4: .*more cells/],
  ["id,value,\nc,1,000", /^line 2: .*more cells/],
  ["id,value,note\nc,1,000,", /^line 2: .*more cells/],
  ["id;value\r\n\r\nc;1.000", /^line 3: .*separator/],
  [`${CLEAN}a,2`, /^line 4: a has two values, 2 here and 1 on line 2/],
  [`${CLEAN}c,${2n ** 64n}`, /^line 4: .*too wide/],
  [`${CLEAN}c,${"ab".repeat(32)}`, /^line 4: .*write 0x/],
  [`${CLEAN}c,`, /^line 4: the value is empty/],
  [`${CLEAN}c`, /^line 4: it has 1 of/],
  [`${CLEAN}c d,1`, /^line 4: transaction id/],
  [`${CLEAN}Total,7`, /^line 4: .*sum/],
  [`${CLEAN}c,"1\nd,2\n`, /^line 4: a quote/],
  ['title\nid,value,note\na,1,"x\ny"\nb,-1,', /^line 5: /],
  [`c,3\n${CLEAN}`, /^line 1: .*above the header/],
  ["id,tx,value\n1,a,1", /^line 1: .*--id-column/],
  ["a,1\nb,2", /no header/],
  ["id,amount\na,1", /no header with the columns "id" and "value" \(--id-column/],
  ["id,value\n", /no votes/],
  ["", /no votes/],
  ["PK\u0003\u0004\0\0", /save a workbook as CSV/],
  [`${CLEAN.repeat(40)}\0`, /zero byte at line 121, column 1,/],
  ["id,value,note\r\na,1,x\r\nb,2,y\0z\r\n", /zero byte at line 3, column 6,/],
  ['{"id":"a","value":1}\n{"id":"\0', /zero byte at line 2, column 8,/],
  [Buffer.from(CLEAN, "utf16le").toString(), /column 2, so it is UTF-16 without a byte order mark/],
  [Buffer.from(CLEAN, "utf16le").swap16().toString(), /column 1, .*UTF-16 without .* UTF-8/],
  ['{"id":"a","value":2.5E+19}', /^line 1: .*scientific/],
  ['\n{"id":"a","value":1,"value":2}', /^line 2: it repeats the key "value" at column/],
  ['{"id":"a","value":null}', /^line 1: the value must be/],
  ['{"id":"a","value":1}\n{"id":"b","val', /^line 2: it is not valid JSON/],
  ['[{"id":"a","value":1}]', /not JSON Lines/],
])("%j stops the file", async (content, problem) => {
  expect((await read(content)).error).toEqual([expect.stringMatching(problem)]);
});

it("takes wide values in a wide cluster, and columns of other names", async () => {
  const options = { valueBits: 256, idColumn: "Invoice", valueColumn: "wei" };
  const file = await read(`id,invoice,wei\n1,a,0x${"F".repeat(64)}`, options);
  expect(pairsOf(file)).toEqual([["a", 2n ** 256n - 1n]]);
});

it("lists the first problems and counts the rest", async () => {
  const { error } = await read(`id,value\n${"a,x\n".repeat(150)}`);
  expect(error.slice(19)).toEqual([expect.stringMatching(/^line 21/), "and 130 more"]);
});

it("keeps a file that outgrows its memory, and returns any range of it by id", async () => {
  const count = 60_000;
  const idOf = (number: number) => `${number}-`.padStart(7, "0").padEnd(128, "x");
  const valueOf = (number: number) => 2n ** 255n + BigInt(number);
  // A prime factor shuffles the rows.
  const numbers = Array.from({ length: count }, (_, at) => (at * 7_919) % count);
  const lines = [...numbers, 0].map((number) => `${idOf(number)},${valueOf(number)}\n`);
  const bytes = [Buffer.from(`id,value\n${lines.join("")}`)];
  const { votes, duplicates } = (await readVotes(bytes, { valueBits: 256 })).value;
  expect([votes.length, duplicates]).toEqual([count, 1]);
  expect(votes.slice(count - 2, count + 5)).toEqual(
    [count - 2, count - 1].map((number) => ({
      txId: idOf(number),
      value: valueOf(number),
      line: numbers.indexOf(number) + 2,
    })),
  );
  expect(votes.inFileOrder().every(({ txId }, at) => txId === idOf(numbers[at]))).toBe(true);
});

it("stops reading a pipe that never ends", async () => {
  const chunk = Buffer.alloc(2 ** 20, "a,1\n");
  async function* endless() {
    for (;;) yield chunk;
  }
  const { error } = await readVotes(endless(), { valueBits: 64 });
  expect(error).toEqual([expect.stringMatching(/^it is larger than .*split it/)]);
});

it("says that a folder can't be read", async () => {
  const { error } = await readVotes(streamInput(import.meta.dirname), { valueBits: 64 });
  expect(error).toEqual([expect.stringContaining("can't be read")]);
});

it("hashes as Solidity does, and refuses an empty file", async () => {
  expect(await hashFile(trickle("abc"), "sha256")).toMatch(/^0xba7816bf8f01cfea.{48}$/);
  expect(await hashFile(trickle("abc"), "keccak256")).toMatch(/^0x4e03657aea45a94f.{48}$/);
  await expect(hashFile(trickle(""), "sha256")).rejects.toThrow("empty");
});
