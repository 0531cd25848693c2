import { BlockSpan } from "@quorate/core/internal";
import type { AbortOptions } from "@quorate/ports";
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
  /** What is wanted of one endpoint's logs. */
  readonly decode: (logs: readonly ChainLog[]) => readonly T[];
  /** The fields on which the endpoints must agree. By default all. */
  readonly partOf?: (found: readonly T[]) => unknown;
}

/** Few requests search a whole chain where the providers allow it. */
const FIRST_BLOCKS = 1_000_000;

/** Logs as two endpoints agree on them, the newest page first. @throws ChainError */
export function searchLogs<T>(pool: EndpointPool, search: LogSearch<T>): AsyncGenerator<Page<T>> {
  const { what, filter, decode, signal, partOf } = search;
  return pageLogs(search, {
    span: new BlockSpan(FIRST_BLOCKS, Number.MAX_SAFE_INTEGER),
    isNewestFirst: true,
    read: (range) =>
      readAgreed(pool, what, async (call) => decode(await listLogs(call, filter, range)), {
        signal,
        partOf,
      }),
    // A cut list shows as a disagreement, and a limit as a timeout. In an outage the head fails too.
    outlast: (error, { from, to }) =>
      from === to ? Promise.reject(error) : readAgreedFinal(pool, newestBlock, { signal }),
  });
}
