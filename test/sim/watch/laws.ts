// What a watch says, held against what the simulator knows to be true. The figures are the manual's.

import type { WatchState } from "../../../packages/bridge/src/observer/watch/watch-state.ts";
import { GAP_MS } from "./chains.ts";
import type { ChainName, Plan, WatchPlan } from "./plan.ts";
import { POLL_MS, type Trustee } from "./trustee.ts";

export const TICK_MS = 5_000;
const MINUTE = 60_000;
/** One poll to see a claim, one to judge it, and one for the pause and the simulator's own tick. */
const REACTION_MS = 3 * POLL_MS;
/** After an outage or a restart a watch may wait so long for its next try. */
const RETRY_MS = 30_000 + POLL_MS;
/** Requests that follow one another from a claim to its pause, or from a hold to its approval. */
const REQUESTS_IN_A_ROW = 25;
const CHAINS = ["source", "destination"] as const;

export class BrokenLaw extends Error {}

const slownessMs = ({ slowness }: WatchPlan): number => REQUESTS_IN_A_ROW * (slowness?.ms ?? 0);

/** How long a forgery may stand while this watch counts and nothing interrupts it. */
export function windowMs(plan: Plan, { plan: own, endpoints, marginMs }: Trustee): number {
  const isSlowed = own.rateMax !== null || endpoints.faults.length > 0;
  // Five raises outbid the thieves, and one may wait for a fresh round.
  const biddingMs = plan.pool === "thieves outbid it" ? 75_000 + 2 * slownessMs(own) : 0;
  // An event that the index hid is found by the audit, or else by the third listing.
  const hiddenMs = plan.indexLagMs === undefined ? 0 : plan.delayMs / 2;
  const pauseMs = biddingMs + hiddenMs + slownessMs(own) + (isSlowed ? MINUTE : 0);
  // A hold without approvals can't be paid, so it needs a pause only once it is refuted.
  const isOnlyHeld =
    plan.loot === "a hold" || (plan.loot === "both" && plan.forgery.includes("firstSourceBlock"));
  const halfMs = isOnlyHeld && plan.approvals === "honest guardians" ? Infinity : plan.delayMs / 2;
  const isReceiptRead = /too large|amount|ordinal|firstSourceBlock/.test(plan.forgery);
  if (isReceiptRead && endpoints.faults.length === 0) return REACTION_MS + pauseMs;
  // An absence waits for the audit, which only three endpoints keep up with at this pace of polls.
  const isAudited =
    plan.source === "sound" &&
    own.endpoints.source === 3 &&
    plan.historyMs <= 2 * MINUTE &&
    !isSlowed &&
    plan.oldBlocks === undefined &&
    own.lie?.chain !== "source" &&
    own.outages.length + own.restarts.length === 0;
  const isAbsent = /invented|pruned/.test(plan.forgery) && isAudited;
  const absenceMs = 2 * GAP_MS.source + marginMs + POLL_MS + RETRY_MS;
  return Math.min(halfMs, isAbsent ? absenceMs : Infinity) + REACTION_MS + pauseMs;
}

/** Follows one watch, tick by tick. Each method throws BrokenLaw. */
export class Referee {
  readonly trustee: Trustee;
  /** It has counted for a part of the theft. */
  hasCounted = false;
  /** It has said that it is blind, and was. */
  hasSaidBlind = false;
  readonly #plan: Plan;
  /** For how long it has counted during the theft, less the time to get going after each interruption. */
  #countedMs = 0;
  #isInterrupted = false;
  /** For how long, in all, it has run with a source that may not show it a true deposit. */
  #impairedMs = 0;
  /** For how long it has run without a break, and for how long so without each chain. */
  #upMs = 0;
  #calmMs = 0;
  /** For how long one endpoint has shown that the quorum of the guard's chain is stalled. */
  #stallShownMs = 0;
  readonly #lostMs = { source: 0, destination: 0 };
  readonly #losses: Record<ChainName, string | null> = { source: null, destination: null };

  constructor(plan: Plan, trustee: Trustee) {
    this.#plan = plan;
    this.trustee = trustee;
  }

