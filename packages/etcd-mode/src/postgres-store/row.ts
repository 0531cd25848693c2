import {
  bytesToHex,
  hexToBytes,
  isoTime,
  parseBytes32,
  parseEpoch,
  parseNodeId,
  parsePeerId,
  parseTxId,
  parseWideValue,
  type Result,
} from "@quorate/core";
import type { Hex } from "@quorate/core/ports";
import { lasting } from "./store-error.ts";

/** An unvalidated row from pg. Read its columns with the readers below. */
export type Row = Readonly<Record<string, unknown>>;

/**
 * Reads and validates one column of a row.
 * @throws StoreError CORRUPT if the value is invalid
 */
type Reader<T> = (row: Row, column: string) => T;

/**
 * Builds a column reader.
 * @param read returns undefined for an invalid value
 */
function reader<T>(expected: string, read: (value: unknown) => T | undefined): Reader<T> {
  return (row, column) => {
    const got = row[column];
    const value = read(got);
    if (value !== undefined) return value;
    const held = got === null ? "null" : typeof got;
    throw lasting("CORRUPT", `column ${column} should hold ${expected} but holds ${held}`);
  };
}

export function orNull<T>(read: Reader<T>): Reader<T | null> {
  return (row, column) => (row[column] === null ? null : read(row, column));
}

const parsed = <T>(result: Result<T, unknown>) => (result.ok ? result.value : undefined);
const asHex = (value: unknown): Hex | undefined =>
  value instanceof Uint8Array ? `0x${bytesToHex(value)}` : undefined;

function asNumber(value: unknown): number | undefined {
  if (typeof value === "bigint" && Number.isSafeInteger(Number(value))) return Number(value);
  return typeof value === "number" ? value : undefined;
}

export const textOf = reader("text", (v) => (typeof v === "string" ? v : undefined));
export const bigintOf = reader("a whole number", (v) => (typeof v === "bigint" ? v : undefined));
export const numberOf = reader("a number", asNumber);
export const booleanOf = reader("a boolean", (v) => (typeof v === "boolean" ? v : undefined));
/** Returns a copy, because pg's buffers are views into a whole network packet. */
export const bytesOf = reader("bytes", (v) =>
  v instanceof Uint8Array ? Uint8Array.from(v) : undefined,
);
export const hexOf = reader("bytes", asHex);
export const bytes32Of = reader("32 bytes", (v) => parsed(parseBytes32(asHex(v))));
/** Reads a timestamp column as ms since the Unix epoch. */
export const timeMsOf = reader("a time", (v) => (v instanceof Date ? v.getTime() : undefined));
export const txIdOf = reader("a transaction id", (v) => parsed(parseTxId(v)));
export const peerIdOf = reader("a peer id", (v) => parsed(parsePeerId(v)));
export const nodeIdOrNull = orNull(reader("a node id", (v) => parsed(parseNodeId(v))));
export const valueOf = reader("a u256", (v) => parsed(parseWideValue(v)));
export const epochOf = reader("an epoch", (v) => parsed(parseEpoch(asNumber(v))));
export const textOrNull = orNull(textOf);
export const bigintOrNull = orNull(bigintOf);
export const hexOrNull = orNull(hexOf);

export const oneOf = <const T extends string>(words: readonly T[]): Reader<T> =>
  reader(words.join(" or "), (v) => words.find((word) => word === v));

/** Transposes rows into one array parameter per field, for use with `unnest`. */
export function columnsOf<T>(rows: readonly T[], ...fields: readonly (keyof T)[]): unknown[] {
  return fields.map((field) => arrayParameter(rows.map((row) => row[field])));
}

/**
 * A list as an SQL array parameter. pg converts and escapes each element separately, which costs
 * more than the rest of a bulk insert. Without escapes, an array's text has the same elements as
 * JSON, so the whole list is converted in one call. Other lists are left to pg.
 */
export function arrayParameter(values: readonly unknown[]): unknown {
  if (values.some((value) => typeof value === "object" && value !== null)) return values;
  const json = JSON.stringify(values.map((one) => (typeof one === "bigint" ? `${one}` : one)));
  return json.includes("\\") ? values : `{${json.slice(1, -1)}}`;
}

/** Converts 0x-prefixed hex text to a bytea parameter. */
export function bytesOfHex(hex: string): Uint8Array {
  return hexToBytes(hex.slice(2));
}

// The history's data comes from etcd, where any trustee can write. One value that PostgreSQL
// rejects would stall the copying permanently, so the functions below clamp or replace such values.

export const TIME_MS_MIN = Date.parse("0001-01-01T00:00:00.000Z");
export const TIME_MS_MAX = Date.parse("9999-12-31T23:59:59.999Z");

/**
 * A time as a timestamptz parameter, clamped to the years 1 to 9999. It is passed as text, because
 * pg would format a Date in the process's time zone.
 */
export function timeParameter(ms: number): string {
  return isoTime(Math.max(TIME_MS_MIN, Math.min(ms, TIME_MS_MAX)));
}

/**
 * Joins JSON texts into one JSON array parameter, for `jsonb_array_elements`. An SQL array would
 * have to escape every quote.
 */
export function jsonListParameter(texts: readonly string[]): string {
  return jsonParameter(`[${texts.join()}]`);
}

/** Text without NUL, which PostgreSQL's text can't hold. */
export function textParameter(text: string): string {
  return text.replaceAll("\0", "\uFFFD");
}

/**
 * Replaces NUL and unpaired surrogates in the output of JSON.stringify, because jsonb can't store
 * them.
 */
export function jsonParameter(json: string): string {
  if (!json.includes("\\")) return json;
  return json.replace(/\\(?:u([0-9a-f]{4})|.)/g, (escape, code: string | undefined) =>
    code !== undefined && /^(?:0000|d[89a-f]..)$/.test(code) ? "\\ufffd" : escape,
  );
}
