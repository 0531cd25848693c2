import { expect, test } from "vitest";
import { decimalOf, formatAmount, parseAmount, withWholeAmounts } from "./amount.ts";

const OUSD = { decimals: 6, symbol: "OUSD" };
const UNKNOWN = { decimals: null, symbol: "OUSD" };

test.each([
  [30_000_000_000n, OUSD, "30,000 OUSD"],
  [50_000n, OUSD, "0.05 OUSD"],
  [0n, OUSD, "0 OUSD"],
  [1_234_000_001n, { decimals: 6, symbol: null }, "1,234.000001 tokens"],
  [1_000n, { decimals: 0, symbol: "NFT" }, "1,000 NFT"],
  [5_000n, UNKNOWN, "5,000 units"],
])("%s is shown without rounding", (amount, unit, text) => {
  expect(formatAmount(amount, unit)).toBe(text);
});

test("only a unit makes a number whole tokens", () => {
  expect(parseAmount("50000", OUSD).value).toBe(50_000n);
  expect(parseAmount("50000", UNKNOWN).value).toBe(50_000n);
  expect(parseAmount("50000 Units", { decimals: 6, symbol: "UNITS" }).value).toBe(50_000n);
  expect(parseAmount("1.1250 OUSD", OUSD).value).toBe(1_125_000n);
  expect(parseAmount("50000tokens", OUSD).value).toBe(50_000_000_000n);
  expect(parseAmount("0.0500000 ousd", OUSD).value).toBe(50_000n);
});

test("each amount is read back as it was written", () => {
  for (const decimals of [0, 1, 6, 18, 77])
    for (const amount of [0n, 1n, 10n, 1_000_001n, 10n ** 18n, 2n ** 256n - 1n]) {
      const text = `${decimalOf(amount, decimals)} tokens`;
      expect(parseAmount(text, { decimals, symbol: null }).value).toBe(amount);
    }
});

test.each([
  ["1,500 OUSD", OUSD, "without commas"],
  ["-1", OUSD, "must be a number"],
  ["", OUSD, "must be a number"],
  ["1e6", OUSD, "has the unit e6"],
  ["0x10", OUSD, "has the unit x10"],
  ["1.000", OUSD, "needs a unit"],
  ["50.000 OUSD", OUSD, "dot could separate thousands"],
  ["1.5 units", OUSD, "fraction of the smallest"],
  ["5 USDC", OUSD, "takes tokens or OUSD"],
  ["0.0000001 OUSD", OUSD, "6 decimals"],
  ["5 tokens", UNKNOWN, "does not report its decimals"],
])("%j is refused", (text, unit, words) => {
  expect(parseAmount(text, unit).error).toContain(words);
});

test.each([
  ["E(100000000): it has 100000000 units", OUSD, "E(100000000): it has 100 OUSD"],
  ["E(5): it has 5 units", null, "E(5): it has 5 units"],
  ["E(): it needs 500000000000000000 wei", null, "E(): it needs 0.5 native"],
  ["Error(at most 5 units)", OUSD, "Error(at most 5 units)"],
])("the revert %s gets whole amounts where its unit is known", (reason, token, text) => {
  expect(withWholeAmounts(reason, token)).toBe(text);
});
