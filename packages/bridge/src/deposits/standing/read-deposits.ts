// Reads a route's deposits in block order, for commands that have no state file.

import type { Clock } from "@quorate/core/ports";
import type { Route } from "../../chain/consumer/ids.ts";
import { isKept } from "../../chain/source/argument-filter.ts";
import { isDoubt } from "../errors.ts";
import { withIds } from "../rules/route.ts";
import type { AgreedSource } from "../source/agreed-source.ts";

export type FinalLog = ReturnType<typeof withIds>[number];

export interface DepositPage {
  /** All blocks up to and including this one have been read. */
  readonly through: number;
  /** The last block that will be read. */
  readonly last: number;
  /** Sorted by block. */
  readonly logs: readonly FinalLog[];
}

/**
 * Maximum attempts for one read. A retry may halve the failed range, so 10,000 blocks can shrink to
 * under 100.
 */
const TRIES_MAX = 8;
const RETRY_MS = 1_000;

/**
 * Yields the deposits from `range.from` up to the final block, or to the route's end block if that
 * is lower.
 * @throws Doubt
 */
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
  for (let from = range.from; from <= last;) {
    const { block, logs } = await patiently(() => source.read(from, last, signal));
    const kept = withIds(range.route, logs).filter((log) => isKept(log, source.filter));
    yield { through: block, last, logs: kept };
    from = block + 1;
  }
}
