import { bumpFees, capFees, highestOffer, ordinaryCap } from "@quorate/core";
import { chooseReplacement, REACTIONS } from "@quorate/core/internal";
import {
  type AbortOptions,
  ChainError,
  type ChainReceipt,
  type Fees,
  type Hex,
  type SendOutcome,
} from "@quorate/ports";
import { bytesToHex } from "viem";
import { middleOf, readAgreed, readSeveral } from "../client/agreement.ts";
import * as reads from "../client/chain-reads.ts";
import { passing, type PoolDependencies, type Work } from "../client/endpoint-pool.ts";
import { dataFeeWei } from "../client/data-fee.ts";
import { createMarketReader, feesFor, type Market, priceOf, raisedMaxFee } from "../client/fees.ts";
import { transferGas } from "../client/gas.ts";
import { max, min } from "../rpc/figures.ts";
import { addressHex } from "../rpc/hex.ts";
import type { CallSigner } from "../signer/local-signer.ts";
import { AgreedChain, type AgreedChainOptions } from "./agreed-chain.ts";
import { currentCount, currentReceipt, isNonceLost } from "./payer-reads.ts";
import { type Call, type Refusal, type Simulation, simulate } from "./simulate.ts";

export interface CallSenderOptions extends AgreedChainOptions {
  /** No other process may send from its account, unless `isForPayer` is set. */
  readonly signer: CallSigner;
  /**
   * For `sendCall`, whose key a node may use meanwhile. A call then queues behind the pool's other
   * transactions and outbids none, and its receipt has the recorder's events. It needs no quorum.
   */
  readonly isForPayer?: boolean;
  /** No lower tip is offered, in gwei per gas. */
  readonly leastTipGwei?: number | undefined;
  /** Most ever offered as max fee, in wei per gas. */
  readonly feeCapWei: bigint;
  /** Takes its place if only one of several endpoints names a price. By default nothing is sent then. */
  readonly loneCapWei?: bigint;
  /** A transaction that is unmined for so long is replaced, in ms. */
  readonly bumpAfterMs: number;
  /** One that offers enough is cancelled after so many ms. By default it never is. */
  readonly cancelAfterMs?: number;
  /** A call that needs more gas is refused. */
  readonly gasMax?: bigint;
  /**
   * For a caller that knows better than a simulation that its call is needed. The call goes out
   * with at least this gas limit, and is never cancelled. While no block takes it, its tip doubles up
   * to the fee cap and the account's balance.
   */
  readonly insistsWithGas?: bigint;
}

/** What has used a call's nonce, in a block that need not be final. */
export type Ending = { readonly call: Call; readonly nonce: bigint } & NonceUse;

type NonceUse =
  /** The call itself. The receipt says whether it has reverted. */
  | { readonly kind: "mined"; readonly receipt: ChainReceipt }
  /** The empty transfer that replaced it. */
  | { readonly kind: "cancelled"; readonly receipt: ChainReceipt }
  /** A transaction that this process has not signed, or, unless `isForPayer`, whose receipt no endpoints agree on. */
  | { readonly kind: "lost"; readonly receipt: null };

/** A call under way. */
export interface Unmined {
  readonly nonce: bigint;
  /** The account's lowest unused nonce. */
  readonly nextNonce: bigint;
  /** Of its newest transaction. */
  readonly hash: Hex;
  readonly outcome: SendOutcome;
  /** An endpoint has taken one of its transactions. */
  readonly mayBePooled: boolean;
}

export interface Quote {
  readonly balanceWei: bigint;
  /** What the account must hold for the first offer, or `RAISES_QUOTED`, with a rollup's data fee. */
  readonly costWei: bigint;
  /** The price of gas, if the fee cap leaves no room for it. */
  readonly unaffordableGwei: number | null;
}

interface Attempt {
  readonly hash: Hex;
  readonly raw: Hex;
  readonly fees: Fees;
  readonly isEmpty: boolean;
}