  /** Nothing more can be learnt from it: it has given up for a reason that stays. */
  get isOut(): boolean {
    const { guardian, outages } = this.trustee.plan;
    const isLasting = outages.some(({ forMs }) => forMs === Infinity);
    return (
      (this.hasSaidBlind && isLasting) || (/poor|unarmed/.test(guardian) && this.#upMs > MINUTE)
    );
  }

  /** It has the funds to approve, and endpoints that serve the source's receipts. */
  get mustApprove(): boolean {
    const { plan: own, endpoints } = this.trustee;
    return own.guardian === "rich" && endpoints.faults.length === 0 && !this.isOut;
  }

  /** Law 7, for a true hold that has lacked this watch's approval for at least `waitedMs`. */
  checkMissingApproval(waitedMs: number): void {
    const boundMs = 4 * MINUTE + slownessMs(this.trustee.plan);
    if (Math.min(waitedMs, this.#calmMs) > boundMs)
      throw new BrokenLaw(`a true hold is not approved after ${boundMs} ms without an outage`);
  }

  /** @param isRobbed a forgery stands, and the guard is not paused */
  tick(isRobbed: boolean, forged: ReadonlySet<string>): void {
    const state = this.trustee.state();
    const { endpoints } = this.trustee;
    for (const chain of CHAINS) {
      const loss = state && endpoints.lossOfQuorum(chain);
      this.#lostMs[chain] =
        loss !== null && loss === this.#losses[chain] ? this.#lostMs[chain] + TICK_MS : 0;
      this.#losses[chain] = loss;
    }
    // A watch asks the source only once it has read its guard. Until then it does not count.
    if (state?.isPaused === null) this.#lostMs.source = 0;
    const isStallShown = this.#losses.destination === "stalled" && endpoints.showsStall();
    this.#stallShownMs = isStallShown ? this.#stallShownMs + TICK_MS : 0;
    const isWhole =
      state !== null &&
      this.trustee.clockErrorMs === 0 &&
      CHAINS.every((chain) => this.#losses[chain] === null);
    this.#calmMs = isWhole ? this.#calmMs + TICK_MS : 0;
    if (state !== null) {
      this.#upMs += TICK_MS;
      const mayBeUnreadable = endpoints.faults.some((fault) => fault.startsWith("source"));
      if (this.#losses.source !== null || mayBeUnreadable) this.#impairedMs += TICK_MS;
      this.#checkWord(state, forged);
    }
    // Law 4: a guardian with funds and working endpoints is not excused by reporting a failed pause.
    const isFunded = this.trustee.plan.guardian !== "poor" && endpoints.faults.length === 0;
    const isLiable = isWhole && state.lapses.every(({ reason }) => reason === "funds" && isFunded);
    if (isRobbed) this.#checkBound(isLiable);
  }

  /** A restart, or a reorg that takes the forgery to a later block. */
  interrupt(kind: "restart" | "lost claims" | "reorg"): void {
    this.#isInterrupted = true;
    if (kind === "lost claims") this.#countedMs = Math.min(0, this.#countedMs);
    if (kind === "reorg") return;
    this.#upMs = 0;
    this.#calmMs = 0;
    this.#stallShownMs = 0;
    for (const chain of CHAINS) this.#lostMs[chain] = 0;
  }

  /** Law 3, for a pause by this watch while no forgery stands. */
  checkFalseAlarm(hasHoldNearMaturity: boolean): void {
    const patienceMs = hasHoldNearMaturity ? MINUTE : this.#plan.delayMs / 4;
    if (this.#impairedMs + TICK_MS < patienceMs)
      throw new BrokenLaw(`a pause without a theft, after ${this.#impairedMs} ms of outages`);
  }

  /** Law 1. The guard's allowance turns the window into the manual's bound on a loss. */
  #checkBound(counts: boolean): void {
    if (!counts) {
      this.#isInterrupted = true;
      return;
    }
    if (this.#isInterrupted && this.hasCounted) this.#countedMs -= RETRY_MS;
    this.#isInterrupted = false;
    this.hasCounted = true;
    this.#countedMs += TICK_MS;
    const boundMs = windowMs(this.#plan, this.trustee);
    if (this.#countedMs > boundMs)
      throw new BrokenLaw(
        `a theft goes on although a watch has counted for more than ${boundMs} ms`,
      );
  }

  /** Law 2, and its converse: without it a watch that never counts would keep all laws. */
  #checkWord({ lapses, isBlind, refuted }: WatchState, forged: ReadonlySet<string>): void {
    const { plan: own, endpoints } = this.trustee;
    const said = lapses.map(({ reason, detail }) => `${reason}: ${detail}`).join("; ");
    if (lapses.some(({ reason }) => reason === "stopped"))
      throw new BrokenLaw(`the watch has ${said}`);
    const wronged = refuted.first.find(({ logHash }) => !forged.has(logHash));
    if (wronged !== undefined) throw new BrokenLaw(`a true deposit is refuted: ${wronged.why}`);
    for (const chain of CHAINS) {
      this.hasSaidBlind ||= isBlind && this.#losses[chain] !== null;
      if (!isBlind && this.#lostMs[chain] > this.#noticeMs(chain))
        throw new BrokenLaw(
          `the ${chain} is ${this.#losses[chain]} for ${this.#lostMs[chain]} ms, and the watch is not blind`,
        );
    }
    // This holds on a quiet chain too, where the stall of all endpoints does not show.
    if (lapses.length === 0 && this.#stallShownMs > 2 * MINUTE + RETRY_MS + POLL_MS)
      throw new BrokenLaw(`a watch counts ${this.#stallShownMs} ms behind one of its endpoints`);
    const canPause = !/poor|unarmed/.test(own.guardian);
    const isMisled = own.lie?.chain === "destination" && /Balance|feeHistory/.test(own.lie.method);
    if (!canPause && !isMisled && lapses.length === 0)
      throw new BrokenLaw(`a watch counts that is ${own.guardian}`);
    const isSound =
      canPause &&
      endpoints.faults.length === 0 &&
      own.rateMax === null &&
      own.slowness === undefined &&
      this.#plan.source !== "idle";
    // During a theft a guardian is spent, and thieves can make a quiet chain look stalled.
    if (
      isSound &&
      forged.size === 0 &&
      this.#calmMs > 2 * MINUTE &&
      lapses.some(({ reason }) => reason !== "unarmed")
    )
      throw new BrokenLaw(`a sound watch does not count: ${said}`);
  }

  /** The stated time within which a watch says that it has lost a chain. */
  #noticeMs(chain: ChainName): number {
    const loss = this.#losses[chain];
    if (loss === "down") return 2 * MINUTE + POLL_MS;
    const isQuiet =
      chain === "source"
        ? this.#plan.source !== "idle" && this.#plan.source.startsWith("idle")
        : this.#plan.destination === "quiet";
    // Endpoints of a quiet chain that stall together look like that chain, and one liar looks like an outage of some reads.
    if (loss !== "stalled" || isQuiet) return Infinity;
    // The usual gap is measured between looks, 15 s apart, so it may come out longer by half.
    return Math.max(2 * MINUTE, 30 * GAP_MS[chain]) + 2 * POLL_MS;
  }
}
