// The index of a canonical list. Numbers are 32 bits wide and big-endian.
//
//   28 bytes      the format's mark and a line end, padded with zeros
//   4 bytes       the number of rows, n
//   n × 8 bytes   for each row, in the list's order: its offset in the list, and its leaf's node
//   32 bytes each the hashes of the tree's 2n − 1 nodes

import { formatMark } from "@quorate/core";
import { NODE_BYTES } from "./merkle-tree.ts";

export const INDEX_HEAD_BYTES = 32;
export const COUNT_AT = 28;
export const ENTRY_BYTES = 8;

export const entryOffsetOf = (row: number): number => INDEX_HEAD_BYTES + row * ENTRY_BYTES;

export function nodeOffsetOf(node: number, count: number): number {
  return entryOffsetOf(count) + node * NODE_BYTES;
}

/**
 * Encodes the part of an index before the tree.
 * @param offsets where each row begins in the list
 * @param rowOfLeaf the row of each leaf, in the tree's order
 */
export function encodeEntries(offsets: Uint32Array, rowOfLeaf: Uint32Array): Buffer {
  const bytes = Buffer.alloc(entryOffsetOf(rowOfLeaf.length));
  bytes.write(`${formatMark("listIndex")}\n`, "latin1");
  bytes.writeUInt32BE(rowOfLeaf.length, COUNT_AT);
  rowOfLeaf.forEach((row, leaf) => {
    bytes.writeUInt32BE(offsets[row] ?? 0, entryOffsetOf(row));
    bytes.writeUInt32BE(leaf, entryOffsetOf(row) + 4);
  });
  return bytes;
}
