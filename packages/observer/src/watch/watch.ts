import type { DatabaseSync } from "node:sqlite";
import { readPayment, stallGauges, StallMonitor } from "@quorate/chain-evm/internal";
import {
  Doubt,
  type Evidence,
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
import type { GuardLook } from "./guard-witness.ts";
import { obstacleToPause } from "./guardian.ts";
import type { WatchFigures } from "./metrics.ts";
import { SourceWitness } from "./source-witness.ts";

export interface WatchDependencies extends WatchConnections {
  readonly firstSourceBlock: number;
  /** Of `openWatchFile`. */
  readonly files: { readonly source: DatabaseSync; readonly guard: DatabaseSync };
}

interface Cause {
  readonly claim: OpenClaim;
  readonly why: string;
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
  #look: GuardLook | null = null;
  #lookedMs: number;
  /** Why a pause would fail, and why the last one did. */
  #obstacle: string | null = "not asked yet";
  #pauseProblem: string | null = null;

  constructor({ source, watch }: WatchedSettings, dependencies: WatchDependencies) {
    const { files, clock, route, firstSourceBlock } = dependencies;
    this.#settings = watch;
    this.#deps = dependencies;
    this.#lookedMs = clock.monotonicMs();
    this.#claims = new ClaimBook(files.guard, clock, watch.pollMs);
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
    };
  }

  tasks(): Record<string, Task> {
    return tasksOf(this.steps(), this.#deps.clock);
  }

  figures(): WatchFigures {
    const { clock } = this.#deps;
    const unverified = this.#claims.judged("unverified");
    const overdue = this.#claims.judged("overdue");
    const oldestMs = Math.min(
      unverified.first?.sinceMs ?? Infinity,
      overdue.first?.sinceMs ?? Infinity,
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

  #addClaims({ logs, block }: VerifiedTransaction): Hex[] {
    const claims = logs.flatMap((log) => readPayment(log) ?? []);
    for (const claim of claims) this.#claims.add(claim, block);
    return claims.map(({ logHash }) => logHash);
  }

  async #judgeDue(signal: AbortSignal): Promise<number> {
    const { clock, counters, health } = this.#deps;
    const { claims, hasMore } = this.#claims.due();
    const examined = await this.#witness.examine(claims, signal);
    const open = examined.filter(({ evidence }) => evidence.kind !== "verified");
    for (const { claim, evidence } of examined)
      if (evidence.kind === "verified") this.#claims.note(claim, evidence, claim.queue);
    counters.verified.inc({}, examined.length - open.length);
    let isHurried = hasMore;
    const isLookDue =
      this.#look === null || clock.monotonicMs() - this.#lookedMs >= WATCH_LIMITS.idleLookMs;
    try {
      if (open.length > 0 || isLookDue) {
        const look = await this.#lookAtGuard(signal);
        const causes = await Promise.all(open.map((one) => this.#judge(one, look, signal)));
        const cause = causes.find((one) => one !== null);
        if (cause !== undefined && !look.isPaused) await this.#pause(cause, look, signal);
        else this.#pauseProblem = null;
        // A theft may leave thousands of claims, and under a pause none of them is urgent.
        if (look.isPaused || cause !== undefined) isHurried = false;
      }
    } catch (error) {
      if (!(error instanceof Doubt)) throw error;
      health.report("guard", error.message);
      isHurried = false;
    }
    this.#reportClaims();
    return isHurried ? 0 : this.#settings.pollMs;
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
    health.report(
      "guard",
      look.isPaused ? "the guard is paused: see `quorate guard status`" : null,
    );
    return look;
  }

  /** Judges one claim, and notes that. @returns null unless it demands a pause */
  async #judge(
    examined: { readonly claim: OpenClaim; readonly evidence: Evidence },
    look: GuardLook,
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
      return null;
    }
    // Only a verification takes a refutation back: not an outage, nor a new reading of the source.
    const isStillRefuted = claim.judgement === "refuted" && examined.evidence.kind !== "refuted";
    const evidence: Evidence = isStillRefuted
      ? { kind: "refuted", why: claim.why ?? "" }
      : examined.evidence;
    const judgement = judge(evidence, standing, {
      // A chain that makes blocks only on demand shows an old time, and a hold matures all the same.
      nowMs: Math.max(look.timeMs, clock.nowMs()),
      resumedAtMs: look.resumedAtMs,
      marginMs: this.#settings.marginMs,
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
    const { pollMs } = this.#settings;
    try {
      this.#obstacle = await obstacleToPause(guardian, await guard.look(signal), signal);
    } catch (error) {
      if (!(error instanceof Doubt)) throw error;
      this.#obstacle = error.message;
    }
    health.report("guardian", this.#obstacle);
    return this.#obstacle === null ? WATCH_LIMITS.idleLookMs : 5 * pollMs;
  }

  #reportClaims(): void {
    const { health, clock } = this.#deps;
    const describe = ({ count, first }: ReturnType<ClaimBook["judged"]>): string | null =>
      first === undefined
        ? null
        : `${count} payments or holds, first that of ordinal ${first.ordinal} of ${first.transactionHash}: ${first.why ?? "it awaits its first look"}`;
    health.report("refuted", describe(this.#claims.judged("refuted")));
    const unverified = this.#claims.judged("unverified");
    const isLate =
      clock.nowMs() - (unverified.first?.sinceMs ?? Infinity) >= WATCH_LIMITS.lookMsMax;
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
