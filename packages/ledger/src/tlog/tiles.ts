import { assert } from "@quorate/core";
import { HASH_BYTES, isSize } from "./tree.ts";

/** The number of hashes in a full tile, and of entries in a full bundle (a file of entries). */
export const TILE_WIDTH = 256;
/** Maximum size of a log entry. The file format stores each entry's length in two bytes. */
export const ENTRY_BYTES_MAX = 65_535;
const LEVEL_MAX = 63;

/** An immutable file of a log: hashes of one level, or a bundle of entries. @see c2sp.org/tlog-tiles */
export interface Tile {
  readonly level: number | "entries";
  readonly index: number;
  /**
   * The number of hashes or entries in the tile, from 1 to 256. A tile with fewer than 256 is
   * called partial.
   */
  readonly width: number;
}

/** The number of log entries that one hash at this tile level covers. */
export const spanOf = (level: Tile["level"]): number =>
  level === "entries" ? 1 : 2 ** (8 * level);

/**
 * The tile at `level` that holds the entry at `index`, or the hash that covers it, in a tree of
 * `size` entries. Null if that tile has no items yet.
 */
export function tileAt(level: Tile["level"], index: number, size: number): Tile | null {
  const at = Math.floor(index / spanOf(level) / TILE_WIDTH);
  const width = Math.min(TILE_WIDTH, Math.floor(size / spanOf(level)) - at * TILE_WIDTH);
  return width > 0 ? { level, index: at, width } : null;
}

/** A tile's path relative to the log's root folder, as in `tile/0/x001/x234/067.p/8`. */
export function tilePath({ level, index, width }: Tile): string {
  assert(isSize(index), "a tile's index is a natural number");
  assert(Number.isInteger(width) && width >= 1 && width <= TILE_WIDTH, "a tile has 1 to 256 items");
  const digits = String(index);
  const groups = digits.padStart(3 * Math.ceil(digits.length / 3), "0");
  const partial = width < TILE_WIDTH ? `.p/${width}` : "";
  return `tile/${level}/${groups.replaceAll(/\d{3}(?=\d)/g, "x$&/")}${partial}`;
}

const TILE_PATH = /^tile\/(entries|\d\d?)\/((?:x\d{3}\/){0,5}\d{3})(?:\.p\/([1-9]\d{0,2}))?$/;

/** The inverse of `tilePath`. Null unless the text is a tile's canonical path. */
export function parseTilePath(path: string): Tile | null {
  const [, level, index, width = TILE_WIDTH] = TILE_PATH.exec(path) ?? [];
  if (level === undefined || index === undefined || Number(level) > LEVEL_MAX) return null;
  const tile: Tile = {
    level: level === "entries" ? level : Number(level),
    index: Number(index.replaceAll(/\D/g, "")),
    width: Number(width),
  };
  return isSize(tile.index) && tile.width <= TILE_WIDTH && tilePath(tile) === path ? tile : null;
}

export function encodeTile({ level }: Tile, items: readonly Uint8Array[]): Uint8Array {
  const prefix = level === "entries" ? 2 : 0;
  const bytes = new Uint8Array(items.reduce((sum, { length }) => sum + prefix + length, 0));
  let at = 0;
  for (const item of items) {
    if (prefix > 0) bytes.set([item.length >> 8, item.length & 0xff], at);
    bytes.set(item, at + prefix);
    at += prefix + item.length;
  }
  return bytes;
}

/**
 * Splits a tile file into its hashes or entries, as views of `bytes`. It reads up to `width`
 * complete items even from a damaged file, so that the caller can locate the damage.
 * @returns the items, and whether the file holds exactly `width` of them
 */
export function decodeTile(
  { level, width }: Tile,
  bytes: Uint8Array,
): { readonly items: readonly Uint8Array[]; readonly isWhole: boolean } {
  const items: Uint8Array[] = [];
  const isBundle = level === "entries";
  let end = 0;
  while (items.length < width) {
    const start = isBundle ? end + 2 : end;
    end = start + (isBundle ? 256 * (bytes[end] ?? 0) + (bytes[end + 1] ?? 0) : HASH_BYTES);
    if (end > bytes.length) break;
    items.push(bytes.subarray(start, end));
  }
  return { items, isWhole: end === bytes.length };
}

/**
 * Cuts a partial tile's bytes from the file of the same tile with more items. Null if that file has
 * too few items.
 */
export function cutTile(tile: Tile, wider: Uint8Array): Uint8Array | null {
  const { items } = decodeTile(tile, wider);
  const last = items[tile.width - 1];
  return last ? wider.subarray(0, last.byteOffset + last.length - wider.byteOffset) : null;
}

/**
 * The bytes that were added to a tile since the tree had `oldSize` entries. A store can append them
 * instead of rewriting the tile.
 */
export function newPartOf(tile: Tile, bytes: Uint8Array, oldSize: number) {
  const first = Math.max(0, Math.floor(oldSize / spanOf(tile.level)) - tile.index * TILE_WIDTH);
  return { first, bytes: bytes.subarray(cutTile({ ...tile, width: first }, bytes)?.length ?? 0) };
}
