import type { Clock, Hex } from "@quorate/core/ports";
import type { Problems } from "@quorate/core/runtime";
import { Doubt } from "../errors.ts";
import { SCAN_LIMITS } from "../limits.ts";
import type { AgreedSource } from "./agreed-source.ts";
import { polledHashOf } from "./polled-heads.ts";
import type { Cursor } from "./scan-state.ts";

export interface CursorCheckDependencies {
  readonly source: AgreedSource;
  readonly problems: Problems;
  readonly clock: Clock;
}

/**
 * Compares a scanner's cursor with the chain. An endpoint that is routed to another chain looks
 * like a reorg, so a block counts as replaced only after the chain id has been checked. Each method
 * may reject with `Doubt`.
 */
export class CursorCheck {
  readonly #deps: CursorCheckDependencies;
  /** Since when the final block has been below the cursor, by the monotonic clock. */
  #shorterSinceMs: number | null = null;
  #hasReported = false;

  constructor(dependencies: CursorCheckDependencies) {
    this.#deps = dependencies;
  }

  /**
   * Whether the final block `head` shows that the cursor's block was replaced. A higher head shows
   * nothing: the parent hash of the next range does.
   */
  async isReplacedAt(head: number, cursor: Cursor, signal: AbortSignal): Promise<boolean> {
    const { source } = this.#deps;
    this.#reportShorter(head, cursor);
    if (cursor.hash === null || head < 0 || head > cursor.block) return false;
    if (head === cursor.block) {
      const hash = polledHashOf(source, head);
      return hash !== null && hash !== cursor.hash && (await this.isReplaced(cursor, signal));
    }
    // Block times never decrease along a chain. So endpoints that only lag show no lower block with
    // a later time.
    const { timeMs } = await source.confirmedBlock(head, signal);
    return timeMs > (cursor.timeMs ?? Infinity);
  }

  async isReplaced({ block, hash }: Cursor, signal: AbortSignal): Promise<boolean> {
    return (await this.#deps.source.confirmedBlock(block, signal)).hash !== hash;
  }

  /** Rejects unless the right chain has the block at which a range has ended. */
  async requireOnChain(
    { block, hash }: { readonly block: number; readonly hash: Hex },
    signal: AbortSignal,
  ): Promise<void> {
    if ((await this.#deps.source.confirmedBlock(block, signal)).hash !== hash)
      throw twoHashesDoubt(block);
  }

  #reportShorter(head: number, { block, hash }: Cursor): void {
    const { problems, clock } = this.#deps;
    const nowMs = clock.monotonicMs();
    const isShorter = hash !== null && head < block;
    this.#shorterSinceMs = isShorter ? (this.#shorterSinceMs ?? nowMs) : null;
    const isOverdue = nowMs - (this.#shorterSinceMs ?? nowMs) >= SCAN_LIMITS.shorterChainMsMax;
    const problem =
      `blocks ${head + 1} to ${block} were read as final, but the endpoints' final block is now ${head}. ` +
      "The endpoints lag, or the chain has gone back. Compare them with a block explorer";
    this.#hasReported ||= isOverdue;
    if (this.#hasReported) problems.set("cursor", isOverdue ? problem : null);
  }
}

export const twoHashesDoubt = (block: number): Doubt =>
  new Doubt(`the endpoints have shown two hashes for block ${block}`);
