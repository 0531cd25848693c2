import { DEFAULT_RETENTION, type Value } from "@quorate/core";
import { BlockSpan } from "@quorate/core/internal";
import {
  type Chain,
  type Hex,
  type RecordedKeys,
  type SpentCoverage,
  type SpentIndex,
} from "@quorate/ports";
import {
  mayBeDeployedAt,
  min,
  type RecordedSpan,
  readRecorded,
} from "../../shared/contract/read-recorded.ts";
import type { Options, Uses } from "../../shared/uses.ts";
import { forgetOldest } from "../../shared/util/lru.ts";

export interface IndexerDependencies extends Uses<"clock"> {
  readonly chain: Pick<Chain, "recordedIn" | "charterInForce">;
  readonly index: SpentIndex;
  /**
   * Called with newer records before they enter the index, so that after a crash they are reported
   * again. Must not throw.
   */
  readonly onRecorded?: ((span: RecordedSpan) => void) | undefined;
}

/**
 * For this many ms after reaching the final head, the index answers without a read of the contract.
 */
const FRESH_MS = 15_000;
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
/** A read that returns at least this many keys does not count towards `PACE.burstReads`. */
const KEYS_OF_A_BUSY_READ = 100;
/**
 * Limits the rate of reads while the index catches up, because voting shares the endpoints' request
 * quota. The first `burstReads` reads are fast, and are enough for most indexes. After that there
 * is one step a second, or about four requests to each endpoint.
 */
const PACE = { burstReads: 1_000, burstMs: 50, steadyMs: 1_000 } as const;

type Direction = "newer" | "older";

/**
 * Fills the local index of recorded ids from final `Recorded` events on which the endpoints agree.
 *
 * A new index starts at the final head and grows in both directions. It is complete only once it
 * has found the contract's deployment, so pruned logs are never mistaken for an empty history.
 */
