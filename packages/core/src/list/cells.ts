import { keccak_256 } from "@noble/hashes/sha3.js";
import { assertNever, err, ok, type Result } from "../result.ts";
import { type IntegerRange, type ListType, shapeOf, showCell } from "./list-types.ts";

/**
 * A row's cells in canonical form: hexadecimal in lower case, integers in decimal, and `true` or
 * `false`. The first cell is the row's key.
 */
export type ListRow = readonly string[];

export type CellInput = string | bigint | number | boolean;

/** Keccak-256. The default runs anywhere. A caller with many rows passes a faster one. */
export type Keccak = (bytes: Uint8Array) => Uint8Array;

/** Ways in which spreadsheets mangle numbers, each with its advice. The first match is used. */
const NUMBER_MISTAKES: readonly (readonly [RegExp, string])[] = [
  [
    /^\d[\d.,]*e[+-]\d+$|^\d[.,]\d+e\d+$/i,
    "is in scientific notation, which loses digits: export the column as text, with every digit",
  ],
  [
    /^\d+(?:[.,'’_\s]\d+)+$/,
    "has a separator, which may mean thousands or decimals: write a whole number in digits only",
  ],
  [/^(?=.*[a-f])[\da-f]{32,64}$/i, "looks hexadecimal: write 0x before it"],
];

/** How a text fails to be a whole number, worded to follow it. Null if no common mistake fits. */
export function numberMistakeIn(text: string): string | null {
  if (text.length > 120) return null;
  return NUMBER_MISTAKES.find(([form]) => form.test(text))?.[1] ?? null;
}

/** Reads a cell, or a key, that a person or a program gives, and returns its canonical form. */
export function parseCell(
  type: ListType,
  input: unknown,
  keccak: Keccak = keccak_256,
): Result<string, string> {
  const text = textOfCell(input);
  if (!text.ok) return text;
  if (text.value === "") return err(`the ${type} is empty: complete or remove the row`);
  const cell = parseText(type, text.value, keccak);
  return cell.ok ? cell : err(`${showCell(text.value)} ${cell.error}`);
}

/** Reads one cell for each type. */
export function parseListRow(
  types: readonly ListType[],
  cells: readonly unknown[],
  keccak: Keccak = keccak_256,
): Result<ListRow, string> {
  if (cells.length !== types.length)
    return err(`it has ${cells.length} cells, but the types are ${types.join(",")}`);
  const row: string[] = [];
  for (const type of types) {
    const cell = parseCell(type, cells[row.length], keccak);
    if (!cell.ok) return cell;
    row.push(cell.value);
  }
  return ok(row);
}

/** The order of canonical keys. For addresses, bytes and unsigned integers it is numeric. */
export function compareKeys(a: string, b: string): number {
  return a.length - b.length || (a < b ? -1 : Number(a > b));
}

function textOfCell(input: unknown): Result<string, string> {
  if (typeof input === "string") return ok(input);
  if (typeof input === "number" && !Number.isSafeInteger(input))
    return err(`the number ${input} may have been rounded: give it as a string or a bigint`);
  if (typeof input === "number" || typeof input === "bigint" || typeof input === "boolean")
    return ok(String(input));
  return err("a cell must be a string, a number or a boolean");
}

function parseText(type: ListType, text: string, keccak: Keccak): Result<string, string> {
  const shape = shapeOf(type);
  switch (shape.kind) {
    case "address":
      return parseAddress(text, keccak);
    case "bool":
      return /^(?:true|false)$/i.test(text) ? ok(text.toLowerCase()) : err("is not true or false");
    case "bytes":
      return isHex(text, shape.size)
        ? ok(text.toLowerCase())
        : err(`is not a ${type}: write 0x and ${2 * shape.size} hexadecimal digits`);
    case "integer":
      return parseInteger(type, shape, text);
    default:
      return assertNever(shape);
  }
}

function isHex(text: string, bytes: number): boolean {
  return text.length === 2 + 2 * bytes && /^0[xX][\da-fA-F]+$/.test(text);
}

function parseInteger(type: ListType, range: IntegerRange, text: string): Result<string, string> {
  const isDecimal = /^(?:0|-?[1-9]\d{0,99})$/.test(text);
  if (!isDecimal && !/^0x[\da-f]{1,64}$/i.test(text))
    return err(
      numberMistakeIn(text) ??
        "is not a whole number: write only digits, without a unit or leading zeros",
    );
  if (isHex(text, 20)) return err("looks like an address, but its column holds numbers");
  const integer = BigInt(text);
  if (integer < range.min || integer > range.max) return err(`is outside the range of ${type}`);
  return ok(isDecimal ? text : integer.toString());
}

function parseAddress(text: string, keccak: Keccak): Result<string, string> {
  if (!isHex(text, 20)) return err("is not an address: write 0x and 40 hexadecimal digits");
  const address = text.toLowerCase();
  const hasChecksum = address !== text && /[a-f]/.test(text) && /[A-F]/.test(text);
  if (hasChecksum && !isChecksumRight(text, keccak))
    return err("has a wrong checksum, so it may be mistyped: copy the address from its source");
  return ok(address);
}

const addressDigits = new Uint8Array(40);
const LOWER_CASE_BIT = 0x20;

/** EIP-55: a letter is in upper case if the hash of the digits has 8 or more in its place. */
function isChecksumRight(address: string, keccak: Keccak): boolean {
  for (let at = 0; at < 40; at++) addressDigits[at] = address.charCodeAt(at + 2) | LOWER_CASE_BIT;
  const hash = keccak(addressDigits);
  // Random digits defeat the processor's branch prediction, so the bits are combined instead.
  let wrongBits = 0;
  for (let at = 0; at < 40; at++) {
    const code = address.charCodeAt(at + 2);
    const isLetter = code >> 6;
    const isLowerCase = code >> 5;
    const wantsUpperCase = (hash[at >> 1] ?? 0) >> (at % 2 === 0 ? 7 : 3);
    wrongBits |= isLetter & ~(isLowerCase ^ wantsUpperCase);
  }
  return wrongBits === 0;
}
