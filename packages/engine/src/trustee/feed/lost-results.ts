import { LIMITS, type TxId, type Value } from "@quorate/core";
import type { BlockRef, Chain, Hex, SpentKey } from "@quorate/ports";
import type { FeedEntry, FeedFile, FeedRewind } from "@quorate/ports/internal";
import { Job, type Running } from "@quorate/runtime";
import { recentBlock } from "../../shared/contract/recent-records.ts";
import type { Options, Uses } from "../../shared/uses.ts";
import type { FollowerStatus } from "../records/record-follower.ts";
import type { FeedWriter } from "./feed-writer.ts";

export interface LostDependencies extends Uses<"clock" | "logger" | "problems"> {
  readonly file: FeedFile;
  readonly writer: FeedWriter;
  readonly follower: FollowerStatus;
  readonly chain: Pick<Chain, "finalizedHead" | "recordsAt">;
}

/** A result that was final, and that the contract no longer holds. */
export interface LostResult {
  readonly key: Hex;
  /** Null if the node has not found the id. */
  readonly txId: TxId | null;
  readonly value: Value;
}

/** What the contract's state holds of some results. */
interface Comparison {
  /** The block whose state was read. */
  readonly block: bigint;
  readonly held: readonly SpentKey[];
  /** The contract holds no value under these keys, or another one. */
  readonly lost: readonly SpentKey[];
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
 * position. The missing ones stay listed in the feed, and are reported until they are back.
 *
 * The state is read at the final block or 16 blocks below the head, whichever is newer, because an
 * older state may be pruned.
 */
export class LostResults implements Running {
  /** How many results are lost. */
  count = 0;
  readonly #deps: LostDependencies;
  readonly #job: Job;
  #lost: readonly LostResult[] = [];
  #isLoaded = false;

  constructor(dependencies: LostDependencies) {
    this.#deps = dependencies;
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
    if (!this.#isComparing) return this.count > 0 ? PAUSE_MS.lost : null;
    return this.#deps.follower.final === null ? PAUSE_MS.unsure : PAUSE_MS.step;
  }

  async #work(options: Options): Promise<void> {
    const { writer, follower } = this.#deps;
    if (!this.#isLoaded) this.#load();
    const { final } = follower;
    const { rewind } = writer;
    if (final === null || rewind === null) return;
    if (this.#isComparing) await this.#compareMore(rewind, final, options);
    if (!this.#isComparing && this.count > 0) await this.#readAgain(final, options);
  }

  /** Begins with the unnamed records, because one that is named later gets a higher position. */
  async #compareMore(rewind: FeedRewind, final: BlockRef, options: Options): Promise<void> {
    const { file, logger } = this.#deps;
    const { afterBlock, position } = rewind;
    const next = position === null ? file.size() : Math.max(0, position - STEP_ENTRIES);
    const results =
      position === null
        ? file.unnamedAbove(afterBlock)
        : file.resultsAbove(afterBlock, next, position);
    const comparison = await this.#compare(results, final, options);
    const { lost } = comparison;
    const isStored = this.#store(rewind, { ...rewind, position: next }, comparison);
    if (isStored && lost.length > 0)
      logger.error("results that were final are no longer on the chain", {
        key: lost[0]?.key,
        results: lost.length,
      });
  }

  async #readAgain(final: BlockRef, options: Options): Promise<void> {
    const { writer, logger } = this.#deps;
    const { rewind } = writer;
    const comparison = await this.#compare(this.#lost, final, options);
    if (rewind === null || !this.#store(rewind, rewind, comparison)) return;
    const { held } = comparison;
    if (held.length > 0)
      logger.info("lost results are on the chain again", { results: held.length });
  }

  /** @returns false if the chain has gone back again during the comparison, which is then void */
  #store(before: FeedRewind, after: FeedRewind, comparison: Comparison): boolean {
    const { writer } = this.#deps;
    if (writer.rewind !== before) return false;
    const { block, held, lost } = comparison;
    const heldAt = held.length > 0 && block > after.heldAt ? block : after.heldAt;
    writer.setLost(lost, held, { ...after, heldAt });
    this.#load();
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

  async #compare(
    results: readonly SpentKey[],
    final: BlockRef,
    options: Options,
  ): Promise<Comparison> {
    const { chain } = this.#deps;
    const block = results.length === 0 ? final : await recentBlock(chain, final, options);
    const how = { ...options, agreed: true, checksChainId: true };
    const held: SpentKey[] = [];
    const lost: SpentKey[] = [];
    for (let at = 0; at < results.length; at += LIMITS.chainBatchMax) {
      const some = results.slice(at, at + LIMITS.chainBatchMax);
      const keys = some.map(({ key }) => key);
      const records = await chain.recordsAt(keys, block.number, how);
      for (const [i, result] of some.entries())
        if (records[i]?.value === result.value) held.push(result);
        else lost.push(result);
    }
    return { block: block.number, held, lost };
  }
}
