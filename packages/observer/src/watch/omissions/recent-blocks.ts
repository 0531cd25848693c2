import type { Clock } from "@quorate/ports";
import { WATCH_LIMITS } from "../../limits.ts";
import type { ChainFollower } from "../chain-follower.ts";
import type { Duty } from "../watch-state.ts";

/** Where the cursor stood at some time of the monotonic clock. */
interface Head {
  readonly block: number;
  readonly atMs: number;
}

interface Progress {
  /** The first block that is audited at the pace of the chain. */
  auditFrom: number;
  /** The head that the audit has to reach next. */
  auditGoal: Head;
  /** The blocks that wait for their third listing. */
  listFrom: number;
  listGoal: Head;
}

/**
 * Finds the guard's events that a lagging log index has hidden. The watch lists blocks as soon as they
 * appear, when no endpoint may have indexed them. So it audits recent blocks at the pace of their chain,
 * and lists them a third time much later, because the audit believes one endpoint's bloom.
 */
export class RecentBlocks {
  readonly #follower: ChainFollower;
  readonly #clock: Clock;
  /** Null until the follower has reached the head. */
  #progress: Progress | null = null;

  constructor(follower: ChainFollower, clock: Clock) {
    this.#follower = follower;
    this.#clock = clock;
  }

  duty(): Duty {
    return {
      reason: "behind",
      detail:
        "recent blocks of the guard's chain are not audited, so a lagging log index could hide a hold. Add faster endpoints to watch.rpcUrls, or raise their rate limits",
      lateMs: this.#clock.monotonicMs() - (this.#progress?.auditGoal.atMs ?? Infinity),
      // It still sees each event that any endpoint lists.
      blindAfterMs: Infinity,
    };
  }

  /** @param delayMs the guard's delay, once it is known @returns the pause before the next step, in ms */
  async audit(delayMs: number | undefined, signal: AbortSignal): Promise<number> {
    const follower = this.#follower;
    if (!follower.hasCaughtUp) return await follower.audit(signal);
    const { atStart, max } = WATCH_LIMITS.recentBlocks;
    const head = this.#head();
    const progress = (this.#progress ??= {
      auditFrom: head.block - atStart,
      auditGoal: head,
      // This includes the blocks whose third listing a restart has interrupted.
      listFrom: head.block - max,
      listGoal: head,
    });
    if (delayMs !== undefined) this.#relistIfDue(progress, delayMs);
    progress.auditFrom = Math.max(progress.auditFrom, head.block - max);
    const pauseMs = await follower.audit(signal, progress.auditFrom);
    const { auditFrom, auditGoal } = progress;
    // A backlog that is no longer recent was given up, which does not show that the audit keeps up.
    const goal = auditGoal.block < auditFrom ? head.block : auditGoal.block;
    if (follower.untriedBlocks(auditFrom, goal) === 0) progress.auditGoal = this.#head();
    return pauseMs;
  }

  /** A block waits between one and two periods, so it is listed again by half of the delay. */
  #relistIfDue(progress: Progress, delayMs: number): void {
    const { recheckMs, thirdListingMsMax } = WATCH_LIMITS;
    const periodMs = Math.min(Math.max(recheckMs, delayMs / 4), thirdListingMsMax);
    const isDue = this.#clock.monotonicMs() >= progress.listGoal.atMs + periodMs;
    if (!isDue || this.#follower.isRelisting("third listing")) return;
    this.#follower.relist("third listing", progress.listFrom, progress.listGoal.block);
    progress.listFrom = progress.listGoal.block + 1;
    progress.listGoal = this.#head();
  }

  #head(): Head {
    return { block: this.#follower.cursor.block, atMs: this.#clock.monotonicMs() };
  }
}
