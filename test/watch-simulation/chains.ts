// The two chains as they truly are, with the guard's pool of transactions.

import { numberLogs } from "@quorate/chain-evm";
import type { SeededRandom, SimClock } from "@quorate/testkit";
import { keccak256, parseTransaction } from "viem";
import {
  drawLogs,
  type RawLog,
  rawLog,
  type ScriptedChain,
  word,
} from "../../packages/deposits/src/testing/entry.ts";
import { ScriptedGuard } from "../../packages/observer/src/testing/scripted-guard.ts";
import { claimOn } from "../../packages/observer/src/testing/watch-stage.ts";
import type { Plan } from "./plan.ts";

export const GAP_MS = { source: 30_000, destination: 6_000 };
export const FIRST_SOURCE_BLOCK = 2;
export const GWEI = 10n ** 9n;
/** The base fee, and the tip that the fee history shows. */
export const MARKET = { baseFee: GWEI, tip: GWEI / 10n };

/** True deposits that no relay presents: one that is excluded, one whose KEY is free, and a pending one. */
export const EXCLUDED = rawLog(1, 500);
export const UNPAID = rawLog(2, 501);
export const NEVER_FINAL = rawLog(100_000, 502);
/** The chain has no such log. */
export const INVENTED = rawLog(3, 777);

interface Pooled {
  readonly hash: `0x${string}`;
  readonly nonce: number;
  readonly maxFee: bigint;
  readonly tip: bigint;
}

export class Chains {
  readonly source: ScriptedChain;
  readonly guard: ScriptedGuard;
  /** The true deposits that relays present. */
  readonly deposits: readonly RawLog[];
  /** No block takes a lower tip. */
  leastTip = 0n;
  /** Called with the guardian whose transaction has paused the guard. */
  onPause: (guardian: string) => void = () => {};
  readonly #plan: Plan;
  readonly #clock: SimClock;
  readonly #random: SeededRandom;
  readonly #pool = new Map<string, Pooled>();
  #unpresented: readonly (RawLog & { readonly ordinal: number })[];

  constructor(plan: Plan, clock: SimClock, random: SeededRandom) {
    this.#plan = plan;
    this.#clock = clock;
    this.#random = random;
    // The drawn blocks end in the first minutes of the watches. A block is final one gap after its time.
    const last = 3 + Math.floor((plan.historyMs + plan.theftAtMs) / GAP_MS.source);
    this.deposits = drawLogs(random).map((log) => ({
      ...log,
      blockNumber: 3 + (log.blockNumber % (last - 2)),
    }));
    this.#unpresented = numberLogs(this.deposits);
    const startMs = clock.nowMs();
    this.source = {
      final: 3,
      fork: 0,
      logs: [
        EXCLUDED,
        UNPAID,
        ...this.deposits.toSorted((a, b) => a.blockNumber - b.blockNumber),
        NEVER_FINAL,
      ],
      others: 1,
      isSaturated: false,
      timeOf: (block) => (startMs + (block - 4) * GAP_MS.source) / 1_000,
    };
    this.guard = new ScriptedGuard(() => clock.nowMs());
    this.guard.firstSourceBlock = FIRST_SOURCE_BLOCK;
    this.guard.delaySeconds = plan.delayMs / 1_000;
    this.#present();
    this.#every(GAP_MS.source, () => {
      if (!plan.source.startsWith("idle") || this.source.final < last) this.source.final++;
      this.#present();
    });
    if (plan.destination !== "quiet") this.#every(GAP_MS.destination, () => this.guard.mine());
  }

  /** Replaces the newest blocks. The new chain has their transactions, apart from the pauses. */
  reorg(): void {
    const { guard } = this;
    const undone = guard.reorg(Math.max(1, guard.chain.final - this.#random.below(3)));
    guard.mine(...undone.filter(({ kind }) => kind !== "paused" && kind !== "reverted"));
  }

  countOf(account: string, at: string): number {
    const upTo = at.startsWith("0x") ? Number(at) : Infinity;
    const mined = this.guard.actions.filter(
      (one) => "sent" in one && one.sent !== undefined && one.by === account && one.block <= upTo,
    );
    return mined.length + Number(at === "pending" && this.#pool.has(account));
  }

  /** What a node does with a guardian's transaction. It throws geth's words. @returns its hash */
  take(raw: `0x${string}`, from: string, balance: bigint): string {
    const {
      nonce = 0,
      gas = 0n,
      maxFeePerGas = 0n,
      maxPriorityFeePerGas = 0n,
      data,
    } = parseTransaction(raw);
    const sent = { hash: keccak256(raw), nonce, maxFee: maxFeePerGas, tip: maxPriorityFeePerGas };
    const pooled = this.#pool.get(from);
    if (data === undefined) throw new Error("a pause must never be cancelled");
    if (pooled?.hash === sent.hash) throw new Error("already known");
    if (nonce < this.countOf(from, "latest")) throw new Error("nonce too low");
    if (gas * sent.maxFee > balance) throw new Error("insufficient funds for gas * price + value");
    if (pooled && (10n * sent.tip < 11n * pooled.tip || 10n * sent.maxFee < 11n * pooled.maxFee))
      throw new Error("replacement transaction underpriced");
    this.#pool.set(from, sent);
    // Sooner than a real block, which saves the sender's polls.
    this.#clock.schedule(200, () => this.#include(from));
    return sent.hash;
  }

  #include(by: string): void {
    const { guard } = this;
    const pooled = this.#pool.get(by);
    if (pooled === undefined || pooled.nonce !== this.countOf(by, "latest")) return;
    if (pooled.tip < this.leastTip || pooled.maxFee < MARKET.baseFee + this.leastTip) return;
    this.#pool.delete(by);
    const passes = !guard.isPaused && guard.isArmed(by);
    guard.mine({ kind: passes ? "paused" : "reverted", by, sent: pooled.hash });
    if (passes) this.onPause(by);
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
