import { assert, ok, type Result } from "@quorate/core";
import type { LogReader, ReadError } from "./reader.ts";
import { ENTRY_BYTES_MAX, encodeTile, spanOf, TILE_WIDTH, type Tile, tilePath } from "./tiles.ts";
import { appendLeaves, EMPTY_FRONTIER, type Frontier, leafHash, rootOf } from "./tree.ts";

/**
 * The state that a writer needs to append to a log: the roots of the complete subtrees, and the
 * content of each partial tile. It is immutable.
 */
export interface Tail {
  readonly frontier: Frontier;
  readonly rows: ReadonlyMap<Tile["level"], readonly Uint8Array[]>;
}

export const EMPTY_TAIL: Tail = { frontier: EMPTY_FRONTIER, rows: new Map() };

/**
 * Restores a writer's state from a stored log. It reads the files of `tilesFor(size, size)`, and
 * fails if they do not match the tree's root.
 */
export function resumeTail(reader: LogReader): Result<Tail, ReadError> {
  const { size } = reader.head;
  const edge = reader.edge();
  if (!edge.ok) return edge;
  const frontier = reader.frontierAt(size);
  if (!frontier.ok) return frontier;
  const bundle = size % TILE_WIDTH === 0 ? ok([]) : reader.bundleAt(size - 1);
  if (!bundle.ok) return bundle;
  return ok({ frontier: frontier.value, rows: new Map(edge.value).set("entries", bundle.value) });
}

/**
 * Appends entries of at most 65,535 bytes each. The caller must not change their bytes afterwards.
 *
 * Store the returned files before using the new `Tail` or signing its head. If storing fails, the
 * old `Tail` remains valid. The same input always gives the same files.
 * @returns the new `Tail`, and each new file by its path
 */
export function appendEntries(
  tail: Tail,
  entries: readonly Uint8Array[],
): { readonly tail: Tail; readonly files: ReadonlyMap<string, Uint8Array> } {
  assert(
    entries.every(({ length }) => length <= ENTRY_BYTES_MAX),
    "an entry fits into a bundle",
  );
  const rows = new Map(tail.rows);
  const files = new Map<string, Uint8Array>();
  /**
   * Appends items to the tiles of one level.
   * @returns the content of the tiles that became full
   */
  const extend = (level: Tile["level"], added: readonly Uint8Array[]) => {
    if (added.length === 0) return [];
    const first = Math.floor(tail.frontier.size / spanOf(level) / TILE_WIDTH);
    const items = [...(rows.get(level) ?? []), ...added];
    const full: Uint8Array[][] = [];
    for (let at = 0; at < items.length; at += TILE_WIDTH) {
      const row = items.slice(at, at + TILE_WIDTH);
      const tile = { level, index: first + full.length, width: row.length };
      files.set(tilePath(tile), encodeTile(tile, row));
      if (row.length === TILE_WIDTH) full.push(row);
    }
    rows.set(level, items.slice(full.length * TILE_WIDTH));
    return full;
  };
  extend("entries", entries);
  const leaves = entries.map(leafHash);
  for (let level = 0, added = leaves; added.length > 0; level++)
    added = extend(level, added).map(rootOf);
  return { tail: { frontier: appendLeaves(tail.frontier, leaves), rows }, files };
}
