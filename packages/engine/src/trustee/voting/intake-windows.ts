import { LIMITS, type Rules, type TxId, type TxStatus } from "@quorate/core";
import type { ChangeSet } from "@quorate/ports";
import type { NodeUses } from "../uses.ts";
import type { DeadlineMonitor } from "./deadline-monitor.ts";
import { UndecidedWindow } from "./undecided-window.ts";
import { UnsignedWindow } from "./unsigned-window.ts";

export interface WindowDependencies extends NodeUses<"clock" | "view" | "sets"> {
  readonly deadlines: Pick<DeadlineMonitor, "isOpen">;
  /** Whether a submitter runs. Absent where the ordering can't tell, or needs none. */
  readonly hasSubmitter?: (() => Promise<boolean>) | undefined;
}

/** A node counts as slow if an own vote has waited so long for its record, in ms. It is longer than a stall. */
const SLOW_VOTE_MS = 8_000;
/** It then counts as slow for so long, in ms. */
const SLOW_FOR_MS = 5_000;
/** While results wait so long without a signature, the node asks as often whether a submitter runs, in ms. */
const SUBMITTER_CHECK_MS = 1_000;

/**
 * Follows ids through the stages in which they wait for work, and says how many new ids fit:
 *
 *     vote ─► unrecorded ─► undecided ─► settling ─► unsigned ─► on its way to the chain
 *             └───── window 1 ──────┘                window 2
 *
 * Each window holds a few seconds of measured work, and at least a fixed size. That size is large on
 * a calm node, which has measured nothing and must take a burst, and small on an overloaded one.
 */
export class IntakeWindows {
  readonly #deps: WindowDependencies;
  readonly #isOverloaded: () => boolean;
  /** Own votes that the tally does not show yet, and when each was cast. They may fill half of window 1. */
  readonly #unrecorded = new Map<TxId, number>();
  readonly #undecided = new UndecidedWindow();
  readonly #unsigned = new UnsignedWindow();
  #lastSlowVoteMs = Number.NEGATIVE_INFINITY;
  #lastSubmitterCheckMs = Number.NEGATIVE_INFINITY;
  #isCheckingSubmitter = false;

  constructor(dependencies: WindowDependencies, isOverloaded: () => boolean) {
    this.#deps = dependencies;
    this.#isOverloaded = isOverloaded;
  }

  /** How many more ids both windows take. */
  room(): number {
    const nowMs = this.#deps.clock.monotonicMs();
    const first = this.#firstCapacity(nowMs);
    return Math.min(
      first / 2 - this.#unrecorded.size,
      first - this.#unrecorded.size - this.#undecided.count(nowMs),
      this.#secondCapacity(nowMs) - this.#unsigned.count(nowMs),
    );
  }

  /** Whether half of a request fits. A full batch may be larger than a window, so it counts as half of window 1 at most. */
  fits(votes: number): boolean {
    const counted = Math.min(votes, this.#firstCapacity(this.#deps.clock.monotonicMs()) / 2);
    return counted / 2 < this.room();
  }

  decisionsPerSecond(): number {
    return this.#undecided.decisionsPerSecond(this.#deps.clock.monotonicMs());
  }

  /** What fills the windows, for a person. */
  describe(): string {
    const nowMs = this.#deps.clock.monotonicMs();
    return `${this.#unrecorded.size} own votes wait to be recorded, ${this.#undecided.total} ids for other trustees' votes, and ${this.#unsigned.count(nowMs)} results for signatures`;
  }

  isUnrecorded(txId: TxId): boolean {
    return this.#unrecorded.has(txId);
  }

  /** An own vote enters window 1. */
  noteCast(txId: TxId): void {
    this.#unrecorded.set(txId, this.#deps.clock.monotonicMs());
  }

  /** That vote is recorded, or has failed. */
  noteCastEnded(txId: TxId): void {
    const nowMs = this.#deps.clock.monotonicMs();
    const waitedMs = nowMs - (this.#unrecorded.get(txId) ?? nowMs);
    if (waitedMs > SLOW_VOTE_MS) this.#lastSlowVoteMs = nowMs;
    this.#unrecorded.delete(txId);
  }

  /** An id enters window 1 when its deadline starts, and leaves the windows when its stage is over. */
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

  /** The ids that this revision decides leave window 1, and enter window 2 once they have settled. */
  onChanges({ changes }: ChangeSet): void {
    const { view, clock } = this.#deps;
    const nowMs = clock.monotonicMs();
    // Only a vote decides an id. Without a settle window the same revision may claim it.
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
    if (decided.length > 0) this.checkSubmitter();
  }

  /** Signed results leave window 2. */
  noteSigned(txIds: readonly TxId[]): void {
    this.#unsigned.noteSigned(txIds, this.#deps.clock.monotonicMs());
  }

  /** Lifts window 2 if no submitter runs. Without an answer it lifts only by its silence. */
  checkSubmitter(): void {
    const { hasSubmitter, clock } = this.#deps;
    const nowMs = clock.monotonicMs();
    const isQuiet = this.#unsigned.quietMs(nowMs) >= SUBMITTER_CHECK_MS;
    const isDue =
      !this.#isCheckingSubmitter && nowMs - this.#lastSubmitterCheckMs >= SUBMITTER_CHECK_MS;
    if (!isQuiet || !isDue || !hasSubmitter) return;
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
    const { calm, overloaded, slow } = LIMITS.intakeVotesMin;
    const isSlow = nowMs - this.#lastSlowVoteMs < SLOW_FOR_MS;
    const leastUnrecorded = isSlow ? slow : this.#isOverloaded() ? overloaded : calm;
    return this.#undecided.capacity(2 * leastUnrecorded, nowMs);
  }

  #secondCapacity(nowMs: number): number {
    const { min, max } = LIMITS.unsignedWindow;
    return this.#unsigned.capacity(this.#isOverloaded() ? min : max, nowMs);
  }
}

const isOnItsWay = (status: TxStatus | null): boolean =>
  status === "THRESHOLD_REACHED" || status === "SUBMITTED";
