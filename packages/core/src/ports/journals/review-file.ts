import type { BlockRange } from "../../chain/coverage.ts";
import type { Value } from "../../ids.ts";
import type { Hex } from "../chain.ts";
import type { CursorFile } from "./cursor-file.ts";

/**
 * A possibly forged record: it is final in the contract, but the node has found no matching
 * decision by the trustees.
 */
export interface SuspectRecord {
  readonly key: Hex;
  readonly value: Value;
  readonly block: bigint;
  /** The chain transaction that made the record. Null if the chain adapter does not report it. */
  readonly txHash: Hex | null;
}

/**
 * The review state of a possibly forged record, which starts as `unjudged`. An `unjudged` record is
 * removed once a matching decision is found. Only an operator sets `acknowledged`.
 */
export type SuspectState = "unjudged" | "unexplained" | "acknowledged";

/** How far a node has got in checking the contract's records for forgeries. */
export interface ReviewProgress {
  /** Records at or below this block are not checked for forgery. */
  readonly floor: bigint;
  /** The last block whose records the node has read, or null if it has read none. */
  readonly throughBlock: bigint | null;
  /**
   * The id, from `TallyFeed.lineage`, of the etcd cluster in which the node last searched for
   * decisions.
   */
  readonly lineage: string | null;
  /**
   * The newest charter epoch in which stored decisions may have been lost, so that genuine records
   * may have no matching decision. 0 if there is no such epoch.
   */
  readonly lossEpoch: number;
  /**
   * The newest `lossEpoch` whose charter has expired in the contract. All records signed under that
   * charter are at or below block `floor`.
   */
  readonly lapsedEpoch: number;
}

/**
 * Persists a node's progress in checking the contract's records for forgeries. Each write is
 * atomic, and writes that concern a suspect record are synced to disk. Every node has this file, so
 * it also holds the cursor of the follower.
 */
export interface ReviewFile extends CursorFile {
  /** Call this before any other method. Idempotent. */
  open(): void;
  progress(): ReviewProgress;
  /** The ranges between `floor` and `throughBlock` whose records the node has not read. */
  holes(): readonly BlockRange[];
  /**
   * Stores the progress together with newly found suspects. A suspect whose key is already stored
   * keeps its state.
   * @param holes if omitted, they stay as they are
   */
  save(
    progress: ReviewProgress,
    suspects?: readonly SuspectRecord[],
    holes?: readonly BlockRange[],
  ): void;
  /** Lists the suspect records in this state, oldest first. */
  list(state: SuspectState, limit: number): readonly SuspectRecord[];
  summary(state: SuspectState): { readonly count: number; readonly lastBlock: bigint };
  isUnjudged(key: Hex): boolean;
  /**
   * Clears records of suspicion: removes the `unjudged` suspects whose key and value match one of
   * these decisions.
   */
  explain(decided: readonly { readonly key: Hex; readonly value: Value }[]): void;
  /**
   * Removes the suspect records that are still `unjudged`, up to a block.
   * @returns the number removed
   */
  excuse(throughBlock: bigint): number;
  /**
   * Changes the state of the suspect records up to a block.
   * @returns the number changed
   */
  move(from: SuspectState, to: SuspectState, throughBlock: bigint): number;
  close(): void;
}
