import type { DatabaseSync } from "node:sqlite";
import type { Hex } from "@quorate/core/ports";
import type { Step, Task } from "@quorate/core/runtime";
import { slowsWhenIdle, stallGauges, StallMonitor } from "@quorate/evm";
import { atomically } from "@quorate/platform/sqlite";
import { readPayment } from "../../chain/guard/guard-events.ts";
import { Doubt, isDoubt } from "../../deposits/errors.ts";
import { withIds } from "../../deposits/rules/route.ts";
import type { FinalTransaction } from "../../deposits/rules/verdict.ts";
import type { VerifiedTransaction } from "../../deposits/source/scanner.ts";
import { jobsOf } from "../../deposits/jobs.ts";
import { WATCH_LIMITS } from "../limits.ts";
import { Approver, type ApproverDependencies } from "./approvals/approver.ts";
import type { Hold } from "./approvals/receipt-verifier.ts";
import { ChainFollower } from "./chain-follower.ts";
import { ClaimBook } from "./claim-book.ts";
import { ClaimJudge } from "./claim-judge.ts";
import type { WatchConnections, WatchedSettings } from "./compose-watch.ts";
import { dutiesOnChain, dutiesOnEvents, dutyToBeCurrent } from "./duties.ts";
import { obstacleToPause } from "./guardian.ts";
import type { WatchFigures } from "./metrics.ts";
import { NoticeBook } from "./notice-book.ts";
import { CountCheck } from "./omissions/count-check.ts";
import { RecentBlocks } from "./omissions/recent-blocks.ts";
import { StartCheck } from "./omissions/start-check.ts";
import { SecondarySteps } from "./secondary-steps.ts";
import { SourceWitness } from "./source-witness.ts";
import {
  type Fitness,
  fitnessOf,
  type Lapse,
  type Suspects,
  type WatchState,
} from "./watch-state.ts";

export interface WatchDependencies extends WatchConnections {
  readonly firstSourceBlock: number;
  /** The watch's file for each chain, from `openWatchFile`. */
  readonly files: { readonly source: DatabaseSync; readonly guard: DatabaseSync };
  /** Called for each transaction with events of the guard. It must not block. */
  readonly onGuardTransaction?: ((transaction: VerifiedTransaction) => void) | undefined;
  readonly objectionToRoute?: ApproverDependencies["objectionToRoute"];
}

/**
 * Compares what a guard pays and holds with the source, and pauses it by the rules of `judge`. It
 * never asks a node, because it must work even if the cluster is compromised. On an approval guard,
 * its `Approver` also approves the genuine holds.
 *
 *     destination → ChainFollower → ClaimBook ─┬─ SourceWitness ← ChainFollower ← source
 *                                              └─ GuardWitness → ClaimJudge → Guardian
 */
export class Watch {
  readonly witness: SourceWitness;
  readonly #settings: WatchedSettings["watch"];
  readonly #deps: WatchDependencies;
  readonly #claims: ClaimBook;
  readonly #destination: ChainFollower;
  readonly #recent: RecentBlocks;
  readonly #count: CountCheck;
  readonly #start: StartCheck;
  readonly #source: ChainFollower;
  readonly #judge: ClaimJudge;
  readonly #stalls: Readonly<Record<"source" | "destination", StallMonitor>>;
  readonly #approver: Approver;
  readonly #notices: NoticeBook;
  readonly #secondary: SecondarySteps;
  /** Why a pause would fail. */
  #obstacle: Lapse | null = { reason: "behind", detail: "its guardian is not checked yet" };

