import type { DatabaseSync } from "node:sqlite";
import { readPayment, stallGauges, StallMonitor } from "@quorate/chain-evm/internal";
import {
  Doubt,
  type Evidence,
  isDoubt,
  judge,
  type Judgement,
  type Standing,
  type Step,
  tasksOf,
  type VerifiedTransaction,
  withIds,
} from "@quorate/deposits/internal";
import type { Hex } from "@quorate/ports";
import type { Task } from "@quorate/runtime/internal";
import { WATCH_LIMITS } from "../limits.ts";
import { ChainFollower } from "./chain-follower.ts";
import { ClaimBook, type OpenClaim } from "./claim-book.ts";
import type { WatchConnections, WatchedSettings } from "./compose-watch.ts";
import { type ChainReaders, dutiesOnChain, dutyToBeCurrent, problemOf } from "./duties.ts";
import type { GuardLook } from "./guard-witness.ts";
import { obstacleToPause } from "./guardian.ts";
import type { WatchFigures } from "./metrics.ts";
import { NoticeBook } from "./notice-book.ts";
import { SourceWitness } from "./source-witness.ts";
import {
  type Duty,
  type Fitness,
  fitnessOf,
  type Lapse,
  type Suspects,
  type WatchState,
} from "./watch-state.ts";

export interface WatchDependencies extends WatchConnections {
  readonly firstSourceBlock: number;
  /** Of `openWatchFile`. */
  readonly files: { readonly source: DatabaseSync; readonly guard: DatabaseSync };
}

interface Cause {
  readonly claim: OpenClaim;
  readonly why: string;
}

/** What the claims of one round have in common. */
interface Round {
  readonly look: GuardLook;
  /** When the source was asked, by the monotonic clock. Null if the requests had no turn. */
  readonly askedMs: number | null;
  readonly isSourceUp: boolean;
}

/**
 * Compares what a guard pays and holds with the source, and pauses it by the rules of `judge`. It
 * asks no node, because the cluster is what it distrusts.
 *
 *     destination → ChainFollower → ClaimBook ─┬─ SourceWitness ← ChainFollower ← source
 *                                              └─ GuardWitness → judge → Guardian
 *
 * A pause is sent only from a round that has just found its cause. So a restart or a reorg that
 * undoes the pause needs no path of its own, and no old cause pauses a guard that was resumed.
 */
export class Watch {
  readonly #settings: WatchedSettings["watch"];
  readonly #deps: WatchDependencies;
  readonly #claims: ClaimBook;
  readonly #destination: ChainFollower;
  readonly #source: ChainFollower;
  readonly #witness: SourceWitness;
  readonly #stalls: Readonly<Record<"source" | "destination", StallMonitor>>;
  readonly #notices: NoticeBook;
  #look: GuardLook | null = null;
  #lookedMs: number;
  /** How old the block of `#look` was then. */
  #lookAgeMs = 0;
  /** It has once left no claim unexamined, after it had read all of the guard's events. */
  #hasCaughtUp = false;
  /** An unbroken series of rounds in which some claim could not be judged, by the monotonic clock. */
  #hindrance: { readonly sinceMs: number; readonly lastMs: number; readonly why: string } | null =
    null;
  /** Why a pause would fail, and why the last one did. */
  #obstacle: Lapse | null = { reason: "behind", detail: "its guardian is not checked yet" };
  #pauseProblem: string | null = null;

