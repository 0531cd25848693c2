import { fromBase64, type Result } from "@quorate/core";
import type { AbortOptions, LedgerFiles, LedgerHead } from "@quorate/core/ports";
import { type Entry, parseEntry, textOf } from "./entry.ts";
import type { Divergence, Fold, Invariant } from "./fold.ts";
import { parseCheckpoint } from "./tlog/checkpoint.ts";
import { parseNote } from "./tlog/note.ts";
import { LogReader, type ReadError, tilesFor } from "./tlog/reader.ts";
import { TILE_WIDTH, type Tile, tilePath } from "./tlog/tiles.ts";
import { headOf, type TreeHead } from "./tlog/tree.ts";

/**
 * The ledger violates an invariant. Errors of other types are not evidence that the ledger is
 * invalid.
 */
export class LedgerError extends Error {
  override readonly name = "LedgerError";
  readonly code = "LEDGER";
  readonly retryable = false;
  readonly invariant: Invariant;
  /** The location of the invalid entry. Null if no single entry is at fault. */
  readonly at: { readonly year: number; readonly entry: number } | null;
  /**
   * True if the files do not match their checkpoint, or the chain's endpoint lacks an expected
   * event. Another source may be intact.
   */
  readonly isDamage: boolean;

  constructor({ invariant, message }: Divergence, at: LedgerError["at"], isDamage = false) {
    super(at === null ? message : `entry ${at.entry} of shard ${at.year}: ${message}`);
    this.invariant = invariant;
    this.at = at;
    this.isDamage = isDamage;
  }
}

/** The size and Merkle root of one year's part of the ledger. */
export interface ShardHead extends TreeHead {
  readonly year: number;
}

/** Parses the tree head from a signed checkpoint, without verifying the signatures. */
export function headIn(note: string): ShardHead | null {
  const parsed = parseNote(note);
  const checkpoint = parsed.ok ? parseCheckpoint(parsed.value.text) : parsed;
  if (!checkpoint.ok || checkpoint.value.size === 0) return null;
  const year = /\/ledger\/(\d{4})$/.exec(checkpoint.value.origin)?.[1];
  return year === undefined ? null : { ...checkpoint.value, year: Number(year) };
}

type Extent = Pick<ShardHead, "year" | "size">;
export const isLonger = (a: Extent, b: Extent | null): boolean =>
  b === null || a.year > b.year || (a.year === b.year && a.size > b.size);

export async function readText(files: LedgerFiles, path: string, options: AbortOptions = {}) {
  const bytes = await files.read(path, options);
  return bytes === null ? null : textOf(bytes);
}

/**
 * Limits for prefetching bundles (files of 256 entries). A sequential read grows from `bundlesMin`
 * to `bundlesMax` concurrent bundles, as long as they fit into `bytesMax`. Each bundle takes two of
 * the 40 concurrent requests that a node's server allows per address.
 */
const AHEAD = { bundlesMin: 3, bundlesMax: 8, bytesMax: 8_000_000 };

type Use<T> = (reader: LogReader) => Result<T, ReadError>;

/**
 * Reads one shard, and verifies everything that it returns against the head's root.
 * @throws LedgerError if a file does not match the root
 */
export class Shard {
  readonly head: ShardHead;
  readonly #files: LedgerFiles;
  readonly #options: AbortOptions;
  readonly #reader: LogReader;
  /**
   * The files of the last read, kept because the next bundle usually shares the upper hash tiles.
   */
  #fetched = new Map<string, Uint8Array>();
  /** Prefetches in flight for the next bundles, by path. */
  #ahead = new Map<string, Promise<Uint8Array | null>>();

  constructor(files: LedgerFiles, head: ShardHead, options: AbortOptions = {}) {
    this.head = head;
    this.#files = files;
    this.#options = options;
    this.#reader = new LogReader(head, { get: (path) => this.#fetched.get(path) });
  }

  /** The entries from `index` to the end of the file of 256 entries (bundle) that contains it. */
  async bundleFrom(index: number): Promise<readonly Uint8Array[]> {
    const bundle = await this.read(index, (reader) => reader.bundleAt(index));
    return bundle.slice(index % TILE_WIDTH);
  }

