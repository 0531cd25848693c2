import type { DatabaseSync } from "node:sqlite";
import type { Hex } from "@quorate/core/ports";
import { slowsWhenIdle } from "@quorate/evm";
import { Doubt } from "../../../deposits/errors.ts";
import { WATCH_LIMITS } from "../../limits.ts";
import type { WatchConnections, WatchedSettings } from "../compose-watch.ts";
import type { ApprovingGuardian } from "../guardian.ts";
import type { ApprovalState, Lapse } from "../watch-state.ts";
import { type ApprovalRule, ApprovalWitness, type DatedBlock } from "./approval-witness.ts";
import { BatchScheduler } from "./batch-scheduler.ts";
import { HoldBook, type KeptHold } from "./hold-book.ts";
import { APPROVAL_LIMITS } from "./limits.ts";
import { ReceiptVerifier, type VerifierDependencies } from "./receipt-verifier.ts";

export interface ApproverDependencies extends WatchConnections {
  readonly firstSourceBlock: number;
  /** The watch's file for the guard's chain, from `openWatchFile`. */
  readonly database: DatabaseSync;
  readonly sourceBlockOf: VerifierDependencies["sourceBlockOf"];
  readonly onRefuted: VerifierDependencies["onRefuted"];
  /** Why no hold of this route may be approved, such as an overlap with another route, or null. */
  readonly objectionToRoute?: (() => string | null) | undefined;
}

/** The guard's chain, as all checks of one round see it. */
interface Round {
  readonly head: DatedBlock;
  readonly finalizedBlock: number | null;
}

const isAmong = (accounts: readonly Hex[], { address }: ApprovingGuardian): boolean =>
  accounts.includes(address.toLowerCase() as Hex);

/** Why this account can't approve a hold right now, or null if no obstacle is known. */
export async function obstacleToApproval(
  guardian: ApprovingGuardian,
  { guardians }: ApprovalRule,
  signal: AbortSignal,
): Promise<string | null> {
  if (isAmong(guardians, guardian)) return await guardian.probeApproval(signal);
  return `${guardian.address} is not a guardian. Ask the guard's owner to add it`;
}

/**
 * Approves the genuine holds of an approval guard. It keeps comparing each hold with the guard's
 * state, and approves whenever that lacks this guardian's approval. A restart, a reorg and a change
 * of guardians therefore need no special handling.
 *
 *     Held event → HoldBook → ApprovalWitness → ReceiptVerifier → BatchScheduler → guardian
 */
export class Approver {
  readonly holds: HoldBook;
  readonly #pollMs: number;
  readonly #deps: ApproverDependencies;
  readonly #witness: ApprovalWitness;
  readonly #verifier: ReceiptVerifier;
  readonly #batches: BatchScheduler;
  /**
   * The guard's approval rule. Null until a quorum of endpoints has shown that it requires
   * approvals, and never null afterwards.
   */
  #rule: ApprovalRule | null = null;
  /** When the approval rule and the guardian's funds are read next, by the monotonic clock. */
  #ruleDueMs = Number.NEGATIVE_INFINITY;
  /** Until this time the rule and the funds are read only if there is a hold. */
  #restUntilMs = Number.NEGATIVE_INFINITY;
  readonly #restMs: number;
  #guardianProblem: string | null = "its guardian is not checked yet";
  /** The current outage: since when every round has failed to read the guard, and why. */
  #outage: { readonly sinceMs: number; readonly problem: string } | null = null;
  #headTimeMs = 0;

  constructor(settings: WatchedSettings, dependencies: ApproverDependencies) {
    const { source, watch } = settings;
    this.#pollMs = watch.pollMs;
    this.#restMs = slowsWhenIdle(watch) ? WATCH_LIMITS.restMs.approving : 0;
    this.#deps = dependencies;
    this.holds = new HoldBook(dependencies.database, dependencies.clock, watch.pollMs);
    this.#witness = new ApprovalWitness(settings, dependencies);
    this.#verifier = new ReceiptVerifier(source, { ...dependencies, ...dependencies.source });
    this.#batches = new BatchScheduler(watch, this.holds, dependencies);
  }

  /** Whether a quorum has ever shown that the guard requires approvals. */
  get isApprovalGuard(): boolean {
    return this.#rule !== null;
  }

