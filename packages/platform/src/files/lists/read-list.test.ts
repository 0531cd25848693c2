import { LIST_LIMITS, type ListType } from "@quorate/core";
import { getAddress } from "viem";
import { describe, expect, it } from "vitest";
import { ListBuilder } from "./list-builder.ts";
import { type ListOptions, readList } from "./read-list.ts";

const A = "0x5aaeb6053f3e94c9b9a09f33669435e7ef1beaed";
const B = "0xfb6916095ca1df60bb79ce92ce3ea74c37c5d359";
const C = "0xdbf03b407c01e7cd3cbea99509d93f8dddc8c6fb";
const ODD = "1234567890123456789";
const CLEAN = `address,amount\n${A},1500\n${B},${ODD}\n`;
const CANONICAL = `quorate-list/1\naddress,uint256\n${A},1500\n${B},${ODD}\n`;

const textOf = (list): string => Buffer.concat([...list.chunks()]).toString();

/** The canonical text, or the problems. */
async function read(content: string | Buffer, options: ListOptions = {}): Promise<string> {
  const list = await readList([Buffer.from(content)], options);
  return list.ok ? textOf(list.value) : list.error.join("\n");
}

async function amounts(cells: string[], options: ListOptions = {}, delimiter = ";") {
  const rows = cells.map((cell, at) => `${[A, C, B][at]}${delimiter}${cell}\n`);
  const text = await read(rows.join(""), options);
  return text.startsWith("quorate-list")
    ? [...text.matchAll(/,(-?\d+)$/gm)].map(([, n]) => n)
    : text;
}

it.each(
  Object.entries({
    clean: CLEAN,
    canonical: CANONICAL,
    shuffled: `address,amount\n${B},${ODD}\n${A},1500`,
    "no header": `${A},1500\n${B},${ODD}\n`,
    "no header, and padded": `${A};1500;;\n;;;\n${B};${ODD};;\n`,
    "CRLF and semicolons": CLEAN.replaceAll(",", ";").replaceAll("\n", "\r\n"),
    CR: CLEAN.replaceAll("\n", "\r"),
    "UTF-16 and tabs": Buffer.from(`\uFEFF${CLEAN.replaceAll(",", "\t")}`, "utf16le"),
    BOM: `\uFEFF${A},1500\n${B},${ODD}\n`,
    checksums: CLEAN.replaceAll(/0x\w+/g, (address) => getAddress(address)),
    "upper case": CLEAN.toUpperCase(),
    title: `Payouts for May 2026\n\n${CLEAN}`,
    "other columns": `Amount,name,Wallet Address\n1500,"Doe, Jo",${A}\n${ODD},Al,${B}\n`,
    "hexadecimal amounts": CLEAN.replace("1500", "0x5dc"),
    "joined files": `address,amount\n${A},1500\naddress,amount\n${B},${ODD}\n`,
    objects: `{"amount":${ODD},"address":"${B}"}\n\n{"to":"${A}","value":"1500","n":[1]}`,
    arrays: `["${A}",1500]\r\n["${B}","${ODD}"]\r\n`,
  }),
)("%s: the list is the same", async (_, content) => {
  expect(await read(content)).toBe(CANONICAL);
});

it("reads a line end and a character that a chunk's end splits", async () => {
  for (let shift = 0; shift < 4; shift++) {
    const start = `address,amount,note\r\n${A},1500,`.padEnd(65_536 - shift, "x");
    expect(await read(`${start}é\r\n${B},${ODD},\r\nx,1,\r\n`)).toMatch(/^line 4: "x" is not an/);
  }
});