export class SpentIndexer {
  readonly #deps: IndexerDependencies;
  /**
   * One range size per direction, because an endpoint that refuses old blocks may still serve new
   * ones.
   */
  readonly #spans: Record<Direction, BlockSpan> = {
    newer: new BlockSpan(),
    older: new BlockSpan(),
  };
  /** The values of the most recently finalized events, oldest first. */
  readonly #recent = new Map<Hex, Value>();
  #lastStep: Promise<unknown> = Promise.resolve();
  #steps = 0;
  /** The number of reads that returned few keys since the index was last current. */
  #sparseReads = 0;
  #hasSearchedAgain = false;
  /** When the index last reached the final head, by the monotonic clock. */
  #currentAtMs = Number.NEGATIVE_INFINITY;

  constructor(dependencies: IndexerDependencies) {
    this.#deps = dependencies;
  }

  /** Whether the index held every final record within the last `FRESH_MS`. */
  get isFresh(): boolean {
    return this.ageMs < FRESH_MS;
  }

  /** The time since the index last held every final record, in ms. */
  get ageMs(): number {
    return this.#deps.clock.monotonicMs() - this.#currentAtMs;
  }

  /** Whether the index is complete, not too old, and reaches this block. */
  covers(block: bigint): boolean {
    const { index, clock } = this.#deps;
    const coverage = index.coverage();
    if (coverage?.fromBlock !== 0n || coverage.throughBlock < block) return false;
    return clock.nowMs() - coverage.currentAtMs < AGE_MS_MAX;
  }

  /**
   * Marks the index as stale until it has caught up with the newest final block. This state
   * survives a restart.
   */
  expire(): void {
    const { index } = this.#deps;
    const coverage = index.coverage();
    this.#currentAtMs = Number.NEGATIVE_INFINITY;
    if (coverage !== null && coverage.currentAtMs > 0)
      index.add([], { ...coverage, currentAtMs: 0 });
  }

  /** The pause before the next step while more is to be read, in ms. */
  get catchUpPauseMs(): number {
    return this.#sparseReads < PACE.burstReads ? PACE.burstMs : PACE.steadyMs;
  }

  /** Whether a step is in progress, so that another would have to wait. */
  get isStepping(): boolean {
    return this.#steps > 0;
  }

  /** Returns a recent event's value, and forgets the event. */
  takeRecent(key: Hex): Value | undefined {
    const value = this.#recent.get(key);
    this.#recent.delete(key);
    return value;
  }

  /**
   * Reads at most one range of blocks in each direction. Calls are serialized.
   * @param final the final head, just read; null if the chain has none yet
   * @returns whether more remains to be read
   */
  step(final: bigint | null, options: Options): Promise<boolean> {
    this.#steps++;
    const next = this.#lastStep.then(() => this.#step(final, options)).finally(() => this.#steps--);
    this.#lastStep = next.catch(() => {});
    return next;
  }

  async #step(final: bigint | null, options: Options): Promise<boolean> {
    const { index, clock } = this.#deps;
    const startMs = clock.monotonicMs();
    if (final === null) {
      if (index.coverage() === null) this.#currentAtMs = startMs;
      return false;
    }
    let coverage = index.coverage() ?? (await this.#begin(final, options));
    // The endpoints are behind the index, or once reported a wrong head. Either way the index can't
    // be called current.
    if (final < coverage.throughBlock) return false;
    coverage = await this.#readNewer(coverage, final, options);
    if (coverage.fromBlock > 0n) coverage = await this.#readOlder(coverage, options);
    if (coverage.fromBlock > 0n || coverage.throughBlock < final) return true;
    this.#currentAtMs = startMs;
    this.#sparseReads = 0;
    return false;
  }

  /**
   * Returns the initial block range of a new index. If the contract was deployed after the final
   * block, there are no older events to search for.
   */
  async #begin(final: bigint, options: Options): Promise<SpentCoverage> {
    const isDeployed = await mayBeDeployedAt(this.#deps.chain, final, options);
    return { fromBlock: isDeployed ? final + 1n : 0n, throughBlock: final, currentAtMs: 0 };
  }

  async #readNewer(before: SpentCoverage, final: bigint, options: Options): Promise<SpentCoverage> {
    const { index, clock, onRecorded } = this.#deps;
    const nowMs = Math.floor(clock.nowMs());
    const fromBlock = before.throughBlock + 1n;
    if (before.throughBlock === final) {
      onRecorded?.({ fromBlock, throughBlock: final, final, keys: [] });
      if (Math.abs(nowMs - before.currentAtMs) < SAVE_MS) return before;
      const renewed = { ...before, currentAtMs: nowMs };
      index.add([], renewed);
      return renewed;
    }
    const throughBlock = min(final, before.throughBlock + BigInt(this.#spans.newer.blocks));
    const read = await this.#read("newer", fromBlock, throughBlock, options);
    if (read === null) return before;
    const { keys, hasDeployment } = read;
    onRecorded?.({ fromBlock, throughBlock, final, keys, hasDeployment });
    const coverage = {
      fromBlock: hasDeployment ? 0n : before.fromBlock,
      throughBlock,
      currentAtMs: throughBlock === final ? nowMs : before.currentAtMs,
    };
    index.add(keys, coverage);
    for (const { key, value } of keys) this.#recent.set(key, value);
    forgetOldest(this.#recent);
    return coverage;
  }

  async #readOlder(before: SpentCoverage, options: Options): Promise<SpentCoverage> {
    const fromBlock = before.fromBlock - min(before.fromBlock, BigInt(this.#spans.older.blocks));
    const read = await this.#read("older", fromBlock, before.fromBlock - 1n, options);
    if (read === null) return before;
    const { keys, hasDeployment } = read;
    if (fromBlock === 0n && !hasDeployment) return this.#searchAgain(before);
    const coverage = { ...before, fromBlock: hasDeployment ? 0n : fromBlock };
    this.#deps.index.add(keys, coverage);
    return coverage;
  }

  /**
   * Restarts the search after it reached block 0 without finding the deployment, since other events
   * may be missing too. It restarts once per process run, in case the endpoints have recovered or
   * been replaced.
   */
  #searchAgain(before: SpentCoverage): SpentCoverage {
    if (this.#hasSearchedAgain)
      throw new Error(
        "the chain endpoints do not show the contract's deployment. If it is final, they have dropped old logs: see docs/operate/recovery.md#rebuild-the-index-of-spent-keys",
      );
    const coverage = { ...before, fromBlock: before.throughBlock + 1n };
    this.#deps.index.add([], coverage);
    this.#hasSearchedAgain = true;
    return coverage;
  }

  /** @returns null if the answer may be truncated */
  async #read(
    direction: Direction,
    fromBlock: bigint,
    toBlock: bigint,
    options: Options,
  ): Promise<RecordedKeys | null> {
    const request = {
      fromBlock,
      toBlock,
      span: this.#spans[direction],
      isCatchingUp: !this.isFresh,
    };
    const read = await readRecorded(this.#deps.chain, request, options);
    if (read !== null && read.keys.length < KEYS_OF_A_BUSY_READ) this.#sparseReads += 1;
    return read;
  }
}
