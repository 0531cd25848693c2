// Parses logs as endpoints list them. Only the needed fields are read, and unambiguous deviations
// from the standard are accepted.

import { isRecord } from "@quorate/core";
import type { Hex } from "@quorate/core/ports";
import { parseHex } from "../rpc/hex.ts";
import { malformed } from "../rpc/json-rpc.ts";
import {
  type EventShape,
  quantityOrNull,
  readBytes,
  readEvent,
  readHeight,
} from "../rpc/rpc-shapes.ts";

export type Fields = Readonly<Record<string, unknown>>;

/** A range of blocks, including both `from` and `to`. */
export interface BlockRange {
  readonly from: number;
  readonly to: number;
}

/**
 * A filter in the format of `eth_getLogs`. Each position of `topics` has one topic, several
 * alternatives, or null for any.
 */
export interface LogFilter {
  readonly address: string;
  readonly topics?: readonly (Hex | readonly Hex[] | null)[];
}

export interface ChainLog extends EventShape {
  readonly block: number;
  readonly transactionHash: Hex;
  /**
   * Honest endpoints differ in `blockHash` and `logIndex`, so these are displayed but never
   * compared.
   */
  readonly blockHash: Hex | null;
  readonly logIndex: number | null;
}

/** Parses a JSON array. Null counts as empty, because some chains return it for an empty list. */
export function listOf(value: unknown, what: string): readonly unknown[] {
  if (value === null) return [];
  if (!Array.isArray(value)) throw malformed(`has a bad list of ${what}`);
  return value;
}

/** Whether a log, parsed or raw, matches the filter. */
export function matches(
  log: { readonly address?: unknown; readonly topics?: unknown },
  { address, topics = [] }: LogFilter,
): boolean {
  const own: readonly unknown[] = Array.isArray(log.topics) ? log.topics : [];
  const hasTopic = (wanted: Hex | readonly Hex[] | null, at: number): boolean =>
    wanted === null || [wanted].flat().some((topic) => topic === parseHex(own[at]));
  return parseHex(log.address) === address.toLowerCase() && topics.every(hasTopic);
}

/** The entries of a raw list of logs that match the filter. The other entries may be malformed. */
export const entriesOf = (list: unknown, filter: LogFilter): readonly Fields[] =>
  listOf(list, "logs")
    .filter(isRecord)
    .filter((entry) => matches(entry, filter));

/** The logs in the chain's order, without those that are removed, pending or repeated. */
export function readLogs(entries: readonly unknown[]): readonly ChainLog[] {
  const distinct = new Map<string | number, { log: ChainLog; place: number | null }>();
  for (const [at, entry] of entries.entries()) {
    if (!isRecord(entry)) throw malformed("has a bad log");
    if (entry["removed"] === true || entry["blockNumber"] === null) continue;
    const log = readLog(entry);
    const { block, transactionHash, logIndex, topics, data } = log;
    // Treat a log as a duplicate only if its index is the same. Identical logs with different or
    // missing indexes are separate events.
    let id = logIndex === null ? at : `${block} ${transactionHash} ${logIndex}`;
    // The content may be megabytes long, so add it to the id only if two different logs have the
    // same position.
    const earlier = distinct.get(id)?.log;
    if (earlier !== undefined && !hasSameContent(earlier, log)) id = [id, topics, data].join(" ");
    distinct.set(id, { log, place: indexOf(entry["transactionIndex"]) });
  }
  // Sort by transaction index before log index, because some clients number each transaction's logs
  // from zero.
  return [...distinct.values()]
    .sort(
      (a, b) =>
        a.log.block - b.log.block ||
        byIndex(a.place, b.place) ||
        byIndex(a.log.logIndex, b.log.logIndex),
    )
    .map(({ log }) => log);
}

const hasSameContent = (a: ChainLog, b: ChainLog): boolean =>
  a.data === b.data && a.topics.join() === b.topics.join();

function readLog(entry: Fields): ChainLog {
  const written = entry["data"] === "" ? { ...entry, data: "0x" } : entry;
  const { address, topics, data } = readEvent(written);
  return {
    address,
    topics,
    data,
    block: readHeight(entry["blockNumber"], "log blockNumber"),
    transactionHash: readBytes(entry["transactionHash"], 32, "log transactionHash"),
    blockHash: parseHex(entry["blockHash"]),
    logIndex: indexOf(entry["logIndex"]),
  };
}

function indexOf(value: unknown): number | null {
  const index = quantityOrNull(value);
  return index === null ? null : Number(index);
}

/** Compares two indexes for sorting. If either is missing, the order is unchanged. */
export const byIndex = (a: number | null, b: number | null): number =>
  a === null || b === null ? 0 : a - b;
