import type { Hex, Logger } from "@quorate/core/ports";
import type { AssetUnit } from "../../chain/guard/assets.ts";
import { amountInCall } from "../../chain/guard/guard-calls.ts";
import { formatAmount } from "../../deposits/rules/amount.ts";

/** A pending timelocked call that the guard's owner has announced, as a watch reports it. */
interface Announcement {
  readonly callHash: Hex;
  readonly call: string;
  readonly readyAtMs: number;
}

/** Describes the calls that a guard's owner has announced, with their amounts, and logs each once. */
export class AnnouncedCalls {
  readonly #open: () => readonly Announcement[];
  readonly #logger: Logger;
  /** The description of each pending announced call, by its hash. */
  #texts = new Map<Hex, string>();

  /** @param open returns the announced calls that the watch knows to be pending */
  constructor(open: () => readonly Announcement[], logger: Logger) {
    this.#open = open;
    this.#logger = logger;
  }

  /** Such as "withdraw(0x…, 0x…, 2500000): 2.5 OUSD". The amount follows once `update` has read its unit. */
  describe({ callHash, call }: Announcement): string {
    return this.#texts.get(callHash) ?? call;
  }

  async update(unitOf: (asset: Hex) => Promise<AssetUnit>): Promise<void> {
    const texts = new Map<Hex, string>();
    for (const { callHash, call, readyAtMs } of this.#open()) {
      const found = amountInCall(call);
      const text =
        found === null ? call : `${call}: ${formatAmount(found.amount, await unitOf(found.asset))}`;
      texts.set(callHash, text);
      if (this.#texts.has(callHash)) continue;
      const fields = { callHash, call: text, readyAt: Math.floor(readyAtMs / 1_000) };
      this.#logger.warn("the guard's owner has announced a call", fields);
    }
    this.#texts = texts;
  }
}
