import { type ParseError, parseWideValue, shown, type Value } from "./ids.ts";
import { LIMITS } from "./limits.ts";
import { err, type Result } from "./result.ts";

/**
 * The width of a cluster's values. The first charter fixes it, and it determines which recorder
 * contract is used.
 */
export type ValueBits = 64 | 256;

const HEX = /^0x[0-9a-fA-F]{1,64}$/;

/**
 * Values from this size on are displayed in hex. Real amounts are smaller, and almost all hashes
 * and addresses are larger.
 */
const SHOWN_AS_HEX_FROM = 2n ** 128n;

/** The width of values, in bits, according to a charter or a node's status. Defaults to 64. */
export function valueBitsOf(holder: { readonly valueBits?: ValueBits | undefined }): ValueBits {
  return holder.valueBits ?? 64;
}

export function fitsValueBits(value: bigint, bits: ValueBits): boolean {
  return value <= (bits === 64 ? LIMITS.valueMax : LIMITS.wideValueMax);
}

/** Whether the value of every vote or result in the list fits in the given number of bits. */
export function allFitValueBits(
  items: readonly { readonly value: bigint }[],
  bits: ValueBits,
): boolean {
  return items.every(({ value }) => fitsValueBits(value, bits));
}

/**
 * Reads a value that a person or a client gives: decimal digits without leading zeros, or `0x` and
 * up to 64 hexadecimal digits. Stored and signed texts are always decimal: see `parseWideValue`.
 */
export function parseValueInput(input: unknown, bits: ValueBits): Result<Value, ParseError> {
  const isHex = typeof input === "string" && HEX.test(input);
  const read = parseWideValue(isHex ? BigInt(input) : input);
  if (read.ok && fitsValueBits(read.value, bits)) return read;

  const max = bits === 64 ? LIMITS.valueMax : "2^256 - 1";
  const rule = `value must be a whole number from 0 to ${max} in decimal digits without leading zeros, or in hexadecimal after 0x`;
  const got = typeof input === "bigint" ? input.toString() : shown(input);
  const remedy = read.ok
    ? ": it is too wide for this 64-bit cluster, and needs one created with --value-bits 256"
    : "";
  return err({ code: "VALUE_INVALID", message: `${rule}, but got ${got}${remedy}` });
}

/**
 * Formats a value for display: an amount in decimal, and a hash as `0x` and 64 digits. Text that is
 * not a valid value is returned unchanged.
 */
export function formatValue(value: bigint | string): string {
  const read = parseWideValue(value);
  if (!read.ok || read.value < SHOWN_AS_HEX_FROM) return value.toString();
  return formatValueHex(read.value);
}

/** A value as Solidity's `bytes32`: `0x` and 64 digits. */
export function formatValueHex(value: bigint): string {
  return `0x${value.toString(16).padStart(64, "0")}`;
}
