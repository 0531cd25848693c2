// A block as one endpoint has it, for readers of logs.

import { isRecord } from "@quorate/core";
import type { Hex } from "@quorate/ports";
import { keccakOfHex, parseHex } from "../rpc/hex.ts";
import { isRefusal, malformed, nullOn, type RpcCall, RpcFailure } from "../rpc/json-rpc.ts";
import { isPruned, isRateLimited, isTransactionMissing } from "../rpc/rpc-errors.ts";
import { quantity, quantityOrNull, readBytes, readHeight } from "../rpc/rpc-shapes.ts";
import { type Fields, listOf } from "./log-shapes.ts";

/** The longest run of heights without a block that is passed. */
const GAP_HEIGHTS_MAX = 256;
/** The root of an empty trie, and the zeros of chains that compute none. */
const EMPTY_ROOTS: readonly string[] = [keccakOfHex("0x80"), `0x${"0".repeat(64)}`];

export const heightOf = (block: Fields): number => readHeight(block["number"], "block number");

/** Since Avalanche's ACP-194, a header's bloom and gas are those of the earlier blocks that it settles. */
export const describesEarlierBlocks = (block: Fields): boolean =>
  (block["settledHeight"] ?? null) !== null;

/**
 * The block at a height. Some chains leave heights without a block: then it is the block before,
 * but only if the parents of a later block lead past that height.
 */
export async function blockUpTo(call: RpcCall, height: number): Promise<Fields> {
  try {
    return await blockAt(call, height);
  } catch (error) {
    if (!mayBeGap(error)) throw error;
    return await ancestorUpTo(call, height).catch((other: unknown) => {
      throw other instanceof RpcFailure ? error : other;
    });
  }
}

async function blockAt(call: RpcCall, at: number | "latest"): Promise<Fields> {
  const tag = at === "latest" ? at : quantity(BigInt(at));
  const block = await call("eth_getBlockByNumber", [tag, false]);
  if (block === null) throw new RpcFailure("error", `it has no block ${at}`);
  if (!isRecord(block)) throw malformed("has a bad block");
  if (at !== "latest" && heightOf(block) !== at) throw malformed("is another block");
  return block;
}

/** Clients answer for such a height with null, with an error of their own, or with the block before. */
const mayBeGap = (error: unknown): boolean =>
  error instanceof RpcFailure &&
  error.kind !== "unreachable" &&
  !isPruned(error.words) &&
  !isRateLimited(error.words);

async function ancestorUpTo(call: RpcCall, height: number): Promise<Fields> {
  let block = await blockAfter(call, height);
  while (heightOf(block) > height) {
    const hash = readBytes(block["parentHash"], 32, "block parentHash");
    const parent = await call("eth_getBlockByHash", [hash, false]);
    if (!isRecord(parent) || parseHex(parent["hash"]) !== hash) throw malformed("is no parent");
    if (heightOf(parent) >= heightOf(block)) throw malformed("is no earlier block");
    block = parent;
  }
  return block;
}

async function blockAfter(call: RpcCall, height: number): Promise<Fields> {
  const newest = await blockAt(call, "latest");
  for (let step = 1; heightOf(newest) > height && step <= GAP_HEIGHTS_MAX; step *= 2) {
    if (heightOf(newest) <= height + step) return newest;
    try {
      return await blockAt(call, height + step);
    } catch (error) {
      if (!mayBeGap(error)) throw error;
    }
  }
  throw new RpcFailure("error", `it has no block after ${height}`);
}

/**
 * A block's transactions. Null if the endpoint has dropped its body.
 * @param bloomAdmits whether the block's bloom admits the logs that are looked for; null if unknown
 */
export function transactionsOf(block: Fields, bloomAdmits: boolean | null): readonly Hex[] | null {
  const list = block["transactions"] === null ? [] : block["transactions"];
  if (!Array.isArray(list)) return null;
  // Some clients serve a pruned block with an empty list.
  const gasUsed = describesEarlierBlocks(block) ? null : quantityOrNull(block["gasUsed"]);
  if (list.length === 0 && (gasUsed ?? 0n) > 0n) return null;
  // Neither sign is enough alone: some chains fill each bloom, and others have roots of their own.
  const root = parseHex(block["transactionsRoot"]);
  if (list.length === 0 && bloomAdmits && root && !EMPTY_ROOTS.includes(root)) return null;
  return list.map((one: unknown) =>
    readBytes(isRecord(one) ? one["hash"] : one, 32, "transaction hash"),
  );
}

/** What `eth_getTransactionReceipt` answers. Some endpoints say by an error that they have none. */
export function receiptByHash(call: RpcCall, transactionHash: Hex): Promise<unknown> {
  return call("eth_getTransactionReceipt", [transactionHash]).catch((error: unknown) => {
    if (isRefusal(error) && isTransactionMissing(error.words)) return null;
    throw error;
  });
}

/** The receipt of a transaction in a known block. geth forgets old hashes, and keeps their block's receipts. */
export async function receiptIn(call: RpcCall, block: number, hash: Hex): Promise<Fields | null> {
  const receipt = await receiptByHash(call, hash);
  return isRecord(receipt) ? receipt : ((await receiptsOf(call, block)).get(hash) ?? null);
}

/** By transaction. Empty if the endpoint fails at `eth_getBlockReceipts`, which many do not serve. */
async function receiptsOf(call: RpcCall, block: number): Promise<Map<Hex | null, Fields>> {
  const all = await call("eth_getBlockReceipts", [quantity(BigInt(block))]).catch(
    nullOn(RpcFailure),
  );
  const receipts = listOf(all, "receipts").filter(isRecord);
  return new Map(receipts.map((receipt) => [parseHex(receipt["transactionHash"]), receipt]));
}

/** Each receipt of a block. It rejects unless the endpoint has all of them. */
export async function* receiptsInBlock(call: RpcCall, height: number): AsyncGenerator<Fields> {
  const block = await blockUpTo(call, height);
  if (heightOf(block) < height) return;
  const transactions = transactionsOf(block, true);
  if (transactions === null) throw new RpcFailure("error", `it has pruned block ${height}`);
  const blockHash = readBytes(block["hash"], 32, "block hash");
  const whole = await receiptsOf(call, height);
  // Bor has left its system transactions out of the header.
  for (const hash of new Set([...transactions, ...whole.keys().filter((one) => one !== null)])) {
    const receipt = whole.get(hash) ?? (await receiptByHash(call, hash));
    if (!isRecord(receipt) || parseHex(receipt["blockHash"]) !== blockHash)
      throw new RpcFailure("error", `it has no receipt of ${hash} in block ${height}`);
    yield receipt;
  }
}
