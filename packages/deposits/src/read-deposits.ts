// A route's deposits in order, for a command that stores nothing.

import type { Route } from "@quorate/chain-evm";
import { isKept } from "@quorate/chain-evm/internal";
import type { Clock } from "@quorate/ports";
import { isDoubt } from "./errors.ts";
import { withIds } from "./rules/route.ts";
import type { AgreedSource } from "./source/agreed-source.ts";

export type FinalLog = ReturnType<typeof withIds>[number];

export interface DepositPage {
  /** All blocks up to this one are read. */
  readonly through: number;
  /** The block at which the reading ends. */
  readonly last: number;
  /** By block. */
  readonly logs: readonly FinalLog[];
}

/** Each try halves a range that has failed, so 10,000 blocks come down to 40. */
const TRIES_MAX = 8;
const RETRY_MS = 1_000;

/** Reads from a block up to the final one, or to the route's end. @throws Doubt */
export async function* readDeposits(
  source: AgreedSource,
  range: { readonly route: Route; readonly from: number; readonly endBlock?: number | undefined },
  { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
): AsyncGenerator<DepositPage> {
  const patiently = async <T>(read: () => Promise<T>): Promise<T> => {
    for (let tries = 1; ; tries++) {
      try {
        return await read();
      } catch (error) {
        if (!isDoubt(error) || tries === TRIES_MAX) throw error;
        await clock.sleep(RETRY_MS, { signal });
      }
    }
  };
  const final = await patiently(() => source.finalBlock(signal));
  const last = Math.min(final, range.endBlock ?? final);
  for (let from = range.from; from <= last; ) {
    const { block, logs } = await patiently(() => source.read(from, last, signal));
    const kept = withIds(range.route, logs).filter((log) => isKept(log, source.filter));
    yield { through: block, last, logs: kept };
    from = block + 1;
  }
}
