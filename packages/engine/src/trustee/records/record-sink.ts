import type { BlockRange, Coverage, Rewind } from "@quorate/core";
import type { RecordedKeys } from "@quorate/core/ports";

/** The contract's final records in a range of blocks. The range is empty if the chain has not grown. */
export interface RecordedSpan extends BlockRange, RecordedKeys {
  /** The chain's final block. */
  readonly final: bigint;
  /**
   * When the node asked for that final block, by the monotonic clock. Null if newer records remain
   * to be read, and for a range that fills a hole.
   */
  readonly headAtMs: number | null;
}

/** A part that keeps the contract's records in a file: the spent index, the review or the feed. */
export interface RecordSink {
  /** The blocks that the part needs no more. Null if it has none yet. */
  readonly coverage: Coverage | null;
  /** False while the part can't store records. Its holes then wait. */
  readonly hasRoom: boolean;
  /** Gets every range that the node reads, also one that it already has, or that skips blocks. */
  onRecorded(span: RecordedSpan): void;
  /** Takes back the coverage of blocks that the chain has replaced. Every record stays. */
  onRewind(rewind: Rewind): void;
}
