import {
  type Coverage,
  cover,
  DEFAULT_RETENTION,
  type Rewind,
  rewound,
  type Value,
} from "@quorate/core";
import type { Hex, SpentIndex } from "@quorate/core/ports";
import {
  CURRENT_MS,
  forgetOldest,
  type RecordedSpan,
  type RecordSink,
  type Uses,
} from "@quorate/engine";

export interface SpentRecordsDependencies extends Uses<"clock"> {
  readonly index: SpentIndex;
}

/**
 * Maximum age at which the index is still trusted while the chain is unreachable. It equals the
 * default time that results stay in etcd, so any result missing from the index is still in etcd.
 * Results may be removed sooner, so `SpentKeys` also checks etcd's marker of removed results.
 */
const AGE_MS_MAX = DEFAULT_RETENTION.recordsMs;
/**
 * How often the time of the last successful read is saved while the chain has no new blocks, in ms.
 */
const SAVE_MS = 60_000;

/**
 * Writes the records that the follower reads into the local index of recorded ids, and tells how
 * far the index can be trusted. An index with a hole never proves that an id is unused.
 */
export class SpentRecords implements RecordSink {
  readonly hasRoom = true;
  readonly #deps: SpentRecordsDependencies;
  /** The values of the most recently finalized events, oldest first. */
  readonly #recent = new Map<Hex, Value>();
  /** When the index last reached the final block, by the monotonic clock. */
  #headAtMs = Number.NEGATIVE_INFINITY;

  constructor(dependencies: SpentRecordsDependencies) {
    this.#deps = dependencies;
  }

  get coverage(): Coverage | null {
    return this.#deps.index.coverage();
  }

  /** The time since the index last reached the final block, in ms. Infinite while it is stale. */
  get ageMs(): number {
    return this.#deps.clock.monotonicMs() - this.#headAtMs;
  }

  /** Whether the index held every final record within the last `CURRENT_MS`. */
  get isFresh(): boolean {
    return this.ageMs < CURRENT_MS && (this.coverage?.holes.length ?? 0) === 0;
  }

  /** Whether the index is complete, not too old, and reaches this block. */
  covers(block: bigint): boolean {
    const { index, clock } = this.#deps;
    const coverage = index.coverage();
    if (coverage?.holes.length !== 0 || coverage.throughBlock < block) return false;
    return clock.nowMs() - coverage.currentAtMs < AGE_MS_MAX;
  }

  /**
   * Marks the index as stale until it has caught up with the newest final block. This state
   * survives a restart.
   */
  expire(): void {
    const { index } = this.#deps;
    const coverage = index.coverage();
    this.#headAtMs = Number.NEGATIVE_INFINITY;
    if (coverage !== null && coverage.currentAtMs > 0)
      index.add([], { ...coverage, currentAtMs: 0 });
  }

  /** Returns a recent event's value, and forgets the event. */
  takeRecent(key: Hex): Value | undefined {
    const value = this.#recent.get(key);
    this.#recent.delete(key);
    return value;
  }

  /** Call when the chain is too short to have a final block, and so has no final record. */
  onNoFinalBlock(): void {
    if (this.coverage === null) this.#headAtMs = this.#deps.clock.monotonicMs();
  }

  onRecorded(span: RecordedSpan): void {
    const { index, clock } = this.#deps;
    const before = index.coverage();
    const savedAtMs = before?.currentAtMs ?? 0;
    const currentAtMs = span.headAtMs === null ? savedAtMs : Math.floor(clock.nowMs());
    const isNewer = span.throughBlock > (before?.throughBlock ?? -1n);
    const hasNews = isNewer || span.fromBlock <= span.throughBlock;
    if (hasNews || Math.abs(currentAtMs - savedAtMs) >= SAVE_MS)
      index.add(span.keys, { ...cover(before, span), currentAtMs });
    this.#headAtMs = span.headAtMs ?? this.#headAtMs;
    if (!isNewer) return;
    for (const { key, value } of span.keys) this.#recent.set(key, value);
    forgetOldest(this.#recent);
  }

  onRewind(rewind: Rewind): void {
    const { index } = this.#deps;
    const before = index.coverage();
    this.#headAtMs = Number.NEGATIVE_INFINITY;
    this.#recent.clear();
    if (before !== null) index.add([], { ...rewound(before, rewind), currentAtMs: 0 });
  }
}
