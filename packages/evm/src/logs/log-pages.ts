import type { BlockSpan } from "@quorate/core";
import { ChainError } from "@quorate/core/ports";
import { RpcFailure } from "../rpc/json-rpc.ts";
import { isAboutRate } from "./list-logs.ts";
import type { BlockRange } from "./log-shapes.ts";

/** Everything that was found in a block range, in chain order. */
export interface Page<T> extends BlockRange {
  readonly found: readonly T[];
}

export interface Paging<T> {
  /** Reads some blocks with `listEntries` or `listLogs`, at one endpoint or at several. */
  readonly read: (range: BlockRange) => Promise<readonly T[]>;
  readonly span: BlockSpan;
  readonly isNewestFirst?: boolean;
  /**
   * Called after a failure that may be an outage. Reading continues if it resolves, and ends if it
   * rejects. If omitted, such a failure ends the reading.
   */
  readonly outlast?: (error: RpcFailure | ChainError, range: BlockRange) => Promise<unknown>;
}

/** Reads a block range of any size, in pages small enough for the endpoints to serve completely. */
export async function* pageLogs<T>(
  { from, to }: BlockRange,
  { read, span, isNewestFirst = false, outlast = (error) => Promise.reject(error) }: Paging<T>,
): AsyncGenerator<Page<T>> {
  while (from <= to) {
    const blocks = Math.min(span.blocks, to - from + 1);
    const range = isNewestFirst ? { from: to - blocks + 1, to } : { from, to: from + blocks - 1 };
    const found = await read(range).catch(async (error: unknown) => {
      if (!(error instanceof RpcFailure || error instanceof ChainError)) throw error;
      const isRate = error instanceof RpcFailure && isAboutRate(error);
      if (!isRate) span.onFailed(blocks);
      if (isRate || error instanceof ChainError || error.kind === "unreachable")
        await outlast(error, range);
      else if (blocks === 1) throw error;
      return null;
    });
    if (found === null || !span.onServed(blocks, found.length)) continue;
    yield { ...range, found };
    if (isNewestFirst) to -= blocks;
    else from += blocks;
  }
}