/** A nonce in use. Its times are of the monotonic clock. */
interface Slot {
  readonly nonce: bigint;
  /** Null for a nonce that fills a gap. */
  readonly call: Call | null;
  gasLimit: bigint;
  /** Newest first. Any of them may be the one that is mined. */
  attempts: readonly [Attempt, ...Attempt[]];
  outcome: SendOutcome | null;
  mayBePooled: boolean;
  /** It was last sent while a lower nonce was unused. Some chains refuse or drop it then. */
  wasSentEarly: boolean;
  signedMs: number;
  sentMs: number;
  /** Since when it is the lowest unused nonce, and endpoints may have a transaction for it. */
  headSinceMs: number | null;
  usedSinceMs: number | null;
}

/** Receipts come late. A used nonce without one counts as lost after so many ms. */
const RECEIPT_PATIENCE_MS = 10_000;
/** Pools drop transactions, so the same bytes go out again at least this often, in ms. */
const RESEND_MS = 15_000;
const POLL_MS = 250;
/** A call that insists must afford so many raises: a chain may name its least tip only in a refusal. */
const RAISES_QUOTED = 3;

/**
 * Sends calls that are safe to repeat, because the contract refuses a second one. So, unlike the
 * submitter, it stores no nonce: a new process reads the account's count, and outbids what an
 * earlier one has left in the pools. Fees and replacements follow the submitter's rules.
 *
 * Call one method at a time. Each may reject with a ChainError or a SignerError, and loses nothing then.
 */
