import { backoffMs } from "@quorate/core";
import { isDoubt } from "../../../deposits/errors.ts";
import { WATCH_LIMITS } from "../../limits.ts";
import type { ChainFollower } from "../chain-follower.ts";
import type { WatchConnections, WatchedSettings } from "../compose-watch.ts";
import { problemOf } from "../duties.ts";
import type { Duty } from "../watch-state.ts";

export interface CountDependencies extends WatchConnections {
  /** The scanner of the guard's chain. */
  readonly follower: ChainFollower;
  /** Whether the guard requires approvals. False while that is unknown. */
  readonly isApprovalGuard: () => boolean;
}

/** The guard's count of payments and holds at a block. */
interface Sample {
  readonly block: number;
  readonly count: number;
}

/**
 * A mismatch between the guard's count and the watch's that has lasted for two comparisons. Its
 * times use the monotonic clock.
 */
interface Difference {
  readonly sinceMs: number;
  detail: string;
  rereadings: number;
  rereadAtMs: number;
}

/**
 * Compares an approval guard's `paidAndHeldCount` with the number of events that the watch has
 * found. That reveals an event that all log listings and bloom filters have omitted. The count is
 * read at the cursor's block, whose state every node still has. After a mismatch, the blocks since
 * the last matching sample are read again until a sample matches.
 */
export class CountCheck {
  readonly #settings: WatchedSettings["watch"];
  readonly #deps: CountDependencies;
  /** Since when requests for the count have gone unanswered, by the monotonic clock. */
  #askingSinceMs: number | null = null;
  #rewinds = 0;
  /** The last block at which the counts matched, so no event up to it is missing. */
  #matchedBlock: number;
  /**
   * The earliest sample with the same discrepancy as the newest sample. Null if the newest sample
   * matched.
   */
  #unmatched: Sample | null = null;
  #difference: Difference | null = null;

  constructor(settings: WatchedSettings["watch"], dependencies: CountDependencies) {
    this.#settings = settings;
    this.#deps = dependencies;
    this.#matchedBlock = settings.startBlock - 1;
  }

  duties(): readonly Duty[] {
    const nowMs = this.#deps.clock.monotonicMs();
    const problem = problemOf(this.#deps.problems, "event count") ?? "the read takes too long";
    return [
      {
        reason: "behind",
        detail: this.#difference?.detail ?? "",
        lateMs: nowMs - (this.#difference?.sinceMs ?? Infinity),
        isLapsed: this.#difference !== null,
        blindAfterMs: WATCH_LIMITS.behindMsMax,
      },
      {
        reason: "behind",
        detail: `the guard's count of payments and holds can't be read: ${problem}`,
        lateMs: nowMs - (this.#askingSinceMs ?? Infinity),
        blindAfterMs: Infinity,
      },
    ];
  }

  /** Forgets what was read of the blocks after this one, which were reorged. */
  rewind(block: number): void {
    this.#rewinds++;
    this.#matchedBlock = Math.min(this.#matchedBlock, block);
    if (this.#unmatched !== null && this.#unmatched.block > block) this.#unmatched = null;
  }

  /** @returns the pause before the next comparison, in ms */
  async compare(signal: AbortSignal): Promise<number> {
    const { guard, follower, problems, clock, isApprovalGuard } = this.#deps;
    if (!isApprovalGuard() || !follower.hasCaughtUp) return this.#settings.pollMs;
    const rewinds = this.#rewinds;
    const { block } = follower.cursor;
    this.#askingSinceMs ??= clock.monotonicMs();
    try {
      const count = await guard.readAgreed(
        block,
        (reader) => reader.paidAndHeldCount(block),
        signal,
      );
      this.#askingSinceMs = null;
      if (rewinds === this.#rewinds) this.#judge({ block, count });
      problems.set("event count", this.#difference?.detail ?? null);
    } catch (error) {
      if (!isDoubt(error)) throw error;
      problems.set("event count", error.message);
    }
    return WATCH_LIMITS.idleLookMs;
  }

  /**
   * Compares the guard's event count with the watch's. A new mismatch may only mean that receipts
   * are still being read, so it is reported only if it remains at the next comparison.
   */
  #judge(sample: Sample): void {
    const earlier = this.#unmatched;
    const missing = this.#missingAt(sample);
    if (missing === 0) return this.#noteMatch(sample);
    if (earlier === null) {
      this.#unmatched = sample;
      return;
    }
    const missingEarlier = this.#missingAt(earlier);
    if (missingEarlier === 0) this.#noteMatch(earlier);
    else this.#noteDifference(earlier);
    if (missing !== missingEarlier) this.#unmatched = sample;
  }

  /**
   * How many events the watch is missing at a sample's block. Negative if it has found more than
   * the guard counts.
   */
  #missingAt({ block, count }: Sample): number {
    return count - this.#deps.follower.hashesUpTo(block);
  }

  #noteMatch({ block }: Sample): void {
    this.#matchedBlock = block;
    this.#unmatched = null;
    this.#difference = null;
    this.#deps.follower.endRelisting("rereading");
  }

  #noteDifference({ block, count }: Sample): void {
    const { follower, clock } = this.#deps;
    const { idleLookMs, retryMsMax } = WATCH_LIMITS;
    const nowMs = clock.monotonicMs();
    // If the counts matched at this block before, that match was false, so read again from the
    // start block.
    const from = this.#matchedBlock < block ? this.#matchedBlock + 1 : this.#settings.startBlock;
    const detail = `the guard counts ${count} payments and holds up to block ${block}, but the watch has found ${follower.hashesUpTo(block)}, and reads again from block ${from}. If this continues, check watch.startBlock, and add an endpoint with complete logs to watch.rpcUrls`;
    const difference = (this.#difference ??= {
      sinceMs: nowMs,
      detail,
      rereadings: 0,
      rereadAtMs: nowMs,
    });
    difference.detail = detail;
    const isDue = nowMs >= difference.rereadAtMs && !follower.isRelisting("rereading");
    if (!isDue || from > block) return;
    follower.reread(from, block);
    difference.rereadAtMs = nowMs + backoffMs(difference.rereadings++, idleLookMs, retryMsMax);
  }
}
