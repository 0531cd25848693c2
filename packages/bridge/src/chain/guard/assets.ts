// What a guard pays with: an ERC-20 token, or the chain's own coin.

import { decodeAbiParameters, encodeFunctionData, erc20Abi, hexToString, size } from "viem";
import { callAt, type ContractAt } from "../consumer/consumer-views.ts";
import { checkedHex, type Hex } from "../consumer/ids.ts";
import { NATIVE_ASSET } from "./guard-calls.ts";

/**
 * An asset's decimals and symbol, for displaying amounts. They are self-reported by the token, so
 * no rule may depend on them.
 */
export interface AssetUnit {
  /** Null if the address reports no decimals, for example because it has no code. */
  readonly decimals: number | null;
  /** Null unless it is safe to print: a short word in ASCII. */
  readonly symbol: string | null;
}

export const NATIVE_UNIT: AssetUnit = { decimals: 18, symbol: "native" };
export const UNKNOWN_UNIT: AssetUnit = { decimals: null, symbol: null };

/** 10^77 is the largest power of ten in 256 bits. */
const DECIMALS_MAX = 77n;
/**
 * A symbol must begin with a letter, so that it can't be mistaken for part of the amount or for a
 * spreadsheet formula.
 */
const SYMBOL = /^[A-Za-z][A-Za-z0-9._-]{0,15}$/;
/**
 * A token may not use these symbols, because they denote the chain's coin and the smallest unit in
 * formatted amounts.
 */
const RESERVED = new Set([NATIVE_UNIT.symbol, "units"]);

/**
 * Reads an asset's decimals and symbol.
 * @param asset its `address` is a token contract, or `NATIVE_ASSET`
 */
export async function readAssetUnit(asset: ContractAt): Promise<AssetUnit> {
  if (asset.address === NATIVE_ASSET) return NATIVE_UNIT;
  const view = (functionName: "decimals" | "symbol"): Promise<Hex> =>
    callAt(asset, encodeFunctionData({ abi: erc20Abi, functionName }));
  const [decimalsData, symbolData] = await Promise.all([view("decimals"), view("symbol")]);
  const decimals = wordOf(decimalsData);
  const symbol = textOf(symbolData);
  return {
    decimals: decimals !== null && decimals <= DECIMALS_MAX ? Number(decimals) : null,
    symbol: SYMBOL.test(symbol) && !RESERVED.has(symbol.toLowerCase()) ? symbol : null,
  };
}

/** A holder's token balance, in the smallest unit. Null if the address is not an ERC-20 token. */
export async function readTokenBalance(token: ContractAt, holder: string): Promise<bigint | null> {
  const args = [checkedHex("holder", holder, 20)] as const;
  const data = encodeFunctionData({ abi: erc20Abi, functionName: "balanceOf", args });
  return wordOf(await callAt(token, data));
}

const wordOf = (data: Hex): bigint | null => (size(data) < 32 ? null : BigInt(data.slice(0, 66)));

/** Decodes a token's symbol. Early tokens, such as MKR, return 32 bytes instead of a string. */
function textOf(data: Hex): string {
  if (size(data) === 32) return hexToString(data, { size: 32 });
  try {
    return decodeAbiParameters([{ type: "string" }], data)[0];
  } catch {
    return "";
  }
}
