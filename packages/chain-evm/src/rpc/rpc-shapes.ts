import { isRecord } from "@quorate/core";
import type { BlockRef, Hex } from "@quorate/ports";

import { parseHex } from "./hex.ts";
import { RpcFailure } from "./json-rpc.ts";

// What an endpoint answers is checked field by field: a wrong shape is a failure
// of the endpoint ("malformed"), never a value that goes on into the program. Chains add fields, leave some out, and write
// numbers in their own way: only what is needed is read, and what can mean one thing only is taken for that.

/** An event as a receipt has it. */
export interface EventShape {
  readonly address: Hex;
  readonly topics: readonly Hex[];
  readonly data: Hex;
}

/** An event, and where it is. */
export interface LogShape extends EventShape {
  readonly transactionHash: Hex;
}

const QUANTITY = /^0x0*[0-9a-f]{1,64}$/;
// Logs in one block or one range; a defence against an endpoint that floods us.
export const LOGS_MAX = 200_000;

function malformed(what: string): RpcFailure {
  return new RpcFailure("malformed", `the answer has a bad ${what}`);
}

/**
 * A JSON-RPC quantity of at most 256 bits: 0x and digits, leading zeros or not, or a whole JSON number. Text without 0x is
 * refused: it may be decimal or hexadecimal.
 */
export function readQuantity(value: unknown, what: string): bigint {
  if (typeof value === "number" && Number.isSafeInteger(value) && value >= 0) return BigInt(value);
  const hex = parseHex(value);
  if (hex === null || !QUANTITY.test(hex)) throw malformed(what);
  return BigInt(hex);
}

/** Bytes of exactly this length. */
export function readBytes(value: unknown, sizeBytes: number, what: string): Hex {
  const hex = parseHex(value);
  if (hex === null || hex.length !== 2 + 2 * sizeBytes) throw malformed(what);
  return hex;
}

/** Bytes of any length. */
export function readData(value: unknown, what: string): Hex {
  const hex = parseHex(value);
  if (hex === null || hex.length % 2 !== 0) throw malformed(what);
  return hex;
}

/** A block, or null when the endpoint has none. */
export function readBlock(value: unknown): BlockRef | null {
  if (value === null) return null;
  if (!isRecord(value)) throw malformed("block");
  return {
    number: readQuantity(value["number"], "block number"),
    hash: readBytes(value["hash"], 32, "block hash"),
    timestampSeconds: readQuantity(value["timestamp"], "block timestamp"),
    // Blocks from before EIP-1559 have none.
    baseFeePerGasWei: readQuantity(value["baseFeePerGas"] ?? 0, "baseFeePerGas"),
  };
}

function readEvent(value: Readonly<Record<string, unknown>>): EventShape {
  const { topics } = value;
  if (!Array.isArray(topics) || topics.length > 4) throw malformed("log topics");
  return {
    address: readBytes(value["address"], 20, "log address"),
    topics: topics.map((topic: unknown) => readBytes(topic, 32, "log topic")),
    data: readData(value["data"], "log data"),
  };
}

function readLog(value: unknown): LogShape {
  if (!isRecord(value)) throw malformed("log");
  return {
    ...readEvent(value),
    transactionHash: readBytes(value["transactionHash"], 32, "log transactionHash"),
  };
}

function listOfLogs(value: unknown): readonly unknown[] {
  if (!Array.isArray(value)) throw malformed("list of logs");
  if (value.length > LOGS_MAX) {
    const text = `the answer has more than ${LOGS_MAX} logs`;
    throw new RpcFailure("malformed", text);
  }
  return value;
}

export function readLogs(value: unknown): readonly LogShape[] {
  return listOfLogs(value).map(readLog);
}

/** The receipt of `hash` with the events of `contract`, or null when the endpoint has none. */
export function readReceipt(value: unknown, hash: Hex, contract: Hex | null) {
  if (value === null) return null;
  if (!isRecord(value)) throw malformed("receipt");
  // A pending transaction's "receipt" on some endpoints: not in a block, hence none.
  if (value["blockHash"] === null || value["blockNumber"] === null) return null;
  const transactionHash = readBytes(value["transactionHash"], 32, "receipt transactionHash");
  if (transactionHash !== hash) throw malformed("receipt (it belongs to another transaction)");
  // Some chains write null for an empty list, and some add logs of their own to every transaction.
  const logs = listOfLogs(value["logs"] === null ? [] : value["logs"])
    .filter(isRecord)
    .filter(({ address }) => contract !== null && parseHex(address) === contract);
  if (logs.some((log) => (parseHex(log["transactionHash"]) ?? hash) !== hash)) {
    throw malformed("receipt (it holds another transaction's log)");
  }
  return {
    hash,
    status: readStatus(value["status"], logs.length),
    blockNumber: readQuantity(value["blockNumber"], "receipt blockNumber"),
    blockHash: readBytes(value["blockHash"], 32, "receipt blockHash"),
    gasUsed: readQuantity(value["gasUsed"], "receipt gasUsed"),
    logs: logs.map(readEvent),
  };
}

function readStatus(value: unknown, logCount: number): "success" | "reverted" {
  // What is reverted has no events: one of ours tells, where there is no status.
  if ((value ?? null) === null && logCount > 0) return "success";
  const status = readQuantity(value, "receipt status");
  if (status !== 0n && status !== 1n) throw malformed("receipt status");
  return status === 1n ? "success" : "reverted";
}

/** A JSON-RPC quantity from a number. */
export function quantity(value: bigint): Hex {
  return `0x${value.toString(16)}`;
}
