// The one place that asks an endpoint for `eth_getLogs`.

import type { Hex } from "@quorate/core/ports";
import { isRefusal, malformed, type RpcCall, RpcFailure } from "../rpc/json-rpc.ts";
import { isBlockMissing, isOversized, isPruned, isRateLimited } from "../rpc/rpc-errors.ts";
import { quantity } from "../rpc/rpc-shapes.ts";
import { blockUpTo, heightOf, receiptsInBlock } from "./blocks.ts";
import {
  type BlockRange,
  type ChainLog,
  entriesOf,
  type LogFilter,
  listOf,
  matches,
  readLogs,
} from "./log-shapes.ts";

/** Providers silently truncate a list of logs at a multiple of this number. */
export const CUT_LOGS = 1_000;
const NO_EVENT: Hex = `0x${"0".repeat(64)}`;

/**
 * A fallback that returns the log entries of a block whose logs can't be listed completely.
 * @param cut the possibly truncated list, if there is one
 */
type StandIn = (block: number, cut: readonly unknown[] | null) => Promise<readonly unknown[]>;

const mayBeCut = ({ length }: readonly unknown[]): boolean => length > 0 && length % CUT_LOGS === 0;

/** Sends one `eth_getLogs` request. The answer may be truncated. */
export async function requestLogs(
  call: RpcCall,
  { address, topics }: LogFilter,
  { from, to }: BlockRange,
): Promise<readonly unknown[]> {
  const range = { fromBlock: quantity(BigInt(from)), toBlock: quantity(BigInt(to)) };
  return listOf(await call("eth_getLogs", [{ address, topics, ...range }]), "logs");
}

/**
 * The unparsed log entries that an endpoint lists for a block range. A long list for several blocks
 * may be truncated, which `BlockSpan` detects. A single block can't be split further, so its
 * receipts are read instead.
 */
export async function listEntries(
  call: RpcCall,
  filter: LogFilter,
  range: BlockRange,
  standIn: StandIn = (block, cut) => entriesInReceipts(call, filter, block, cut),
): Promise<readonly unknown[]> {
  if (range.from < range.to) return await requestLogs(call, filter, range);
  const listed = await listBlock(call, filter, range.from);
  const isWhole = listed !== null && !mayBeCut(listed);
  return isWhole ? listed : await standIn(range.from, listed);
}

/**
 * Like `listEntries`, but returns parsed logs in chain order. It rejects if any entry is malformed.
 */
export async function listLogs(
  call: RpcCall,
  filter: LogFilter,
  range: BlockRange,
): Promise<readonly ChainLog[]> {
  const entries = await listEntries(call, filter, range);
  const logs = readLogs(entries);
  // Refuse the list: an endpoint that ignored the block range may also have left out the requested
  // logs.
  if (logs.some(({ block }) => block < range.from || block > range.to))
    throw malformed("has a log of a block that was not asked for");
  const wanted = logs.filter((log) => matches(log, filter));
  // `BlockSpan` sees only the filtered count, so it would miss this truncation. Throwing makes it
  // narrow the range.
  if (range.from < range.to && mayBeCut(entries) && wanted.length < entries.length)
    throw new RpcFailure("error", `the endpoint's list of ${entries.length} logs may be truncated`);
  return wanted;
}

/**
 * Whether a failure is a rate limit, not a range limit. Narrowing the range would then cause more
 * requests, and make it worse.
 */
export function isAboutRate({ httpStatus, words }: RpcFailure): boolean {
  return (httpStatus === 429 || isRateLimited(words)) && !/range|results|blocks/.test(words);
}

/**
 * Lists one block's logs. Returns null if this block can't be listed, and rejects if the endpoint
 * itself is failing.
 */
async function listBlock(
  call: RpcCall,
  filter: LogFilter,
  block: number,
): Promise<readonly unknown[] | null> {
  const attempt = (): Promise<readonly unknown[] | RpcFailure> =>
    requestLogs(call, filter, { from: block, to: block }).catch((error: unknown) => {
      if (!(error instanceof RpcFailure) || isAboutRate(error)) throw error;
      if (isRefusal(error) && (isPruned(error.words) || isBlockMissing(error.words))) throw error;
      return error;
    });
  const first = await attempt();
  if (!(first instanceof RpcFailure)) return first;
  if (isOversized(first.words)) return null;
  // Tell a block with too many logs from an outage, which error texts don't do reliably. The block
  // is at fault if an empty query on the previous block succeeds, and this block then fails again.
  try {
    const before = heightOf(await blockUpTo(call, Math.max(0, block - 1)));
    await requestLogs(call, { ...filter, topics: [NO_EVENT] }, { from: before, to: before });
  } catch (error) {
    throw error instanceof RpcFailure ? first : error;
  }
  const second = await attempt();
  return second instanceof RpcFailure ? null : second;
}

async function entriesInReceipts(
  call: RpcCall,
  filter: LogFilter,
  block: number,
  cut: readonly unknown[] | null,
): Promise<readonly unknown[]> {
  const entries: unknown[] = [];
  try {
    for await (const { logs, transactionHash } of receiptsInBlock(call, block))
      for (const entry of entriesOf(logs, filter))
        entries.push({ ...entry, blockNumber: block, transactionHash });
    return entries;
  } catch (error) {
    if (!(error instanceof RpcFailure)) throw error;
    // Anyone can make a receipt too large to read, and that must not block the reader. Fall back to
    // the `eth_getLogs` list, which may be complete.
    if (cut !== null && isOversized(error.words)) return cut;
    const text = `the endpoint can't list all logs of block ${block}, nor serve its receipts: ${error.message}`;
    throw new RpcFailure(error.kind, text, error);
  }
}
