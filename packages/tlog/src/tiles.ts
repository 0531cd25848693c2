import { assert } from "@quorate/core";
import { HASH_BYTES, isSize } from "./tree.ts";

/** Hashes in a full tile, and entries in a full bundle. */
export const TILE_WIDTH = 256;
/** A bundle gives each entry's length in two bytes. */
export const ENTRY_BYTES_MAX = 65_535;
const LEVEL_MAX = 63;

/** An immutable file of a log: hashes of one level, or a bundle of entries. @see c2sp.org/tlog-tiles */
export interface Tile {
  readonly level: number | "entries";
  readonly index: number;
  /** 1 to 256. A tile with less is partial. */
  readonly width: number;
}

/** Entries below one hash of a tile. */
export const spanOf = (level: Tile["level"]): number =>
  level === "entries" ? 1 : 2 ** (8 * level);

/** The tile of a tree that holds the entry at `index`, or the hash above it. Null if that hash is not complete yet. */
export function tileAt(level: Tile["level"], index: number, size: number): Tile | null {
  const at = Math.floor(index / spanOf(level) / TILE_WIDTH);
  const width = Math.min(TILE_WIDTH, Math.floor(size / spanOf(level)) - at * TILE_WIDTH);
  return width > 0 ? { level, index: at, width } : null;
}

/** Where a tile lies below its log's prefix, as in `tile/0/x001/x234/067.p/8`. */
export function tilePath({ level, index, width }: Tile): string {
  assert(isSize(index), "a tile's index is a natural number");
  assert(Number.isInteger(width) && width >= 1 && width <= TILE_WIDTH, "a tile has 1 to 256 items");
  const digits = String(index);
  const groups = digits.padStart(3 * Math.ceil(digits.length / 3), "0");
  const partial = width < TILE_WIDTH ? `.p/${width}` : "";
  return `tile/${level}/${groups.replaceAll(/\d{3}(?=\d)/g, "x$&/")}${partial}`;
}

const TILE_PATH = /^tile\/(entries|\d\d?)\/((?:x\d{3}\/){0,5}\d{3})(?:\.p\/([1-9]\d{0,2}))?$/;

/** The inverse of `tilePath`. Each tile has one spelling, and any other text is null. */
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
 * A tile's hashes or entries, as views of `bytes`. It reads up to `width` whole ones, so that a
 * damaged bundle still shows where it goes wrong.
 * @returns them, and whether the file holds exactly these `width`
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

/** A tile from the bytes of a wider one. Null if they hold fewer items. */
export function cutTile(tile: Tile, wider: Uint8Array): Uint8Array | null {
  const { items } = decodeTile(tile, wider);
  const last = items[tile.width - 1];
  return last ? wider.subarray(0, last.byteOffset + last.length - wider.byteOffset) : null;
}

/** What a tile has gained since its tree had `oldSize` entries. A store can append that, and need not write the tile anew. */
export function newPartOf(tile: Tile, bytes: Uint8Array, oldSize: number) {
  const first = Math.max(0, Math.floor(oldSize / spanOf(tile.level)) - tile.index * TILE_WIDTH);
  return { first, bytes: bytes.subarray(cutTile({ ...tile, width: first }, bytes)?.length ?? 0) };
}
