import type { FeedFile, FeedTrailStart, SpentKey } from "@quorate/core/ports";
import { Job, type Running } from "@quorate/core/runtime";
import type { Options, Uses } from "../../shared/uses.ts";
import type { FollowerStatus } from "../records/record-follower.ts";
import { type ContractState, compareResults } from "./compare-results.ts";
import type { FeedWriter } from "./feed-writer.ts";
import type { LostResults } from "./lost-results.ts";

export interface MissedDependencies extends Uses<"clock" | "problems"> {
  readonly file: FeedFile;
  readonly writer: FeedWriter;
  readonly follower: FollowerStatus;
  readonly lost: Pick<LostResults, "isCompared">;
  readonly chain: ContractState;
}

export const MISSED_JOB = "checking that the contract holds the outcome feed's newest results";
/** How many results are compared. A rollback removes the newest results first. */
const NEWEST_RESULTS = 2_000;
/** Maximum entries that are searched for those results. The others are aborts. */
const SEARCHED_MAX = 100_000;
/** The interval at which the job looks for a new trail, and that after it has found a loss, in ms. */
const EVERY_MS = { idle: 1_000, lost: 10_000 } as const;

/**
 * Finds a rollback that the follower's hashes can't show: they were moved aside, the endpoints no
 * longer serve their blocks, or release 0.6.0 stored none. The follower then starts a new trail, and
 * this job compares the newest results with the contract's state, which needs no old block. Only a
 * missing result makes the follower rewind.
 */
export class MissedRollbacks implements Running {
  readonly #deps: MissedDependencies;
  #start: FeedTrailStart | null = null;
  #hasFoundLoss = false;

  constructor(dependencies: MissedDependencies) {
    this.#deps = dependencies;
  }

  get isChecked(): boolean {
    return this.#start?.position === null && this.#start.hash === this.#deps.follower.trailStart;
  }

  run(options: Options): Promise<void> {
    const everyMs = (): number => (this.#hasFoundLoss ? EVERY_MS.lost : EVERY_MS.idle);
    const work = (call: Options): Promise<void> => this.#work(call);
    return new Job({ name: MISSED_JOB, everyMs, work, advisory: true }, this.#deps).run(options);
  }

  /** Call before records are stored, or many new results could hide the loss of earlier ones. */
  noteTrailStart(): void {
    const { file, follower } = this.#deps;
    const hash = follower.trailStart;
    this.#start ??= file.trailStart();
    if (hash === null || hash === this.#start?.hash) return;
    this.#store({ hash, position: this.#start?.position ?? file.size() });
  }

  async #work(options: Options): Promise<void> {
    const { file, writer, follower, chain, lost } = this.#deps;
    this.noteTrailStart();
    const { final } = follower;
    const start = this.#start;
    if (start === null || start.position === null || final === null || !lost.isCompared) return;
    // Endpoints that lag would lack the newest results.
    if (final.number < (writer.coverage?.throughBlock ?? 0n)) return;

    const results: SpentKey[] = [...file.listUnnamed(file.lastUnnamed() ?? 0, NEWEST_RESULTS)];
    // The trail may have started again since that position, so the present end is compared too.
    for (const end of new Set([start.position, file.size()]))
      results.push(...(await this.#resultsBefore(end, options)));
    const comparison = await compareResults(chain, results, final, options);
    this.#hasFoundLoss = comparison.lost.some(({ key }) => !file.isLost(key));
    if (this.#hasFoundLoss) await follower.onMissedRollback(start.hash);
    else if (this.#start === start) this.#store({ ...start, position: null });
  }

  /** The newest results up to a position. */
  async #resultsBefore(end: number, options: Options): Promise<SpentKey[]> {
    const { file, clock } = this.#deps;
    const oldest = Math.max(0, end - SEARCHED_MAX);
    const results: SpentKey[] = [];
    for (let at = end; at > oldest && results.length < NEWEST_RESULTS; at -= NEWEST_RESULTS) {
      results.push(...file.resultsAbove(0n, Math.max(oldest, at - NEWEST_RESULTS), at));
      // Votes run between two pages.
      await clock.sleep(0, options);
    }
    return results;
  }

  #store(start: FeedTrailStart): void {
    this.#deps.file.setTrailStart(start);
    this.#start = start;
  }
}
