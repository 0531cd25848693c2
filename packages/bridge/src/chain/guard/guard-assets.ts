import { type AbortOptions, ChainError } from "@quorate/core/ports";
import type { AgreedChain } from "@quorate/evm";
import type { Hex } from "../consumer/ids.ts";
import { type AssetUnit, readAssetUnit, readTokenBalance } from "./assets.ts";
import { NATIVE_ASSET } from "./guard-calls.ts";

/** An account's balance of an asset. */
export interface AssetBalance {
  readonly unit: AssetUnit;
  /** In the smallest unit. Null if the asset is not a token, or does not answer. */
  readonly balance: bigint | null;
}

/**
 * Reads an asset's unit and balance. An asset may be any contract, so a failed read gives null
 * instead of an error.
 */
export async function readAssetBalance(
  chain: AgreedChain,
  {
    asset,
    holder,
    block,
  }: { readonly asset: Hex; readonly holder: string; readonly block: number },
  options: AbortOptions,
): Promise<AssetBalance> {
  const token = { read: chain.contractReader(options), address: asset, block };
  const unit = await readAssetUnit(token).catch(nullIfUnserved);
  const balance = await (asset === NATIVE_ASSET
    ? chain.balanceWei(holder, options)
    : readTokenBalance(token, holder)
  ).catch(nullIfUnserved);
  return { unit: unit ?? { decimals: null, symbol: null }, balance };
}

function nullIfUnserved(error: unknown): null {
  if (error instanceof ChainError) return null;
  throw error;
}
