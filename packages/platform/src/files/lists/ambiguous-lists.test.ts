// Trustees who share an export would all get the same wrong root, so the reader must not guess.

import { describe, expect, it } from "vitest";
import { type ListOptions, readList } from "./read-list.ts";

const [A, B, TOKEN] = ["a", "b", "c"].map((digit) => `0x${digit.repeat(40)}`);
const WEI = "1500000000000000000";

/** The canonical rows, or the problems. */
async function read(content: string, options: ListOptions = {}): Promise<string> {
  const list = await readList([Buffer.from(`${content}\n`)], options);
  if (!list.ok) return list.error.join("\n");
  const text = Buffer.concat([...list.value.chunks()]).toString();
  return text.trim().split("\n").slice(2).join("\n");
}

describe("columns", () => {
  it.each([
    [`address;amount_eth;value\n${A};2;6000`, /^line 2: both "value" and "amount_eth" .* amount/],
    [`address;earned;value\n${A};;1\n${B};$2.50;6`, /^line 3: both "value" and "earned"/],
    [`address;token;value\n${A};100;6`, /^line 2: both "value" and "token"/],
    [`{"to":"${A}","net":5,"amount":6}`, /^line 1: both "amount" and "net"/],
    [`address,holder,amount\n${TOKEN},${A},5`, /^line 2: both "address" and "holder" .* recipient/],
    [`address,token_holder,amount\n${TOKEN},${A},5`, /^line 2: both "address" and "token_holder"/],
    [
      `token_type,token_address,receiver,amount,id\nerc20,${TOKEN},${A},5,\nnative,,${B},6,`,
      /^line 3: .*"token_type" differs/,
    ],
    [`to,amount,Currency\n${A},5,USDC\n${B},6,DAI`, /^line 3: .*"Currency" differs/],
    [
      `{"to":"${A}","amount":5}\n{"to":"${B}","amount":5,"asset":"X"}`,
      /^line 2: .*"asset" differs/,
    ],
  ])("%j needs --columns", async (content, problem) => {
    const problems = await read(content);
    expect(problems).toMatch(problem);
    expect(problems).toMatch(/^[^\n]*--columns[^\n]*$/);
  });

  it.each([
    [`address,holder,amount\n${TOKEN},${A},5`, ["holder", "amount"]],
    [`token_address,receiver,amount,id\n${TOKEN},${A},5,`, undefined],
    [`rank;to;amount;blockNumber;date\n1;${A};5;19000000;2026-01-05`, undefined],
  ])("%j has one reading with the columns %j", async (content, columns) => {
    expect(await read(content, { columns })).toBe(`${A},5`);
  });

  it("says which were taken, only if others were ignored", async () => {
    const notes: string[] = [];
    const onColumns = (note: string) => void notes.push(note);
    await read(`to,amount\n${A},5`, { onColumns });
    await read(`name,to,amount\nAl,${A},5\nBo,${B},6`, { onColumns });
    expect(notes).toEqual(['took the columns "to", "amount", and ignored "name"']);
  });
});

describe("units", () => {
  it.each([
    [`address,amount_wei\n${A},5`, undefined],
    [`address,WEI\n${A},5`, undefined],
    [`{"address":"${A}","amountWei":5}`, undefined],
    [`address,raw_balance\n${A},5`, ["address", "raw_balance"]],
    [`quorate-list/1\naddress,uint256\n${A},5`, undefined],
    [`quorate-list/1\naddress,uint256\n${A},5`, ["address", "uint256"]],
  ])("%j has base units, which are not scaled again", async (content, columns) => {
    expect(await read(content, { columns, decimals: 18 })).toMatch(/leave out --decimals/);
    expect(await read(content, { columns })).toBe(`${A},5`);
  });

  it("does not take whole ether for wei", async () => {
    const columns = ["to", "amount_eth"];
    expect(await read(`to,amount_eth\n${A},5`, { columns })).toMatch(/give --decimals/);
    expect(await read(`to,amount_eth\n${A},1.5`, { columns, decimals: 18 })).toBe(`${A},${WEI}`);
  });

  it("reads a published list only with its types", async () => {
    const published = `quorate-list/1\naddress,uint8,uint8\n${A},5,6`;
    expect(await read(published)).toMatch(/^line 2: .*--types address,uint8,uint8/);
    expect(await read(published, { types: ["address", "uint8", "uint8"] })).toBe(`${A},5,6`);
  });
});

describe("floating point, with --decimals", () => {
  it.each([
    "3.3000000000000003",
    "0.30000000000000004",
    "0.030000000000000002",
    "0.3333333333333333",
    "1234.5678901234567",
    "3.300000000000000266",
    "1.100000000000000128",
  ])("%s looks rounded", async (amount) => {
    expect(await read(`${B},1.5\n${A},${amount}`, { decimals: 18 })).toMatch(/^line 2: .*floating/);
  });

  it.each([
    ["9007199254740991", 18],
    ["123456789012345", 18],
    ["1.234567890123456789", 18],
    ["1234567890.123456", 6],
  ])("%s with %i decimals does not", async (amount, decimals) => {
    expect(await read(`["${A}","${amount}"]`, { decimals })).toMatch(/^0x\w+,\d+$/);
  });
});

it.each(["treasury,TBD", "undefined,undefined", "null,NaN", "None,None", "Empfänger,Betrag"])(
  "a first line %j is a header only if --columns names it",
  async (first) => {
    expect(await read(`${first}\n${A},5`)).toMatch(/^line 1: .*--columns/);
  },
);

describe("a number after the amount", () => {
  const columns = ["address", "amount"];
  const below = (cells: string) => `address,amount,block\n${A},${cells}`;

  it("is its own cell if the amount can have no decimal comma", async () => {
    expect(await read(below(`${WEI},19000000`), { columns })).toBe(`${A},${WEI}`);
    expect(await read(below("1.5,19000000"), { decimals: 18 })).toBe(`${A},${WEI}`);
    expect(await read(below("1100000000000000128,19000000"))).toMatch(/looks rounded/);
  });

  it.each([
    ["1,500", undefined],
    ["1,25E+18", undefined],
    ["12,50", 2],
    ["12,50", undefined],
    ["1.234,5", 3],
  ])("needs quotes in %s, which leave the other checks on", async (cells, decimals) => {
    const problem = await read(below(cells), { columns, decimals });
    expect(problem).toMatch(/may be one number.* in quotes/);
    expect(problem).not.toContain("--as-written");
    expect(await read(below('"12",50'), { columns, decimals })).toMatch(/^0x\w+,120*$/);
  });
});

it("refuses a payout to the zero address, and takes that key with other types", async () => {
  const row = `0x${"0".repeat(40)},5`;
  expect(await read(`${A},1\n${row}`)).toMatch(/^line 2: .*zero address/);
  expect(await read(row, { types: ["address", "uint8"] })).toBe(row);
});

it.each([
  [".5", "0.5"],
  [",5", "0,5"],
])("says how to write %s", async (amount, advice) => {
  expect(await read(`${A};${amount}`, { decimals: 18 })).toContain(`write ${advice}`);
});
