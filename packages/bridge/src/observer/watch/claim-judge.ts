import { slowsWhenIdle } from "@quorate/evm";
import { Doubt } from "../../deposits/errors.ts";
import { type Evidence, type Judgement, judge, type Standing } from "../../deposits/rules/judge.ts";
import { WATCH_LIMITS } from "../limits.ts";
import type { ClaimBook, OpenClaim } from "./claim-book.ts";
import type { WatchConnections, WatchedSettings } from "./compose-watch.ts";
import { type LookAge, problemOf } from "./duties.ts";
import type { GuardLook } from "./guard-witness.ts";
import type { SourceWitness } from "./source-witness.ts";
import type { Duty } from "./watch-state.ts";

export interface JudgeDependencies extends WatchConnections {
  readonly claims: ClaimBook;
  readonly witness: SourceWitness;
  /** Whether the guard's events have been read up to the head at least once. */
  readonly hasAllClaims: () => boolean;
  /** Whether the scan of the source has yet to reach the block that was its head at start-up. */
  readonly isCatchingUp: () => boolean;
  /**
   * The highest destination block that some endpoint reported at least a minute ago. A read at an
   * earlier block is stale.
   */
  readonly overdueBlock: () => number;
  /** Whether the guard requires approvals. False while that is unknown. */
  readonly isApprovalGuard: () => boolean;
}

interface Cause {
  readonly claim: OpenClaim;
  readonly why: string;
}

/** The inputs shared by all checks of payments and holds in one round. */
interface Round {
  readonly look: GuardLook;
  /**
   * When the source was asked, by the monotonic clock. "waited" if rate limits blocked the
   * requests.
   */
  readonly askedMs: number | "waited";
  readonly isSourceUp: boolean;
  readonly isCatchingUp: boolean;
}

/**
 * A series of failures to check a payment or hold, which ends after `WATCH_LIMITS.lapseMs` without
 * a failure. Its times use the monotonic clock.
 */
interface Hindrance {
  readonly sinceMs: number;
  readonly lastMs: number;
  readonly why: string;
}

/**
 * Checks the guard's payments and holds in rounds, and pauses the guard when `judge` demands it.
 *
 * Only a round that has just found a forged or overdue one sends a pause. So a restart, or a reorg
 * that undoes the pause, needs no special handling, and an old verdict can't pause a guard that was
 * resumed.
 */
export class ClaimJudge {
  readonly #settings: WatchedSettings["watch"];
  readonly #deps: JudgeDependencies;
  readonly #claims: ClaimBook;
  #look: GuardLook | null = null;
  #lookedMs: number;
  /** Whether the guard has had an event since its state was last read. */
  #hasEvent = false;
  #lookAge: LookAge = { ms: 0, isPassed: false };
  /** How many payments or holds the next round takes from each queue. */
  #share: number = WATCH_LIMITS.claimsAtOnce;
  /**
   * Whether the initial backlog is done: all of the guard's events were read, and a round ended
   * with every payment and hold checked.
   */
  #hasCaughtUp = false;
  #hindrance: Hindrance | null = null;
  #pauseProblem: string | null = null;

  constructor(settings: WatchedSettings["watch"], dependencies: JudgeDependencies) {
    this.#settings = settings;
    this.#deps = dependencies;
    this.#claims = dependencies.claims;
    this.#lookedMs = dependencies.clock.monotonicMs();
  }

  /** The guard's state at the last read. */
  get look(): GuardLook | null {
    return this.#look;
  }

  get lookAge(): LookAge {
    return this.#lookAge;
  }

  /** How overdue the next periodic read of the guard's state is, in ms. */
  get lookLateMs(): number {
    return this.#deps.clock.monotonicMs() - this.#lookedMs - this.#lookIntervalMs;
  }

