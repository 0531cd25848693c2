// Pure functions that format and parse token amounts. They never round.

import { err, ok, type Result } from "@quorate/core";
import { formatUnits } from "viem";
import { type AssetUnit, NATIVE_UNIT } from "../../chain/guard/assets.ts";

/** The suffix that is accepted in place of any asset's symbol. */
const ANY_SYMBOL = "tokens";
const SMALLEST = "units";
const AMOUNT = /^(\d{1,78})(?:\.(\d{1,78}))?(?: ?([A-Za-z][\w.-]*))?$/;

/** Formats an amount in whole tokens for programs, such as "30000.5". */
export const decimalOf: (amount: bigint, decimals: number) => string = formatUnits;

/**
 * Formats an amount for people, such as "30,000.5 OUSD". If the decimals are unknown, it uses the
 * smallest unit: "500 units".
 */
export function formatAmount(amount: bigint, { decimals, symbol }: AssetUnit): string {
  const grouped = decimalOf(amount, decimals ?? 0).replace(/^\d+/, (whole) =>
    BigInt(whole).toLocaleString("en-US"),
  );
  return `${grouped} ${decimals === null ? SMALLEST : (symbol ?? ANY_SYMBOL)}`;
}

/** Formats an amount of the chain's own coin, such as "0.02 native". */
export const inCoins = (wei: bigint): string => formatAmount(wei, NATIVE_UNIT);

/**
 * Whether a revert reason contains a token amount. If so, `withWholeAmounts` needs the token's
 * unit.
 */
export const hasTokenAmount = (reason: string): boolean => /ERC20\w+\(.*\d units/.test(reason);

/**
 * Rewrites the amounts in a revert explanation as whole tokens. The error's raw arguments are
 * unchanged.
 * @param token the unit of the token that the consumer pays, or null if unknown
 */
export function withWholeAmounts(reason: string, token: AssetUnit | null): string {
  // An `Error(string)` is the contract's own text, so leave it unchanged.
  if (/\bError\(/.test(reason)) return reason;
  return reason.replaceAll(/\b(\d{1,78}) (units|wei)\b/g, (text, digits: string, word) => {
    const unit = word === "wei" ? NATIVE_UNIT : token;
    return unit === null ? text : formatAmount(BigInt(digits), unit);
  });
}

/** Whether a text has the form of an amount. Only `parseAmount` can tell whether it fits an asset. */
export const isAmount = (text: string): boolean => AMOUNT.test(text.trim());

/**
 * Parses an amount. A bare number, or one that ends in "units", is in the smallest unit. A number
 * followed by the asset's symbol or "tokens" is in whole tokens. The error text is a sentence
 * without its subject, which the caller prepends.
 * @returns the amount in the smallest unit
 */
export function parseAmount(text: string, { decimals, symbol }: AssetUnit): Result<bigint, string> {
  const [, whole, fraction = "", suffix] = AMOUNT.exec(text.trim()) ?? [];
  const example = `such as "0.5 ${ANY_SYMBOL}"`;
  // Commas are refused: "1,500" is ambiguous, because many countries use the comma as the decimal
  // mark.
  if (whole === undefined)
    return err(`must be a number in the smallest unit, or whole tokens ${example}, without commas`);
  if (suffix === undefined)
    return fraction === "" ? ok(BigInt(whole)) : err(`has a fraction, so needs a unit, ${example}`);
  if (suffix.toLowerCase() === SMALLEST)
    return fraction === "" ? ok(BigInt(whole)) : err("has a fraction of the smallest unit");
  if (/^[1-9]\d{0,2}$/.test(whole) && fraction.length === 3)
    return err(
      "is ambiguous, because its dot could separate thousands: write it without the dot, or with a fourth decimal",
    );
  const suffixes = symbol === null ? [ANY_SYMBOL] : [ANY_SYMBOL, symbol];
  if (!suffixes.some((one) => one.toLowerCase() === suffix.toLowerCase()))
    return err(`has the unit ${suffix}, but this asset takes ${suffixes.join(" or ")}`);
  if (decimals === null)
    return err("is in whole tokens, but the asset does not report its decimals: check its address");
  const digits = fraction.replace(/0+$/, "");
  if (digits.length > decimals) return err(`has more than the asset's ${decimals} decimals`);
  return ok(BigInt(whole + digits.padEnd(decimals, "0")));
}
