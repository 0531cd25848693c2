// The one place that asks an endpoint for `eth_getLogs`.

import type { Hex } from "@quorate/ports";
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

/** Providers cut a list at a multiple of so many logs, without an error. */
export const CUT_LOGS = 1_000;
const NO_EVENT: Hex = `0x${"0".repeat(64)}`;

/** Gives the entries of a block that can't be listed whole. @param cut its list, if there is one */
type StandIn = (block: number, cut: readonly unknown[] | null) => Promise<readonly unknown[]>;

const mayBeCut = ({ length }: readonly unknown[]): boolean => length > 0 && length % CUT_LOGS === 0;

/** One request. Its answer may be cut. */
export async function requestLogs(
  call: RpcCall,
  { address, topics }: LogFilter,
  { from, to }: BlockRange,
): Promise<readonly unknown[]> {
  const range = { fromBlock: quantity(BigInt(from)), toBlock: quantity(BigInt(to)) };
  return listOf(await call("eth_getLogs", [{ address, topics, ...range }]), "logs");
}

/**
 * What an endpoint lists for some blocks, unread. A long list of several blocks may be cut, which
 * `BlockSpan` judges. A single block can't be split, so its receipts stand in for such a list.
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

/** The same as logs, in the chain's order. It rejects an answer that it can't read in full. */
export async function listLogs(
  call: RpcCall,
  filter: LogFilter,
  range: BlockRange,
): Promise<readonly ChainLog[]> {
  const entries = await listEntries(call, filter, range);
  const logs = readLogs(entries);
  // The endpoint may have ignored the range, and so left out the logs that were asked for.
  if (logs.some(({ block }) => block < range.from || block > range.to))
    throw malformed("has a log of a block that was not asked for");
  const wanted = logs.filter((log) => matches(log, filter));
  // `BlockSpan` counts only the logs that are returned. A refusal narrows it too.
  if (range.from < range.to && mayBeCut(entries) && wanted.length < entries.length)
    throw new RpcFailure("error", `its list of ${entries.length} logs may be cut`);
  return wanted;
}

/** Narrower ranges would mean more requests, and make such a refusal worse. */
export function isAboutRate({ httpStatus, words }: RpcFailure): boolean {
  return (httpStatus === 429 || isRateLimited(words)) && !/range|results|blocks/.test(words);
}

/** Null if the fault lies with this block. It rejects if it lies with the endpoint. */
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
  // Each provider words its limits differently, and some only time out. So the block is at fault if
  // the endpoint serves an empty list of the block before, and then fails at this one again.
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
    // Any sender can make a receipt too large to read, and must not stop a reader whose list may be whole.
    if (cut !== null && isOversized(error.words)) return cut;
    const text = `it can't list all logs of block ${block}, nor serve its receipts: ${error.message}`;
    throw new RpcFailure(error.kind, text, error);
  }
}
