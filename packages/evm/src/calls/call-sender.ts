import { capFees, ordinaryCap } from "@quorate/core";
import type {
  AbortOptions,
  ChainReceipt,
  Clock,
  Fees,
  Hex,
  Logger,
  SendOutcome,
} from "@quorate/core/ports";
import { bytesToHex } from "viem";
import { dataFeeWei } from "../client/data-fee.ts";
import type { PoolDependencies } from "../client/endpoint-pool.ts";
import { priceOf } from "../client/fees.ts";
import { addressHex } from "../rpc/hex.ts";
import type { CallSigner } from "../signer/local-signer.ts";
import { Account, type AccountOptions, unlessFailed } from "./account.ts";
import { type Bid, Bidder } from "./bidder.ts";
import type { SendPolicy } from "./policies.ts";
import type { Call, Refusal, Simulation } from "./simulate.ts";
import { type Attempt, type Content, Slot } from "./slot.ts";

export interface CallSenderOptions extends AccountOptions {
  readonly signer: CallSigner;
  readonly policy: SendPolicy;
}

/** How a call ended: the transaction that used its nonce, in a block that may not be final yet. */
export type Ending = { readonly call: Call; readonly nonce: bigint } & NonceUse;

type NonceUse =
  /** The call itself was mined. The receipt says whether it reverted. */
  | { readonly kind: "mined"; readonly receipt: ChainReceipt }
  /** An empty transfer that replaced the call was mined. */
  | { readonly kind: "cancelled"; readonly receipt: ChainReceipt }
  /**
   * The nonce was used by another sender's transaction, or no receipt was found. Also reported when
   * the sender abandons a nonce because of a gap below it.
   */
  | { readonly kind: "lost"; readonly receipt: null };

/** A call that has been sent but not yet mined. */
export interface Unmined {
  readonly nonce: bigint;
  /** The account's lowest unused nonce. */
  readonly nextNonce: bigint;
  /** The hash of the call's newest transaction. */
  readonly hash: Hex;
  readonly outcome: SendOutcome;
  /** True if an endpoint has accepted one of the call's transactions. */
  readonly mayBePooled: boolean;
}

export interface Quote {
  readonly balanceWei: bigint;
  /**
   * The balance that the account needs for the policy's quoted fees, including a rollup's data fee.
   */
  readonly costWei: bigint;
  /** The current gas price if it exceeds what the fee cap allows, or else null. */
  readonly unaffordableGwei: number | null;
}

/**
 * A nonce gap: this sender has no transaction for the account's next nonce, but transactions are
 * pending at that nonce or above.
 */
interface Vacancy {
  readonly nonce: bigint;
  readonly sinceMs: number;
  /** True if another sender's transaction is pending at this nonce. */
  readonly isContested: boolean;
}

interface WaitOptions extends AbortOptions {
  /**
   * No new poll starts after this many ms. A running poll is finished, because otherwise slow
   * endpoints would never receive the call.
   */
  readonly waitMs?: number;
}

type OnEnding = (ending: Ending) => void;

/**
 * Maximum interval between rebroadcasts of a pending transaction, in ms. Mempools drop
 * transactions.
 */
const RESEND_MS = 15_000;
const POLL_MS = 250;

export const COST_CAP_ADVICE =
  "The endpoint limits gas limit times max fee. Use another endpoint, raise --rpc.txfeecap on your own node, or wait until gas is cheaper";

/**
 * Sends idempotent calls. Unlike the submitter it stores no nonce: a new process reads the
 * account's count. It keeps a `Slot` for each nonce in use, and `Bidder` chooses what is signed for
 * that nonce. All differences between its users are in `policies.ts`.
 *
 * Call one of `send`, `tend` and `sendUntilMined` at a time. Each method may reject with a
 * ChainError or a SignerError, and can then be called again.
 */
export class CallSender {
  readonly #options: CallSenderOptions;
  readonly #policy: SendPolicy;
  readonly #account: Account;
  readonly #bidder: Bidder;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #slots = new Map<bigint, Slot>();
  /** The account's mined transaction count at the last `tend`. */
  #count = 0n;
  #vacancy: Vacancy | null = null;

