import { LIMITS, type Rules, type TxId, type TxStatus } from "@quorate/core";
import type { ChangeSet } from "@quorate/core/ports";
import { RecentMinimum } from "../../shared/util/recent-minimum.ts";
import type { NodeUses } from "../uses.ts";
import type { DeadlineMonitor } from "./deadline-monitor.ts";
import { OverloadRate } from "./overload-rate.ts";
import { UndecidedWindow } from "./undecided-window.ts";
import { UnsignedWindow } from "./unsigned-window.ts";

export interface WindowDependencies extends NodeUses<"clock" | "view" | "sets"> {
  /** The rules of the current charter. */
  readonly rules: () => Rules;
  readonly deadlines: Pick<DeadlineMonitor, "isOpen">;
  /**
   * Checks whether a submitter process is running. Absent if the ordering mode can't tell, or has
   * no submitter.
   */
  readonly hasSubmitter: () => Promise<boolean>;
}

/**
 * The node counts as slow once one of its own votes takes longer than this to be recorded, in ms. A
 * brief stall takes less.
 */
const SLOW_VOTE_MS = 8_000;
/** How long the node counts as slow after such a vote, in ms. */
const SLOW_FOR_MS = 5_000;
/**
 * A calm node excuses as many votes as its minimum for each such interval that they are in transit,
 * in ms. That is the design's 1,000 ids a second.
 */
const CALM_GROWTH_MS = 500;
/**
 * Once results have waited this long without any signature, the node checks at this interval
 * whether a submitter runs, in ms.
 */
const SUBMITTER_CHECK_MS = 1_000;

/**
 * Counts the ids that wait in each stage, in two windows, and says how many new ids fit:
 *
 *     vote ─► unrecorded ─► undecided ─► settling ─► unsigned ─► on its way to the chain
 *             └───── window 1 ──────┘                window 2
 *
 * A window's capacity is a few seconds of measured throughput, with a fixed minimum. The minimum is
 * large on an idle node, which has no measurements but must accept a burst, and small on an
 * overloaded node.
 */
export class IntakeWindows {
  readonly #deps: WindowDependencies;
  readonly #isOverloaded: () => boolean;
  /**
   * This node's votes that the tally does not show yet, and when each was cast. They may use up to
   * half of the limit on undecided ids (window 1).
   */
  readonly #unrecorded = new Map<TxId, number>();
  readonly #undecided = new UndecidedWindow();
  readonly #unsigned = new UnsignedWindow();
  readonly #overloadRate = new OverloadRate();
  readonly #fastestRecordingMs = new RecentMinimum(LIMITS.recordingAllowance.spanMs);
  #lastSlowVoteMs = Number.NEGATIVE_INFINITY;
  #lastSubmitterCheckMs = Number.NEGATIVE_INFINITY;
  #isCheckingSubmitter = false;

  constructor(dependencies: WindowDependencies, isOverloaded: () => boolean) {
    this.#deps = dependencies;
    this.#isOverloaded = isOverloaded;
  }

  /**
   * How many more ids may be opened without exceeding the limits on undecided ids and on unsigned
   * results.
   */
  room(): number {
    const nowMs = this.#deps.clock.monotonicMs();
    const first = this.#firstCapacity(nowMs);
    const unrecorded = this.#countUnrecorded(nowMs);
    return Math.min(
      first / 2 - unrecorded,
      first - unrecorded - this.#undecided.count(nowMs),
      this.#secondCapacity(nowMs) - this.#unsigned.count(nowMs),
    );
  }

