import type { Value } from "@quorate/core";
import type { Hex } from "../chain.ts";

/** A final record of the contract for which the node has found no decision. */
export interface SuspectRecord {
  readonly key: Hex;
  readonly value: Value;
  readonly block: bigint;
  /** Null if the chain's adapter does not name it. */
  readonly txHash: Hex | null;
}

/** A suspect begins as `unjudged`. It is removed when explained, and only an operator acknowledges it. */
export type SuspectState = "unjudged" | "unexplained" | "acknowledged";

/** How far a node has reviewed the contract's records. */
export interface ReviewProgress {
  /** The node does not vouch for records up to this block. */
  readonly floor: bigint;
  /** The last block whose records it has read; null before the first. */
  readonly throughBlock: bigint | null;
  /** Of the etcd in which it last looked for decisions. */
  readonly lineage: string | null;
  /** The newest epoch in which decisions were lost; 0 if none were. */
  readonly lossEpoch: number;
  /** The newest such epoch whose certificates have lapsed, and lie below the floor. */
  readonly lapsedEpoch: number;
}

/** Keeps a node's review over a restart. Each write is atomic, and one that concerns a suspect is synced. */
export interface ReviewFile {
  /** Before any other call. Idempotent. */
  open(): void;
  progress(): ReviewProgress;
  /** Stores progress together with the suspects that it has found. A known key keeps its state. */
  save(progress: ReviewProgress, suspects?: readonly SuspectRecord[]): void;
  /** Oldest first. */
  list(state: SuspectState, limit: number): readonly SuspectRecord[];
  summary(state: SuspectState): { readonly count: number; readonly lastBlock: bigint };
  isUnjudged(key: Hex): boolean;
  /** Removes the unjudged suspects that have these keys and values. */
  explain(decided: readonly { readonly key: Hex; readonly value: Value }[]): void;
  /** Removes the unjudged suspects up to a block. @returns how many */
  excuse(throughBlock: bigint): number;
  /** Changes the state of the suspects up to a block. @returns how many */
  move(from: SuspectState, to: SuspectState, throughBlock: bigint): number;
  close(): void;
}
