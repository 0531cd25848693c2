import { LIST_LIMITS } from "@quorate/core";

/** Times a rank of 32 bits, this is still exact in a double. */
const ROWS = LIST_LIMITS.rowsMax;

/**
 * Returns the numbers of `count` rows in sorted order. Equal rows keep their order. A native sort
 * by rank does most of the work, several times faster than one that calls `compare`.
 * @param rankOf a whole number below 2^32, such as the first bytes. A lower rank must sort first
 */
export function sortRows(
  count: number,
  rankOf: (row: number) => number,
  compare: (a: number, b: number) => number,
): Uint32Array {
  const ranked = new Float64Array(count);
  for (let row = 0; row < count; row++) ranked[row] = rankOf(row) * ROWS + row;
  ranked.sort();
  const rankAt = (at: number): number => Math.floor((ranked[at] ?? -1) / ROWS);
  const rows = new Uint32Array(count);
  for (let at = 0; at < count; at++) rows[at] = (ranked[at] ?? 0) % ROWS;
  for (let start = 0, end = 1; start < count; start = end++) {
    while (rankAt(end) === rankAt(start)) end++;
    if (end - start > 1) rows.subarray(start, end).sort((a, b) => compare(a, b) || a - b);
  }
  return rows;
}
