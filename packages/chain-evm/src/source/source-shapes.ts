// What a source chain's endpoint answers. Only what is needed is read, and a quirk whose meaning is
// clear is taken for that meaning.

import { isRecord } from "@quorate/core";
import type { Hex } from "@quorate/ports";
import { keccakOfHex, parseHex } from "../rpc/hex.ts";
import { malformed, RpcFailure } from "../rpc/json-rpc.ts";
import { quantityOrNull, readBytes, readEvent, readQuantity } from "../rpc/rpc-shapes.ts";

/** The logs of one event of one contract. */
export interface EventFilter {
  /** The contract, in lower case. */
  readonly address: string;
  /** The event's first topic, or those of several events. */
  readonly topic: Hex | readonly Hex[];
}

/** What all clients report alike of a log. They differ in its `logIndex`. */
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
  /** The event's logs, in the order of their ordinals. */
  readonly logs: readonly SourceLog[];
}

/** Both blocks are included. */
export interface BlockRange {
  readonly from: number;
  readonly to: number;
}

type Fields = Readonly<Record<string, unknown>>;
type Pair = readonly [key: unknown, value: unknown];

interface IndexedLog {
  readonly log: SourceLog;
  readonly index: number | null;
}

const BLOOM_BYTES = 256;
/** The root of an empty trie, and the zeros of chains that compute none. */
const EMPTY_ROOTS: readonly string[] = [keccakOfHex("0x80"), `0x${"0".repeat(64)}`];

export function readHeader(answer: unknown, filter: EventFilter): SourceHeader {
  if (!isRecord(answer)) throw malformed("has a bad block");
  const bloomAdmits = bloomHas(answer["logsBloom"], filter);
  const transactions = readTransactions(answer, bloomAdmits);
  return {
    block: Number(readQuantity(answer["number"], "block number")),
    hash: readBytes(answer["hash"], 32, "block hash"),
    timeMs: 1_000 * Number(readQuantity(answer["timestamp"], "block timestamp")),
    transactions,
    mayHaveEvent: transactions?.length !== 0 && (bloomAdmits ?? true),
  };
}

function readTransactions(
  { transactions, transactionsRoot, gasUsed }: Fields,
  bloomAdmits: boolean | null,
): readonly Hex[] | null {
  const list = transactions === null ? [] : transactions;
  if (!Array.isArray(list)) return null;
  // Some clients serve a pruned block with an empty list.
  if (list.length === 0 && (quantityOrNull(gasUsed) ?? 0n) > 0n) return null;
  // Neither sign is enough alone: some chains fill each bloom, and others have roots of their own.
  const root = parseHex(transactionsRoot);
  if (list.length === 0 && bloomAdmits && root && !EMPTY_ROOTS.includes(root)) return null;
  return list.map((one: unknown) =>
    readBytes(isRecord(one) ? one["hash"] : one, 32, "transaction hash"),
  );
}

/** Null if the bloom is missing or empty: some chains leave it so although there are logs. */
function bloomHas(value: unknown, { address, topic }: EventFilter): boolean | null {
  const hex = parseHex(value);
  if (hex?.length !== 2 + 2 * BLOOM_BYTES || /^0x0*$/.test(hex)) return null;
  const bloom = BigInt(hex);
  const has = (item: Hex): boolean => {
    const hash = Buffer.from(keccakOfHex(item).slice(2), "hex");
    const bits = [0, 2, 4].map((at) => hash.readUInt16BE(at) % (8 * BLOOM_BYTES));
    return bits.every((bit) => ((bloom >> BigInt(bit)) & 1n) === 1n);
  };
  return has(readBytes(address, 20, "address")) && [topic].flat().some(has);
}

/**
 * The answer of `eth_getLogs`, without what is removed, pending, repeated or was not asked for.
 * @param keepsUnreadable a log with malformed content is listed without topics and data
 */
export function readListedLogs(
  answer: unknown,
  filter: EventFilter,
  range: BlockRange,
  keepsUnreadable: boolean,
): readonly SourceLog[] {
  const listed = entriesOf(answer, filter)
    .filter((entry) => entry["removed"] !== true && entry["blockNumber"] !== null)
    .map((entry) =>
      (keepsUnreadable ? readLogOrPlace : readLog)(
        entry,
        Number(readQuantity(entry["blockNumber"], "log blockNumber")),
        readBytes(entry["transactionHash"], 32, "log transactionHash"),
      ),
    )
    .filter(({ log }) => log.block >= range.from && log.block <= range.to);
  return withoutRepeats(listed)
    .toSorted(
      (a, b) =>
        a.log.block - b.log.block ||
        a.log.transactionHash.localeCompare(b.log.transactionHash, "en") ||
        byIndex(a, b),
    )
    .map(({ log }) => log);
}