  /**
   * The state of approvals, for reports. Undefined unless the guard is known to require approvals.
   * @param lapses the watch's current health problems
   */
  state(lapses: readonly Lapse[]): ApprovalState | undefined {
    if (this.#rule === null) return undefined;
    const { required, guardians } = this.#rule;
    const nowMs = Math.max(this.#headTimeMs, this.#deps.clock.nowMs());
    // Ignore `unarmed`: a guardian that may no longer pause the guard can still approve.
    const lapse = lapses.find(({ reason }) => reason !== "unarmed");
    return {
      required,
      guardians,
      obstacle: this.#obstacle() ?? lapse?.detail ?? null,
      waiting: this.holds.countWaiting(required),
      late: this.holds.countWaiting(required, nowMs),
      longestWaiting: this.holds.longestWaiting(required).map((hold) => ({
        transactionHash: hold.transactionHash,
        ordinal: hold.ordinal,
        isLate: hold.lateAtMs <= nowMs,
        approvals: hold.approvers.length,
        missing: guardians.filter((guardian) => !hold.approvers.includes(guardian)),
      })),
    };
  }

  /** Checks the holds that are due. @returns the wait before the next round, in ms */
  async checkHolds(signal: AbortSignal): Promise<number> {
    const { clock, problems } = this.#deps;
    const isResting = clock.monotonicMs() < this.#restUntilMs && this.holds.isEmpty;
    try {
      if (!isResting && clock.monotonicMs() >= this.#ruleDueMs) await this.#readRule(signal);
      if (this.#rule !== null) await this.#checkDue(signal);
    } catch (error) {
      if (!(error instanceof Doubt)) throw error;
      const problem = `the guard's approvals cannot be read: ${error.message}`;
      this.#outage = { sinceMs: this.#outage?.sinceMs ?? clock.monotonicMs(), problem };
    }
    const problem =
      this.#rule === null
        ? this.#lastingOutage()
        : (this.#obstacle() ?? this.holds.describeUnverified());
    problems.set("approvals", problem);
    return this.#pollMs;
  }

  /** @returns the wait before the next batch, in ms */
  async sendApprovals(signal: AbortSignal): Promise<number> {
    const isGuardian = isAmong(this.#rule?.guardians ?? [], this.#deps.guardian);
    if (!isGuardian || this.#objectionToRoute() !== null) return this.#pollMs;
    return await this.#batches.sendBatch(signal);
  }

  #obstacle(): string | null {
    return (
      this.#objectionToRoute() ??
      this.#lastingOutage() ??
      this.#guardianProblem ??
      this.#batches.problem
    );
  }

  #objectionToRoute(): string | null {
    return this.#deps.objectionToRoute?.() ?? null;
  }

  #lastingOutage(): string | null {
    if (this.#outage === null) return null;
    const { sinceMs, problem } = this.#outage;
    return this.#deps.clock.monotonicMs() - sinceMs >= WATCH_LIMITS.lapseMs ? problem : null;
  }

  /**
   * Reads the guard's guardians and required approvals, and checks that this guardian can approve.
   * @throws Doubt if the read is inconclusive
   */
  async #readRule(signal: AbortSignal): Promise<void> {
    const { clock, guardian } = this.#deps;
    const block = await this.#witness.headNumber(signal);
    const rule = await this.#witness.rule(block, signal);
    if (rule === null && this.#rule !== null)
      throw new Doubt(
        "the endpoints no longer return a result for the guard's approvalsRequired()",
      );
    this.#rule = rule;
    // While any holds are stored, an outage ends only when one of them is read successfully.
    if (rule === null || this.holds.isEmpty) this.#outage = null;
    if (rule === null) {
      this.#ruleDueMs = clock.monotonicMs() + APPROVAL_LIMITS.basicRecheckMs;
      return;
    }
    this.#guardianProblem = await obstacleToApproval(guardian, rule, signal);
    const waitMs = this.#guardianProblem === null ? WATCH_LIMITS.idleLookMs : 5 * this.#pollMs;
    this.#ruleDueMs = clock.monotonicMs() + waitMs;
    this.#restUntilMs = clock.monotonicMs() + (this.#guardianProblem === null ? this.#restMs : 0);
  }

  /** @throws Doubt if none of the due holds could be checked */
  async #checkDue(signal: AbortSignal): Promise<void> {
    const due = this.holds.due();
    if (due.length === 0) return;
    const hasClosure = due.some(({ closedBlock }) => closedBlock !== null);
    const finalizedBlock = hasClosure ? await this.#witness.finalizedBlock(signal) : null;
    const head = await this.#witness.head(signal);
    this.#headTimeMs = head.timeMs;
    const doubts: Doubt[] = [];
    const checks = due.map(async (hold) => {
      try {
        await this.#checkHold(hold, { head, finalizedBlock }, signal);
      } catch (error) {
        if (!(error instanceof Doubt)) throw error;
        this.holds.postpone(hold);
        doubts.push(error);
      }
    });
    await Promise.all(checks);
    const [doubt] = doubts;
    if (doubt !== undefined && doubts.length === due.length) throw doubt;
    this.#outage = null;
  }

  async #checkHold(hold: KeptHold, round: Round, signal: AbortSignal): Promise<void> {
    const standing = await this.#witness.standingOf(hold.logHash, round.head.block, signal);
    if (standing === null) return await this.#checkClosure(hold, round, signal);
    if (isAmong(standing.approvers, this.#deps.guardian))
      return this.holds.noteCheck(hold, { stage: "approved", ...standing });
    const why = await this.#verifier.objectionTo(hold, signal);
    if (why === null) this.holds.noteCheck(hold, { stage: "verified", ...standing });
    else this.holds.noteCheck(hold, { stage: "unverified", why, ...standing });
  }

  /** Forgets a hold that has ended, once a block at which the guard no longer had it is final. */
  async #checkClosure(hold: KeptHold, round: Round, signal: AbortSignal): Promise<void> {
    const { head, finalizedBlock } = round;
    const { closedBlock } = hold;
    // Ignore a `closedBlock` from before the hold's event, when the hold did not exist yet.
    const isInRange =
      closedBlock !== null && closedBlock >= hold.block && closedBlock <= head.block;
    const earlier = isInRange ? await this.#witness.blockAt(closedBlock, signal) : null;
    if (earlier === null || earlier.hash !== hold.closedHash)
      return this.holds.noteCheck(hold, { stage: "closed", closure: head });
    const isFinal =
      finalizedBlock === null
        ? head.timeMs - earlier.timeMs >= APPROVAL_LIMITS.assumedFinalityMs
        : finalizedBlock >= earlier.block;
    // Require several checks, because some chains finalize instantly, and one wrong answer must not
    // drop a hold there.
    if (isFinal && hold.checks >= APPROVAL_LIMITS.closedChecksMin) this.holds.forget(hold);
    else this.holds.noteCheck(hold, { stage: "closed", closure: earlier });
  }
}
