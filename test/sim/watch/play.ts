// One seed: honest traffic, a theft, a pause, and the owner's recovery.

import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { callHashOf, guardCalls } from "@quorate/bridge/chain";
import { prng, SimClock } from "@quorate/testkit";
import { Chains, forge } from "./chains.ts";
import { BrokenLaw, Referee, TICK_MS } from "./laws.ts";
import { drawPlan, type Plan } from "./plan.ts";
import { GWEI } from "./pool.ts";
import { POLL_MS, Trustee } from "./trustee.ts";

const OWNER = `0x${"0e".repeat(20)}`;
const STOLEN_GUARDIAN = `0x${"57".repeat(20)}`;
const ANNOUNCED = guardCalls.setDelay(1);
/** So often the thieves take what the allowance has refilled. */
const DRAIN_MS = 60_000;
/** The owner ends a false alarm after so long. */
const OWNER_MS = 20_000;
/** A seed waits this long for approvals. It outlasts most outages that end at all. */
const APPROVALS_MS = 360_000;

type Event =
  | "stopped theft"
  | "counted"
  | "blind"
  | "false alarm"
  | "recovery"
  | "lie"
  | "approval"
  | "replaced approval";

interface Figures {
  /** The requests of all watches before the theft. */
  calls: number;
  /** From the start of the theft to the first pause. */
  pausedAfterMs: number | null;
}

export interface Outcome {
  /** The law that it breaks, with the plan and the watches' logs. Null if all hold. */
  readonly broken: string | null;
  /** What the seed came to. */
  readonly events: ReadonlySet<Event>;
  readonly figures: Figures;
}

/** @param fixed takes the place of what the seed draws */
export async function playWatch(seed: number, fixed: Partial<Plan> = {}): Promise<Outcome> {
  using directory = mkdtempDisposableSync(join(tmpdir(), "quorate-watch-"));
  const play = new Play(seed, fixed);
  try {
    await play.run(directory.path);
    return { broken: null, events: play.events, figures: play.figures };
  } catch (error) {
    if (!(error instanceof BrokenLaw)) throw error;
    const broken = `seed ${seed}: ${error.message}\n${play.story()}`;
    return { broken, events: play.events, figures: play.figures };
  } finally {
    await play.stop();
  }
}

class Play {
  readonly events = new Set<Event>();
  readonly figures: Figures = { calls: 0, pausedAfterMs: null };
  readonly #clock = new SimClock();
  readonly #random;
  readonly #plan: Plan;
  readonly #chains: Chains;
  readonly #lines: string[] = [];
  readonly #forged = new Map<string, { kind: "paid" | "held"; claim: ReturnType<typeof forge> }>();
  #referees: Referee[] = [];
  /** They end with the theft, so that none undoes what the owner does then. */
  #hasReorgs = true;
  /** Since the watches' start. */
  #ms = 0;
  /** Who has paused since the last tick. */
  #pausers: string[] = [];
  #theftAtMs: number | null = null;

  constructor(seed: number, fixed: Partial<Plan>) {
    this.#random = prng(seed);
    this.#plan = { ...drawPlan(this.#random), ...fixed };
    this.#chains = new Chains(this.#plan, this.#clock, this.#random);
    this.#chains.pool.onPause = (by) => {
      this.#pausers.push(by);
      if (this.#theftAtMs !== null)
        this.figures.pausedAfterMs ??= this.#clock.monotonicMs() - this.#theftAtMs;
    };
    this.#chains.guard.guardians = [STOLEN_GUARDIAN];
  }

