import type { Clock, Hex } from "@quorate/core/ports";
import { messageOf } from "../errors.ts";
import { safeStartBlocks } from "../rules/start-block.ts";
import { readDeposits } from "../standing/read-deposits.ts";
import type { GuardSource } from "./compare-with-source.ts";
import type { SearchedGuard } from "./completeness.ts";
import { type OnProgress, settledHashOf } from "./search-events.ts";

export interface StartBlock {
  readonly startBlock: number;
  /** Why the search ended before the oldest unpaid deposit. Null if it was complete. */
  readonly failure: string | null;
}

export interface StartBlockOptions {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly onProgress: OnProgress;
}

/**
 * Finds the source block from which observers and relays must read after a move. If the search fails
 * or is aborted, it returns an earlier block, which is safe, so the owner still gets the call.
 * @param openSource may throw, which counts as a failed search
 */
export async function findStartBlock(
  guard: SearchedGuard,
  openSource: () => GuardSource,
  { clock, signal, onProgress }: StartBlockOptions,
): Promise<StartBlock> {
  const { origin, history, block } = guard;
  const spentHashOf = async (key: Hex): Promise<Hex | null> =>
    (await settledHashOf(guard, key)) ?? (await history.guard.paidHashOf(key, block));
  let startBlock = origin.firstSourceBlock;
  try {
    const { source, route, endBlock } = openSource();
    const pages = readDeposits(source, { route, from: startBlock, endBlock }, { clock, signal });
    for await (startBlock of safeStartBlocks(pages, spentHashOf))
      onProgress(`all deposits before block ${startBlock} are paid`);
    return { startBlock, failure: null };
  } catch (error) {
    return { startBlock, failure: messageOf(error) };
  }
}
