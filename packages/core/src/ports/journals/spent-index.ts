import type { Coverage } from "../../chain/coverage.ts";
import type { Value } from "../../ids.ts";
import type { Hex } from "../chain.ts";
import type { SeenEtcd } from "../servers/continuity.ts";

/** A key that the contract holds, with its value. */
export interface SpentKey {
  readonly key: Hex;
  readonly value: Value;
}

/** The blocks whose `Recorded` events are all in the index. */
export interface SpentCoverage extends Coverage {
  /**
   * When `throughBlock` was last the chain's newest final block, in ms since the Unix epoch. 0
   * means that the index is behind.
   */
  readonly currentAtMs: number;
}

/**
 * A node's local copy of the contract's records. It lets the node refuse a used id that has been
 * deleted from etcd. Each write is atomic. A crash may lose the newest writes, which the node then
 * reads from the chain again.
 */
export interface SpentIndex {
  /** Call this before any other method. Idempotent. */
  open(): void;
  /** @throws if the file is damaged so that the answer, also a miss, could be wrong */
  get(key: Hex): Value | undefined;
  /** The blocks that the index covers. Null until a block has been read. */
  coverage(): SpentCoverage | null;
  /**
   * Stores keys, atomically with the new coverage. A key that is already stored
   * keeps its first value.
   */
  add(keys: readonly SpentKey[], coverage?: SpentCoverage): void;
  /**
   * Gives checksums to a few more of the keys that an older release has stored.
   * @returns whether more are left
   */
  addChecksums(): boolean;
  /**
   * Whether this node has ever seen that the cluster deletes confirmed results from etcd. This is
   * kept locally, because a restored etcd may no longer show it.
   */
  hasSeenRetirement(): boolean;
  noteRetirement(): void;
  /**
   * The id, from `TallyFeed.lineage`, of the etcd cluster on which this node last started. Null
   * before the first start.
   */
  lineage(): string | null;
  setLineage(lineage: string): void;
  /** What this node last saw of etcd, to detect a rollback. Null if nothing is stored. */
  seenEtcd(): SeenEtcd | null;
  setSeenEtcd(seen: SeenEtcd): void;
  close(): void;
}
