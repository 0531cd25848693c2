// Leaves and pairs are hashed as in OpenZeppelin's `StandardMerkleTree` and `MerkleProof`.

import { keccak_256 } from "@noble/hashes/sha3.js";
import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { assertNever, err, ok, type Result } from "../result.ts";
import { type Keccak, type ListRow, parseListRow } from "./cells.ts";
import { type ListType, shapeOf } from "./list-types.ts";

export interface ListSummary {
  readonly types: readonly ListType[];
  /** The list's value. */
  readonly root: `0x${string}`;
  readonly count: number;
  /** The sum of each column. Null for the key, and for columns that hold no integers. */
  readonly totals: readonly (string | null)[];
}

export interface ProvenRow {
  readonly row: ListRow;
  /** The hashes that lead from the row to the root. */
  readonly proof: readonly `0x${string}`[];
}

/** The hash of the hash of `abi.encode(row)`. Hashing twice keeps a pair from passing as a row. */
export function leafOfRow(
  types: readonly ListType[],
  row: ListRow,
  keccak: Keccak = keccak_256,
): Uint8Array {
  const words = types.map((type, at) => wordOf(type, row[at] ?? ""));
  return keccak(keccak(hexToBytes(words.join(""))));
}

function wordOf(type: ListType, cell: string): string {
  const shape = shapeOf(type);
  switch (shape.kind) {
    case "address":
      return cell.slice(2).padStart(64, "0");
    case "bool":
      return (cell === "true" ? "1" : "0").padStart(64, "0");
    case "bytes":
      return cell.slice(2).padEnd(64, "0");
    case "integer":
      return BigInt.asUintN(256, BigInt(cell)).toString(16).padStart(64, "0");
    default:
      return assertNever(shape);
  }
}

const pair = new Uint8Array(64);

/** The parent of two nodes: the hash of the lower one followed by the higher one. */
export function parentOf(a: Uint8Array, b: Uint8Array, keccak: Keccak = keccak_256): Uint8Array {
  let at = 0;
  while (at < 31 && a[at] === b[at]) at++;
  const isInOrder = (a[at] ?? 0) <= (b[at] ?? 0);
  pair.set(isInOrder ? a : b);
  pair.set(isInOrder ? b : a, 32);
  return keccak(pair);
}

/** The root to which a proof leads from a canonical row. */
export function rootOfRow(
  types: readonly ListType[],
  row: ListRow,
  proof: readonly string[],
  keccak: Keccak = keccak_256,
): `0x${string}` {
  let node = leafOfRow(types, row, keccak);
  for (const sibling of proof) node = parentOf(node, hexToBytes(sibling.slice(2)), keccak);
  return `0x${bytesToHex(node)}`;
}

/** A million rows need 20 hashes. The rest is room for the trees of other tools. */
const PROOF_LENGTH_MAX = 64;

export function isProof(input: unknown): input is ProvenRow["proof"] {
  return (
    Array.isArray(input) &&
    input.length <= PROOF_LENGTH_MAX &&
    input.every((hash) => typeof hash === "string" && /^0x[\da-f]{64}$/i.test(hash))
  );
}

/**
 * Whether a row belongs to the list with this root. False for a malformed row or proof. A root does
 * not bind the types, so they must not come from the proof's sender.
 */
export function isRowOf(
  root: string,
  types: readonly ListType[],
  proven: { readonly row: readonly unknown[]; readonly proof: readonly string[] },
  keccak: Keccak = keccak_256,
): boolean {
  const row = parseListRow(types, proven.row, keccak);
  if (!row.ok || !isProof(proven.proof)) return false;
  return rootOfRow(types, row.value, proven.proof, keccak) === root.toLowerCase();
}

/** Reads a root that a contract has pinned. */
export function parseRoot(input: unknown): Result<`0x${string}`, string> {
  if (typeof input !== "string" || !/^0x[\da-f]{64}$/i.test(input))
    return err("a root must be 0x and 64 hexadecimal digits");
  if (BigInt(input) === 0n)
    return err("the root is zero, so the contract has pinned no list yet: open its period first");
  return ok(`0x${input.slice(2).toLowerCase()}` as const);
}
