// The files of this folder also run in browsers, so they must not import bytes.ts.

import { assert, err, ok, type Result } from "../result.ts";

/** A static Solidity type, which `abi.encode` writes as one word. */
export type ListType = "address" | "bool" | `uint${number}` | `int${number}` | `bytes${number}`;

/** The types of a list that names none: a recipient and an amount. */
export const PAYOUT_TYPES: readonly ListType[] = ["address", "uint256"];

export const LIST_LIMITS = {
  /** Hashing a list keeps 40 bytes of each row in memory. */
  rowsMax: 1_000_000,
  /** Of the canonical form. A million addresses fit with any amounts. */
  bytesMax: 128 * 1024 * 1024,
  /** A Solidity function can't reach more than 16 values on its stack. */
  columnsMax: 16,
} as const;

export interface IntegerRange {
  readonly kind: "integer";
  readonly min: bigint;
  readonly max: bigint;
}

export type TypeShape =
  | { readonly kind: "address" | "bool" }
  | { readonly kind: "bytes"; readonly size: number }
  | IntegerRange;

const shapes = new Map<string, TypeShape>();

function readShape(name: string): TypeShape | null {
  if (name === "address" || name === "bool") return { kind: name };
  const [, family, digits] = /^(uint|int|bytes)([1-9]\d{0,2})$/.exec(name) ?? [];
  const size = Number(digits);
  if (family === "bytes") return size <= 32 ? { kind: "bytes", size } : null;
  if (family === undefined || size > 256 || size % 8 !== 0) return null;
  const min = family === "int" ? -(2n ** BigInt(size - 1)) : 0n;
  return { kind: "integer", min, max: min + 2n ** BigInt(size) - 1n };
}

/** @param type from `parseListTypes` */
export function shapeOf(type: ListType): TypeShape {
  const known = shapes.get(type);
  if (known !== undefined) return known;
  const shape = readShape(type);
  assert(shape !== null, "a list's types have been parsed");
  shapes.set(type, shape);
  return shape;
}

const isListType = (name: string): name is ListType => readShape(name) !== null;

/** Reads the types of a list's columns, such as `address,uint256`. `uint` means `uint256`. */
export function parseListTypes(
  input: string | readonly string[],
): Result<readonly ListType[], string> {
  const names = typeof input === "string" ? input.split(",") : input;
  if (names.length === 0 || names.length > LIST_LIMITS.columnsMax)
    return err(`a list has 1 to ${LIST_LIMITS.columnsMax} columns, but got ${names.length} types`);
  const types: ListType[] = [];
  for (const name of names) {
    const type = name.trim().replace(/^u?int$/, "$&256");
    if (!isListType(type))
      return err(
        `${showCell(name)} is not a type of a list: use address, bool, uint8 to uint256, int8 to int256, or bytes1 to bytes32. For a string or an array, give its hash as bytes32`,
      );
    types.push(type);
  }
  return ok(types);
}

/** The columns that hold quantities: the integers other than the key. */
export function amountColumnsOf(types: readonly ListType[]): number[] {
  return types.flatMap((type, at) => (at > 0 && shapeOf(type).kind === "integer" ? [at] : []));
}

/**
 * Quotes a cell for a message. Escapes make invisible characters visible, and control characters
 * harmless. A text as long as a private key is not shown.
 */
export function showCell(text: string): string {
  if (text.length >= 64) return `a text of ${text.length} characters`;
  return JSON.stringify(text).replaceAll(
    /[^ -~]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
