import { BlockSpan } from "@quorate/core";
import type { AbortOptions } from "@quorate/core/ports";
import { listLogs } from "../logs/list-logs.ts";
import { type Page, pageLogs } from "../logs/log-pages.ts";
import type { BlockRange, ChainLog, LogFilter } from "../logs/log-shapes.ts";
import { readAgreed, readAgreedFinal } from "./agreement.ts";
import { newestBlock } from "./chain-reads.ts";
import type { EndpointPool } from "./endpoint-pool.ts";

export interface LogSearch<T> extends BlockRange, AbortOptions {
  /** Names the logs in errors. */
  readonly what: string;
  readonly filter: LogFilter;
  /** Extracts the wanted values from one endpoint's logs. */
  readonly decode: (logs: readonly ChainLog[]) => readonly T[];
}

/**
 * The initial page size, in blocks. It is large so that a few requests cover a whole chain if the
 * providers allow it.
 */
const FIRST_BLOCKS = 1_000_000;

/**
 * Yields the logs on which a quorum of endpoints agrees, newest page first.
 * @throws ChainError
 */
export function searchLogs<T>(pool: EndpointPool, search: LogSearch<T>): AsyncGenerator<Page<T>> {
  const { what, filter, decode, signal } = search;
  return searchBack(pool, search, (range) =>
    readAgreed(pool, what, async (call) => decode(await listLogs(call, filter, range)), { signal }),
  );
}

/** Reads blocks in pages that the endpoints serve, the newest page first. @throws ChainError */
export function searchBack<T>(
  pool: EndpointPool,
  { signal, ...blocks }: BlockRange & AbortOptions,
  read: (range: BlockRange) => Promise<readonly T[]>,
): AsyncGenerator<Page<T>> {
  return pageLogs(blocks, {
    span: new BlockSpan(FIRST_BLOCKS, Number.MAX_SAFE_INTEGER),
    isNewestFirst: true,
    read,
    // A truncated list shows up as a disagreement, and a provider's limit as a timeout, so retry
    // with a smaller page. Reading the head first rules out an outage, where that read fails too.
    outlast: (error, { from, to }) =>
      from === to ? Promise.reject(error) : readAgreedFinal(pool, newestBlock, { signal }),
  });
}
