// The guardians' transactions: the pool of the guard's chain, and the laws on what may be signed.

import { guardCalls } from "@quorate/bridge/chain";
import type { SimClock } from "@quorate/testkit";
import { type Hex, keccak256, parseTransaction } from "viem";
import type { ScriptedGuard } from "../../../packages/bridge/src/observer/testing/scripted-guard.ts";

export const GWEI = 10n ** 9n;
/** The base fee, and the tip that the fee history shows. */
export const MARKET = { baseFee: GWEI, tip: GWEI / 10n };
export const BLOCK_GAS = 30_000_000n;
export const PAUSE = guardCalls.pause();

/** A sole endpoint's price is believed up to 100 gwei. The max fee doubles that, and so does outbidding. */
const FIRST_OFFER_MAX = 400n * GWEI;
/** A pause is included sooner than on a real chain, which saves polls. An approval waits, so that pauses meet it. */
const INCLUSION_MS = { pause: 200, approval: 3_000 };

interface Sent {
  readonly hash: Hex;
  readonly data: Hex;
  readonly nonce: number;
  readonly gas: bigint;
  readonly maxFee: bigint;
  readonly tip: bigint;
}

/** The hashes in a call of `approveHolds`, which follow its selector, offset and length. */
const approvedBy = (data: Hex): Hex[] =>
  (data.slice(138).match(/.{64}/g) ?? []).map((hash): Hex => `0x${hash}`);

export class Pool {
  /** No block takes a lower tip. */
  leastTip = 0n;
  /** Called with the guardian whose transaction has paused the guard. */
  onPause: (guardian: string) => void = () => {};
  /** The first law that a signed transaction has broken. */
  brokenLaw: string | null = null;
  hasReplacedApproval = false;
  readonly #guard: ScriptedGuard;
  readonly #clock: SimClock;
  readonly #trueHashes: ReadonlySet<string>;
  readonly #pooled = new Map<string, Sent>();
  readonly #offeredNonces = new Set<string>();

  constructor(guard: ScriptedGuard, clock: SimClock, trueHashes: ReadonlySet<string>) {
    this.#guard = guard;
    this.#clock = clock;
    this.#trueHashes = trueHashes;
  }

  countOf(account: string, at: string): number {
    const upTo = at.startsWith("0x") ? Number(at) : Infinity;
    const mined = this.#guard.actions.filter(
      (one) => "sent" in one && one.sent !== undefined && one.by === account && one.block <= upTo,
    );
    return (
      mined.length + Number(at === "pending" && this.#pooled.get(account)?.nonce === mined.length)
    );
  }

  /** What a node does with a guardian's transaction. It throws geth's messages. @returns its hash */
  take(raw: Hex, from: string, balance: bigint): string {
    const {
      nonce = 0,
      gas = 0n,
      maxFeePerGas: maxFee = 0n,
      maxPriorityFeePerGas: tip = 0n,
      data = "0x",
    } = parseTransaction(raw);
    const sent = { hash: keccak256(raw), data, nonce, gas, maxFee, tip };
    this.brokenLaw ??= this.#lawBrokenBy(sent, from);
    this.#offeredNonces.add(`${from} ${nonce}`);
    const count = this.countOf(from, "latest");
    const pooled = this.#pooled.get(from);
    if (nonce < count) throw new Error("nonce too low");
    if (gas > BLOCK_GAS) throw new Error("exceeds block gas limit");
    if (gas * maxFee > balance) throw new Error("insufficient funds for gas * price + value");
    // A transaction behind a gap is accepted, and later evicted.
    if (nonce > count) return sent.hash;
    if (pooled?.hash === sent.hash) throw new Error("already known");
    if (
      pooled?.nonce === nonce &&
      (10n * tip < 11n * pooled.tip || 10n * maxFee < 11n * pooled.maxFee)
    )
      throw new Error("replacement transaction underpriced");
    this.hasReplacedApproval ||= data === PAUSE && pooled?.nonce === nonce && pooled.data !== PAUSE;
    this.#pooled.set(from, sent);
    this.#clock.schedule(INCLUSION_MS[data === PAUSE ? "pause" : "approval"], () =>
      this.#include(from),
    );
    return sent.hash;
  }

  /** The thieves stop outbidding, and the waiting transactions are mined. */
  endBidding(): void {
    this.leastTip = 0n;
    for (const account of this.#pooled.keys()) this.#include(account);
  }

  /** Laws 5 and 6. */
  #lawBrokenBy({ data, nonce, gas, maxFee }: Sent, from: string): string | null {
    if (data === "0x") return "a guardian spends its funds on an empty transfer";
    if (gas > BLOCK_GAS) return `a guardian signs the gas limit ${gas}`;
    if (nonce >= 1e9) return `a guardian signs the nonce ${nonce}`;
    if (maxFee > FIRST_OFFER_MAX && !this.#offeredNonces.has(`${from} ${nonce}`))
      return `a guardian's first offer is ${maxFee / GWEI} gwei`;
    const forgery = approvedBy(data).find((hash) => !this.#trueHashes.has(hash));
    return forgery === undefined ? null : `a guardian approves the forgery ${forgery}`;
  }

  #include(by: string): void {
    const guard = this.#guard;
    const pooled = this.#pooled.get(by);
    if (pooled === undefined || pooled.nonce !== this.countOf(by, "latest")) return;
    if (pooled.tip < this.leastTip || pooled.maxFee < MARKET.baseFee + this.leastTip) return;
    this.#pooled.delete(by);
    if (pooled.data !== PAUSE) {
      guard.mine({ kind: "approved", by, logHashes: approvedBy(pooled.data), sent: pooled.hash });
      return;
    }
    const passes = !guard.isPaused && guard.isArmed(by);
    guard.mine({ kind: passes ? "paused" : "reverted", by, sent: pooled.hash });
    if (passes) this.onPause(by);
  }
}
