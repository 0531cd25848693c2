import type { FeedFile } from "@quorate/core/ports";
import { errorOf, Job, type Running } from "@quorate/core/runtime";
import { PAGE } from "../../shared/tally/open-index.ts";
import type { Options, Uses } from "../../shared/uses.ts";
import type { FeedRecords } from "./feed-records.ts";
import type { FeedWriter } from "./feed-writer.ts";
import type { IdSource } from "./id-sources.ts";
import { paced } from "./paced.ts";

export interface SearchDependencies extends Uses<"clock" | "logger" | "problems"> {
  readonly file: FeedFile;
  readonly writer: FeedWriter;
  readonly records: Pick<FeedRecords, "isFilling">;
  /** The node's own journal and its tally. */
  readonly nearSources: readonly IdSource[];
  /** The ledger, the submitter and the questions. They also know retired ids, but take longer. */
  readonly farSources: readonly IdSource[];
  /** Whether the tally may lack results that the cluster has decided. */
  readonly isBehind: () => boolean;
}

export const SEARCH_JOB = "searching for the ids of records";
const BEHIND = "results wait for their ids, because this node is behind the log";
/** The pause before a search, in ms. A record that has overtaken its claim needs no search. */
const PAUSE_MS = 1_000;
/** The further pause after a search that has left records unnamed, in ms. */
const AGAIN_MS = 5_000;
/** How long records wait for a source that fails, in ms. */
const OUTAGE_MS = 600_000;
/**
 * How long one source may be read without naming a record, in ms. An untrusted source could
 * otherwise supply pages for ever.
 */
const FRUITLESS_MS = 3_600_000;
/** A search uses at most a quarter of the time. */
const REST_FACTOR = 3;

/**
 * Finds the ids of unnamed records: those decided before the feed existed, or while the node was
 * down. A key can't be turned back into its id, so each source is read until no record is left.
 *
 * A record is listed without its id only after two complete searches by an up-to-date node. One is
 * not enough, because a delayed heartbeat can make a node in BFT mode look up to date once.
 */
export class IdSearch implements Running {
  readonly #deps: SearchDependencies;
  readonly #job: Job;
  /** The newest unnamed record that one complete search has not found. */
  #searchedThrough = 0;
  /** When a source began to fail, by the monotonic clock. Naming a record resets it. */
  #failingSinceMs: number | null = null;
  #hasUnnamed = true;
  /** Why unnamed records wait, other than for a search in progress. */
  problem: string | null = null;

  constructor(dependencies: SearchDependencies) {
    this.#deps = dependencies;
    const plan = {
      name: SEARCH_JOB,
      everyMs: (): number | null => (this.#hasUnnamed ? AGAIN_MS : null),
      work: (options: Options): Promise<void> => this.#work(options),
      advisory: true,
    };
    this.#job = new Job(plan, dependencies);
  }

  /** Call when records were stored. */
  wake(): void {
    if (!this.#hasUnnamed) this.#job.wake();
  }

  run(options: Options): Promise<void> {
    return this.#job.run(options);
  }

  async #work(options: Options): Promise<void> {
    const { file, writer, clock } = this.#deps;
    const through = file.lastUnnamed();
    this.#hasUnnamed = through !== null;
    if (through !== null) {
      await clock.sleep(PAUSE_MS, options);
      await writer.name(writer.recentIds());
    }
    this.problem = through === null ? null : await this.#search(through, options);
    this.#hasUnnamed = file.lastUnnamed() !== null;
    if (!this.#hasUnnamed) this.#failingSinceMs = null;
  }

  /**
   * Searches for the records up to this number.
   * @returns why some of them must wait
   */
  async #search(through: number, options: Options): Promise<string | null> {
    const { nearSources, farSources, records, isBehind, clock } = this.#deps;
    if (!this.#lacksIds(through)) return null;
    // The node needs its time to catch up, and will then have seen most of these ids.
    if (isBehind()) return BEHIND;
    // While earlier records keep arriving, each search of the far sources would be followed by another.
    const isPartial = records.isFilling;
    const failures: string[] = [];
    for (const source of isPartial ? nearSources : [...nearSources, ...farSources]) {
      try {
        await this.#read(source, through, options);
      } catch (error) {
        options.signal.throwIfAborted();
        failures.push(`${source.name} can't be read (${errorOf(error).message})`);
      }
      if (!this.#lacksIds(through)) return null;
    }
    if (isBehind()) return BEHIND;
    if (isPartial) return null;
    const nowMs = clock.monotonicMs();
    this.#failingSinceMs = failures.length === 0 ? null : (this.#failingSinceMs ?? nowMs);
    if (this.#failingSinceMs !== null && nowMs - this.#failingSinceMs < OUTAGE_MS)
      return `results wait up to ten minutes for their ids, because ${failures.join(", and ")}`;
    await this.#listWithoutIds(this.#searchedThrough, failures, options);
    this.#searchedThrough = through;
    return null;
  }

  #lacksIds(through: number): boolean {
    return this.#deps.file.listUnnamed(through, 1).length > 0;
  }

  async #read(source: IdSource, through: number, options: Options): Promise<void> {
    const { writer, clock } = this.#deps;
    let namedAtMs = clock.monotonicMs();
    for await (const txIds of paced(source.pages(options), REST_FACTOR, clock, options)) {
      if ((await writer.name(txIds)) > 0) {
        namedAtMs = clock.monotonicMs();
        this.#failingSinceMs = null;
      }
      if (!this.#lacksIds(through)) return;
      if (clock.monotonicMs() - namedAtMs > FRUITLESS_MS)
        throw new Error("it has listed only other ids for an hour");
    }
  }

  async #listWithoutIds(
    through: number,
    failures: readonly string[],
    options: Options,
  ): Promise<void> {
    const { file, writer, logger } = this.#deps;
    while (this.#lacksIds(through)) {
      options.signal.throwIfAborted();
      const records = file.listUnnamed(through, PAGE);
      await writer.listWithoutIds(records);
      logger.warn("the outcome feed lists results without their ids, which no source has named", {
        key: records[0]?.key,
        results: records.length,
        failures: failures.join("; ") || null,
      });
    }
  }
}
