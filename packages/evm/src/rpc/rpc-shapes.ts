import { isRecord } from "@quorate/core";
import type { BlockRef, Hex } from "@quorate/core/ports";
import { parseHex } from "./hex.ts";
import { malformed, RpcFailure } from "./json-rpc.ts";

// Validates endpoints' responses field by field. A wrong shape is a "malformed" failure of the
// endpoint, and never reaches the rest of the program. Chains add fields, omit fields and format
// numbers differently, so only the needed fields are read, and any unambiguous format is accepted.

/** An event as a receipt has it. */
export interface EventShape {
  readonly address: Hex;
  readonly topics: readonly Hex[];
  readonly data: Hex;
}

const QUANTITY = /^0x0*[0-9a-f]{1,64}$/;
// Maximum logs in one receipt, as a defence against an endpoint that floods us.
const LOGS_MAX = 200_000;
// Timestamps from this value on are not in seconds. As seconds it is the year 5138, and as
// milliseconds 1973.
const SECONDS_MAX = 10n ** 11n;
// A chain with a block every millisecond reaches this height after 34 years.
const HEIGHT_MAX = 2 ** 40;
const UNITS_A_SECOND = [1n, 10n ** 3n, 10n ** 6n, 10n ** 9n];

const bad = (what: string): RpcFailure => malformed(`has a bad ${what}`);

/**
 * Parses a JSON-RPC quantity of at most 256 bits: hex with a 0x prefix and optional leading zeros,
 * or a JSON integer. A string without 0x gives null, because it could be decimal or hexadecimal.
 */
export function quantityOrNull(value: unknown): bigint | null {
  if (typeof value === "number" && Number.isSafeInteger(value) && value >= 0) return BigInt(value);
  const hex = parseHex(value);
  return hex !== null && QUANTITY.test(hex) ? BigInt(hex) : null;
}

export function readQuantity(value: unknown, what: string): bigint {
  const read = quantityOrNull(value);
  if (read === null) throw bad(what);
  return read;
}

/**
 * Parses a block number, and bounds it so that it is safe to store and compute with as a `number`.
 */
export function readHeight(value: unknown, what: string): number {
  const height = Number(readQuantity(value, what));
  if (height > HEIGHT_MAX) throw bad(what);
  return height;
}

/** A block's time in seconds. Some chains give it in milliseconds, microseconds or nanoseconds. */
export function readSeconds(value: unknown): bigint {
  const time = readQuantity(value, "block timestamp");
  const unit = UNITS_A_SECOND.find((one) => time / one < SECONDS_MAX);
  if (unit === undefined) throw bad("block timestamp");
  return time / unit;
}

/** Bytes of exactly this length. */
export function readBytes(value: unknown, sizeBytes: number, what: string): Hex {
  const hex = parseHex(value);
  if (hex === null || hex.length !== 2 + 2 * sizeBytes) throw bad(what);
  return hex;
}

/** Bytes of any length. */
export function readData(value: unknown, what: string): Hex {
  const hex = parseHex(value);
  if (hex === null || hex.length % 2 !== 0) throw bad(what);
  return hex;
}

/** A block, or null when the endpoint has none. */
export function readBlock(value: unknown): BlockRef | null {
  if (value === null) return null;
  if (!isRecord(value)) throw bad("block");
  return {
    number: BigInt(readHeight(value["number"], "block number")),
    hash: readBytes(value["hash"], 32, "block hash"),
    timestampSeconds: readSeconds(value["timestamp"]),
    // Blocks from before EIP-1559 have no base fee.
    baseFeePerGasWei: readQuantity(value["baseFeePerGas"] ?? 0, "baseFeePerGas"),
  };
}

export function readEvent(value: Readonly<Record<string, unknown>>): EventShape {
  const { topics } = value;
  if (!Array.isArray(topics) || topics.length > 4) throw bad("log topics");
  return {
    address: readBytes(value["address"], 20, "log address"),
    topics: topics.map((topic: unknown) => readBytes(topic, 32, "log topic")),
    data: readData(value["data"], "log data"),
  };
}

function listOfLogs(value: unknown): readonly unknown[] {
  if (!Array.isArray(value)) throw bad("list of logs");
  if (value.length > LOGS_MAX) throw malformed(`has more than ${LOGS_MAX} logs`);
  return value;
}

/** The receipt of `hash` with the events of `contract`, or null when the endpoint has none. */
export function readReceipt(value: unknown, hash: Hex, contract: Hex | null) {
  if (value === null) return null;
  if (!isRecord(value)) throw bad("receipt");
  // Some endpoints return a receipt without a block for a pending transaction. Treat it as no
  // receipt.
  if (value["blockHash"] === null || value["blockNumber"] === null) return null;
  const transactionHash = readBytes(value["transactionHash"], 32, "receipt transactionHash");
  if (transactionHash !== hash) throw bad("receipt (it belongs to another transaction)");
  // Some chains write null for an empty list, and some add logs of their own to every transaction.
  const logs = listOfLogs(value["logs"] === null ? [] : value["logs"])
    .filter(isRecord)
    .filter(({ address }) => contract !== null && parseHex(address) === contract);
  if (logs.some((log) => (parseHex(log["transactionHash"]) ?? hash) !== hash))
    throw bad("receipt (it holds another transaction's log)");
  return {
    hash,
    status: readStatus(value["status"], logs.length),
    blockNumber: BigInt(readHeight(value["blockNumber"], "receipt blockNumber")),
    blockHash: readBytes(value["blockHash"], 32, "receipt blockHash"),
    gasUsed: readQuantity(value["gasUsed"], "receipt gasUsed"),
    logs: logs.map(readEvent),
  };
}

function readStatus(value: unknown, logCount: number): "success" | "reverted" {
  // If the status is missing, an event of our contract proves success, because a reverted
  // transaction has no events.
  if ((value ?? null) === null && logCount > 0) return "success";
  const status = readQuantity(value, "receipt status");
  if (status !== 0n && status !== 1n) throw bad("receipt status");
  return status === 1n ? "success" : "reverted";
}

/** A JSON-RPC quantity from a number. */
export function quantity(value: bigint): Hex {
  return `0x${value.toString(16)}`;
}
