// Parses the responses of a source chain's endpoint. Only the needed fields are read, and
// unambiguous deviations from the standard are accepted.

import { isRecord } from "@quorate/core";
import type { Hex } from "@quorate/core/ports";
import {
  type BlockRange,
  byIndex,
  type ChainLog,
  describesEarlierBlocks,
  entriesOf,
  type Fields,
  heightOf,
  keccakOfHex,
  type LogFilter,
  listOf,
  malformed,
  parseHex,
  quantityOrNull,
  RpcFailure,
  readBytes,
  readHeight,
  readLogs,
  readSeconds,
  transactionsOf,
} from "@quorate/evm";
import type { ArgumentFilter } from "./argument-filter.ts";

/** The logs of one event of one contract. */
export interface EventFilter {
  /** The contract, in lower case. */
  readonly address: string;
  /** The event's first topic, or those of several events. */
  readonly topic: Hex | readonly Hex[];
  /**
   * Applies to log listings and bloom checks. A receipt keeps all logs of the event, because each
   * log's key depends on its position among them.
   */
  readonly filter?: ArgumentFilter | undefined;
}

/**
 * The fields of a log on which all clients agree. `logIndex` is left out, because clients number
 * logs differently.
 */
export interface SourceLog {
  readonly block: number;
  readonly address: Hex;
  readonly transactionHash: Hex;
  readonly topics: readonly Hex[];
  readonly data: Hex;
}

export interface SourceHeader {
  readonly block: number;
  readonly hash: Hex;
  /** Null if the endpoint names none. */
  readonly parentHash?: Hex | null;
  readonly timeMs: number;
  /** Null if the endpoint has dropped the block's body. */
  readonly transactions: readonly Hex[] | null;
  /** False only if the block is certain to have no log of the event. */
  readonly mayHaveEvent: boolean;
}

export interface SourceReceipt {
  readonly transactionHash: Hex;
  readonly block: number;
  readonly blockHash: Hex;
  /** The event's logs, in the order in which the transaction emitted them. */
  readonly logs: readonly SourceLog[];
}

type Pair = readonly [key: unknown, value: unknown];

const BLOOM_BYTES = 256;

export const filterOf = ({ address, topic, filter }: EventFilter): LogFilter => ({
  address,
  topics: [topic, ...(filter?.topics ?? [])],
});

export const wholeEventOf = ({ address, topic }: EventFilter): EventFilter => ({ address, topic });

export function readHeader(block: Fields, filter: EventFilter): SourceHeader {
  const bloomAdmits = describesEarlierBlocks(block) ? null : bloomHas(block["logsBloom"], filter);
  const transactions = transactionsOf(block, bloomAdmits);
  return {
    block: heightOf(block),
    hash: readBytes(block["hash"], 32, "block hash"),
    parentHash: parseHex(block["parentHash"]),
    timeMs: 1_000 * Number(readSeconds(block["timestamp"])),
    transactions,
    mayHaveEvent: transactions?.length !== 0 && (bloomAdmits ?? true),
  };
}

/**
 * Whether a bloom filter may contain the event. Null if the bloom is missing or all zeros, which
 * some chains report even if there are logs.
 */
function bloomHas(value: unknown, filter: EventFilter): boolean | null {
  const hex = parseHex(value);
  if (hex?.length !== 2 + 2 * BLOOM_BYTES || /^0x0*$/.test(hex)) return null;
  const bloom = BigInt(hex);
  const has = (item: Hex): boolean => {
    const hash = Buffer.from(keccakOfHex(item).slice(2), "hex");
    const bits = [0, 2, 4].map((at) => hash.readUInt16BE(at) % (8 * BLOOM_BYTES));
    return bits.every((bit) => ((bloom >> BigInt(bit)) & 1n) === 1n);
  };
  const { address, topics = [] } = filterOf(filter);
  const hasTopics = topics.every((wanted) => wanted === null || [wanted].flat().some(has));
  return has(readBytes(address, 20, "address")) && hasTopics;
}

/**
 * Parses an `eth_getLogs` answer, and drops logs that are removed, pending, repeated or not asked
 * for.
 * @param keepsUnreadable if true, a log with malformed content is listed without topics and data
 */
