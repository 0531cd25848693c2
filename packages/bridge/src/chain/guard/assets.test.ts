import { encodeAbiParameters, numberToHex, stringToHex } from "viem";
import { expect, test } from "vitest";
import { readAssetUnit, readTokenBalance } from "./assets.ts";

const address = `0x${"ab".repeat(20)}`;
const word = (number) => numberToHex(number, { size: 32 });
const text = (value) => encodeAbiParameters([{ type: "string" }], [value]);
const tokenWith = (decimals, other) => ({
  address,
  block: 1,
  read: async ({ data }) => (data === "0x313ce567" ? decimals : other),
});

test.each([
  [word(6), text("USDC.e"), { decimals: 6, symbol: "USDC.e" }],
  [word(0), stringToHex("MKR", { size: 32 }), { decimals: 0, symbol: "MKR" }],
  ["0x", "0x", { decimals: null, symbol: null }],
  [word(78), word(2n ** 255n) + "00", { decimals: null, symbol: null }],
])("reads the unit of a token that answers %s", async (decimals, symbol, unit) => {
  expect(await readAssetUnit(tokenWith(decimals, symbol))).toEqual(unit);
});

test.each([
  "000 USD",
  "=1+1",
  "USD\n",
  "\u001b[31mUSD",
  "UЅD",
  "<b>",
  "Native",
  "Units",
  "A".repeat(17),
])("the symbol %j is not shown", async (symbol) => {
  expect((await readAssetUnit(tokenWith(word(6), text(symbol)))).symbol).toBeNull();
});

test("an address without code has no balance, which differs from an empty one", async () => {
  expect(await readTokenBalance(tokenWith("0x", "0x"), address)).toBeNull();
  expect(await readTokenBalance(tokenWith("0x", word(0)), address)).toBe(0n);
});
