import type { TxId, Value } from "@quorate/core";
import type {
  BlockRef,
  Chain,
  FeedEntry,
  FeedFile,
  FeedRewind,
  Hex,
  KnownBlock,
  SpentKey,
} from "@quorate/core/ports";

import { Job, type Running } from "@quorate/core/runtime";
import type { Options, Uses } from "../../shared/uses.ts";
import type { FollowerStatus } from "../records/record-follower.ts";
import { isRefusal } from "../records/trail.ts";
import { type Comparison, type ContractState, compareResults } from "./compare-results.ts";
import type { FeedWriter } from "./feed-writer.ts";

export interface LostDependencies extends Uses<"clock" | "logger" | "problems"> {
  readonly file: FeedFile;
  readonly writer: FeedWriter;
  readonly follower: FollowerStatus;
  readonly chain: ContractState & Pick<Chain, "blockAt">;
}

/** A result that was final, and that the contract no longer holds. */
export interface LostResult {
  readonly key: Hex;
  /** Null if the node has not found the id. */
  readonly txId: TxId | null;
  readonly value: Value;
}

export const LOST_JOB = "comparing the outcome feed with the contract";
/** The entries that one step searches. Few of them are recent enough to be read from the contract. */
const STEP_ENTRIES = 10_000;
/** The pause between two steps, and the interval at which lost results are read again, in ms. */
const PAUSE_MS = { step: 50, unsure: 1_000, lost: 10_000 } as const;
/** Maximum lost results in memory. The others follow as these return. */
const LISTED_MAX = 10_000;
const NAMED_MAX = 5;

/**
 * Finds the results that the feed holds and the chain has lost. After each rewind it asks the
 * contract's state for every result above the shared block, the newest first, and stores its
 * position. The missing ones stay listed in the feed, and are reported until they are final again.
 *
 * The state that it reads may not be final. So it watches that block until it is, and reads the
 * state again if an ordinary reorg removes the block.
 */
export class LostResults implements Running {
  /** How many results are lost. */
  count = 0;
  readonly #deps: LostDependencies;
  readonly #job: Job;
  #lost: readonly LostResult[] = [];
  #isLoaded = false;
  /** The last read of the lost results, if it found some in a block that is not final yet. */
  #returning: Comparison | null = null;
  /** When this process could first begin the present comparison, by the monotonic clock. */
  #dueAtMs: number;

  constructor(dependencies: LostDependencies) {
    this.#deps = dependencies;
    this.#dueAtMs = dependencies.clock.monotonicMs();
    const plan = {
      name: LOST_JOB,
      everyMs: (): number | null => this.#pauseMs(),
      work: (options: Options): Promise<void> => this.#work(options),
      advisory: true,
    };
    this.#job = new Job(plan, dependencies);
  }

  /** Whether all results have been compared with the contract since the last rewind. */
  get isCompared(): boolean {
    const { writer, follower } = this.#deps;
    const isApplied = (follower.rewinds.at(-1)?.atMs ?? 0) <= (writer.rewind?.atMs ?? 0);
    return this.#isLoaded && isApplied && !this.#isComparing;
  }

  /** How long this process has had for the comparison, in ms. */
  get comparingMs(): number {
    return this.#deps.clock.monotonicMs() - this.#dueAtMs;
  }

  /** Names the lost results. Null if there is none. */
  get problem(): string | null {
    if (this.count === 0) return null;
    const names = this.#lost.slice(0, NAMED_MAX).map(({ txId, key }) => txId ?? key);
    const more = this.count > names.length ? `, and ${this.count - names.length} more` : "";
    return `results that were final are no longer on the chain: ${names.join(", ")}${more}`;
  }

  list(): readonly LostResult[] {
    return this.#lost;
  }

  /** The id's value, if its result is among the listed ones. */
  get(txId: TxId): Value | undefined {
    return this.#lost.find((result) => result.txId === txId)?.value;
  }