export function readListedLogs(
  answer: unknown,
  filter: EventFilter,
  range: BlockRange,
  keepsUnreadable: boolean,
): readonly SourceLog[] {
  const entries = entriesOf(answer, filterOf(filter));
  return readLogs(keepsUnreadable ? entries.map(withoutBadContent) : entries)
    .filter(({ block }) => block >= range.from && block <= range.to)
    .toSorted(
      (a, b) =>
        a.block - b.block ||
        a.transactionHash.localeCompare(b.transactionHash, "en") ||
        byIndex(a.logIndex, b.logIndex),
    )
    .map(sourceLogOf);
}

/**
 * Like `readListedLogs`, for a caller that derives each log's position in its transaction from the
 * list. A removed, repeated or unrequested entry is an error.
 */
export function readCountableLogs(
  answer: unknown,
  filter: EventFilter,
  range: BlockRange,
): readonly SourceLog[] {
  const entries = entriesOf(answer, filterOf(filter));
  if (entries.some((entry) => entry["removed"] === true)) throw malformed("has a removed log");
  const logs = readListedLogs(answer, filter, range, false);
  const places = entries.flatMap(({ transactionHash, blockNumber, logIndex }) => {
    const index = quantityOrNull(logIndex);
    return index === null
      ? []
      : `${parseHex(transactionHash)} ${quantityOrNull(blockNumber)} ${index}`;
  });
  if (new Set(places).size < places.length) throw malformed("has a log twice");
  if (logs.length < listOf(answer, "logs").length)
    throw malformed("has a log that was not asked for");
  const hashes = entries.map(
    (entry): Pair => [quantityOrNull(entry["blockNumber"]), parseHex(entry["blockHash"])],
  );
  if (hasTwoValues(hashes)) throw malformed("has logs of two blocks of one height");
  return logs;
}

/**
 * Throws if a transaction is listed in two blocks. An index may keep a log from a reorged block,
 * which would be counted as a second event.
 */
export function refuseOrphanedCopies(logs: readonly SourceLog[]): void {
  if (hasTwoValues(logs.map((log) => [log.transactionHash, log.block])))
    throw malformed("has a transaction in two blocks");
}

/** Whether any key is paired with two different values. */
function hasTwoValues(pairs: readonly Pair[]): boolean {
  const last = new Map(pairs);
  return pairs.some(([key, value]) => last.get(key) !== value);
}

/**
 * Parses a transaction receipt. Null if the transaction is not mined. A receipt is refused if the
 * positions of its event logs are ambiguous, because a deposit's key depends on its position.
 */
export function readSourceReceipt(answer: unknown, filter: EventFilter): SourceReceipt | null {
  if (answer === null) return null;
  if (!isRecord(answer)) throw malformed("has a bad receipt");
  if (answer["blockHash"] === null || answer["blockNumber"] === null) return null;
  const transactionHash = readBytes(answer["transactionHash"], 32, "receipt transactionHash");
  const block = readHeight(answer["blockNumber"], "receipt blockNumber");
  const entries = entriesOf(answer["logs"], filterOf(filter));
  if (
    entries.some((log) => (parseHex(log["transactionHash"]) ?? transactionHash) !== transactionHash)
  )
    throw malformed("has a receipt with another transaction's log");
  if (entries.some((log) => log["removed"] === true))
    throw malformed("has a receipt with a removed log");
  const isReverted = answer["status"] === false || quantityOrNull(answer["status"]) === 0n;
  if (isReverted && entries.length > 0) throw malformed("has a reverted receipt with logs");
  if (listOf(answer["logs"], "logs").length === 0 && bloomHas(answer["logsBloom"], filter) === true)
    throw malformed("has a receipt that lacks the logs which its bloom filter indicates");
  // List the fields instead of using object spread, which takes several times the memory. A receipt
  // may have 80,000 logs.
  const placed = entries.map(({ address, topics, data, logIndex }) => ({
    address,
    topics,
    data,
    logIndex,
    blockNumber: block,
    transactionHash,
  }));
  const logs = readLogs(placed);
  if (logs.length < entries.length) throw malformed("has a receipt with a log twice");
  return {
    transactionHash,
    block,
    blockHash: readBytes(answer["blockHash"], 32, "receipt blockHash"),
    logs: logs.map(sourceLogOf),
  };
}

const sourceLogOf = ({ address, topics, data, block, transactionHash }: ChainLog): SourceLog => ({
  address,
  topics,
  data,
  block,
  transactionHash,
});

function withoutBadContent(entry: Fields): Fields {
  try {
    readLogs([entry]);
    return entry;
  } catch (error) {
    if (!(error instanceof RpcFailure)) throw error;
    return { ...entry, topics: [], data: "0x" };
  }
}
