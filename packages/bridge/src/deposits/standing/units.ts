import { ChainError, type Hex } from "@quorate/core/ports";
import type { AgreedChain } from "@quorate/evm";
import { type AssetUnit, UNKNOWN_UNIT } from "../../chain/guard/assets.ts";
import type { ConsumerHistory } from "../../chain/guard/consumer-history.ts";
import { amountInCall } from "../../chain/guard/guard-calls.ts";
import { readDepositedAsset } from "../../chain/setup/route-assets.ts";
import { formatAmount } from "../rules/amount.ts";

function unknownIfUnserved(error: unknown): AssetUnit {
  if (error instanceof ChainError) return UNKNOWN_UNIT;
  throw error;
}

/**
 * The decimals and symbol of the amounts in a source's logs. Unknown if the source contract does
 * not name its asset.
 */
export async function depositedUnitOf(chain: AgreedChain, source: string): Promise<AssetUnit> {
  const asset = await readDepositedAsset(chain, source, {}).catch(unknownIfUnserved);
  return asset === null ? UNKNOWN_UNIT : { decimals: asset.decimals, symbol: asset.symbol };
}

/** The units of a guard's assets. Each is read once. */
export class Units {
  readonly #history: ConsumerHistory;
  readonly #known = new Map<Hex, Promise<AssetUnit>>();

  constructor(history: ConsumerHistory) {
    this.#history = history;
  }

  /**
   * An asset's unit, or `UNKNOWN_UNIT` if its views fail. A thief could name such an asset, and
   * that must not fail the command.
   */
  of(asset: Hex): Promise<AssetUnit> {
    const unit = this.#known.get(asset) ?? this.#history.unitOf(asset).catch(unknownIfUnserved);
    this.#known.set(asset, unit);
    return unit;
  }

  async format(amount: bigint, asset: Hex): Promise<string> {
    return formatAmount(amount, await this.of(asset));
  }

  /**
   * Formats the amount in an owner's call. Null if it has none.
   * @param call the text from `describeGuardCall`
   */
  async formatCall(call: string): Promise<string | null> {
    const found = amountInCall(call);
    return found && (await this.format(found.amount, found.asset));
  }
}