  /**
   * Whether readers must wait at this entry, because its result is lost, or is still being compared.
   * It asks the file, so the answer is right directly after a start, and beyond the listed results.
   */
  withholds({ kind, key, block }: FeedEntry): boolean {
    const { file, writer } = this.#deps;
    if (kind !== "result" || writer.rewind === null) return false;
    const isAbove = block === null || block > writer.rewind.afterBlock;
    if (this.#isComparing && isAbove) return true;
    return (this.count > 0 || !this.#isLoaded) && file.isLost(key);
  }

  run(options: Options): Promise<void> {
    return this.#job.run(options);
  }

  /** Call when the feed's file has stored a rewind. */
  wake(): void {
    this.#job.wake();
  }

  get #isComparing(): boolean {
    const { rewind } = this.#deps.writer;
    return rewind !== null && rewind.position !== 0;
  }

  #pauseMs(): number | null {
    const awaitsFinality = (this.#deps.writer.rewind?.heldHash ?? null) !== null;
    if (!this.#isComparing) return this.count > 0 || awaitsFinality ? PAUSE_MS.lost : null;
    return this.#deps.follower.final === null ? PAUSE_MS.unsure : PAUSE_MS.step;
  }

  async #work(options: Options): Promise<void> {
    const { writer, follower } = this.#deps;
    if (!this.#isLoaded) this.#load();
    const { final } = follower;
    const { rewind } = writer;
    if (final === null || rewind === null) return;
    if (this.#isComparing) await this.#compareMore(rewind, final, options);
    else await this.#awaitFinality(rewind, final, options);
    if (writer.rewind !== null && !this.#isComparing && this.count > 0)
      await this.#readAgain(writer.rewind, final, options);
  }

  /** Begins with the unnamed records, because one that is named later gets a higher position. */
  async #compareMore(rewind: FeedRewind, final: BlockRef, options: Options): Promise<void> {
    const { file, chain, logger } = this.#deps;
    const { afterBlock, position, heldAt, heldHash } = rewind;
    const next = position === null ? file.size() : Math.max(0, position - STEP_ENTRIES);
    const results =
      position === null
        ? file.unnamedAbove(afterBlock)
        : file.resultsAbove(afterBlock, next, position);
    const { block, held, lost } = await compareResults(chain, results, final, options);
    // The new block stands for the earlier steps' block too, but only if it descends from that one.
    if (
      heldHash !== null &&
      !(await this.#isOnChain({ number: heldAt, hash: heldHash }, options))
    ) {
      this.#store(rewind, { ...rewind, position: null, heldHash: null });
      return;
    }
    const isNewer = held.length > 0 && (heldHash === null || block.number > heldAt);
    const newest = {
      heldAt: block.number,
      heldHash: block.number > final.number ? block.hash : null,
    };
    const after = { ...rewind, ...(isNewer && newest), position: next };
    if (this.#store(rewind, after, lost) && lost.length > 0)
      logger.error("results that were final are no longer on the chain", {
        key: lost[0]?.key,
        results: lost.length,
      });
  }

  /** Repeats the comparison if the block that held its results has left the chain. */
  async #awaitFinality(rewind: FeedRewind, final: BlockRef, options: Options): Promise<void> {
    const { heldAt, heldHash } = rewind;
    if (heldHash === null) return;
    if (!(await this.#isOnChain({ number: heldAt, hash: heldHash }, options))) {
      this.#store(rewind, { ...rewind, position: null, heldHash: null });
      this.#dueAtMs = this.#deps.clock.monotonicMs();
    } else if (heldAt <= final.number) this.#store(rewind, { ...rewind, heldHash: null });
  }

  /** Removes the lost results that a final block holds again. */
  async #readAgain(rewind: FeedRewind, final: BlockRef, options: Options): Promise<void> {
    const { chain, logger } = this.#deps;
    const returning = this.#returning ?? (await compareResults(chain, this.#lost, final, options));
    const { block, held } = returning;
    this.#returning = null;
    if (held.length === 0 || !(await this.#isOnChain(block, options))) return;
    if (block.number > final.number) {
      this.#returning = returning;
      return;
    }
    const isNewer = rewind.heldHash === null && block.number > rewind.heldAt;
    const after = isNewer ? { ...rewind, heldAt: block.number } : rewind;
    if (this.#store(rewind, after, [], held))
      logger.info("lost results are on the chain again", { results: held.length });
  }

  /** A block that the endpoints refuse counts as gone, so that a newer one is read in its place. */
  async #isOnChain({ number, hash }: KnownBlock, options: Options): Promise<boolean> {
    const found = await this.#deps.chain
      .blockAt(number, { ...options, agreed: true })
      .catch((error: unknown) => {
        if (isRefusal(error)) return null;
        throw error;
      });
    return found?.hash === hash;
  }

  /** @returns false if the chain has gone back again during the comparison, which is then void */
  #store(
    before: FeedRewind,
    after: FeedRewind,
    lost: readonly SpentKey[] = [],
    returned: readonly SpentKey[] = [],
  ): boolean {
    const { writer } = this.#deps;
    if (writer.rewind !== before) return false;
    writer.setLost(lost, returned, after);
    if (lost.length > 0 || returned.length > 0) this.#load();
    return true;
  }

  #load(): void {
    const { file } = this.#deps;
    this.#lost = file.listLost(LISTED_MAX).map(({ key, value }) => ({
      key,
      value,
      txId: file.entriesOf(key)[0]?.txId ?? null,
    }));
    this.count = file.countLost();
    this.#isLoaded = true;
  }
}