  /** Yields the entries one bundle at a time, each run with the index of its first entry. */
  async *runs(from: number, to = this.head.size) {
    let bundles = AHEAD.bundlesMin;
    for (let index = from; index < to;) {
      this.#readAhead(index, Math.min(to, index + bundles * TILE_WIDTH));
      const run = (await this.bundleFrom(index)).slice(0, to - index);
      yield [index, run] as const;
      index += run.length;
      const runBytes = run.reduce((sum, entry) => sum + entry.length, 0);
      if (bundles * runBytes < AHEAD.bytesMax) bundles = Math.min(bundles + 1, AHEAD.bundlesMax);
      else bundles = Math.max(bundles - 1, AHEAD.bundlesMin);
    }
    [this.#fetched, this.#ahead] = [new Map(), new Map()];
  }

  async *entries(from: number, to = this.head.size): AsyncGenerator<ReadEntry, void, void> {
    for await (const [first, run] of this.runs(from, to))
      for (const [i, bytes] of run.entries()) yield this.parse(bytes, first + i);
  }

  #readAhead(from: number, to: number): void {
    const ahead = new Map<string, Promise<Uint8Array | null>>();
    for (let index = from - (from % TILE_WIDTH); index < to; index += TILE_WIDTH)
      for (const path of tilesFor(index, this.head.size).map(tilePath))
        if (!ahead.has(path)) ahead.set(path, this.#fetch(path));
    // Ignore prefetch failures here. They surface when the file is needed.
    for (const bytes of ahead.values()) bytes.catch(() => {});
    this.#ahead = ahead;
  }

  async #fetch(path: string): Promise<Uint8Array | null> {
    const known = this.#fetched.get(path) ?? this.#ahead.get(path);
    return await (known ?? this.#files.read(`${this.head.year}/${path}`, this.#options));
  }

  async entry(index: number): Promise<ReadEntry> {
    const [bytes = new Uint8Array()] = await this.bundleFrom(index);
    return this.parse(bytes, index);
  }

  parse(bytes: Uint8Array, index: number): ReadEntry {
    const entry = parseEntry(bytes);
    if (entry.ok) return { entry: entry.value, bytes, index };
    throw this.fault({ invariant: "RULES", message: entry.error }, index);
  }

  /** The root over the first `size` entries. `size` must be at least 1. */
  async rootAt(size: number): Promise<Uint8Array> {
    // The tile above has the root of a full tile that ends at or before `size`.
    const isNeeded = ({ level, index, width }: Tile): boolean =>
      level !== "entries" && (level > 0 || width < TILE_WIDTH || (index + 1) * TILE_WIDTH > size);
    const tiles = tilesFor(size - 1, this.head.size).filter(isNeeded);
    return headOf(await this.#readFrom(tiles, (reader) => reader.frontierAt(size))).root;
  }

  fault(divergence: Divergence, entry: number, isDamage = false): LedgerError {
    return new LedgerError(divergence, { year: this.head.year, entry }, isDamage);
  }

  /**
   * Fetches the tiles needed to verify the entry at `index`, then calls `use` with a reader over
   * them.
   */
  read<T>(index: number, use: Use<T>): Promise<T> {
    return this.#readFrom(tilesFor(index, this.head.size), use);
  }

  async #readFrom<T>(tiles: readonly Tile[], use: Use<T>): Promise<T> {
    const fetched = new Map<string, Uint8Array>();
    const fetch = async (path: string): Promise<boolean> => {
      const bytes = await this.#fetch(path);
      if (bytes !== null) fetched.set(path, bytes);
      return bytes !== null;
    };
    await Promise.all(
      tiles.map(async (tile) => {
        const isThere = await fetch(tilePath(tile));
        if (!isThere && tile.width < TILE_WIDTH)
          await fetch(tilePath({ ...tile, width: TILE_WIDTH }));
      }),
    );
    this.#fetched = fetched;
    const read = use(this.#reader);
    if (read.ok) return read.value;
    const { kind, path, entries } = read.error;
    const file = `${this.head.year}/${path}`;
    if (kind === "MISSING") throw new Error(`${this.#files.name} lacks the file ${file}`);
    const message = `the files of ${this.#files.name} contradict the checkpoint (${file})`;
    throw this.fault({ invariant: "S3", message }, entries.start, true);
  }
}

export interface ReadEntry {
  readonly entry: Entry;
  readonly bytes: Uint8Array;
  readonly index: number;
}

/**
 * The shards from `fromYear` up to `head`, oldest first. Each shard's first entry names the final
 * head of the previous shard.
 */
export async function shardsOf(
  files: LedgerFiles,
  head: ShardHead,
  options: AbortOptions & { readonly fromYear?: number | undefined } = {},
): Promise<Shard[]> {
  const shard = new Shard(files, head, options);
  if (head.year <= (options.fromYear ?? 0)) return [shard];
  // Use a throwaway reader, so that no bundle stays in memory: a forged ledger may name thousands
  // of years.
  const { claim } = (await new Shard(files, head, options).entry(0)).entry;
  const wrong = (message: string) => shard.fault({ invariant: "S3", message }, 0);
  if (claim.type !== "shard" || claim.year !== head.year) throw wrong("it must open this shard");
  if (claim.previous === null) return [shard];
  const { year, size } = claim.previous;
  const root = fromBase64(claim.previous.root);
  if (year >= head.year || size === 0 || root === null) throw wrong("it names no earlier shard");
  return [...(await shardsOf(files, { year, size, root }, options)), shard];
}

/**
 * Restores a new `Fold` to its state after `size` entries, which were verified earlier. A file of
 * entries can have megabytes and is hashed as a whole, so the `kept` entries in one file are read
 * together.
 */
export async function restoreFold(
  fold: Fold,
  shard: Shard,
  { size, kept, oldest }: Pick<LedgerHead, "size" | "kept" | "oldest">,
): Promise<void> {
  const older = kept.filter((seq) => seq < oldest);
  for (const [bundle, indexes] of Map.groupBy(older, (seq) => Math.floor(seq / TILE_WIDTH))) {
    const entries = await shard.bundleFrom(bundle * TILE_WIDTH);
    for (const index of indexes)
      fold.resume(shard.parse(entries[index % TILE_WIDTH] ?? new Uint8Array(), index).entry);
  }
  for await (const { entry } of shard.entries(oldest, size)) fold.resume(entry);
}

/**
 * Replays one entry of a shard. Only a shard's first entry may have the type `shard`.
 * @throws LedgerError
 */
export function replayIn(
  shard: Shard,
  { entry, bytes, index }: ReadEntry,
  replay: (entry: Entry, bytes: Uint8Array) => Divergence | null,
): void {
  const divergence: Divergence | null =
    (entry.claim.type === "shard") === (index === 0)
      ? replay(entry, bytes)
      : { invariant: "S1", message: "a shard is opened by its first entry, and by no other" };
  if (divergence !== null) throw shard.fault(divergence, index);
}
