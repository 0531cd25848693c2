import type { AbortReason, TxId, Value } from "@quorate/core";
import type { Hex } from "../chain.ts";

/** A record that the contract holds at a final block. */
export interface FinalRecord {
  readonly key: Hex;
  readonly value: Value;
  /** Null if the node knows the record from the contract's state, and has not seen its event. */
  readonly block: bigint | null;
  readonly txHash: Hex | null;
  /** Whether the node had only one chain endpoint when it read the record. */
  readonly singleEndpoint: boolean;
}

/** A final result or a final abort. */
export interface FeedOutcome extends Omit<FinalRecord, "value"> {
  readonly kind: "result" | "abort";
  readonly txId: TxId | null;
  readonly value: Value | null;
  readonly reason: AbortReason | null;
  /** When it was listed, if the feed then had an outcome of the other kind for its key. */
  readonly forgedAtMs: number | null;
}

/** Identifies an entry of one feed. Position 0 is the place before the first entry. */
export interface FeedPlace {
  readonly position: number;
  /**
   * A random number. An entry that takes the same position in a rebuilt or restored file has a
   * different one.
   */
  readonly stamp: number;
}

export interface FeedEntry extends FeedOutcome, FeedPlace {}

/** The inclusive range of blocks whose records the file holds, listed or unnamed. */
export interface FeedCoverage {
  readonly fromBlock: bigint;
  readonly throughBlock: bigint;
  /** Whether the range includes the contract's deployment, so that no earlier block has a record. */
  readonly hasDeployment: boolean;
}

/** When the feed was last known to lack no result that the contract's state holds. */
export interface FeedComparison {
  /** In ms since the Unix epoch. */
  readonly atMs: number;
  /** The last block that the feed covered then. */
  readonly block: bigint;
}

/**
 * The file of a node's outcome feed. Besides the entries, it has the two halves of results that
 * can't be listed yet: ids whose record is not final, and *unnamed* records, whose id is unknown.
 * Any method may throw an error that names the file and the remedy.
 */
export interface FeedFile {
  /** Idempotent. Everything in the file is durable once it has resolved. */
  open(): Promise<void>;
  /** Runs the writes in one transaction. A crash may undo it as a whole, until the next `sync`. */
  transact(writes: () => void): void;
  /** Makes all earlier transactions durable, without blocking the event loop. */
  sync(): Promise<void>;
  close(): Promise<void>;

  /** The position of the last entry, which is also the number of entries. */
  size(): number;
  stampAt(position: number): number | undefined;
  /** The entries after one position and up to another. The cost does not depend on the size. */
  entries(after: number, through: number): readonly FeedEntry[];
  /** The entries that have this key: at most one of each kind. */
  entriesOf(key: Hex): readonly FeedEntry[];
  /** The entries whose `forgedAtMs` is later than this time, oldest first. */
  forgedSince(timeMs: number): readonly FeedEntry[];
  append(outcome: FeedOutcome): void;

  coverage(): FeedCoverage | null;
  setCoverage(coverage: FeedCoverage): void;
  compared(): FeedComparison | null;
  setCompared(comparison: FeedComparison): void;

  putId(key: Hex, txId: TxId): void;
  /** Removes the key's id, and returns it. */
  takeId(key: Hex): TxId | undefined;

  /** Stores a record under a number that is higher than any before. Ignores a known key. */
  putUnnamed(record: FinalRecord): void;
  getUnnamed(key: Hex): FinalRecord | undefined;
  deleteUnnamed(key: Hex): void;
  /** The unnamed records up to this number, oldest first. */
  listUnnamed(through: number, limit: number): readonly FinalRecord[];
  /** The number of the newest unnamed record, or null if there is none. */
  lastUnnamed(): number | null;
  countUnnamed(): number;
}
