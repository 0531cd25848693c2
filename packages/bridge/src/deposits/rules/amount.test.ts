import { expect, test } from "vitest";
import {
  decimalOf,
  formatAmount,
  hasTokenAmount,
  inCoins,
  isAmount,
  parseAmount,
  withWholeAmounts,
} from "./amount.ts";

const OUSD = { decimals: 6, symbol: "OUSD" };
const NAMELESS = { decimals: 6, symbol: null };
const UNKNOWN = { decimals: null, symbol: "OUSD" };

test.each([
  ["in whole tokens, with grouped thousands", 30_000_000_000n, OUSD, "30,000 OUSD"],
  ["without trailing zeros", 50_000n, OUSD, "0.05 OUSD"],
  ["as 0 if it is zero", 0n, OUSD, "0 OUSD"],
  ["without rounding", 1_234_000_001n, NAMELESS, "1,234.000001 tokens"],
  [
    "with its symbol if the asset has 0 decimals",
    1_000n,
    { decimals: 0, symbol: "NFT" },
    "1,000 NFT",
  ],
  ["in the smallest unit if the decimals are unknown", 5_000n, UNKNOWN, "5,000 units"],
])("an amount is shown %s", (_, amount, unit, text) => {
  expect(formatAmount(amount, unit)).toBe(text);
});

test("the chain's own coin has 18 decimals", () => {
  expect(inCoins(2n * 10n ** 16n)).toBe("0.02 native");
});

test.each([
  ["a bare number is in the smallest unit", "50000", OUSD, 50_000n],
  ["a bare number needs no decimals", "50000", UNKNOWN, 50_000n],
  ["units are never a symbol", "50000 Units", { decimals: 6, symbol: "UNITS" }, 50_000n],
  ["tokens stands for any symbol, and needs no space", "50000tokens", OUSD, 50_000_000_000n],
  ["a symbol's case does not matter", "2 ousd", OUSD, 2_000_000n],
  ["spaces around an amount do not matter", " 2 OUSD\n", OUSD, 2_000_000n],
  ["trailing zeros are not decimals", "0.05000000 OUSD", OUSD, 50_000n],
  ["a dot before four decimals does not separate thousands", "1.1250 OUSD", OUSD, 1_125_000n],
  ["a dot after four digits does not separate thousands", "1234.125 OUSD", OUSD, 1_234_125_000n],
  ["a dot after a zero does not separate thousands", "0.125 OUSD", OUSD, 125_000n],
])("%s", (_, text, unit, amount) => {
  expect(isAmount(text)).toBe(true);
  expect(parseAmount(text, unit).value).toBe(amount);
});

test("each amount is read back as it was written", () => {
  for (const decimals of [0, 1, 6, 18, 77])
    for (const amount of [0n, 1n, 10n, 1_000_001n, 10n ** 18n, 2n ** 256n - 1n]) {
      const text = `${decimalOf(amount, decimals)} tokens`;
      expect(parseAmount(text, { decimals, symbol: null }).value).toBe(amount);
    }
});

test.each([
  ["a comma", "1,500 OUSD"],
  ["a sign", "-1"],
  ["no digits", ""],
  ["words after its unit", "5 OUSD each"],
])("a text with %s is not an amount", (_, text) => {
  expect(isAmount(text)).toBe(false);
  expect(parseAmount(text, OUSD).ok).toBe(false);
});

test.each([
  ["an exponent", "1e6", OUSD],
  ["hexadecimal digits", "0x10", OUSD],
  ["a fraction and no unit", "1.5", OUSD],
  ["a fraction of the smallest unit", "1.5 units", OUSD],
  ["a dot that could separate one thousand", "1.000 OUSD", OUSD],
  ["a dot that could separate hundreds of thousands", "500.000 OUSD", OUSD],
  ["another asset's symbol", "5 USDC", OUSD],
  ["a symbol that the asset does not report", "5 OUSD", NAMELESS],
  ["more decimals than the asset", "0.0000001 OUSD", OUSD],
  ["whole tokens of unknown decimals", "5 tokens", UNKNOWN],
])("an amount with %s is refused", (_, text, unit) => {
  expect(parseAmount(text, unit)).toEqual({ ok: false, error: expect.any(String) });
});

test.each([
  ["a token's error with an amount does", "ERC20InsufficientBalance(0x1, 5): it has 5 units", true],
  ["a token's error without an amount does not", "ERC20InvalidReceiver(0x0): no units", false],
  ["another error does not", "TooLittle(5): it has 5 units", false],
])("of the reverts that may need the token's unit, %s", (_, reason, needsUnit) => {
  expect(hasTokenAmount(reason)).toBe(needsUnit);
});

test.each([
  [
    "whole tokens, and its raw arguments",
    "E(100000000): it has 100000000 units",
    OUSD,
    "E(100000000): it has 100 OUSD",
  ],
  [
    "the smallest unit if the token is unknown",
    "E(5): it has 5 units",
    null,
    "E(5): it has 5 units",
  ],
  ["whole coins", "E(): it needs 500000000000000000 wei", null, "E(): it needs 0.5 native"],
  ["the contract's own text unchanged", "Error(at most 5 units)", OUSD, "Error(at most 5 units)"],
])("a revert is shown with %s", (_, reason, token, text) => {
  expect(withWholeAmounts(reason, token)).toBe(text);
});