/** The same for a caller that counts a transaction's logs in the list. A stray entry fails it. */
export function readCountableLogs(
  answer: unknown,
  filter: EventFilter,
  range: BlockRange,
): readonly SourceLog[] {
  const entries = entriesOf(answer, filter);
  if (entries.some((entry) => entry["removed"] === true)) throw malformed("has a removed log");
  const logs = readListedLogs(answer, filter, range, false);
  const places = entries.flatMap(({ transactionHash, blockNumber, logIndex }) => {
    const index = quantityOrNull(logIndex);
    return index === null
      ? []
      : `${parseHex(transactionHash)} ${quantityOrNull(blockNumber)} ${index}`;
  });
  if (new Set(places).size < places.length) throw malformed("has a log twice");
  if (logs.length < listOf(answer).length) throw malformed("has a log that was not asked for");
  const hashes = entries.map(
    (entry): Pair => [quantityOrNull(entry["blockNumber"]), parseHex(entry["blockHash"])],
  );
  if (hasTwoValues(hashes)) throw malformed("has logs of two blocks of one height");
  return logs;
}

/** An index may keep the orphaned copy of a log, which would count as a second event. */
export function refuseOrphanedCopies(logs: readonly SourceLog[]): void {
  if (hasTwoValues(logs.map((log) => [log.transactionHash, log.block])))
    throw malformed("has a transaction in two blocks");
}

/** Whether any key is paired with two different values. */
function hasTwoValues(pairs: readonly Pair[]): boolean {
  const last = new Map(pairs);
  return pairs.some(([key, value]) => last.get(key) !== value);
}

/** Null if the transaction is in no block. A receipt whose ordinals would be a guess is refused. */
export function readSourceReceipt(answer: unknown, filter: EventFilter): SourceReceipt | null {
  if (answer === null) return null;
  if (!isRecord(answer)) throw malformed("has a bad receipt");
  if (answer["blockHash"] === null || answer["blockNumber"] === null) return null;
  const transactionHash = readBytes(answer["transactionHash"], 32, "receipt transactionHash");
  const block = Number(readQuantity(answer["blockNumber"], "receipt blockNumber"));
  const entries = entriesOf(answer["logs"], filter);
  if (
    entries.some((log) => (parseHex(log["transactionHash"]) ?? transactionHash) !== transactionHash)
  )
    throw malformed("has a receipt with another transaction's log");
  if (entries.some((log) => log["removed"] === true))
    throw malformed("has a receipt with a removed log");
  const isReverted = answer["status"] === false || quantityOrNull(answer["status"]) === 0n;
  if (isReverted && entries.length > 0) throw malformed("has a reverted receipt with logs");
  if (listOf(answer["logs"]).length === 0 && bloomHas(answer["logsBloom"], filter) === true)
    throw malformed("has a receipt without the logs of its bloom");
  const logs = entries.map((entry) => readLog(entry, block, transactionHash));
  if (withoutRepeats(logs).length < logs.length) throw malformed("has a receipt with a log twice");
  return {
    transactionHash,
    block,
    blockHash: readBytes(answer["blockHash"], 32, "receipt blockHash"),
    logs: logs.toSorted(byIndex).map(({ log }) => log),
  };
}

/** Some chains write null for an empty list. */
export function listOf(value: unknown): readonly unknown[] {
  if (value === null) return [];
  if (!Array.isArray(value)) throw malformed("has a bad list");
  return value;
}

/** The event's entries in a list of logs. The others may have any shape. */
function entriesOf(list: unknown, { address, topic }: EventFilter): readonly Fields[] {
  const wanted: readonly (Hex | null)[] = [topic].flat();
  return listOf(list)
    .filter(isRecord)
    .filter((entry) => parseHex(entry["address"]) === address)
    .filter(({ topics }) => Array.isArray(topics) && wanted.includes(parseHex(topics[0])));
}

function readLog(entry: Fields, block: number, transactionHash: Hex): IndexedLog {
  const index = quantityOrNull(entry["logIndex"]);
  const data = entry["data"] === "" ? "0x" : entry["data"];
  return {
    log: { ...readEvent({ ...entry, data }), block, transactionHash },
    index: index === null ? null : Number(index),
  };
}

function readLogOrPlace(entry: Fields, block: number, transactionHash: Hex): IndexedLog {
  try {
    return readLog(entry, block, transactionHash);
  } catch (error) {
    if (!(error instanceof RpcFailure)) throw error;
    return readLog({ ...entry, topics: [], data: "0x" }, block, transactionHash);
  }
}

/** Logs without an index keep their order. */
const byIndex = (a: IndexedLog, b: IndexedLog): number =>
  a.index === null || b.index === null ? 0 : a.index - b.index;

/** Equal logs with different indexes, or with none, are several events. */
function withoutRepeats(logs: readonly IndexedLog[]): readonly IndexedLog[] {
  const distinct = new Map(
    logs.map((one, at) => [one.index === null ? at : JSON.stringify(one), one]),
  );
  return [...distinct.values()];
}