  constructor({ source, watch }: WatchedSettings, dependencies: WatchDependencies) {
    const { files, clock, route, firstSourceBlock } = dependencies;
    this.#settings = watch;
    this.#deps = dependencies;
    this.#lookedMs = clock.monotonicMs();
    this.#claims = new ClaimBook(files.guard, clock, watch.pollMs);
    this.#notices = new NoticeBook(files.guard, clock);
    this.#destination = new ChainFollower(
      { ...watch, recheckMs: WATCH_LIMITS.recheckMs },
      { ...dependencies.destination, database: files.guard, take: (one) => this.#addClaims(one) },
    );
    const take = ({ logs }: VerifiedTransaction): Hex[] =>
      withIds(route, logs).map(({ hash }) => hash);
    this.#source = new ChainFollower(
      { ...source, startBlock: firstSourceBlock },
      { ...dependencies.source, database: files.source, take },
    );
    this.#witness = new SourceWitness({
      route,
      firstSourceBlock,
      endBlock: source.endBlock,
      source: dependencies.source.source,
      follower: this.#source,
    });
    const gauges = stallGauges(dependencies.metrics);
    const monitoring = (chain: "source" | "destination") => ({
      ...dependencies,
      gauges,
      label: `watch ${chain}`,
      report: (problem: string | null) => dependencies[chain].health.report("heads", problem),
    });
    const chainId = route.destinationChainId;
    this.#stalls = {
      source: new StallMonitor("source", source, monitoring("source")),
      destination: new StallMonitor("watch", { ...watch, chainId }, monitoring("destination")),
    };
  }

  /** The steps of the watch, in an order in which they can also take turns. */
  steps(): Record<string, Step> {
    return {
      "reading the guard": (signal) => this.#destination.read(signal),
      "auditing the guard": (signal) => this.#destination.audit(signal),
      "reading the source": (signal) => this.#source.read(signal),
      "auditing the source": (signal) => this.#source.audit(signal),
      "comparing the guard's heads": (signal) => this.#stalls.destination.look(signal),
      "comparing the source's heads": (signal) => this.#stalls.source.look(signal),
      judging: (signal) => this.#judgeDue(signal),
      "checking the guardian": (signal) => this.#checkGuardian(signal),
      "reading announcements": (signal) => this.#readAnnouncements(signal),
    };
  }

  tasks(): Record<string, Task> {
    return tasksOf(this.steps(), this.#deps.clock);
  }

  state(): WatchState {
    const isPaused = this.#look?.isPaused ?? null;
    return {
      ...this.#fitness(),
      guardian: this.#deps.guardian.address as Hex,
      isPaused,
      pausedBy: isPaused && this.#destination.hasCaughtUp ? this.#notices.pausedBy() : null,
      refuted: this.#suspects("refuted"),
      overdue: this.#suspects("overdue"),
      announcements: this.#notices.openAnnouncements(),
    };
  }

  figures(): WatchFigures {
    const { clock } = this.#deps;
    const unverified = this.#claims.judged("unverified");
    const overdue = this.#claims.judged("overdue");
    const oldestMs = Math.min(
      unverified.first[0]?.sinceMs ?? Infinity,
      overdue.first[0]?.sinceMs ?? Infinity,
      this.#destination.oldestLeadMs ?? Infinity,
    );
    const sinceLookMs = clock.monotonicMs() - this.#lookedMs - WATCH_LIMITS.idleLookMs;
    return {
      lagSeconds: Math.max(
        this.#destination.lagSeconds,
        this.#source.lagSeconds,
        this.#source.auditLagSeconds,
        this.#stalls.destination.standstillSeconds,
        this.#stalls.source.standstillSeconds,
        sinceLookMs / 1_000,
      ),
      unverified: unverified.count + overdue.count,
      oldestUnverifiedSeconds: Math.max(0, clock.nowMs() - oldestMs) / 1_000,
      refuted: this.#claims.judged("refuted").count,
      isPaused: Number(this.#look?.isPaused === true),
      canPause: Number(this.#obstacle === null && this.#pauseProblem === null),
    };
  }

  #suspects(judgement: "refuted" | "overdue"): Suspects {
    const { count, first } = this.#claims.judged(judgement);
    const suspects = first.map(({ queue, key, logHash, transactionHash, ordinal, why }) => {
      const kind = queue === "held" ? ("held" as const) : ("paid" as const);
      return { kind, key, logHash, transactionHash, ordinal, why: why ?? "" };
    });
    return { count, first: suspects };
  }

  #fitness(): Fitness {
    const { source, destination, health } = this.#deps;
    const stalls = this.#stalls;
    const ofSource: ChainReaders = { ...source, follower: this.#source, stalls: stalls.source };
    const ofGuard = { ...destination, follower: this.#destination, stalls: stalls.destination };
    const failure: Lapse[] =
      this.#pauseProblem === null || this.#look?.isArmed === false
        ? []
        : [{ reason: "funds", detail: problemOf(health, "pause") ?? this.#pauseProblem }];
    const unarmed: Lapse[] =
      this.#look?.isArmed === false
        ? [{ reason: "unarmed", detail: "its guardian is not armed" }]
        : [];
    return fitnessOf(
      [
        ...dutiesOnChain("source", ofSource),
        ...dutiesOnChain("destination", ofGuard),
        dutyToBeCurrent(this.#lookAgeMs, this.#settings.quiet === true, stalls.destination),
        ...this.#dutiesOnClaims(),
      ],
      [...(this.#obstacle === null ? [] : [this.#obstacle]), ...unarmed, ...failure],
    );
  }

  /** The guard's views must be read, and each of its events must become a claim that is judged. */
  #dutiesOnClaims(): readonly Duty[] {
    const { clock, health, destination } = this.#deps;
    const { idleLookMs, lapseMs, behindMsMax } = WATCH_LIMITS;
    const ageOf = (wallMs: number | null): number => (wallMs === null ? 0 : clock.nowMs() - wallMs);
    const behind = { reason: "behind", blindAfterMs: behindMsMax } as const;
    const hindrance = this.#presentHindrance();
    return [
      {
        reason: "destination",
        detail: `the guard's state can't be read: ${problemOf(health, "guard") ?? "it takes too long"}`,
        lateMs: clock.monotonicMs() - this.#lookedMs - idleLookMs,
        blindAfterMs: lapseMs,
      },
      {
        ...behind,
        detail: `events of the guard await their receipts: ${problemOf(destination.health, "receipts") ?? "they are many"}`,
        lateMs: ageOf(this.#destination.oldestLeadMs),
      },
      {
        ...behind,
        detail: "it has not compared all payments and holds with the source",
        lateMs: ageOf(this.#claims.unexaminedSinceMs()),
        isLapsed: !this.#hasCaughtUp,
      },
      {
        ...behind,
        detail: `it can't judge a payment or hold: ${hindrance?.why}`,
        lateMs: hindrance === null ? 0 : hindrance.lastMs - hindrance.sinceMs,
      },
    ];
  }

  #presentHindrance(): { sinceMs: number; lastMs: number; why: string } | null {
    const sinceLastMs = this.#deps.clock.monotonicMs() - (this.#hindrance?.lastMs ?? -Infinity);
    return sinceLastMs < WATCH_LIMITS.lapseMs ? this.#hindrance : null;
  }

  #noteHindrance(why: string): void {
    const lastMs = this.#deps.clock.monotonicMs();
    this.#hindrance = { sinceMs: this.#presentHindrance()?.sinceMs ?? lastMs, lastMs, why };
  }

  #addClaims(transaction: VerifiedTransaction): Hex[] {
    this.#notices.add(transaction);
    const claims = transaction.logs.flatMap((log) => readPayment(log) ?? []);
    for (const claim of claims) this.#claims.add(claim, transaction.block);
    return claims.map(({ logHash }) => logHash);
  }

  async #judgeDue(signal: AbortSignal): Promise<number> {
    const { clock, counters, health } = this.#deps;
    const hasAllClaims = this.#destination.hasCaughtUp;
    const { claims, hasMore } = this.#claims.due();
    const beganMs = clock.monotonicMs();
    const { examined, isSourceUp, wasCrowdedOut } = await this.#witness.examine(claims, signal);
    const open = examined.filter(({ evidence }) => evidence.kind !== "verified");
    for (const { claim, evidence } of examined)
      if (evidence.kind === "verified") this.#claims.note(claim, evidence, claim.queue);
    counters.verified.inc({}, examined.length - open.length);
    if (wasCrowdedOut && open.length > 0)
      this.#noteHindrance("the source's rate limits leave no room for its requests");
    let isHurried = hasMore;
    const isLookDue =
      this.#look === null || clock.monotonicMs() - this.#lookedMs >= WATCH_LIMITS.idleLookMs;
    try {
      if (open.length > 0 || isLookDue) {
        const look = await this.#lookAtGuard(signal);
        const round = { look, askedMs: wasCrowdedOut ? null : beganMs, isSourceUp };
        const hasCause = await this.#judgeAndPause(open, round, signal);
        // A theft may leave thousands of claims, and under a pause none of them is urgent.
        if (look.isPaused || hasCause) isHurried = false;
      }
      this.#hasCaughtUp ||= hasAllClaims && this.#claims.unexaminedSinceMs() === null;
    } catch (error) {
      if (!(error instanceof Doubt)) throw error;
      health.report("guard", error.message);
      isHurried = false;
    }
    this.#reportClaims();
    return isHurried ? 0 : this.#settings.pollMs;
  }

  /** The first cause pauses, and does not wait for the other claims. @returns whether a pause was due */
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

  /** @throws Doubt */
  async #lookAtGuard(signal: AbortSignal): Promise<GuardLook> {
    const { guard, clock, health } = this.#deps;
    const look = await guard.look(signal);
    const before = this.#look;
    const hasChanged =
      before?.isPaused !== look.isPaused ||
      before.resumedAtMs !== look.resumedAtMs ||
      before.isArmed !== look.isArmed;
    if (hasChanged) this.#claims.wakeAll();
    this.#look = look;
    this.#lookedMs = clock.monotonicMs();
    this.#lookAgeMs = clock.nowMs() - look.timeMs;
    health.report(
      "guard",
      look.isPaused ? "the guard is paused: see `quorate guard status`" : null,
    );
    return look;
  }

  /** Judges one claim, and notes that. @returns null unless it demands a pause */
  async #judge(
    examined: { readonly claim: OpenClaim; readonly evidence: Evidence },
    { look, askedMs, isSourceUp }: Round,
    signal: AbortSignal,
  ): Promise<Cause | null> {
    const { guard, clock, logger } = this.#deps;
    const { claim } = examined;
    let standing: Standing;
    try {
      standing = await guard.standingOf(claim, look, signal);
    } catch (error) {
      if (!(error instanceof Doubt)) throw error;
      const why = `the guard's word on it can't be read: ${error.message}`;
      const judgement: Judgement =
        claim.judgement === "refuted"
          ? { kind: "refuted", why: claim.why ?? why }
          : { kind: "unverified", why, overdueInMs: Infinity };
      this.#claims.note(claim, judgement, claim.queue);
      if (claim.queue !== "void") this.#noteHindrance(why);
      return null;
    }
    // Only a verification takes a refutation back: not an outage, nor a new reading of the source.
    const isStillRefuted = claim.judgement === "refuted" && examined.evidence.kind !== "refuted";
    const evidence: Evidence = isStillRefuted
      ? { kind: "refuted", why: claim.why ?? "" }
      : examined.evidence;
    // An outage of the whole source pauses only for a hold, and also counts only towards that.
    const isInVain = standing.kind === "held" || (standing.kind === "paid" && isSourceUp);
    const judgement = judge(evidence, standing, {
      // A chain that makes blocks only on demand shows an old time, and a hold matures all the same.
      nowMs: Math.max(look.timeMs, clock.nowMs()),
      resumedAtMs: look.resumedAtMs,
      delayMs: look.delayMs,
      marginMs: this.#settings.marginMs,
      seenMs: claim.seenMs,
      inVainMs: this.#claims.countInVain(claim, isInVain ? askedMs : null),
      isSourceUp,
    });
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

  async #checkGuardian(signal: AbortSignal): Promise<number> {
    const { guard, guardian, health } = this.#deps;
    try {
      // While something is amiss it looks for itself, so that a re-arming shows soon.
      const look = (this.#obstacle === null ? this.#look : null) ?? (await guard.look(signal));
      const detail = await obstacleToPause(guardian, look, signal);
      this.#obstacle =
        detail === null ? null : { reason: look.isArmed ? "funds" : "unarmed", detail };
    } catch (error) {
      if (!(error instanceof Doubt)) throw error;
      this.#obstacle = { reason: "destination", detail: error.message };
    }
    health.report("guardian", this.#obstacle?.detail ?? null);
    return this.#obstacle === null ? WATCH_LIMITS.idleLookMs : 5 * this.#settings.pollMs;
  }

  async #readAnnouncements(signal: AbortSignal): Promise<number> {
    const { guard, health } = this.#deps;
    const due = this.#notices.dueAnnouncements();
    if (due.length > 0)
      await health.attempt("announcements", isDoubt, async () => {
        const look = await guard.look(signal);
        for (const callHash of due)
          this.#notices.noteAnnouncement(callHash, await guard.readyAtMsOf(callHash, look, signal));
      });
    return this.#settings.pollMs;
  }

  #reportClaims(): void {
    const { health, clock } = this.#deps;
    const describe = ({ count, first: [first] }: ReturnType<ClaimBook["judged"]>): string | null =>
      first === undefined
        ? null
        : `${count} payments or holds, first that of ordinal ${first.ordinal} of ${first.transactionHash}: ${first.why ?? "it awaits its first look"}`;
    health.report("refuted", describe(this.#claims.judged("refuted")));
    const unverified = this.#claims.judged("unverified");
    const isLate =
      clock.nowMs() - (unverified.first[0]?.sinceMs ?? Infinity) >= WATCH_LIMITS.lookMsMax;
    const overdue = describe(this.#claims.judged("overdue"));
    health.report("unverified", overdue ?? (isLate ? describe(unverified) : null));
    const problem = this.#pauseProblem;
    health.report("pause", problem && `the guard must be paused, and is not: ${problem}`);
  }
}

const fieldsOf = ({ claim, why }: Cause): Readonly<Record<string, unknown>> => ({
  key: claim.key,
  logHash: claim.logHash,
  transactionHash: claim.transactionHash,
  ordinal: claim.ordinal,
  block: claim.block,
  why,
});
