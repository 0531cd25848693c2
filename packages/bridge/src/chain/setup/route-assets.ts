// Which assets a route moves, as far as its contracts show that. The answers only label amounts.

import { type AbortOptions, ChainError } from "@quorate/core/ports";
import { type AgreedChain, nullOn } from "@quorate/evm";
import { addressIn, contractAt } from "../adapters/views.ts";
import type { Hex } from "../consumer/ids.ts";
import { type AssetUnit, readAssetUnit } from "../guard/assets.ts";
import { NATIVE_ASSET } from "../guard/guard-calls.ts";
import { readWord } from "./chain-facts.ts";
import { hasSelector } from "./deployed-code.ts";

export interface Asset extends AssetUnit {
  readonly address: string;
  readonly decimals: number;
}

/** The source's `token()`, or the source itself if it is a token, or the native coin. @throws ChainError */
export async function readDepositedAsset(
  chain: AgreedChain,
  source: string,
  options: AbortOptions,
): Promise<Asset | null> {
  const token = await tokenOf(chain, source, options);
  if (token !== null) return await assetAt(chain, token, options);
  // The example vaults for the native coin have this function, which takes no amount.
  const isNative = await hasSelector(chain, source, "deposit(address)");
  return await assetAt(chain, isNative ? NATIVE_ASSET : source, options);
}

/** The consumer's `token()`. Null also if the endpoints fail. */
export async function readPaidToken(
  chain: AgreedChain,
  consumer: string,
  options: AbortOptions,
): Promise<Asset | null> {
  const token = await tokenOf(chain, consumer, options).catch(nullOn(ChainError));
  return token && (await assetAt(chain, token, options).catch(nullOn(ChainError)));
}

async function tokenOf(
  chain: AgreedChain,
  contract: string,
  options: AbortOptions,
): Promise<Hex | null> {
  const word = await readWord(contractAt(chain, contract, options), "token");
  // Ignore a value that is too large for an address, or in the range of the precompiles, where a
  // call would fail.
  return word === null || word < 2n ** 16n || word >= 2n ** 160n ? null : addressIn(word);
}

async function assetAt(
  chain: AgreedChain,
  address: string,
  options: AbortOptions,
): Promise<Asset | null> {
  const { decimals, symbol } = await readAssetUnit(contractAt(chain, address, options));
  return decimals === null ? null : { address, decimals, symbol };
}
