import type { TxId } from "@quorate/core";
import type { Clock } from "@quorate/ports";
import type { LocalLog } from "../peers/local-log.ts";

/**
 * How long a report waits for the blocks that votes cause, in ms: until no vote has been ordered for
 * `quiet`, and at most for `longest`. That leaves 2 s for its own blocks within a lag of 10 s.
 */
const WAIT_MS = { quiet: 3_000, longest: 8_000 } as const;

/** Maximum ids that `mayDecide` reads. With more, so many blocks are made that nothing is saved. */
const READ_MAX = 100;

/**
 * Whether the end of the deadlines that began in the blocks (`after`, `through`] may decide an id.
 * The deadline of an id that is already claimed or aborted only records who has not voted.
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
 * Decides when the reports that no client waits for ask for blocks of their own. A report needs the
 * blocks of f + 1 proposers, so while votes cause blocks anyway, it rides on those. Every block of
 * this node has all its reports, whether they are due or not.
 */
export class DeferredReports {
  readonly #clock: Clock;
  /** The heights of the unreported deadline marks, each with when it began to wait. Oldest first. */
  readonly #deadlines = new Map<number, number>();
  #votesOrderedAtMs = -Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** When a report that has waited since `sinceMs` is due. Both are on the monotonic clock. */
  dueMs(sinceMs: number): number {
    return Math.min(sinceMs + WAIT_MS.longest, this.#votesOrderedAtMs + WAIT_MS.quiet);
  }

  /** When the ended deadlines are due. Unless they were deferred, that is in the past. */
  get deadlinesDueMs(): number {
    const [sinceMs = -Infinity] = this.#deadlines.values();
    return this.dueMs(sinceMs);
  }

  onVotesOrdered(): void {
    this.#votesOrderedAtMs = this.#clock.monotonicMs();
  }

  /** @param isUrgent makes the earlier deadlines due as well, because one mark reports them all */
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