export class CallSender {
  readonly #chain: AgreedChain;
  readonly #options: CallSenderOptions;
  readonly #deps: PoolDependencies;
  readonly #from: Hex;
  readonly #readMarket: ReturnType<typeof createMarketReader>;
  readonly #slots = new Map<bigint, Slot>();
  /** The account's used nonces at the last `tend`. */
  #count = 0n;
  /** The market's fees, once they were needed since the last `tend`. */
  #market: Fees | null = null;
  /** Since when the lowest unused nonce has no slot, although transactions wait on or behind it. */
  #vacancy: {
    readonly nonce: bigint;
    readonly sinceMs: number;
    readonly hasStranger: boolean;
  } | null = null;
  #capWei: bigint;
  #isCapped = false;

  constructor(options: CallSenderOptions, dependencies: PoolDependencies) {
    this.#chain = new AgreedChain(options, dependencies);
    this.#options = options;
    this.#deps = dependencies;
    this.#from = addressHex(options.signer.address);
    const { feeCapWei, loneCapWei } = options;
    this.#capWei = feeCapWei;
    this.#readMarket = createMarketReader(
      this.#chain.pool,
      loneCapWei === undefined ? undefined : (market) => this.#believeOne(market, loneCapWei),
    );
  }

  /** How many of its transactions wait for a block. */
  get unmined(): number {
    return this.#waiting().length;
  }

  /** The pools hold transactions of an earlier process, which may well be the calls that are due now. */
  get isWaitingForStranger(): boolean {
    return this.#vacancy?.hasStranger === true && !this.#isLate(this.#vacancy.sinceMs);
  }

  /** Why its transactions are not mined. Null if nothing is known against them. */
  get problem(): string | null {
    const [head] = this.#waiting();
    if (head === undefined) return null;
    if (this.#isCapped && this.#options.insistsWithGas !== undefined)
      return `its transaction offers all that the fee cap and the balance allow: raise the cap, or fund ${this.#from}`;
    if (this.#isCapped)
      return `a transaction can't be replaced within the fee cap of ${this.#capWei} wei per gas: wait, or raise the cap`;
    if (head.outcome === null || REACTIONS[head.outcome.kind] === "wait") return null;
    const advices: Partial<Record<SendOutcome["kind"], string>> = {
      "insufficient-funds": `. Fund ${this.#from}`,
      unknown: ". If the chain demands a least tip, set leastTipGwei",
    };
    const advice = advices[head.outcome.kind] ?? "";
    return `no endpoint takes the transaction of nonce ${head.nonce}: ${head.outcome.detail}${advice}`;
  }

  /** Null if none of its calls is under way. */
  get oldest(): Unmined | null {
    const [slot] = this.#slots.values();
    if (slot === undefined || slot.outcome === null) return null;
    const { nonce, outcome, mayBePooled, attempts } = slot;
    return { nonce, nextNonce: this.#count, hash: attempts[0].hash, outcome, mayBePooled };
  }

  /** Runs a call at the endpoints, which costs nothing. */
  simulate(call: Call, options: AbortOptions): Promise<Simulation> {
    const { gasMax } = this.#options;
    return simulate(this.#chain.pool, call, { from: this.#from, gasMax }, options);
  }

  /** What a call of this size would cost now. It may be asked at any time. */
  async quote(gasLimit: bigint, dataBytes: number, options: AbortOptions): Promise<Quote> {
    const [fees, dataWei, balanceWei] = await Promise.all([
      this.#readFees(options),
      dataFeeWei(this.#chain.pool, dataBytes, options),
      this.#chain.balanceWei(this.#from, options),
    ]);
    let offer = fees;
    const raises = this.#options.insistsWithGas === undefined ? 0 : RAISES_QUOTED;
    for (let left = raises; left > 0; left--) offer = withDoubledTip(offer, fees);
    const { maxFeePerGasWei } = capFees(offer, ordinaryCap(this.#capWei));
    const priceWei = priceOf(fees);
    return {
      balanceWei,
      costWei: gasLimit * maxFeePerGasWei + dataWei,
      unaffordableGwei: priceWei > maxFeePerGasWei ? Number(priceWei) / 1e9 : null,
    };
  }

  /** Sends a call with the lowest free nonce. Call `tend` first. If it rejects, nothing was sent. */
  async send(call: Call, gasLimit: bigint, options: AbortOptions): Promise<void> {
    if (call.nonce !== undefined) return await this.#open(call.nonce, call, gasLimit, options);
    const { isForPayer } = this.#options;
    let nonce = max(this.#count, isForPayer ? await this.#pendingCount(options) : 0n);
    while (this.#slots.has(nonce)) nonce++;
    await this.#open(nonce, call, gasLimit, options);
  }

  /**
   * Resends and replaces what waits for a block, and fills the gaps that a reorg has left.
   * @param onEnding is told of each call once
   */
  async tend(onEnding: (ending: Ending) => void, options: AbortOptions): Promise<void> {
    this.#count = await this.#minedCount(options);
    this.#market = null;
    const due = [...this.#slots.values()].filter(
      ({ nonce }) => this.#options.isForPayer === true || nonce < this.#count,
    );
    await Promise.all(due.map((slot) => this.#settle(slot, onEnding, options)));
    if (!this.#options.isForPayer) await this.#watchVacancy(options);
    await this.#resendEarly(options);
    for (const slot of this.#waiting()) await this.#push(slot, options);
  }

  /**
   * Sends one call until it is in a block, or the contract refuses it. After a rejection, call it
   * again: it resumes the transaction that is under way. Don't mix it with `send`.
   * @param onProblem is told of `problem` at each poll while there is one
   */
  async sendUntilMined(
    call: Call,
    options: AbortOptions,
    onProblem?: (problem: string) => void,
  ): Promise<{ readonly kind: "mined"; readonly receipt: ChainReceipt } | Refusal> {
    const isOwn = (other: Call | null): boolean =>
      other?.to === call.to && other.data === call.data;
    for (;;) {
      const endings: Ending[] = [];
      await this.tend((ending) => endings.push(ending), options);
      const ending = endings.find((one) => isOwn(one.call));
      if (ending?.kind === "mined") return ending;
      if (!this.#slots.values().some((slot) => isOwn(slot.call))) {
        const simulation = await this.#simulateOrInsist(call, options);
        if (simulation.kind === "refused") return simulation;
        if (simulation.kind === "passes") await this.send(call, simulation.gasLimit, options);
      }
      const { problem } = this;
      if (problem !== null) onProblem?.(problem);
      await this.#deps.clock.sleep(POLL_MS, options);
    }
  }

  async #simulateOrInsist(call: Call, options: AbortOptions): Promise<Simulation> {
    const { insistsWithGas } = this.#options;
    if (insistsWithGas === undefined) return await this.simulate(call, options);
    const simulation = await unlessFailed(this.simulate(call, options));
    const simulated = simulation?.kind === "passes" ? simulation.gasLimit : 0n;
    const gasLimit = max(simulated, insistsWithGas);
    return { kind: "passes", gasNeeded: gasLimit, gasLimit };
  }

  /** The slots of unused nonces, lowest first. */
  #waiting(): readonly Slot[] {
    const waiting = [...this.#slots.values()].filter(({ nonce }) => nonce >= this.#count);
    return waiting.sort((a, b) => Number(a.nonce - b.nonce));
  }

  async #settle(
    slot: Slot,
    onEnding: (ending: Ending) => void,
    options: AbortOptions,
  ): Promise<void> {
    const { call, nonce } = slot;
    for (const { hash, isEmpty } of slot.attempts) {
      const receipt = await this.#receiptOf(hash, call, options);
      if (receipt === null) continue;
      this.#slots.delete(nonce);
      if (call !== null) onEnding({ kind: isEmpty ? "cancelled" : "mined", call, nonce, receipt });
      return;
    }
    if (nonce >= this.#count) return;
    const nowMs = this.#deps.clock.monotonicMs();
    slot.usedSinceMs ??= nowMs;
    if (nowMs - slot.usedSinceMs < RECEIPT_PATIENCE_MS) return;
    if (this.#options.isForPayer) {
      const use = { from: this.#from, nonce, hashes: slot.attempts.map(({ hash }) => hash) };
      if ((await unlessFailed(isNonceLost(this.#chain.pool, use, options))) !== true) return;
    }
    this.#slots.delete(nonce);
    if (call !== null) onEnding({ kind: "lost", call, nonce, receipt: null });
  }

  /** One receipt that can't be read must not hold up the other nonces. */
  #receiptOf(hash: Hex, call: Call | null, options: AbortOptions): Promise<ChainReceipt | null> {
    const { pool } = this.#chain;
    const { isForPayer } = this.#options;
    const recorder = isForPayer && call?.to ? addressHex(call.to) : null;
    const read: Work<ChainReceipt | null> = (rpc) => reads.canonicalReceipt(rpc, hash, recorder);
    return unlessFailed(
      isForPayer ? currentReceipt(pool, read, options) : readAgreed(pool, "receipt", read, options),
    );
  }

  /** An earlier process or a reorg may have left a transaction on the next nonce, or none at all. */
  async #watchVacancy(options: AbortOptions): Promise<void> {
    const nonce = this.#count;
    const [lowest] = this.#waiting();
    const hasStranger = lowest?.nonce !== nonce && (await this.#pendingCount(options)) > nonce;
    const hasGap = lowest !== undefined && lowest.nonce > nonce;
    if (!hasStranger && !hasGap) {
      this.#vacancy = null;
      return;
    }
    const sinceMs =
      this.#vacancy?.nonce === nonce ? this.#vacancy.sinceMs : this.#deps.clock.monotonicMs();
    this.#vacancy = { nonce, sinceMs, hasStranger };
    if (!hasGap || !this.#isLate(sinceMs)) return;
    const gasLimit = await transferGas(this.#chain.pool, this.#from, options);
    for (let gap = nonce; gap < lowest.nonce; gap++) await this.#open(gap, null, gasLimit, options);
  }

  async #minedCount(options: AbortOptions): Promise<bigint> {
    if (this.#options.isForPayer)
      return await currentCount(this.#chain.pool, { from: this.#from, at: "latest" }, options);
    const { number } = await this.#chain.head(options);
    return await readAgreed(
      this.#chain.pool,
      "transaction count",
      (call) => reads.transactionCountAt(call, this.#from, number),
      options,
    );
  }

  async #pendingCount(options: AbortOptions): Promise<bigint> {
    if (this.#options.isForPayer)
      return await currentCount(this.#chain.pool, { from: this.#from, at: "pending" }, options);
    const counts = await readSeveral(
      this.#chain.pool,
      (call) => reads.transactionCountAt(call, this.#from, "pending"),
      options,
    );
    return middleOf(counts);
  }

  /** Sends a transaction again once its nonce is next, and then those behind it that were refused. */
  async #resendEarly(options: AbortOptions): Promise<void> {
    for (let nonce = this.#count; ; nonce++) {
      const slot = this.#slots.get(nonce);
      if (slot === undefined || !slot.wasSentEarly) return;
      if (nonce > this.#count && slot.mayBePooled) return;
      const wasRefused = !slot.mayBePooled;
      await this.#broadcast(slot, options);
      if (slot.outcome?.kind !== "accepted") return;
      // Only its nonce kept it out of a block, so its offer is not known to be too low.
      if (wasRefused) slot.signedMs = this.#deps.clock.monotonicMs();
    }
  }

  /** Replaces or resends the transaction of an unused nonce, if that is due. */
  async #push(slot: Slot, options: AbortOptions): Promise<void> {
    const { clock } = this.#deps;
    const {
      bumpAfterMs,
      cancelAfterMs = Number.POSITIVE_INFINITY,
      isForPayer,
      rank,
    } = this.#options;
    const nowMs = clock.monotonicMs();
    const reaction = slot.outcome === null ? null : REACTIONS[slot.outcome.kind];
    const isHead = slot.nonce === this.#count;
    slot.usedSinceMs = null;
    slot.headSinceMs = isHead && reaction !== "nothing" ? (slot.headSinceMs ?? nowMs) : null;
    // "underpriced": a transaction of an earlier process holds the nonce, and has had its time.
    const isOutbid = slot.outcome?.kind === "underpriced" && !isForPayer;
    const isLate = this.#isLate(slot.signedMs) || isOutbid;
    if (isHead) this.#isCapped = false;
    const isInsisting = this.#options.insistsWithGas !== undefined;
    // No pool has it, so it can start anew, at a price that the account may be able to pay by now.
    if (isInsisting && isLate && slot.outcome?.kind === "insufficient-funds" && !slot.mayBePooled)
      return await this.#open(slot.nonce, slot.call, slot.gasLimit, options);
    if (isLate || reaction === "offer-more") {
      const offered = highestOffer(slot.attempts.map(({ fees }) => fees));
      // Gnosis refuses a low tip with a word that says nothing. A person or a theft can't wait for a setting.
      const isShunned = isHead && reaction === "offer-later" && !slot.mayBePooled;
      const isUrgent = isForPayer === true || rank === "pause";
      if (isShunned && isUrgent)
        this.#chain.pool.tips.refused(offered.maxPriorityFeePerGasWei, null);
      const asked = isUrgent
        ? await this.#urgentFees(slot, offered, options)
        : await this.#marketFees(options);
      const isPassedOver = isInsisting && isHead && this.#isLate(slot.signedMs);
      const market = isPassedOver ? withDoubledTip(offered, asked) : asked;
      const { isEmpty } = slot.attempts[0];
      const isOverdue = nowMs - (slot.headSinceMs ?? nowMs) >= cancelAfterMs;
      const unmined = { offered, reaction, isEmpty, isDivisible: false, isHead, isLate, isOverdue };
      const kind = chooseReplacement(unmined, market);
      if (kind !== null && (await this.#replace(slot, kind, { offered, market }, options))) return;
    }
    if (nowMs - slot.sentMs >= Math.min(RESEND_MS, bumpAfterMs))
      await this.#broadcast(slot, options);
  }

  /** @returns false if the fee cap leaves no room */
  async #replace(
    slot: Slot,
    kind: "BUMP" | "CANCEL",
    { offered, market }: { readonly offered: Fees; readonly market: Fees },
    options: AbortOptions,
  ): Promise<boolean> {
    const capWei = kind === "CANCEL" ? this.#capWei : await this.#offerCapWei(slot, options);
    const fees = bumpFees(offered, market, capWei);
    if (fees === null) {
      this.#isCapped = true;
      return false;
    }
    const wanted = kind === "BUMP" ? slot.call : null;
    // Without an answer the call stays as it is: a stuck nonce holds up all later ones.
    const simulation =
      wanted === null ? null : await unlessFailed(this.#simulateOrInsist(wanted, options));
    // An empty transfer is cheaper than a call that has become needless.
    const call = simulation?.kind === "refused" ? null : wanted;
    // A rollup charges for data in gas, at a price that moves.
    if (simulation?.kind === "passes" && slot.outcome?.kind === "gas-too-low")
      slot.gasLimit = max(slot.gasLimit, simulation.gasLimit);
    const gasLimit =
      call === null ? await transferGas(this.#chain.pool, this.#from, options) : slot.gasLimit;
    const attempt = await this.#sign(slot.nonce, call, gasLimit, fees, options);
    this.#deps.logger.warn("a chain transaction that is not mined is replaced", {
      nonce: slot.nonce.toString(),
      kind: call === null ? "CANCEL" : "BUMP",
      maxFeePerGasWei: fees.maxFeePerGasWei.toString(),
    });
    slot.attempts = [attempt, ...slot.attempts];
    slot.signedMs = this.#deps.clock.monotonicMs();
    await this.#broadcast(slot, options);
    return true;
  }

  async #open(
    nonce: bigint,
    call: Call | null,
    gasLimit: bigint,
    options: AbortOptions,
  ): Promise<void> {
    const market = await this.#marketFees(options);
    const fees = capFees(market, await this.#offerCapWei({ call, gasLimit }, options));
    const attempt = await this.#sign(nonce, call, gasLimit, fees, options);
    const nowMs = this.#deps.clock.monotonicMs();
    const slot: Slot = {
      nonce,
      call,
      gasLimit,
      attempts: [attempt],
      outcome: null,
      mayBePooled: false,
      wasSentEarly: false,
      signedMs: nowMs,
      sentMs: nowMs,
      headSinceMs: null,
      usedSinceMs: null,
    };
    this.#slots.set(nonce, slot);
    await this.#broadcast(slot, options);
  }

  /** The most that a call may offer, in wei per gas. One that insists needs no room for a cancellation. */
  async #offerCapWei(
    { call, gasLimit }: Pick<Slot, "call" | "gasLimit">,
    options: AbortOptions,
  ): Promise<bigint> {
    if (this.#options.insistsWithGas === undefined || call === null)
      return ordinaryCap(this.#capWei);
    const [balanceWei, dataWei] = await Promise.all([
      unlessFailed(this.#chain.balanceWei(this.#from, options)),
      unlessFailed(dataFeeWei(this.#chain.pool, (call.data.length - 2) / 2, options)),
    ]);
    const affordableWei = ((balanceWei ?? 0n) - (dataWei ?? 0n)) / gasLimit;
    // Below the price the balance is no guide: an endpoint may lie, and a true lack shows as a refusal.
    const isGuide = affordableWei > 0n && affordableWei >= priceOf(await this.#marketFees(options));
    return isGuide ? min(this.#capWei, affordableWei) : this.#capWei;
  }

  async #sign(
    nonce: bigint,
    call: Call | null,
    gasLimit: bigint,
    fees: Fees,
    options: AbortOptions,
  ): Promise<Attempt> {
    const { signer, chainId } = this.#options;
    const { to, data } = call ?? { to: signer.address, data: "0x" as const };
    const transaction = { chainId, nonce, to, data, valueWei: 0n, gasLimit, fees };
    const { hash, raw } = await signer.sign(transaction, options);
    return { hash, raw: bytesToHex(raw), fees, isEmpty: call === null };
  }

  async #broadcast(slot: Slot, options: AbortOptions): Promise<void> {
    const [{ hash, raw }] = slot.attempts;
    slot.sentMs = this.#deps.clock.monotonicMs();
    slot.outcome = await this.#chain.pool.sendRaw(raw, options);
    slot.mayBePooled ||= slot.outcome.kind === "accepted" || slot.outcome.kind === "already-known";
    slot.wasSentEarly = slot.nonce > this.#count;
    const fields = { nonce: slot.nonce.toString(), hash, outcome: slot.outcome.kind };
    this.#deps.logger.debug("chain transaction sent", fields);
  }

  async #marketFees(options: AbortOptions): Promise<Fees> {
    this.#market ??= await this.#readFees(options);
    return this.#market;
  }

  /** The market's fees, with a higher max fee if that may be what keeps a transaction out. */
  async #urgentFees(slot: Slot, offered: Fees, options: AbortOptions): Promise<Fees> {
    const market = await this.#marketFees(options);
    const isRefused = slot.outcome?.kind === "fee-too-low";
    const isPassedOver = slot.nonce === this.#count && this.#isLate(slot.signedMs);
    if (!isRefused && !isPassedOver) return market;
    const wei = await unlessFailed(raisedMaxFee(this.#chain.pool, { offered, isRefused }, options));
    if (wei === null || wei <= offered.maxFeePerGasWei) return market;
    return { ...market, maxFeePerGasWei: max(market.maxFeePerGasWei, wei) };
  }

  async #readFees(options: AbortOptions): Promise<Fees> {
    return this.#feesFor(await this.#readMarket(options));
  }

  #feesFor(market: Market): Fees {
    const minPriorityFeeWei = BigInt(Math.round(1e9 * (this.#options.leastTipGwei ?? 0)));
    return feesFor(market, this.#chain.pool.tips.leastWei, { minPriorityFeeWei });
  }

  /** A dead endpoint must not stop a command, nor may the last one that answers name any price. */
  #believeOne(market: Market, loneCapWei: bigint): Market {
    const priceWei = priceOf(this.#feesFor(market));
    if (loneCapWei < this.#capWei && priceWei > ordinaryCap(loneCapWei))
      throw passing(
        "RPC_ERROR",
        `gas costs ${Number(priceWei) / 1e9} gwei, but only one endpoint says so: wait until a second one answers, or name only that one in chain.rpcUrls. For anchors, sender.feeCapGwei lifts this limit`,
      );
    this.#capWei = loneCapWei;
    return market;
  }

  #isLate(sinceMs: number): boolean {
    return this.#deps.clock.monotonicMs() - sinceMs >= this.#options.bumpAfterMs;
  }
}

/** The market's fees, with twice the tip that was offered. Where gas is free it stays so. */
function withDoubledTip(offered: Fees, market: Fees): Fees {
  // A tip of a few wei would take dozens of doublings to matter.
  const tipWei = max(2n * offered.maxPriorityFeePerGasWei, market.maxFeePerGasWei / 8n);
  const moreWei = max(0n, tipWei - market.maxPriorityFeePerGasWei);
  return {
    maxFeePerGasWei: market.maxFeePerGasWei + moreWei,
    maxPriorityFeePerGasWei: market.maxPriorityFeePerGasWei + moreWei,
  };
}

/** Null if the endpoints fail. */
function unlessFailed<T>(read: Promise<T>): Promise<T | null> {
  return read.catch((error: unknown) =>
    error instanceof ChainError ? null : Promise.reject(error),
  );
}
