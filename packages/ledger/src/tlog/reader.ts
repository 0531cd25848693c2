import { assert, equalBytes, err, ok, type Result } from "@quorate/core";
import { decodeTile, spanOf, TILE_WIDTH, type Tile, tileAt, tilePath } from "./tiles.ts";
import {
  consistencyPath,
  type Frontier,
  headOf,
  inclusionPath,
  isSize,
  joinSubtrees,
  leafHash,
  type Range,
  rootOf,
  subtreesOf,
  type TreeHead,
} from "./tree.ts";

/**
 * The tile files that the caller has fetched, keyed by `tilePath`. A `Map` satisfies this
 * interface. The content may be untrusted.
 */
export interface Files {
  get(path: string): Uint8Array | undefined;
}

/** Why the tree could not be read from the given files. */
export interface ReadError {
  /**
   * MISSING means that the caller should fetch the file and try again. WRONG means that the file
   * does not match the tree's root.
   */
  readonly kind: "MISSING" | "WRONG";
  /**
   * The path of the missing or wrong file. It is "checkpoint" if the partial tiles together do not
   * hash to the root, because any of them could be at fault.
   */
  readonly path: string;
  /**
   * The range of entries that could not be verified. If the hash tiles are valid but entries do not
   * match them, it is only the first such entry.
   */
  readonly entries: Range;
}

/** The levels at which a tree of this size has hash tiles, highest first. */
function levelsOf(size: number): readonly number[] {
  const levels: number[] = [];
  while (spanOf(levels.length) <= size) levels.unshift(levels.length);
  return levels;
}

/**
 * The partial hash tiles on the tree's right edge, highest first. Together they cover every entry
 * exactly once.
 */
function edgeOf(size: number): readonly Tile[] {
  return levelsOf(size).flatMap((level) => tileAt(level, size, size) ?? []);
}

/**
 * The files that a `LogReader` needs to read the entry at `index`, its inclusion proof, and the
 * consistency proof from the tree that ends with that entry. There are at most two per level, so
 * fetch them concurrently.
 */
export function tilesFor(index: number, size: number): readonly Tile[] {
  const above = levelsOf(size).flatMap((level) => tileAt(level, index, size) ?? []);
  const bundle = tileAt("entries", index, size);
  const full = above.filter(({ width }) => width === TILE_WIDTH);
  return [...edgeOf(size), ...full, ...(bundle === null ? [] : [bundle])];
}

function fault(kind: ReadError["kind"], tile: Tile, entries = rangeOf(tile)) {
  return err<ReadError>({ kind, path: tilePath(tile), entries });
}

function rangeOf({ level, index, width }: Tile): Range {
  const start = index * TILE_WIDTH * spanOf(level);
  return { start, end: start + width * spanOf(level) };
}

type Read<T> = Result<T, ReadError>;
type Items = readonly Uint8Array[];

/**
 * Reads a Merkle tree from untrusted files, and verifies everything that it returns against the
 * tree's root. It caches the last verified tile of each level, so reading all entries in order
 * hashes each file once and needs little memory. Do not modify the returned bytes. An index or size
 * beyond the tree's size is a bug, and throws.
 */
export class LogReader {
  readonly head: TreeHead;
  readonly #files: Files;
  readonly #edge = new Map<Tile["level"], Items>();
  readonly #last = new Map<Tile["level"], { index: number; items: Items }>();
  readonly #roots = new WeakMap<Items, Map<string, Uint8Array>>();

  constructor(head: TreeHead, files: Files) {
    assert(isSize(head.size), "a tree's size is a natural number");
    this.head = head;
    this.#files = files;
  }