  constructor(options: CallSenderOptions, dependencies: PoolDependencies) {
    const { signer, policy } = options;
    this.#options = options;
    this.#policy = policy;
    this.#account = new Account(
      addressHex(signer.address),
      { ...options, rank: policy.rank },
      dependencies,
    );
    this.#bidder = new Bidder(this.#account, policy);
    this.#clock = dependencies.clock;
    this.#logger = dependencies.logger;
  }

  /** How many of this sender's transactions are not mined yet. */
  get unmined(): number {
    return this.#waiting().length;
  }

  /**
   * True while the mempools hold another process's transaction from this account, for at most
   * `bumpAfterMs`. That transaction may be the very call that is due now.
   */
  get isWaitingForStranger(): boolean {
    if (this.#vacancy?.isContested !== true) return false;
    return this.#msSince(this.#vacancy.sinceMs) < this.#policy.bumpAfterMs;
  }

  /** Why this sender's transactions are not being mined, or null if no cause is known. */
  get problem(): string | null {
    const [head] = this.#waiting();
    if (head === undefined) return null;
    if (this.#waiting().some(({ isCapped }) => isCapped))
      return this.#policy.fees.explainCap(this.#account);
    if (head.outcome === null || head.reaction === "wait") return null;
    const advices: Partial<Record<SendOutcome["kind"], string>> = {
      "insufficient-funds": `. Fund ${this.#account.address}`,
      "cost-capped": `. ${COST_CAP_ADVICE}`,
      unknown: ". If the chain demands a minimum priority fee, set leastTipGwei",
    };
    const advice = advices[head.outcome.kind] ?? "";
    return `no endpoint accepts the transaction with nonce ${head.nonce}: ${head.outcome.detail}${advice}`;
  }

  /** The oldest pending call, or null if there is none. */
  get oldest(): Unmined | null {
    const [slot] = this.#slots.values();
    if (slot === undefined || slot.outcome === null) return null;
    const { nonce, outcome, mayBePooled, newest } = slot;
    return { nonce, nextNonce: this.#count, hash: newest.hash, outcome, mayBePooled };
  }

  /** Whether a transaction for this call has been signed, and its outcome is not yet known. */
  isUnderWay(call: Call): boolean {
    return this.#slots.values().some((slot) => isSameCall(call, slot.call));
  }

  /** The fees that another sender must outbid to take this nonce. */
  offerAt(nonce: bigint): Fees | null {
    return this.#slots.get(nonce)?.pooledOffer ?? null;
  }

  /** Simulates a call at the endpoints, which costs nothing. */
  simulate(call: Call, options: AbortOptions): Promise<Simulation> {
    return this.#policy.gas.simulate(this.#account, call, options);
  }

  /** The gas that a new storage slot costs above Ethereum's old price. See `SlotSurcharge`. */
  readSlotSurcharge(options: AbortOptions): Promise<bigint> {
    return this.#account.slotSurcharge.read(options);
  }

  /** The number of the account's mined transactions. Rejects if the count is implausible. */
  async readCount(options: AbortOptions): Promise<bigint> {
    const count = await this.#policy.nonces.minedCount(this.#account, options);
    this.#account.acceptCount(count);
    return count;
  }

  /** What a call of this size would cost now. */
  async quote(gasLimit: bigint, dataBytes: number, options: AbortOptions): Promise<Quote> {
    const account = this.#account;
    const [market, dataWei, balanceWei] = await Promise.all([
      account.readFees(options),
      dataFeeWei(account.pool, dataBytes, options),
      account.balanceWei(options),
    ]);
    const offer = this.#policy.fees.quoted(market);
    const { maxFeePerGasWei } = capFees(offer, ordinaryCap(account.feeCapWei));
    const priceWei = priceOf(market);
    return {
      balanceWei,
      costWei: gasLimit * maxFeePerGasWei + dataWei,
      unaffordableGwei: priceWei > maxFeePerGasWei ? Number(priceWei) / 1e9 : null,
    };
  }

  /**
   * Sends a call with the lowest free nonce. Call `tend` first. If this rejects for any reason but
   * an abort, nothing was sent.
   */
  async send(call: Call, gasLimit: bigint, options: AbortOptions): Promise<void> {
    const nonce = call.nonce ?? (await this.#freeNonce(options));
    await this.#open(nonce, { call, gasLimit }, options);
  }

  /**
   * Reports the calls that have ended, closes a gap in the nonces, and resends or replaces pending
   * transactions.
   * @param onEnding called once for each call that has ended
   */
  async tend(onEnding: OnEnding, options: AbortOptions): Promise<void> {
    const { nonces } = this.#policy;
    this.#count = await this.readCount(options);
    this.#account.forgetFees();
    const due = [...this.#slots.values()].filter(({ nonce }) =>
      nonces.mayBeMined(nonce, this.#count),
    );
    await Promise.all(due.map((slot) => this.#settle(slot, onEnding, options)));
    this.#vacancy = await this.#readVacancy(options);
    await this.#closeGap(onEnding, options);
    await this.#resendEarly(options);
    for (const slot of this.#waiting()) await this.#push(slot, options);
  }

  /**
   * Sends one call and polls until it is mined, or the contract refuses it. After a rejection or
   * the result `unmined`, call this again to resume the pending transaction. Don't mix it with
   * `send`.
   * @param onProblem called at each poll while `problem` is not null
   */
  async sendUntilMined(
    call: Call,
    { waitMs = Number.POSITIVE_INFINITY, ...options }: WaitOptions,
    onProblem?: (problem: string) => void,
  ): Promise<
    | { readonly kind: "mined"; readonly receipt: ChainReceipt }
    | { readonly kind: "unmined" }
    | Refusal
  > {
    const startMs = this.#clock.monotonicMs();
    while (this.#msSince(startMs) < waitMs) {
      const endings: Ending[] = [];
      await this.tend((ending) => endings.push(ending), options);
      const ending = endings.find((one) => isSameCall(call, one.call));
      if (ending?.kind === "mined") return ending;
      if (!this.isUnderWay(call)) {
        const simulation = await this.simulate(call, options);
        if (simulation.kind === "refused") return simulation;
        if (simulation.kind === "passes") await this.send(call, simulation.gasLimit, options);
      }
      const { problem } = this;
      if (problem !== null) onProblem?.(problem);
      await this.#clock.sleep(POLL_MS, options);
    }
    return { kind: "unmined" };
  }

  /**
   * This sender's pending transactions whose nonces the chain has not used yet, lowest nonce first.
   */
  #waiting(): readonly Slot[] {
    const waiting = [...this.#slots.values()].filter(({ nonce }) => nonce >= this.#count);
    return waiting.sort((a, b) => Number(a.nonce - b.nonce));
  }

  async #freeNonce(options: AbortOptions): Promise<bigint> {
    let nonce = await this.#policy.nonces.firstNonce(this.#account, this.#count, options);
    while (this.#slots.has(nonce)) nonce++;
    return nonce;
  }

  /**
   * Reports and forgets a nonce whose transaction was mined or lost. A failed read is ignored, so
   * that it does not delay the other nonces.
   */
  async #settle(slot: Slot, onEnding: OnEnding, options: AbortOptions): Promise<void> {
    const { nonces } = this.#policy;
    for (const { hash, call } of slot.attempts) {
      const receipt = await unlessFailed(nonces.receiptOf(this.#account, slot, hash, options));
      if (receipt === null) continue;
      return this.#end(slot, { kind: call === null ? "cancelled" : "mined", receipt }, onEnding);
    }
    if (slot.nonce >= this.#count) return;
    slot.usedSinceMs ??= this.#clock.monotonicMs();
    const usedMs = this.#msSince(slot.usedSinceMs);
    if (await unlessFailed(nonces.isLost(this.#account, slot, usedMs, options)))
      this.#end(slot, { kind: "lost", receipt: null }, onEnding);
  }

  #end({ nonce, call }: Slot, use: NonceUse, onEnding: OnEnding): void {
    this.#slots.delete(nonce);
    if (call !== null) onEnding({ ...use, call, nonce });
  }

  async #readVacancy(options: AbortOptions): Promise<Vacancy | null> {
    const nonce = this.#count;
    if (this.#slots.has(nonce)) return null;
    const isContested = await this.#policy.nonces.isContested(this.#account, nonce, options);
    if (!isContested && this.unmined === 0) return null;
    const sinceMs =
      this.#vacancy?.nonce === nonce ? this.#vacancy.sinceMs : this.#clock.monotonicMs();
    return { nonce, sinceMs, isContested };
  }

  async #closeGap(onEnding: OnEnding, options: AbortOptions): Promise<void> {
    const [lowest] = this.#waiting();
    if (this.#vacancy === null || lowest === undefined) return;
    const { nonces, bumpAfterMs } = this.#policy;
    const size = lowest.nonce - this.#count;
    const ageMs = this.#msSince(this.#vacancy.sinceMs);
    const remedy = nonces.remedyFor({ size, ageMs, isLate: ageMs >= bumpAfterMs });
    if (remedy === "fill") {
      const empty = await this.#bidder.emptyTransfer(options);
      for (let nonce = this.#count; nonce < lowest.nonce; nonce++)
        await this.#open(nonce, empty, options);
    } else if (remedy === "abandon") {
      this.#logger.warn(
        "the account's eth_getTransactionCount has decreased, so a pending call gives up its nonce. A reorg or a lagging endpoint can cause this",
        {
          endpoints: this.#account.pool.labels.join(),
          nonce: lowest.nonce.toString(),
          count: this.#count.toString(),
        },
      );
      for (const slot of this.#waiting())
        this.#end(slot, { kind: "lost", receipt: null }, onEnding);
    }
  }

  /**
   * Resends a transaction that was broadcast before the lower nonces were mined, once its own nonce
   * is next. Then resends the refused transactions that follow it.
   */
  async #resendEarly(options: AbortOptions): Promise<void> {
    for (let nonce = this.#count; ; nonce++) {
      const slot = this.#slots.get(nonce);
      if (slot === undefined || !slot.wasSentEarly) return;
      if (nonce > this.#count && slot.mayBePooled) return;
      const wasRefused = !slot.mayBePooled;
      await this.#broadcast(slot, options);
      if (slot.outcome?.kind !== "accepted") return;
      // Restart the fee-bump timer: only the nonce kept the transaction out of a block, so its fees
      // are not known to be too low.
      if (wasRefused) slot.signedMs = this.#clock.monotonicMs();
    }
  }

  /** Replaces or resends the transaction of an unused nonce, if that is due. */
  async #push(slot: Slot, options: AbortOptions): Promise<void> {
    const { bumpAfterMs } = this.#policy;
    const nowMs = this.#clock.monotonicMs();
    const isHead = slot.nonce === this.#count;
    slot.usedSinceMs = null;
    slot.headSinceMs = isHead && slot.reaction !== "nothing" ? (slot.headSinceMs ?? nowMs) : null;
    const bid = await this.#nextBid(slot, options);
    slot.isCapped = bid === "capped";
    if (bid !== null && bid !== "capped") return await this.#replace(slot, bid, options);
    if (nowMs - slot.sentMs >= Math.min(RESEND_MS, bumpAfterMs))
      await this.#broadcast(slot, options);
  }

  async #nextBid(slot: Slot, options: AbortOptions): Promise<Bid | "capped" | null> {
    const lowered = await this.#bidder.lowered(slot, options);
    if (lowered !== null) return lowered;
    if (this.#msSince(slot.pricedMs) >= this.#policy.repriceMs) {
      slot.pricedMs = this.#clock.monotonicMs();
      const repriced = slot.isMispriced ? await this.#bidder.repriced(slot, options) : null;
      if (repriced !== null) return repriced;
    } else if (slot.isCapped) return "capped";
    return await this.#bidder.replacement(slot, slot.nonce === this.#count, options);
  }

  async #open(nonce: bigint, content: Content, options: AbortOptions): Promise<void> {
    const isContested = this.#vacancy?.nonce === nonce && this.#vacancy.isContested;
    const bid = await this.#bidder.first(content, nonce, isContested, options);
    const slot = new Slot(nonce, await this.#sign(nonce, bid, options), this.#clock.monotonicMs());
    this.#slots.set(nonce, slot);
    await this.#broadcast(slot, options);
  }

  async #replace(slot: Slot, bid: Bid, options: AbortOptions): Promise<void> {
    slot.replaceBy(await this.#sign(slot.nonce, bid, options), this.#clock.monotonicMs());
    this.#logger.warn("replacing a chain transaction that has not been mined", {
      nonce: slot.nonce.toString(),
      kind: bid.call === null ? "CANCEL" : "BUMP",
      maxFeePerGasWei: bid.fees.maxFeePerGasWei.toString(),
      gasLimit: bid.gasLimit.toString(),
      lastAnswer: slot.outcome?.detail,
    });
    await this.#broadcast(slot, options);
  }

  async #sign(nonce: bigint, bid: Bid, options: AbortOptions): Promise<Attempt> {
    const { signer, chainId } = this.#options;
    const { call, gasLimit, fees } = bid;
    const { to, data } = call ?? { to: signer.address, data: "0x" as const };
    const transaction = { chainId, nonce, to, data, valueWei: 0n, gasLimit, fees };
    const { hash, raw } = await signer.sign(transaction, options);
    return { ...bid, hash, raw: bytesToHex(raw) };
  }

  async #broadcast(slot: Slot, options: AbortOptions): Promise<void> {
    const { hash, raw } = slot.newest;
    slot.sentMs = this.#clock.monotonicMs();
    const outcome = await this.#account.pool.sendRaw(raw, options);
    slot.noteOutcome(outcome, this.#count);
    const fields = { nonce: slot.nonce.toString(), hash, outcome: outcome.kind };
    this.#logger.debug("chain transaction sent", fields);
  }

  #msSince(thenMs: number): number {
    return this.#clock.monotonicMs() - thenMs;
  }
}

const isSameCall = (call: Call, other: Call | null): boolean =>
  other?.to === call.to && other.data === call.data;
