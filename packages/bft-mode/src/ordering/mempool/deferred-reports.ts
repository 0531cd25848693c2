import type { TxId } from "@quorate/core";
import type { Clock } from "@quorate/core/ports";
import type { LocalLog } from "../peers/local-log.ts";

/**
 * How long a report may be deferred in the hope that votes cause blocks anyway, in ms. It is due
 * once no vote has been ordered for `quiet`, and at the latest after `longest`. Before rules version 3
 * it may then take f + 1 blocks. A large committee waits `perBlock` for each of those if that is
 * longer, so that one id a second causes most blocks that its reports need.
 */
const WAIT_MS = { quiet: 3_000, longest: 8_000, perBlock: 1_000 } as const;

/**
 * The maximum number of ids that `mayDecide` reads. If there are more, it assumes that one is
 * undecided, so their deadlines are not deferred. Deferring saves blocks only in an idle log, and a
 * log with that many ids produces blocks anyway.
 */
const READ_MAX = 100;

/**
 * Whether any id whose deadline started at a height above `after` and up to `through` may still be
 * undecided. For a decided id, the deadline only records which trustees did not vote, so reporting
 * it is not urgent.
 */
export function mayDecide(
  { state, tally }: Pick<LocalLog, "state" | "tally">,
  after: number,
  through: number,
): boolean {
  const isUndecided = (txId: TxId): boolean => {
    const { status } = tally.peek(txId).snapshot;
    return status === "COLLECTING" || status === "THRESHOLD_REACHED";
  };
  const txIds = state.running("deadline", after, through, READ_MAX + 1);
  return txIds.length > READ_MAX || txIds.some(isUndecided);
}

/**
 * Defers this node's non-urgent reports to the consensus log, such as confirmations, to avoid
 * creating blocks just for them. A report needs a block, or before rules version 3 those of f + 1
 * proposers, which votes often cause anyway. A block also includes reports that are not yet due.
 */
export class DeferredReports {
  readonly #clock: Clock;
  readonly #tally: LocalLog["tally"];
  /**
   * The block heights whose deadlines have ended but are not reported yet, each with the time at
   * which it was deferred. Oldest first.
   */
  readonly #deadlines = new Map<number, number>();
  #votesOrderedAtMs = -Infinity;

  constructor(clock: Clock, tally: LocalLog["tally"]) {
    this.#clock = clock;
    this.#tally = tally;
  }

  /** When a report that has waited since `sinceMs` is due. Both are on the monotonic clock. */
  dueMs(sinceMs: number): number {
    const longestMs = Math.max(WAIT_MS.longest, this.#tally.witnesses * WAIT_MS.perBlock);
    return Math.min(sinceMs + longestMs, this.#votesOrderedAtMs + WAIT_MS.quiet);
  }

  /**
   * When this node must request a block to report its ended deadlines. If none was deferred, the
   * time is in the past.
   */
  get deadlinesDueMs(): number {
    const [sinceMs = -Infinity] = this.#deadlines.values();
    return this.dueMs(sinceMs);
  }

  onVotesOrdered(): void {
    this.#votesOrderedAtMs = this.#clock.monotonicMs();
  }

  /**
   * Notes that the deadlines started up to this height have ended.
   * @param isUrgent makes the earlier deadlines due too, because one reported height covers them
   * all
   */
  addDeadlines(height: number, isUrgent: boolean): void {
    if (isUrgent) this.#deadlines.clear();
    this.#deadlines.set(height, isUrgent ? -Infinity : this.#clock.monotonicMs());
  }

  /** Forgets the deadlines up to this height, which need no report from this node any more. */
  dropDeadlines(through: number): void {
    for (const height of this.#deadlines.keys())
      if (height <= through) this.#deadlines.delete(height);
  }
}
