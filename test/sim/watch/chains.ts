// The two chains as they truly are.

import { numberLogs } from "@quorate/bridge/chain";
import type { SeededRandom, SimClock } from "@quorate/testkit";
import {
  drawLogs,
  type RawLog,
  rawLog,
  type ScriptedChain,
  word,
} from "../../../packages/bridge/src/deposits/testing/entry.ts";
import {
  type GuardAction,
  ScriptedGuard,
} from "../../../packages/bridge/src/observer/testing/scripted-guard.ts";
import { claimOn } from "../../../packages/bridge/src/observer/testing/watch-stage.ts";
import type { Plan } from "./plan.ts";
import { Pool } from "./pool.ts";

export const GAP_MS = { source: 30_000, destination: 6_000 };
export const FIRST_SOURCE_BLOCK = 2;
const FAST_GAP_MS = 250;

/** True deposits that no relay presents: one that is excluded, one whose KEY is free, and a pending one. */
export const EXCLUDED = rawLog(1, 500);
export const UNPAID = rawLog(2, 501);
export const NEVER_FINAL = rawLog(100_000, 502);
/** The chain has no such log. */
export const INVENTED = rawLog(3, 777);

/** Several of its blocks may share a second, as on a rollup. */
class FastGuard extends ScriptedGuard {
  readonly #nowMs: () => number;
  readonly #seconds: number[] = [];

  constructor(nowMs: () => number) {
    super(nowMs);
    this.#nowMs = nowMs;
  }

  override mine(...actions: readonly GuardAction[]): number {
    this.#seconds[this.chain.final + 1] = Math.floor(this.#nowMs() / 1_000);
    return super.mine(...actions);
  }

  override timeOf(block: number): number {
    return this.#seconds[block] ?? super.timeOf(block);
  }
}

export class Chains {
  readonly source: ScriptedChain;
  readonly guard: ScriptedGuard;
  /** The true deposits that relays present. */
  readonly deposits: readonly RawLog[];
  readonly pool: Pool;
  /** The endpoints of the guard's chain list no log of a later block. */
  lastIndexedBlock = Infinity;
  readonly #trueHashes: ReadonlySet<string>;
  readonly #plan: Plan;
  readonly #clock: SimClock;
  readonly #random: SeededRandom;
  #unpresented: readonly (RawLog & { readonly ordinal: number })[];

  constructor(plan: Plan, clock: SimClock, random: SeededRandom) {
    this.#plan = plan;
    this.#clock = clock;
    this.#random = random;
    const { oldBlocks = 0, isFast = false } = plan;
    const first = 3 + oldBlocks;
    // The drawn blocks end in the first minutes of the watches. A block is final one gap after its time.
    const last = first + Math.floor((plan.historyMs + plan.theftAtMs) / GAP_MS.source);
    this.deposits = drawLogs(random).map((log) => ({
      ...log,
      blockNumber: first + (log.blockNumber % (last - first + 1)),
    }));
    this.#unpresented = numberLogs(this.deposits);
    this.#trueHashes = new Set(this.#unpresented.map((log) => claimOn(log, log.ordinal).logHash));
    const startMs = clock.nowMs();
    this.source = {
      final: first,
      fork: 0,
      logs: [
        EXCLUDED,
        UNPAID,
        ...this.deposits.toSorted((a, b) => a.blockNumber - b.blockNumber),
        NEVER_FINAL,
      ],
      others: 1,
      isSaturated: oldBlocks > 0,
      timeOf: (block) => (startMs + (block - first - 1) * GAP_MS.source) / 1_000,
    };
    const gapMs = isFast ? FAST_GAP_MS : GAP_MS.destination;
    let agoMs = oldBlocks * gapMs;
    this.guard = new (isFast ? FastGuard : ScriptedGuard)(() => clock.nowMs() - agoMs);
    for (; agoMs > 0; agoMs -= gapMs) this.guard.mine();
    this.pool = new Pool(this.guard, clock, this.#trueHashes);
    if (plan.approvals !== undefined) this.guard.approvalsRequired = 1;
    this.guard.firstSourceBlock = FIRST_SOURCE_BLOCK;
    this.guard.delaySeconds = plan.delayMs / 1_000;
    this.#present();
    this.#every(GAP_MS.source, () => {
      if (!plan.source.startsWith("idle") || this.source.final < last) this.source.final++;
      this.#present();
    });
    if (plan.destination !== "quiet") this.#every(gapMs, () => this.guard.mine());
  }

  /** Replaces the newest blocks. The new chain has their transactions, apart from those of the watches. */
  reorg(): void {
    const { guard } = this;
    const undone = guard.reorg(Math.max(1, guard.chain.final - this.#random.below(3)));
    guard.mine(...undone.filter((action) => !("sent" in action)));
  }

  /** The log index of the guard's chain stops for a while. Headers and receipts stay true. */
  stallIndex(ms: number): void {
    this.lastIndexedBlock = this.guard.chain.final;
    this.#clock.schedule(ms, () => (this.lastIndexedBlock = Infinity));
  }

  /** Whether a hold of a true deposit lacks this guardian's approval. */
  awaitsApprovalOf(guardian: string): boolean {
    return this.guard.actions.some(
      (one) =>
        one.kind === "held" &&
        this.#trueHashes.has(one.claim.logHash) &&
        !this.guard.approversOf(one.claim.logHash).includes(guardian),
    );
  }

  /** An honest relay. Other trustees' endpoints may call a block final before a watch's do. */
  #present(): void {
    if (this.guard.isPaused) return;
    const ahead = Number(!this.#plan.source.startsWith("idle"));
    const due = this.#unpresented.filter((log) => log.blockNumber <= this.source.final + ahead);
    this.#unpresented = this.#unpresented.filter((log) => !due.includes(log));
    const actions = due.map((log) => ({
      kind: this.#random.below(2) === 0 ? ("held" as const) : ("paid" as const),
      claim: claimOn(log, log.ordinal),
    }));
    if (actions.length > 0) this.guard.mine(...actions);
  }

  #every(ms: number, work: () => void): void {
    this.#clock.schedule(ms, () => {
      work();
      this.#every(ms, work);
    });
  }
}

/** The thieves' claim of this number. */
export function forge(forgery: Plan["forgery"], number: number) {
  const claims = {
    "an invented transaction": () => claimOn(INVENTED, number),
    "a pruned transaction": () => claimOn(INVENTED, number),
    "an unreadable receipt": () => claimOn(INVENTED, number),
    "a receipt that is too large": () => claimOn(UNPAID, 1 + number),
    "another amount": () => claimOn({ ...UNPAID, data: word(1e9) }, number),
    "an ordinal beyond the receipt": () => claimOn(UNPAID, 1 + number),
    // With the next ordinal it would be refuted for another reason.
    "a log before firstSourceBlock": () => claimOn(EXCLUDED),
    "a transaction that is never final": () => claimOn(NEVER_FINAL, number),
  };
  return claims[forgery]();
}
