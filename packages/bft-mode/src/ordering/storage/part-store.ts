import {
  formatPart,
  type FramePart,
  LIMITS,
  parseJson,
  readPart,
  type SignedVote,
  votesOfPart,
} from "@quorate/core";
import { LRUCache } from "lru-cache";
import type { VotePlace } from "../replicated/state.ts";
import type { Database } from "./database.ts";

export const PART_SCHEMA =
  "CREATE TABLE part (height INTEGER, place INTEGER, value TEXT NOT NULL, PRIMARY KEY (height, place))";

/**
 * Capacity of the cache of decoded parts (groups of votes that share one proof), in votes.
 * Neighbouring ids are read together, and share their parts. So the cache must hold a full frame of
 * every trustee, or each id would decode and hash them all again.
 */
const OPENED_VOTES_MAX = LIMITS.trusteesMax * LIMITS.votesPerFrameMax;

/**
 * Stores the votes of recent blocks as frame parts, with one signature and one multiproof per
 * frame. Ids refer to them by position, which takes a tenth of the space of a separate proof per
 * vote.
 */
export class PartStore {
  readonly #db: Database;
  readonly #opened = new LRUCache<string, readonly SignedVote[]>({
    maxSize: OPENED_VOTES_MAX,
    sizeCalculation: (votes) => votes.length,
  });

  constructor(db: Database) {
    this.#db = db;
  }

  put(height: number, parts: readonly FramePart[]): void {
    for (const [place, part] of parts.entries()) this.#putText(height, place, formatPart(part));
  }

  #putText(height: number, place: number, text: string): void {
    this.#db.run("REPLACE INTO part VALUES (?, ?, ?)", height, place, text);
  }

  /** Returns the vote at a log position, with its individual proof. */
  vote([height, part, nth]: VotePlace): SignedVote {
    const vote = this.#open(height, part)[nth];
    if (vote === undefined) throw this.#db.damage(`a vote of block ${height} is missing`);
    return vote;
  }

  #open(height: number, place: number): readonly SignedVote[] {
    const key = `${height}/${place}`;
    const known = this.#opened.get(key);
    if (known !== undefined) return known;
    const sql = "SELECT value FROM part WHERE height = ? AND place = ?";
    const read = parseJson(this.#db.column<string>(sql, height, place)[0] ?? "", "", readPart);
    const votes = read.ok ? votesOfPart(read.value.part) : [];
    if (votes.length > 0) this.#opened.set(key, votes);
    return votes;
  }

  /**
   * Exports the votes from this height on for a snapshot, as one line `HEIGHT PLACE JSON` for each
   * part (a group of votes that share one proof).
   */
  linesFrom(height: number): string[] {
    const line = "height || ' ' || place || ' ' || value";
    const sql = `SELECT ${line} FROM part WHERE height >= ? ORDER BY height, place`;
    return this.#db.column(sql, height);
  }

  putLine(line: string): void {
    const [height, place] = line.split(" ", 2);
    this.#putText(Number(height), Number(place), line.slice(line.indexOf("{")));
  }

  dropBefore(height: number): void {
    this.#db.run("DELETE FROM part WHERE height < ?", height);
  }
}