it.each([
  [`${CLEAN}${C},1.23457E+18`, /^line 4: "1.23457E\+18" is in scientific notation[^\n]*$/],
  [`${CLEAN}${C},1e18`, /^line 4: "1e18" is not a whole number/],
  [`{"address":"${C}","amount":1e+21}`, /^line 1: .*scientific/],
  [`${CLEAN}${C},1.5`, /^line 4: "1.5" has a separator.*--decimals/],
  [`${CLEAN}${C},"1,000,000"`, /^line 4: "1,000,000" has a separator/],
  [`${CLEAN}${C},1,000`, /^line 4: it has more cells/],
  [`${A},1,000\n${B},2`, /^line 1: it has more than 2 cells/],
  [`address,amount,note\n${A},1,500\n`, /^line 2: "1,500" may be one number/],
  [`address,note,amount\n${A},",1\n${B},",2\n`, /^line 2: a quote joins it with line 3/],
  [`${CLEAN}${C},-1`, /^line 4: "-1" is outside the range of uint256/],
  [`${CLEAN}${C},${2n ** 256n}`, /^line 4: .* is outside the range/],
  [`${CLEAN}${C},007`, /^line 4: .*leading zeros/],
  [`${CLEAN}${C},`, /^line 4: the uint256 is empty/],
  [`${CLEAN}${C},${A}`, /^line 4: .*looks like an address/],
  [`${CLEAN}${getAddress(C).replace("F", "f")},1`, /^line 4: "0x.*" has a wrong checksum/],
  [`${CLEAN}${C.slice(0, -1)},1`, /^line 4: .*is not an address/],
  [`${CLEAN}\u200b${C}\u009b,1`, /^line 4: "\\u200b0x\w+\\u009b" is not an address/],
  [`${CLEAN}0x${"ab".repeat(32)},1`, /^line 4: a text of 66 characters is not an address/],
  [`${CLEAN}Total,7`, /^line 4: "Total" looks like a sum/],
  [`${CLEAN},7`, /^line 4: the address is empty/],
  [`${CLEAN}${getAddress(A)},1500`, /^line 4: 0x5aae\w+ is also on line 2/],
  [`${C},1\n${CLEAN}`, /^line 1: .*above the header/],
  [`address,to,amount\n${A},${B},1`, /^line 1: both "address" and "to" .*--columns/],
  [`{"who":"${A}","sum":1}`, /^line 1: .*keys "address" and "amount" \(--columns/],
  [`{"address":"${A}","amount":1,"amount":2}`, /^line 1: it repeats the key/],
  [`["${A}",1,2]`, /^line 1: it has 3 cells and not 2/],
  [`[["${A}",1]]`, /not JSON Lines/],
  ["address,amount\n", /^it holds no rows$/],
  ["", /^it holds no rows$/],
  ["PK\u0003\u0004\0\0", /save a workbook as CSV/],
])("%j is refused", async (content, problem) => {
  expect(await read(content)).toMatch(problem);
});

it.each([
  `${C.slice(0, -1)},7`,
  `${C.slice(2)},7`,
  "vitalik.eth,7",
  "vitalik.eth,1.5 ETH",
  "vitalik.eth;7",
  "vitalik.eth 7",
  "vitalik.eth,seven",
  "vitalik.eth,",
  `${C},`,
  `${C},seven`,
  `${C} 7`,
  `"${C},7`,
  `# ${C},7`,
  C,
])("a first row %j is not skipped as a title", async (first) => {
  expect(await read(`${first}\n${A},1\n${B},2\n`)).toMatch(/^line [12]: /);
});

it("refuses a pipe that may be cut off", async () => {
  expect(await read(CLEAN.trim(), { isPipe: true })).toMatch(/^line 3: the pipe ends/);
});

describe("decimals", () => {
  it.each([
    [["1.5", "0.000001", "7"], 6, ["1500000", "1", "7000000"]],
    [["1,5", "2,250"], 3, ["1500", "2250"]],
    [["1.2000"], 1, ["12"]],
    [["5.0"], 0, ["5"]],
    [["9007199254.740993123456789012"], 18, ["9007199254740993123456789012"]],
  ])("converts %j exactly", async (cells, decimals, units) => {
    expect(await amounts(cells, { decimals })).toEqual(units);
  });

  it.each([
    [["0.0000001"], /^line 1: .*more than 6 decimals/],
    [["1.500", "7"], /^line 1: the mark in "1.500" may separate thousands/],
    [["1,500"], /^line 1: the mark in "1,500" may separate thousands/],
    [["1.5", "1,500"], /^line 2: "1,500" has another mark than "1.5" on line 1/],
    [["1.234,5"], /^line 1: .*separators of thousands/],
    [["1e-06"], /^line 1: .*scientific/],
    [["0x10"], /^line 1: .*hexadecimal/],
    [["-0.5"], /^line 1: .*outside the range/],
  ])("refuses %j", async (cells, problem) => {
    expect(await amounts(cells, { decimals: 6 })).toMatch(problem);
  });

  it("reads 1.500 where the format or the user says that the point marks decimals", async () => {
    expect(await read(`["${A}",1.500]`, { decimals: 3 })).toMatch(/,1500\n$/);
    expect(await amounts(["1.500"], { decimals: 3, asWritten: true })).toEqual(["1500"]);
    expect(await amounts(["1.500"], { decimals: 3 }, ",")).toMatch(/may separate thousands/);
  });

  it("needs a number for each column of amounts, and leaves the key alone", async () => {
    const types: ListType[] = ["uint32", "uint256", "uint64"];
    expect(await read("7,1.5,9\n", { types, decimals: 2 })).toMatch(/one number for each.* has 2/);
    expect(await read("7,1.5,9\n", { types, decimals: [2, 0] })).toMatch(/\n7,150,9\n$/);
    expect(await read(CLEAN, { decimals: 1e9 })).toMatch(/from 0 to 77/);
  });
});

describe("rounded amounts", () => {
  it.each([
    [["5", "1234567890123450000"], {}, /^line 2: .*rounded.*spreadsheet.*--as-written$/],
    [["1.23456789012346"], { decimals: 18 }, /^line 1: "1.23456789012346" looks rounded/],
    [["1234567890123456800"], {}, /^line 1: .*floating-point/],
    [["2000000000000000000", "1100000000000000128"], {}, /^line 2: .*floating-point/],
  ])("%j is refused, unless it is taken as written", async (cells, options, problem) => {
    expect(await amounts(cells, options)).toMatch(problem);
    expect(await amounts(cells, { ...options, asWritten: true })).toHaveLength(cells.length);
  });

  it.each([
    [["1234567890123450000", "1234567890123456800", ODD]],
    [["1500000000000000000", "123456789000000000000"]],
    [["123456789012345", String(2n ** 255n)]],
  ])("%j shows no rounding", async (cells) => {
    expect(await amounts(cells)).toEqual(cells);
  });
});

it("reads other types by position or by name, and sorts integer keys by value", async () => {
  const types: ListType[] = ["uint16", "bool", "int8", "bytes2"];
  const canonical = `quorate-list/1\n${types.join()}\n9,false,127,0x0001\n10,true,-128,0xabcd\n`;
  const objects = `{"b":"0xABcd","n":10,"ok":true,"d":-128}\n{"n":9,"ok":false,"d":127,"b":"0x0001"}`;
  const rows = "10,TRUE,-128,0xABCD\n9,false,127,0x0001";
  expect(await read(rows, { types })).toBe(canonical);
  expect(await read(canonical, { types })).toBe(canonical);
  expect(await read(`n,ok,d,b\n${rows}`, { types, columns: ["n", "ok", "d", "b"] })).toBe(
    canonical,
  );
  expect(await read(objects, { types, columns: ["n", "ok", "d", "b"] })).toBe(canonical);
  // The order of an object's keys depends on the program that wrote it.
  expect(await read(objects, { types })).toMatch(/^line 1: .*--columns/);
  expect(await read(objects, { types, columns: ["n"] })).toMatch(/one name for each/);
});

describe("limits", () => {
  function* endless(start: string, text: string) {
    yield Buffer.from(start);
    const chunk = Buffer.from(text.repeat(10_000));
    for (;;) yield chunk;
  }

  it.each([
    ["wrong rows", CLEAN, "x,1\n", /^and more/],
    ["one line", CLEAN, "x", /^line 4: it is longer than/],
    ["an open quote", `${CLEAN}"`, `${"x".repeat(99)}\n`, /^line 4: a quote/],
    ["empty lines", `["${A}",1]\n`, "\n", /^it has more than 3000000 lines/],
  ])("stops reading an endless stream of %s", async (_, start, text, problem) => {
    expect((await readList(endless(start, text))).error.at(-1)).toMatch(problem);
  });

  it("takes a million rows, and no more", () => {
    using list = new ListBuilder(["uint32"]);
    for (let key = 1; key <= LIST_LIMITS.rowsMax; key++) list.add([String(key)], key);
    expect(() => list.add(["0"], 0)).toThrow(/more than 1000000 rows/);
  });
});

it("reports progress, and ends when it is aborted", async () => {
  const controller = new AbortController();
  const keys = Array.from({ length: 20_000 }, (_, key) => `[${key}]\n`).join("");
  const options = { signal: controller.signal, onProgress: () => controller.abort("enough") };
  await expect(read(keys, { types: ["uint32"], ...options })).rejects.toBe("enough");
});
