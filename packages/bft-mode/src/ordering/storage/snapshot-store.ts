import type { TxId } from "@quorate/core";
import {
  type ChunkName,
  compress,
  type HeldSnapshot,
  type Lifetime,
  type Manifest,
  namePrefix,
  openChunk,
  sha256Hex,
  SNAPSHOT_LIMITS,
} from "./snapshot-format.ts";
import { type Database, type HeldWrites, pack } from "./database.ts";

export const SNAPSHOT_SCHEMA = `
  CREATE TABLE snapshot (height INTEGER PRIMARY KEY, value BLOB NOT NULL);
  CREATE TABLE chunk (name TEXT PRIMARY KEY, value BLOB NOT NULL);
  CREATE TABLE changed (place INTEGER PRIMARY KEY, id TEXT NOT NULL UNIQUE)`;

/**
 * Stores snapshots, their chunks, and the list of ids that changed since the last snapshot. It uses
 * the state's database transactions.
 */
export class SnapshotStore {
  readonly #db: Database;
  /**
   * Changed ids that are not yet written to the table `changed`, in the order of their first
   * change.
   */
  readonly #marked = new Set<TxId>();
  readonly #marks: HeldWrites = {
    write: () => {
      const sql = "INSERT OR IGNORE INTO changed (id) SELECT value FROM json_each(?) ORDER BY key";
      this.#db.run(sql, JSON.stringify([...this.#marked]));
      this.#marked.clear();
    },
    forget: () => this.#marked.clear(),
  };

  constructor(db: Database) {
    this.#db = db;
  }

  /** The stored snapshots, oldest first. */
  list(): HeldSnapshot[] {
    return this.#db.column("SELECT value FROM snapshot ORDER BY height");
  }

  put(snapshot: HeldSnapshot): void {
    this.#db.run("REPLACE INTO snapshot VALUES (?, ?)", snapshot.manifest.height, pack(snapshot));
  }

  /** Removes the older snapshots, and the chunks that only they need. */
  dropBefore({ height, liveFrom }: Manifest): void {
    const sql = "DELETE FROM chunk WHERE name > ? AND name < ?";
    this.#db.run("DELETE FROM snapshot WHERE height < ?", height);
    this.#db.run(sql, "top/", namePrefix("top", height));
    this.#db.run(sql, "live/", namePrefix("live", liveFrom));
  }

  markChanged(txId: TxId): void {
    this.#marked.add(txId);
    this.#db.hold(this.#marks);
  }

  /**
   * Marks every id as changed, oldest first, so that the votes of one frame are adjacent and
   * compress well.
   */
  markAllChanged(): void {
    this.forgetChanged();
    this.#db.writeHeld();
    this.#db.run("INSERT INTO changed (id) SELECT id FROM tx ORDER BY day, id");
  }

  forgetChanged(): void {
    this.#marked.clear();
    this.#db.run("DELETE FROM changed");
  }

  /**
   * Removes and returns up to `limit` changed ids, in the order in which they were marked as
   * changed.
   */
  takeChanged(limit: number): TxId[] {
    this.#marks.write();
    const first = "FROM changed ORDER BY place LIMIT ?";
    const txIds = this.#db.column<TxId>(`SELECT id ${first}`, limit);
    this.#db.run(`DELETE FROM changed WHERE place IN (SELECT place ${first})`, limit);
    return txIds;
  }

  has(name: ChunkName): boolean {
    return this.#db.column("SELECT 1 FROM chunk WHERE name = ?", name).length > 0;
  }

  compressed(name: ChunkName): Uint8Array | null {
    return this.#db.column<Uint8Array>("SELECT value FROM chunk WHERE name = ?", name)[0] ?? null;
  }

  putCompressed(name: ChunkName, compressed: Uint8Array): void {
    this.#db.run("REPLACE INTO chunk VALUES (?, ?)", name, pack(compressed));
  }

  writeChunk(lifetime: Lifetime, height: number, bytes: Uint8Array): ChunkName {
    const name = namePrefix(lifetime, height) + sha256Hex(bytes);
    this.putCompressed(name, compress(bytes));
    return name;
  }

  /** Splits bytes of any length into chunks, and stores them. */
  write(lifetime: Lifetime, height: number, bytes: Uint8Array): ChunkName[] {
    const { chunkBytes } = SNAPSHOT_LIMITS;
    const names: ChunkName[] = [];
    for (let at = 0; at < bytes.length; at += chunkBytes)
      names.push(this.writeChunk(lifetime, height, bytes.subarray(at, at + chunkBytes)));
    return names;
  }

  /** The chunks' bytes, verified and joined. */
  read(names: readonly ChunkName[]): Buffer {
    const parts = names.map((name) => {
      const compressed = this.compressed(name);
      const bytes = compressed && openChunk(name, compressed);
      if (bytes !== null) return bytes;
      throw new Error(
        `chunk ${name} of state.db is damaged: move its folder aside, and the node rejoins`,
      );
    });
    return Buffer.concat(parts);
  }

  /** Reads a chunk that holds a manifest or a layer. */
  readJson<T>(name: ChunkName): T {
    return JSON.parse(this.read([name]).toString());
  }
}