  /** The bundle that holds the entry at `index`. Its first entry's index is a multiple of 256. */
  bundleAt(index: number): Read<Items> {
    const tile = this.#tileAt("entries", index);
    const hashes = this.#hashes(this.#tileAt(0, index));
    if (!hashes.ok) return hashes;
    return this.#load(tile, (entries) =>
      hashes.value.findIndex((hash, i) => !entries[i] || !equalBytes(hash, leafHash(entries[i]))),
    );
  }

  /** The proof that `verifyInclusion` takes. */
  inclusionProof(index: number): Read<Items> {
    return this.#hashesOf(inclusionPath(index, this.head.size).siblings);
  }

  /** The proof that `verifyConsistency` takes. */
  consistencyProof(oldSize: number): Read<Items> {
    if (oldSize === 0) return ok([]);
    const { node, siblings } = consistencyPath(oldSize, this.head.size);
    return this.#hashesOf(node.start === 0 ? siblings : [node, ...siblings]);
  }

  /**
   * The roots of the complete subtrees that cover the first `size` entries. `headOf` combines them
   * into one root.
   */
  frontierAt(size: number): Read<Frontier> {
    assert(isSize(size) && size <= this.head.size, "the older tree is a part of this one");
    const hashes = this.#hashesOf(subtreesOf({ start: 0, end: size }));
    return hashes.ok ? ok({ size, hashes: hashes.value }) : hashes;
  }

  /**
   * The hashes in each partial tile, by level. They are verified together, because the root depends
   * on all of them.
   */
  edge(): Read<ReadonlyMap<Tile["level"], Items>> {
    if (this.#edge.size > 0) return ok(this.#edge);
    const { size, root } = this.head;
    const rows = new Map<Tile["level"], Items>();
    const hashes: Uint8Array[] = [];
    for (const tile of edgeOf(size)) {
      const row = this.#load(tile);
      if (!row.ok) return row;
      rows.set(tile.level, row.value);
      for (const { start, end } of subtreesOf({ start: 0, end: tile.width }))
        hashes.push(rootOf(row.value.slice(start, end)));
    }
    if (!equalBytes(headOf({ size, hashes }).root, root))
      return err({ kind: "WRONG", path: "checkpoint", entries: { start: 0, end: size } });
    for (const [level, row] of rows) this.#edge.set(level, row);
    return ok(this.#edge);
  }

  #tileAt(level: Tile["level"], index: number): Tile {
    assert(isSize(index) && index < this.head.size, "the entry is in the tree");
    const tile = tileAt(level, index, this.head.size);
    assert(tile !== null, "a complete subtree has a tile");
    return tile;
  }

  #hashesOf(nodes: readonly Range[]): Read<Items> {
    const hashes: Uint8Array[] = [];
    for (const node of nodes) {
      const parts: Uint8Array[] = [];
      for (const { start, end } of subtreesOf(node)) {
        const [level = 0] = levelsOf(end - start);
        const row = this.#hashes(this.#tileAt(level, start));
        if (!row.ok) return row;
        const first = (start / spanOf(level)) % TILE_WIDTH;
        parts.push(this.#rootIn(row.value, first, first + (end - start) / spanOf(level)));
      }
      hashes.push(joinSubtrees(parts));
    }
    return ok(hashes);
  }

  /**
   * The root of a range of a tile's hashes. It is cached, because the proofs of neighbouring
   * entries share most of these roots, and each costs up to 127 hashes.
   */
  #rootIn(row: Items, from: number, to: number): Uint8Array {
    const roots = this.#roots.getOrInsertComputed(row, () => new Map());
    return roots.getOrInsertComputed(`${from} ${to}`, () => rootOf(row.slice(from, to)));
  }

  /** A partial tile is verified against the root, and a full one against its hash in the tile above. */
  #hashes(tile: Tile): Read<Items> {
    const { level, index, width } = tile;
    assert(level !== "entries", "a bundle holds no hashes");
    if (width < TILE_WIDTH) {
      const edge = this.edge();
      return edge.ok ? ok(edge.value.get(level) ?? []) : edge;
    }
    const last = this.#last.get(level);
    if (last?.index === index) return ok(last.items);
    const above = this.#hashes(this.#tileAt(level + 1, rangeOf(tile).start));
    if (!above.ok) return above;
    const row = this.#load(tile);
    if (!row.ok) return row;
    const expected = above.value[index % TILE_WIDTH];
    if (!expected || !equalBytes(rootOf(row.value), expected)) return fault("WRONG", tile);
    this.#last.set(level, { index, items: row.value });
    return row;
  }

  /**
   * Loads a tile. If a partial tile is missing, the full tile is used instead, because a log may
   * delete partial tiles once the full one exists.
   * @param firstWrong finds the position of a bundle's first wrong entry, or −1
   */
  #load(tile: Tile, firstWrong: (entries: Items) => number = () => -1): Read<Items> {
    const range = rangeOf(tile);
    for (const stored of [tile, { ...tile, width: TILE_WIDTH }]) {
      const bytes = this.#files.get(tilePath(stored));
      if (bytes === undefined) continue;
      // Copy the bytes, because the caller may reuse its buffer.
      const { items, isWhole } = decodeTile(stored, new Uint8Array(bytes));
      const start = range.start + firstWrong(items);
      if (start >= range.start) return fault("WRONG", stored, { start, end: start + 1 });
      return isWhole ? ok(items.slice(0, tile.width)) : fault("WRONG", stored, range);
    }
    return fault("MISSING", tile);
  }
}