  async run(directory: string): Promise<void> {
    const plan = this.#plan;
    const setting = { plan, chains: this.#chains, clock: this.#clock, random: this.#random };
    await this.#clock.advance(plan.historyMs);
    this.#referees = plan.watches.map(
      (_, place) =>
        new Referee(plan, new Trustee(setting, place, directory, (line) => this.#log(line))),
    );
    for (const { trustee } of this.#referees) trustee.start();
    await this.#liveHonestly(plan.theftAtMs);
    const pauser = await this.#steal();
    if (pauser !== null && this.#random.below(3) === 0) await this.#recover(pauser);
    if (plan.approvals !== undefined) await this.#awaitApprovals();
    if (this.#chains.pool.hasReplacedApproval) this.events.add("replaced approval");
    if (this.#referees.some(({ trustee }) => trustee.endpoints.falsified.size > 0))
      this.events.add("lie");
    if (this.#referees.some(({ hasCounted }) => hasCounted)) this.events.add("counted");
    if (this.#referees.some(({ hasSaidBlind }) => hasSaidBlind)) this.events.add("blind");
  }

  async stop(): Promise<void> {
    for (const { trustee } of this.#referees) await trustee.stop();
  }

  story(): string {
    const trustees = this.#referees.map(({ trustee }) => ({
      faults: trustee.endpoints.faults,
      falsified: [...trustee.endpoints.falsified],
      ...trustee.state(),
    }));
    const plain = (_: string, value: unknown): unknown => (value === Infinity ? "ever" : value);
    return [JSON.stringify(this.#plan, plain), ...this.#lines, JSON.stringify(trustees)].join("\n");
  }

  /** It ends with the guard open. */
  async #liveHonestly(forMs: number): Promise<void> {
    const { guard } = this.#chains;
    let pausedMs = 0;
    for (const untilMs = this.#ms + forMs; this.#ms < untilMs || guard.isPaused;) {
      await this.#tick(false);
      for (const by of this.#pausers.splice(0)) {
        this.events.add("false alarm");
        const sinceNearMs = this.#clock.nowMs() - 0.75 * this.#plan.delayMs;
        const isNear = guard.actions.some(
          ({ kind, block }) => kind === "held" && 1_000 * guard.timeOf(block) <= sinceNearMs,
        );
        this.#refereeOf(by).checkFalseAlarm(isNear);
      }
      pausedMs = guard.isPaused ? pausedMs + TICK_MS : 0;
      if (pausedMs >= OWNER_MS) this.#resume();
    }
  }

  /** @returns the referee of the watch that has stopped the theft, if one has */
  async #steal(): Promise<Referee | null> {
    const { guard } = this.#chains;
    const { loot, pool, delayMs, forgery, indexLagMs, approvals } = this.#plan;
    this.#log("the theft begins");
    this.#theftAtMs = this.#clock.monotonicMs();
    for (const { trustee } of this.#referees) this.figures.calls += trustee.endpoints.calls;
    for (const { trustee } of this.#referees)
      if (trustee.plan.isInfiltrated) trustee.endpoints.handToThieves();
    if (pool === "thieves outbid it") this.#chains.pool.leastTip = 3n * GWEI;
    if (indexLagMs !== undefined) this.#chains.stallIndex(indexLagMs);
    const present = (kind: "paid" | "held"): void => {
      const claim = forge(forgery, this.#forged.size);
      if (this.#forged.has(claim.logHash)) return;
      this.#forged.set(claim.logHash, { kind, claim });
      guard.mine({ kind, claim });
      if (kind === "held" && approvals === "a stolen guardian")
        guard.mine({ kind: "approved", by: STOLEN_GUARDIAN, logHashes: [claim.logHash] });
    };
    if (loot !== "payments") present("held");
    // By then each window has passed.
    for (let ms = 0; ms < delayMs + DRAIN_MS; ms += TICK_MS) {
      if (loot !== "a hold" && ms % DRAIN_MS === 0) present("paid");
      await this.#tick(true);
      const pauser = this.#pausers.splice(0).at(-1);
      if (pauser !== undefined && guard.isPaused) {
        this.events.add("stopped theft");
        return this.#refereeOf(pauser);
      }
      if (this.#referees.every(({ isOut }) => isOut)) break;
    }
    return null;
  }

  /** The watch that has paused tells who did and what is announced, and leaves a settled theft alone. */
  async #recover(pauser: Referee): Promise<void> {
    const { guard } = this.#chains;
    const { trustee } = pauser;
    const { outages, restarts, rateMax, lie, slowness, clockJump } = trustee.plan;
    const isUndisturbed =
      outages.length + restarts.length + trustee.endpoints.faults.length === 0 &&
      (lie ?? slowness ?? clockJump ?? this.#plan.indexLagMs) === undefined;
    this.#chains.pool.endBidding();
    this.#hasReorgs = false;
    guard.mine({ kind: "announced", call: ANNOUNCED });
    for (let ms = 0; ms < 3 * POLL_MS; ms += TICK_MS) await this.#tick(false);
    const state = trustee.state();
    const isTold =
      state?.pausedBy === trustee.address &&
      state.announcements[0]?.callHash === callHashOf(ANNOUNCED) &&
      state.refuted.count + state.overdue.count > 0;
    if (isUndisturbed && rateMax === null && !isTold)
      throw new BrokenLaw("a watch does not tell of its pause, its cause or an announcement");
    const holds = [...this.#forged.values()].filter(({ kind }) => kind === "held");
    guard.mine(...holds.map(({ claim }) => ({ kind: "cancelled" as const, claim })));
    this.#resume();
    if (this.#random.below(2) === 0 && state !== null) await this.#restart(pauser, ["guard"], true);
    await this.#liveHonestly(3 * POLL_MS);
    this.events.add("recovery");
  }

  /** Each watch that is able approves every true hold, also after a change of guardians has voided its approvals. */
  async #awaitApprovals(): Promise<void> {
    const chains = this.#chains;
    chains.pool.endBidding();
    this.#hasReorgs = false;
    if (this.#random.below(2) === 0) chains.guard.mine({ kind: "guardiansSet" });
    for (let ms = 0; ms < APPROVALS_MS; ms += TICK_MS) {
      const awaited = this.#referees.filter(
        ({ mustApprove, trustee }) => mustApprove && chains.awaitsApprovalOf(trustee.address),
      );
      if (awaited.length === 0) break;
      for (const referee of awaited) referee.checkMissingApproval(ms);
      await this.#tick(false);
    }
    if (chains.guard.actions.some((one) => one.kind === "approved" && one.sent !== undefined))
      this.events.add("approval");
  }

  async #tick(isTheft: boolean): Promise<void> {
    await this.#clock.advance(TICK_MS);
    this.#ms += TICK_MS;
    const { guard, pool } = this.#chains;
    if (pool.brokenLaw !== null) throw new BrokenLaw(pool.brokenLaw);
    // One reorg in a minute or so, and one of every other pause.
    const isReorgDue = this.#random.below(guard.isPaused && isTheft ? 2 : 12) === 0;
    if (this.#plan.destination === "reorgs" && this.#hasReorgs && isReorgDue) {
      this.#log("a reorg");
      this.#chains.reorg();
      for (const referee of this.#referees) referee.interrupt("reorg");
    }
    for (const referee of this.#referees) {
      for (const { atMs, downMs, lost } of referee.trustee.plan.restarts) {
        if (this.#ms === atMs) await this.#restart(referee, lost, false);
        if (this.#ms === atMs + downMs) referee.trustee.start();
      }
      referee.tick(isTheft && !guard.isPaused, new Set(this.#forged.keys()));
    }
  }

  async #restart(
    referee: Referee,
    lost: readonly ("source" | "guard")[],
    startsAtOnce: boolean,
  ): Promise<void> {
    this.#log(`a watch stops, and loses [${lost.join()}]`);
    await referee.trustee.stop(lost);
    referee.interrupt(lost.includes("guard") ? "lost claims" : "restart");
    if (startsAtOnce) referee.trustee.start();
  }

  #resume(): void {
    this.#log("the owner resumes");
    this.#chains.guard.mine({ kind: "resumed", by: OWNER }, { kind: "rearmed" });
  }

  #refereeOf(guardian: string): Referee {
    return this.#referees.find(({ trustee }) => trustee.address === guardian) as Referee;
  }

  #log(line: string): void {
    this.#lines.push(`${(this.#clock.monotonicMs() - this.#plan.historyMs) / 1_000} s: ${line}`);
  }
}