  /**
   * Whether there is room for at least half of a request's votes. A large request could otherwise
   * never fit, so its size is capped at half of the limit on undecided ids.
   */
  fits(votes: number): boolean {
    const counted = Math.min(votes, this.#firstCapacity(this.#deps.clock.monotonicMs()) / 2);
    return counted / 2 < this.room();
  }

  /** Whether a node that opens only the oldest refused ids would run out of work. */
  isHalfEmpty(): boolean {
    return this.room() > this.#firstCapacity(this.#deps.clock.monotonicMs()) / 4;
  }

  /** The expected rate at which the windows make room, in ids a second. */
  idsPerSecond(): number {
    const nowMs = this.#deps.clock.monotonicMs();
    // A burst has no measurements yet. Its clients had better return early than late.
    return Math.max(this.#unrecordedMin(nowMs), this.#undecided.decisionsPerSecond(nowMs));
  }

  /** The rate of the last few seconds, in ids a second. Unlike `idsPerSecond`, it has no minimum. */
  decisionsPerSecond(): number {
    return this.#undecided.decisionsPerSecond(this.#deps.clock.monotonicMs());
  }

  /** The rate of a lasting overload, in ids a second, or null if there has been none lately. */
  overloadIdsPerSecond(): number | null {
    return this.#overloadRate.at(this.#deps.clock.monotonicMs());
  }

  /** Describes what fills the windows, for an operator. */
  describe(): string {
    const nowMs = this.#deps.clock.monotonicMs();
    return `${this.#unrecorded.size} own votes wait to be recorded, ${this.#undecided.total} ids for other trustees' votes, and ${this.#unsigned.count(nowMs)} results for signatures`;
  }

  isUnrecorded(txId: TxId): boolean {
    return this.#unrecorded.has(txId);
  }

  /**
   * Counts one of this node's votes against the limit on undecided ids, until the vote is recorded.
   */
  noteCast(txId: TxId): void {
    this.#unrecorded.set(txId, this.#deps.clock.monotonicMs());
  }

  /** Call when this node's vote on the id is recorded, or has failed. */
  noteCastEnded(txId: TxId, isRecorded: boolean): void {
    const nowMs = this.#deps.clock.monotonicMs();
    const waitedMs = nowMs - (this.#unrecorded.get(txId) ?? nowMs);
    if (waitedMs > SLOW_VOTE_MS) this.#lastSlowVoteMs = nowMs;
    if (isRecorded) this.#fastestRecordingMs.add(waitedMs, nowMs);
    this.#unrecorded.delete(txId);
  }

  /**
   * Call with the ids that have changed in the view. An id counts as undecided once its deadline
   * starts, and stops counting against a limit when its status moves past that stage.
   */
  onView(txIds: Iterable<TxId>): void {
    const { view, deadlines, clock } = this.#deps;
    const nowMs = clock.monotonicMs();
    for (const txId of txIds) {
      const status = view.status(txId);
      if (status === "COLLECTING" && deadlines.isOpen(txId))
        this.#undecided.noteDeadline(txId, this.#rulesOf(txId)?.deadlineMs ?? 0, nowMs);
      else this.#undecided.forget(txId);
      if (!isOnItsWay(status)) this.#unsigned.forget(txId);
    }
  }

  /**
   * Call with each revision. The ids that it decides stop counting as undecided, and count as
   * unsigned results once their settle window has ended.
   */
  onChanges({ changes }: ChangeSet): void {
    const { view, clock } = this.#deps;
    const nowMs = clock.monotonicMs();
    // Only a new vote decides an id. With no settle window, the same revision may also claim its
    // result.
    const [voted, claimed] = [new Set<TxId>(), new Set<TxId>()];
    for (const change of changes)
      if (change.kind === "vote") voted.add(change.txId);
      else if (change.kind === "claim" && change.value !== null) claimed.add(change.txId);
    const decided = [...voted].filter(
      (txId) =>
        (view.status(txId) === "THRESHOLD_REACHED" || claimed.has(txId)) &&
        !this.#unsigned.has(txId),
    );
    this.#undecided.noteDecided(decided, nowMs);
    for (const txId of decided) {
      const settleMs = this.#rulesOf(txId)?.settleMs ?? 0;
      this.#unsigned.noteDecided(txId, nowMs + settleMs);
    }
    if (decided.length === 0) return;
    this.#overloadRate.noteDecided(decided.length, this.#isOverloaded(), nowMs);
    this.checkSubmitter();
  }

  /** Stops counting these results as unsigned. */
  noteSigned(txIds: readonly TxId[]): void {
    this.#unsigned.noteSigned(txIds, this.#deps.clock.monotonicMs());
  }

  /**
   * Suspends the limit on unsigned results if no submitter is running. If the check fails, the
   * limit is still suspended after its timeout, `liftsAfterMs`.
   */
  checkSubmitter(): void {
    const { hasSubmitter, clock } = this.#deps;
    const nowMs = clock.monotonicMs();
    const isQuiet = this.#unsigned.quietMs(nowMs) >= SUBMITTER_CHECK_MS;
    const isDue =
      !this.#isCheckingSubmitter && nowMs - this.#lastSubmitterCheckMs >= SUBMITTER_CHECK_MS;
    if (!isQuiet || !isDue) return;
    this.#isCheckingSubmitter = true;
    void hasSubmitter()
      .catch(() => true)
      .then((runs) => {
        this.#unsigned.noteSubmitter(runs);
        this.#lastSubmitterCheckMs = clock.monotonicMs();
        this.#isCheckingSubmitter = false;
      });
  }

  #rulesOf(txId: TxId): Rules | undefined {
    const { view, sets } = this.#deps;
    const epoch = view.record(txId)?.epoch;
    return epoch === undefined ? undefined : sets().get(epoch)?.rules;
  }

  #firstCapacity(nowMs: number): number {
    // Unrecorded votes may fill only half of the window.
    const holdsMs = 2 * this.#recordingAllowanceMs(nowMs);
    return this.#undecided.capacity(2 * this.#unrecordedMin(nowMs), holdsMs, nowMs);
  }

  #recordingAllowanceMs(nowMs: number): number {
    const { queueMs, maxMs, deadlineShare } = LIMITS.recordingAllowance;
    const wantedMs = (this.#fastestRecordingMs.at(nowMs) ?? 0) + queueMs;
    const byDeadlineMs = Math.max(queueMs, deadlineShare * this.#deps.rules().deadlineMs);
    return Math.min(wantedMs, byDeadlineMs, maxMs);
  }

  /** How many own votes may wait to be recorded, whatever throughput was measured. */
  #unrecordedMin(nowMs: number): number {
    const { calm, overloaded, slow } = LIMITS.intakeVotesMin;
    if (nowMs - this.#lastSlowVoteMs < SLOW_FOR_MS) return slow;
    return this.#isOverloaded() ? overloaded : calm;
  }

  /**
   * The unrecorded votes that count against window 1. A steady load's first votes are in transit
   * before any throughput is measured, so a calm node excuses them while recording is prompt.
   */
  #countUnrecorded(nowMs: number): number {
    const { size } = this.#unrecorded;
    const { calm } = LIMITS.intakeVotesMin;
    if (this.#unrecordedMin(nowMs) < calm) return size;
    const [oldestCastMs = nowMs] = this.#unrecorded.values();
    const waitedMs = nowMs - oldestCastMs;
    if (waitedMs > LIMITS.recordingAllowance.maxMs) return size;
    return Math.max(0, size - (calm * waitedMs) / CALM_GROWTH_MS);
  }

  #secondCapacity(nowMs: number): number {
    const { min, max } = LIMITS.unsignedWindow;
    return this.#unsigned.capacity(this.#isOverloaded() ? min : max, nowMs);
  }
}

const isOnItsWay = (status: TxStatus | null): boolean =>
  status === "THRESHOLD_REACHED" || status === "SUBMITTED";
