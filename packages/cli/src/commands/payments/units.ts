import type { AssetUnit, ConsumerHistory } from "@quorate/chain-evm/internal";
import { formatAmount } from "@quorate/deposits/internal";
import { ChainError, type Hex } from "@quorate/ports";

const UNKNOWN: AssetUnit = { decimals: null, symbol: null };

/** The units of a guard's assets. Each is read once. */
export class Units {
  readonly #history: ConsumerHistory;
  readonly #known = new Map<Hex, Promise<AssetUnit>>();

  constructor(history: ConsumerHistory) {
    this.#history = history;
  }

  /** A thief may name an asset whose views fail. That must not fail the command. */
  of(asset: Hex): Promise<AssetUnit> {
    const unit =
      this.#known.get(asset) ??
      this.#history.unitOf(asset).catch((error: unknown) => {
        if (error instanceof ChainError) return UNKNOWN;
        throw error;
      });
    this.#known.set(asset, unit);
    return unit;
  }

  async format(amount: bigint, asset: Hex): Promise<string> {
    return formatAmount(amount, await this.of(asset));
  }
}