  /** The state is read less often only while nothing suggests that it changes, or is outdated. */
  get #lookIntervalMs(): number {
    const { idleLookMs, restMs } = WATCH_LIMITS;
    const isSteady = !this.#hasEvent && !this.#lookAge.isPassed && this.#lookAge.ms < idleLookMs;
    return isSteady && slowsWhenIdle(this.#settings) ? restMs.guard : idleLookMs;
  }

  /** Call for each transaction with events of the guard. */
  noteEvent(): void {
    this.#hasEvent = true;
  }

  /** Why a required pause has not happened, or null. */
  get pauseProblem(): string | null {
    return this.#pauseProblem;
  }

  /**
   * This class's inputs to the watch's health: whether it keeps reading the guard's state, and
   * checking every payment and hold.
   */
  duties(): readonly Duty[] {
    const { clock, problems } = this.#deps;
    const behind = { reason: "behind", blindAfterMs: WATCH_LIMITS.behindMsMax } as const;
    const hindrance = this.#presentHindrance();
    return [
      {
        reason: "destination",
        detail: `the guard's state can't be read: ${problemOf(problems, "guard") ?? "it takes too long"}`,
        lateMs: this.lookLateMs,
        blindAfterMs: WATCH_LIMITS.lapseMs,
      },
      {
        ...behind,
        detail: "it has not compared all payments and holds with the source",
        lateMs: clock.nowMs() - (this.#claims.unexaminedSinceMs() ?? Infinity),
        isLapsed: !this.#hasCaughtUp,
      },
      {
        ...behind,
        detail: `it can't verify a payment or hold: ${hindrance?.why}`,
        lateMs: hindrance === null ? 0 : hindrance.lastMs - hindrance.sinceMs,
      },
    ];
  }

  /**
   * Runs one round.
   * @returns the pause before the next round, in ms
   */
  async judgeDue(signal: AbortSignal): Promise<number> {
    const { clock, counters, problems } = this.#deps;
    const hasAllClaims = this.#deps.hasAllClaims();
    const isCatchingUp = this.#deps.isCatchingUp();
    if (this.#look !== null) this.#claims.clampAges(this.#nowMs(this.#look));
    const { claims, hasMore } = this.#claims.due(this.#share);
    const beganMs = clock.monotonicMs();
    const { examined, isSourceUp, wasCrowdedOut } = await this.#deps.witness.examine(
      claims,
      signal,
    );
    const open = examined.filter(({ evidence }) => evidence.kind !== "verified");
    for (const { claim, evidence } of examined)
      if (evidence.kind === "verified") this.#claims.note(claim, evidence, claim.queue);
    counters.verified.inc({}, examined.length - open.length);
    if (claims.length > 0) this.#fitShare(wasCrowdedOut);
    let isHurried = hasMore;
    const isLookDue = this.#look === null || this.lookLateMs >= 0;
    try {
      if (open.length > 0 || isLookDue) {
        const look = await this.#lookAtGuard(signal);
        const round: Round = {
          look,
          askedMs: wasCrowdedOut ? "waited" : beganMs,
          isSourceUp,
          isCatchingUp,
        };
        const hasCause = await this.#judgeAndPause(open, round, signal);
        // Slow down once the guard is paused, or is being paused. A theft may leave thousands of
        // payments and holds to check, but none is urgent then.
        if (look.isPaused || hasCause) isHurried = false;
      }
      this.#hasCaughtUp ||= hasAllClaims && this.#claims.unexaminedSinceMs() === null;
    } catch (error) {
      if (!(error instanceof Doubt)) throw error;
      problems.set("guard", error.message);
      isHurried = false;
    }
    this.#reportClaims();
    return isHurried ? 0 : this.#settings.pollMs;
  }

  /**
   * Shrinks the next round if rate limits blocked this round's requests, and otherwise grows it.
   * Without this, a flood of checks would compete for the rate limit, and none would finish.
   */
  #fitShare(wasCrowdedOut: boolean): void {
    if (!wasCrowdedOut) this.#share = Math.min(this.#share + 1, WATCH_LIMITS.claimsAtOnce);
    else if (this.#share > 1) this.#share = Math.ceil(this.#share / 4);
    else this.#noteHindrance("the source's rate limits leave no room for its requests");
  }

  /**
   * Checks payments and holds concurrently, and pauses the guard as soon as one requires it,
   * without waiting for the rest.
   * @returns whether a pause was required
   */
  async #judgeAndPause(
    open: readonly { readonly claim: OpenClaim; readonly evidence: Evidence }[],
    round: Round,
    signal: AbortSignal,
  ): Promise<boolean> {
    let hasCause = false;
    const judgeOne = async (one: (typeof open)[number]): Promise<void> => {
      const cause = await this.#judge(one, round, signal);
      if (cause === null || hasCause || round.look.isPaused) return;
      hasCause = true;
      await this.#pause(cause, round.look, signal);
    };
    await Promise.all(open.map(judgeOne));
    if (!hasCause) this.#pauseProblem = null;
    return hasCause;
  }