  constructor(settings: WatchedSettings, dependencies: WatchDependencies) {
    const { source, watch } = settings;
    const { files, clock, route, firstSourceBlock } = dependencies;
    this.#settings = watch;
    this.#deps = dependencies;
    this.#claims = new ClaimBook(files.guard, clock, watch.pollMs);
    this.#notices = new NoticeBook(files.guard, clock);
    this.#secondary = new SecondarySteps(dependencies.logger);
    this.#destination = new ChainFollower(
      { ...watch, recheckMs: WATCH_LIMITS.recheckMs, pollSetting: "watch.pollMs" },
      {
        ...dependencies.destination,
        database: files.guard,
        take: (one) => this.#addClaims(one),
        onRewind: (block) => this.#count.rewind(block),
      },
    );
    const isApprovalGuard = (): boolean => this.#approver.isApprovalGuard;
    this.#recent = new RecentBlocks(this.#destination, clock);
    this.#count = new CountCheck(watch, {
      ...dependencies,
      follower: this.#destination,
      isApprovalGuard,
    });
    this.#start = new StartCheck(watch.startBlock, dependencies);
    const take = ({ logs }: VerifiedTransaction): Hex[] =>
      withIds(route, logs).map(({ hash }) => hash);
    this.#source = new ChainFollower(
      { ...source, startBlock: firstSourceBlock },
      {
        ...dependencies.source,
        database: files.source,
        take,
        isAwaited: () => this.#claims.hasUndecided(),
      },
    );
    this.witness = new SourceWitness({
      route,
      firstSourceBlock,
      endBlock: source.endBlock,
      source: dependencies.source.source,
      follower: this.#source,
    });
    this.#approver = new Approver(settings, {
      ...dependencies,
      database: files.guard,
      sourceBlockOf: (transactionHash) => this.#source.found(transactionHash)?.block,
      onRefuted: (hold, transaction) => this.#reopenClaim(hold, transaction),
    });
    const hasAllClaims = (): boolean => this.#destination.hasCaughtUp;
    this.#judge = new ClaimJudge(watch, {
      ...dependencies,
      claims: this.#claims,
      witness: this.witness,
      hasAllClaims,
      isApprovalGuard,
      isCatchingUp: () => !this.#source.hasReachedFirstHead,
      overdueBlock: () => this.#stalls.destination.overdueBlock,
    });
    const gauges = stallGauges(dependencies.metrics);
    const monitoring = (chain: "source" | "destination") => ({
      ...dependencies,
      gauges,
      label: `watch ${chain}`,
      report: (problem: string | null) => dependencies[chain].problems.set("heads", problem),
    });
    const chainId = route.destinationChainId;
    this.#stalls = {
      source: new StallMonitor("source", source, monitoring("source")),
      destination: new StallMonitor("watch", { ...watch, chainId }, monitoring("destination")),
    };
  }

  /** Whether the guard requires approvals. False while that is unknown. */
  get isApprovalGuard(): boolean {
    return this.#approver.isApprovalGuard;
  }

  /** The steps of the watch, ordered so that they also work when run one after another. */
  steps(): Record<string, Step> {
    return {
      "reading the guard": (signal) => this.#destination.read(signal),
      "auditing the guard": (signal) => this.#recent.audit(this.#judge.look?.delayMs, signal),
      ...this.#secondary.wrap({
        "counting the guard's events": (signal) => this.#count.compare(signal),
        "checking the start block": (signal) => this.#start.check(signal),
      }),
      "reading the source": (signal) => this.#source.read(signal),
      "auditing the source": (signal) => this.#source.audit(signal),
      "comparing the guard's heads": (signal) => this.#stalls.destination.look(signal),
      "comparing the source's heads": (signal) => this.#stalls.source.look(signal),
      judging: (signal) => this.#judge.judgeDue(signal),
      ...this.#secondary.wrap({
        "checking the guardian": (signal) => this.#checkGuardian(signal),
        "checking holds": (signal) => this.#approver.checkHolds(signal),
        approving: (signal) => this.#approver.sendApprovals(signal),
        "reading announcements": (signal) => this.#readAnnouncements(signal),
      }),
    };
  }

  tasks(): Record<string, Task> {
    return jobsOf(this.steps(), this.#deps);
  }

  state(): WatchState {
    const isPaused = this.#judge.look?.isPaused ?? null;
    const fitness = this.#fitness();
    return {
      ...fitness,
      approvals: this.#approver.state(fitness.lapses),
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
    return {
      lagSeconds: Math.max(
        this.#destination.lagSeconds,
        this.#source.lagSeconds,
        this.#source.auditLagSeconds,
        this.#stalls.destination.standstillSeconds,
        this.#stalls.source.standstillSeconds,
        this.#judge.lookLateMs / 1_000,
      ),
      unverified: unverified.count + overdue.count,
      oldestUnverifiedSeconds: Math.max(0, clock.nowMs() - oldestMs) / 1_000,
      refuted: this.#claims.judged("refuted").count,
      isPaused: Number(this.#judge.look?.isPaused === true),
      canPause: Number(this.#obstacle === null && this.#judge.pauseProblem === null),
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
    const { source, destination } = this.#deps;
    const { look, lookAge, pauseProblem } = this.#judge;
    const ofSource = { ...source, follower: this.#source, stalls: this.#stalls.source };
    const ofGuard = {
      ...destination,
      follower: this.#destination,
      stalls: this.#stalls.destination,
    };
    const duties = [
      this.#start.duty(),
      ...dutiesOnChain("source", ofSource),
      ...dutiesOnChain("destination", ofGuard),
      dutyToBeCurrent(lookAge, this.#settings.quiet === true, ofGuard.stalls),
      ...dutiesOnEvents(ofGuard),
      ...this.#count.duties(),
      ...this.#judge.duties(),
      ...this.#recent.duties(),
      ...this.#secondary.duties(),
    ];
    const obstacles = this.#obstacle === null ? [] : [this.#obstacle];
    if (look?.isArmed === false)
      obstacles.push({ reason: "unarmed", detail: "its guardian is not armed" });
    else if (pauseProblem !== null)
      obstacles.push({ reason: "funds", detail: `its pause has failed: ${pauseProblem}` });
    return fitnessOf(duties, obstacles);
  }

  #addClaims(transaction: VerifiedTransaction): Hex[] {
    this.#notices.add(transaction);
    this.#judge.noteEvent();
    const claims = transaction.logs.flatMap((log) => readPayment(log) ?? []);
    for (const claim of claims) this.#claims.add(claim, transaction.block);
    for (const claim of claims) this.#approver.holds.add(claim, transaction.block);
    this.#deps.onGuardTransaction?.(transaction);
    return claims.map(({ logHash }) => logHash);
  }

  /**
   * Queues a hold to be judged again, after the source's receipts have shown it to be forged. It
   * may have been accepted earlier from `eth_getLogs`, because its receipt was oversized.
   */
  #reopenClaim(hold: Hold, transaction: FinalTransaction): void {
    if (this.#claims.has(hold)) return;
    this.#source.storeFound(hold.transactionHash, transaction);
    atomically(this.#deps.files.guard, () =>
      this.#claims.add({ ...hold, kind: "held" }, hold.block),
    );
  }

  async #checkGuardian(signal: AbortSignal): Promise<number> {
    const { guard, guardian, problems } = this.#deps;
    try {
      // While the guardian can't pause, read the guard's state again each time, to notice quickly
      // when its right to pause is restored.
      const look =
        (this.#obstacle === null ? this.#judge.look : null) ?? (await guard.look(signal));
      const detail = await obstacleToPause(guardian, look, signal);
      this.#obstacle =
        detail === null ? null : { reason: look.isArmed ? "funds" : "unarmed", detail };
    } catch (error) {
      if (!(error instanceof Doubt)) throw error;
      this.#obstacle = { reason: "destination", detail: error.message };
    }
    problems.set("guardian", this.#obstacle?.detail ?? null);
    if (this.#obstacle !== null) return 5 * this.#settings.pollMs;
    return slowsWhenIdle(this.#settings) ? WATCH_LIMITS.restMs.pausing : WATCH_LIMITS.idleLookMs;
  }

  async #readAnnouncements(signal: AbortSignal): Promise<number> {
    const { guard, problems } = this.#deps;
    this.#notices.clampTimes();
    const due = this.#notices.dueAnnouncements();
    if (due.length > 0)
      await problems.attempt("announcements", isDoubt, async () => {
        const look = await guard.look(signal);
        for (const callHash of due)
          this.#notices.noteAnnouncement(callHash, await guard.readyAtMsOf(callHash, look, signal));
      });
    return this.#settings.pollMs;
  }
}
