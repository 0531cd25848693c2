import type { AssetUnit } from "@quorate/bridge/chain";
import { decimalOf, formatAmount } from "@quorate/bridge/deposits";

export interface Counted extends AssetUnit {
  /** The row's state, or `settled` for a deposit that the owner pays outside the guard. */
  readonly state: string;
  /**
   * The asset that the guard pays. Null if there is no payment or hold, so that `amount` comes from
   * the source's log.
   */
  readonly asset: string | null;
  /**
   * In the asset's smallest unit. Null if neither the guard nor the source's log gives an amount.
   */
  readonly amount: bigint | null;
}

export interface Total extends Counted {
  readonly count: number;
  readonly tokens: string | null;
}

/** Sums an export's rows by state and asset. */
export class Totals {
  readonly #totals = new Map<string, Total>();

  add(row: Counted): void {
    const key = [row.state, row.asset, row.amount === null].join();
    const before = this.#totals.get(key);
    const amount = row.amount === null ? null : row.amount + (before?.amount ?? 0n);
    const tokens =
      amount === null || row.decimals === null ? null : decimalOf(amount, row.decimals);
    this.#totals.set(key, { ...row, amount, tokens, count: (before?.count ?? 0) + 1 });
  }

  list(): readonly Total[] {
    return [...this.#totals.values()];
  }
}

export function describeTotal(total: Total): string {
  const { state, count, amount } = total;
  const sum = amount === null ? "" : `, ${formatAmount(amount, total)}`;
  return `total ${state}: ${count} ${count === 1 ? "deposit" : "deposits"}${sum}`;
}