  /**
   * Reads the guard's current state.
   * @throws Doubt if the read is inconclusive
   */
  async #lookAtGuard(signal: AbortSignal): Promise<GuardLook> {
    const { guard, clock, problems } = this.#deps;
    const overdueBlock = this.#deps.overdueBlock();
    const look = await guard.look(signal);
    this.#hasEvent = false;
    const before = this.#look;
    const hasChanged =
      before?.isPaused !== look.isPaused ||
      before.resumedAtMs !== look.resumedAtMs ||
      before.isArmed !== look.isArmed;
    if (hasChanged) this.#claims.wakeAll();
    this.#look = look;
    this.#lookedMs = clock.monotonicMs();
    this.#lookAge = { ms: clock.nowMs() - look.timeMs, isPassed: look.block < overdueBlock };
    problems.set("guard", look.isPaused ? "the guard is paused: see `quorate guard status`" : null);
    return look;
  }

  /**
   * Judges one payment or hold, and stores the result.
   * @returns the reason to pause the guard, or null if there is none
   */
  async #judge(
    examined: { readonly claim: OpenClaim; readonly evidence: Evidence },
    { look, askedMs, isSourceUp, isCatchingUp }: Round,
    signal: AbortSignal,
  ): Promise<Cause | null> {
    const { guard, logger } = this.#deps;
    const { claim } = examined;
    let standing: Standing;
    try {
      standing = await guard.standingOf(claim, look, signal);
    } catch (error) {
      if (!(error instanceof Doubt)) throw error;
      const why = `its state in the guard can't be read: ${error.message}`;
      const judgement: Judgement =
        claim.judgement === "refuted"
          ? { kind: "refuted", why: claim.why ?? why }
          : { kind: "unverified", why, overdueInMs: Infinity };
      this.#claims.note(claim, judgement, claim.queue);
      if (claim.queue !== "void") this.#noteHindrance(why);
      return null;
    }
    // A payment or hold that was found to be forged stays so until the source verifies it. An
    // outage or a rescan of the source does not clear that verdict.
    const isStillRefuted = claim.judgement === "refuted" && examined.evidence.kind !== "refuted";
    const evidence: Evidence = isStillRefuted
      ? { kind: "refuted", why: claim.why ?? "" }
      : examined.evidence;
    // While the whole source is unreachable, the verification timeout keeps running for holds, but
    // not for payments.
    const isInVain = standing.kind === "held" || (standing.kind === "paid" && isSourceUp);
    const nowMs = this.#nowMs(look);
    let judgement = judge(evidence, standing, {
      nowMs,
      resumedAtMs: look.resumedAtMs,
      delayMs: look.delayMs,
      marginMs: this.#settings.marginMs,
      seenMs: this.#claims.clampSeenMs(claim, nowMs),
      inVainMs: this.#claims.countInVain(claim, isInVain ? askedMs : null),
      isSourceUp,
      isCatchingUp,
    });
    const isHeld = standing.kind === "held";
    if (judgement.kind === "overdue" && isHeld && (await this.#lacksApprovals(claim, look, signal)))
      judgement = { kind: "unverified", why: judgement.why, overdueInMs: Infinity };
    this.#claims.note(claim, judgement, standing.kind);
    if (judgement.kind !== "refuted" && judgement.kind !== "overdue") return null;
    const cause = { claim, why: judgement.why };
    if (judgement.kind === "refuted" && claim.judgement !== "refuted")
      logger.error(
        `the source refutes a ${standing.kind === "paid" ? "payment" : "hold"} of the guard`,
        fieldsOf(cause),
      );
    return cause;
  }

  /**
   * Whether a hold lacks approvals. Such a hold can be paid only within the guard's rate limit, so
   * failing to verify it needs no pause.
   */
  async #lacksApprovals(hold: OpenClaim, look: GuardLook, signal: AbortSignal): Promise<boolean> {
    try {
      return await this.#deps.guard.lacksApprovals(hold.logHash, look, signal);
    } catch (error) {
      if (!(error instanceof Doubt)) throw error;
      if (!this.#deps.isApprovalGuard()) return false;
      this.#noteHindrance(`its approvals cannot be read: ${error.message}`);
      return true;
    }
  }

  /**
   * The later of block time and wall clock. On a chain that mines only on demand, the newest block
   * may be old, but its holds' delays still run out.
   */
  #nowMs(look: GuardLook): number {
    return Math.max(look.timeMs, this.#deps.clock.nowMs());
  }

  async #pause(cause: Cause, { isArmed }: GuardLook, signal: AbortSignal): Promise<void> {
    const { guardian, counters, logger } = this.#deps;
    if (!isArmed) {
      this.#pauseProblem = `${guardian.address} is not armed`;
      return;
    }
    const outcome = await guardian.pause(signal);
    // The next round sees whether the guard is paused, and tries again if it is not.
    this.#claims.putFirst(cause.claim);
    this.#pauseProblem = outcome.kind === "paused" ? null : outcome.problem;
    if (outcome.kind !== "paused") return;
    counters.pauses.inc({});
    logger.error("the watch has paused the guard", {
      ...fieldsOf(cause),
      pause: outcome.transactionHash,
    });
  }

  #presentHindrance(): Hindrance | null {
    const sinceLastMs = this.#deps.clock.monotonicMs() - (this.#hindrance?.lastMs ?? -Infinity);
    return sinceLastMs < WATCH_LIMITS.lapseMs ? this.#hindrance : null;
  }

  #noteHindrance(why: string): void {
    const lastMs = this.#deps.clock.monotonicMs();
    this.#hindrance = { sinceMs: this.#presentHindrance()?.sinceMs ?? lastMs, lastMs, why };
  }

  #reportClaims(): void {
    const { problems, clock } = this.#deps;
    const describe = ({ count, first: [first] }: ReturnType<ClaimBook["judged"]>): string | null =>
      first === undefined
        ? null
        : `${count} payments or holds, first that of ordinal ${first.ordinal} of ${first.transactionHash}: ${first.why ?? "it has not been checked yet"}`;
    problems.set("refuted", describe(this.#claims.judged("refuted")));
    const unverified = this.#claims.judged("unverified");
    const isLate =
      clock.nowMs() - (unverified.first[0]?.sinceMs ?? Infinity) >= WATCH_LIMITS.lookMsMax;
    const overdue = describe(this.#claims.judged("overdue"));
    problems.set("unverified", overdue ?? (isLate ? describe(unverified) : null));
    const problem = this.#pauseProblem;
    problems.set("pause", problem && `the guard must be paused, but is not: ${problem}`);
  }
}

const fieldsOf = ({ claim, why }: Cause): Readonly<Record<string, unknown>> => ({
  logKey: claim.key,
  logHash: claim.logHash,
  transactionHash: claim.transactionHash,
  ordinal: claim.ordinal,
  block: claim.block,
  why,
});
