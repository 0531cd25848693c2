// Facts about a source transaction that are shown to people. No vote or payment rests on them.

import { isRecord } from "@quorate/core";
import type { AbortOptions, Hex } from "@quorate/core/ports";
import {
  type AgreedChain,
  blockUpTo,
  type Fields,
  listOf,
  malformed,
  parseHex,
  quantityOrNull,
  readAgreed,
  readBytes,
  receiptIn,
  type Work,
} from "@quorate/evm";
import { toEventSelector } from "viem";
import { addressIn } from "../adapters/views.ts";

export interface MinedTransaction {
  readonly transactionHash: Hex;
  readonly block: number;
}

/** An ERC-20 transfer or approval. For an approval, `to` is the spender. */
export interface TokenEvent {
  readonly token: Hex;
  readonly to: Hex;
  readonly amount: bigint;
}

export interface TransactionEffects {
  readonly isReverted: boolean;
  /** Null for a contract's creation. */
  readonly to: Hex | null;
  readonly valueWei: bigint;
  readonly transfers: readonly TokenEvent[];
  readonly approvals: readonly TokenEvent[];
  /** The contracts that have emitted an event with the topic that was asked for. */
  readonly emitters: readonly Hex[];
}

const TRANSFER = toEventSelector("Transfer(address,address,uint256)");
const APPROVAL = toEventSelector("Approval(address,address,uint256)");

/**
 * Reads what a mined transaction did. Null if the endpoints have no receipt.
 * @throws ChainError
 */
export function readEffects(
  { pool }: AgreedChain,
  { transactionHash, block }: MinedTransaction,
  topic: Hex,
  options: AbortOptions,
): Promise<TransactionEffects | null> {
  const read: Work<TransactionEffects | null> = async (call) => {
    const receipt = await receiptIn(call, block, transactionHash);
    if (receipt === null) return null;
    const transaction = await call("eth_getTransactionByHash", [transactionHash]);
    const logs = listOf(receipt["logs"], "logs").filter(isRecord);
    const logsWith = (first: Hex): readonly Fields[] =>
      logs.filter((log) => topicsOf(log)[0] === first);
    return {
      isReverted: quantityOrNull(receipt["status"]) === 0n,
      to: parseHex(receipt["to"]),
      valueWei: (isRecord(transaction) ? quantityOrNull(transaction["value"]) : null) ?? 0n,
      transfers: logsWith(TRANSFER).flatMap(tokenEventOf),
      approvals: logsWith(APPROVAL).flatMap(tokenEventOf),
      emitters: logsWith(topic).map(emitterOf),
    };
  };
  return readAgreed(pool, "receipt", read, options);
}

/** The account that has signed a transaction. Null if the endpoints have no receipt. @throws ChainError */
export function readSender(
  { pool }: AgreedChain,
  { transactionHash, block }: MinedTransaction,
  options: AbortOptions,
): Promise<Hex | null> {
  const read: Work<Hex | null> = async (call) => {
    const receipt = await receiptIn(call, block, transactionHash);
    return receipt && readBytes(receipt["from"], 20, "sender");
  };
  return readAgreed(pool, "receipt", read, options);
}

/**
 * A block's time, in seconds since the Unix epoch. A height that the chain skipped has the time of
 * the previous block.
 * @throws ChainError
 */
export function readBlockTime(
  { pool }: AgreedChain,
  height: number,
  options: AbortOptions,
): Promise<number> {
  const read: Work<number> = async (call) => {
    const seconds = quantityOrNull((await blockUpTo(call, height))["timestamp"]);
    if (seconds === null || seconds >= 2n ** 40n) throw malformed("has a bad block timestamp");
    return Number(seconds);
  };
  return readAgreed(pool, "block", read, options);
}

const topicsOf = (log: Fields): readonly Hex[] =>
  listOf(log["topics"], "topics").map((topic) => readBytes(topic, 32, "topic"));

const emitterOf = (log: Fields): Hex => readBytes(log["address"], 20, "log address");

/**
 * Decodes an ERC-20 transfer or approval. ERC-721 events have the same signatures but a fourth
 * topic, and are skipped.
 */
function tokenEventOf(log: Fields): TokenEvent[] {
  const [, , to, tokenId] = topicsOf(log);
  const data = parseHex(log["data"]);
  if (to === undefined || tokenId !== undefined || data?.length !== 66) return [];
  return [{ token: emitterOf(log), to: addressIn(BigInt(to)), amount: BigInt(data) }];
}
