import {
  type AttemptKind,
  bumpFees,
  capFees,
  carriesBatch,
  chooseReplacement,
  LIMITS,
  ordinaryCap,
  REACTIONS,
  type Reaction,
} from "@quorate/core";
import {
  type Chain,
  ChainError,
  type ChainSigner,
  type Delivery,
  type Fees,
  type SenderLease,
  type SenderStore,
  type Slot,
} from "@quorate/core/ports";
import { NEVER_IDLE, throwIfFenced, type UsesIdlePace } from "@quorate/core/runtime";
import { newestRecords } from "../../shared/contract/recent-records.ts";
import type { Options } from "../../shared/uses.ts";
import type { SubmitterUses } from "../uses.ts";
import { agreedCount } from "./account.ts";
import type { Broadcaster } from "./broadcaster.ts";
import { deliveryOf } from "./deliveries.ts";
import { checkFunds } from "./funds.ts";
import type { SignedOffer, SlotSigning } from "./slot-signing.ts";

export interface RepricerOptions {
  /** How long a transaction may stay unmined before it is replaced, in ms. */
  readonly bumpAfterMs: number;
  /**
   * How long a transaction may stay unmined despite offering market fees before it is cancelled, in
   * ms.
   */
  readonly cancelAfterMs: number;
  /** The upper limit on any transaction's max fee, in wei per gas. */
  readonly feeCapWei: bigint;
  /**
   * Text that tells an operator how to reset a stopped sender. The default refers to `quorate
   * submissions`.
   */
  readonly resetAdvice?: string;
}

export interface RepricerDependencies
  extends SubmitterUses<"clock" | "logger" | "recover" | "metrics" | "problems" | "charters">,
    UsesIdlePace {
  readonly chain: Pick<
    Chain,
    | "domain"
    | "suggestFees"
    | "balanceWei"
    | "transactionCount"
    | "recordsOf"
    | "simulateDelivery"
    | "emptyTransferGas"
  >;
  readonly signer: Pick<ChainSigner, "address">;
  readonly signing: SlotSigning;
  readonly submissions: Pick<SenderStore, "addAttempt" | "liveSlots" | "gaps" | "senderState">;
  readonly broadcaster: Broadcaster;
  /**
   * Whether other programs use the key. If so, a nonce gap may be their pending transaction. A gap
   * that the endpoints count as pending is then filled only after `cancelAfterMs`.
   */
  readonly isKeyShared?: boolean;
}

const LOWER_NONCE_ADVICE =
  "freeze the sender, and run: quorate submissions lower-nonce --reason TEXT";
const GAPS_FILLED_AT_ONCE = 16;
/**
 * While no transaction waits and no gap is known, how often the chain is checked for gaps, in ms. An
 * idle process checks only rarely.
 */
const GAP_CHECK_MS = 60_000;

/**
 * Unblocks stuck nonces: replaces transactions that are underpriced or refused, fills unused
 * nonces, and cancels transactions that are not mined at any price. Every transaction is committed
 * before it is sent. Replaced ones are kept, because any of a nonce's transactions may be mined,
 * and only receipts tell which.
 */
export class Repricer {
  readonly #options: RepricerOptions;
  readonly #deps: RepricerDependencies;
  readonly #lease: SenderLease;
  /** The gas limit of the last replacement that this repricer signed for each nonce. */
  readonly #gasLimits = new Map<bigint, bigint>();
  readonly #gapSinceMs = new Map<bigint, number>();
  /** The account's transaction count at the last check for gaps, and that check's monotonic time. */
  #checked: { readonly count: bigint; readonly atMs: number } | null = null;

  constructor(lease: SenderLease, options: RepricerOptions, dependencies: RepricerDependencies) {
    this.#lease = lease;
    this.#options = options;
    this.#deps = dependencies;
  }

  /**
   * Replaces transactions that have been unmined for too long, or were refused for their fees or
   * gas limit.
   */
  async replaceStuck(options: Options): Promise<void> {
    const { submissions, chain, signing, broadcaster, clock, metrics } = this.#deps;
    const slots = (await submissions.liveSlots(this.#lease, options)).filter(
      ({ state }) => state === "SIGNED",
    );
    const nonces = new Set(slots.map(({ nonce }) => nonce));
    for (const nonce of this.#gasLimits.keys())
      if (!nonces.has(nonce)) this.#gasLimits.delete(nonce);
    const nowMs = clock.monotonicMs();
    const [head] = slots;
    const headSinceMs = head === undefined ? nowMs : broadcaster.sendingOf(head.nonce)?.firstMs;
    metrics.headOfLineAge.set({}, (nowMs - (headSinceMs ?? nowMs)) / 1_000);
    const due = slots.filter((slot) => this.#isLate(slot, nowMs) || isUrgent(this.#reaction(slot)));
    let isCapped = false;
    if (due.length > 0) {
      const count = await this.#usedNonces(options);
      const market = await chain.suggestFees(options);
      for (const slot of due) {
        if (slot.nonce < count) continue;
        const offered = await signing.offered(slot);
        const kind = this.#choose(slot, offered, slot.nonce === count, market, nowMs);
        if (kind === null) continue;
        const { feeCapWei } = this.#options;
        const capWei = kind === "CANCEL" ? feeCapWei : ordinaryCap(feeCapWei);
        // A transaction that every endpoint refused for too much gas is in no mempool, so its
        // replacement need not outbid it.
        const fees =
          bumpFees(offered, market, capWei) ??
          (this.#reaction(slot) === "less-gas" ? capFees(market, capWei) : null);
        if (fees === null) isCapped = true;
        else await this.#replace({ ...slot, gasLimit: offered.gasLimit }, kind, fees, options);
      }
    }
    this.#report(isCapped, slots.find((slot) => slot.attempts.at(-1)?.kind === "CANCEL")?.nonce);
  }

  /**
   * Fills nonces that the sender skipped and that no transaction ever used. Waits `bumpAfterMs`
   * first, because a transaction in some mempool may still be mined.
   */
  async fillGaps(options: Options): Promise<void> {
    const { chain, signer, clock, submissions, signing, logger } = this.#deps;
    const { address } = signer;
    if (await this.#canSkipGapCheck(options)) return;
    const count = await this.#usedNonces(options);
    this.#checked = { count, atMs: clock.monotonicMs() };
    const { pooledNoncesMax } = LIMITS;
    const { resetAdvice = LOWER_NONCE_ADVICE } = this.#options;
    const gaps = await submissions.gaps(this.#lease, count, pooledNoncesMax + 1, options);
    // No mempool holds this many transactions of one account. An endpoint has reported a false
    // nonce, and filling the gap would only waste money.
    if (gaps.length > pooledNoncesMax)
      throw new Error(
        `more than ${pooledNoncesMax} nonces from ${gaps[0]} on were never used, so nothing above them can be mined; the gap is not filled. Check that the chain endpoints agree, ${resetAdvice}. If the nonce stays high, a transaction was signed with such a high nonce: change the submitter's key`,
      );
    const nowMs = clock.monotonicMs();
    for (const nonce of this.#gapSinceMs.keys())
      if (!gaps.includes(nonce)) this.#gapSinceMs.delete(nonce);
    for (const nonce of gaps) if (!this.#gapSinceMs.has(nonce)) this.#gapSinceMs.set(nonce, nowMs);
    let due = gaps
      .filter((n) => nowMs - (this.#gapSinceMs.get(n) ?? nowMs) >= this.#options.bumpAfterMs)
      .slice(0, GAPS_FILLED_AT_ONCE);
    if (due.length === 0) return;
    // While frozen, fill only gaps that block an already assigned nonce.
    const state = await submissions.senderState(this.#lease, options);
    if (state?.frozen) {
      const live = await submissions.liveSlots(this.#lease, options);
      due = due.filter((gap) => live.some(({ nonce }) => nonce > gap));
    }
    // Use an agreed count, because to a lagging endpoint long-used nonces look like gaps.
    const agreed = await chain.transactionCount(address, "latest", { ...options, agreed: true });
    const market = await chain.suggestFees(options);
    const fees = capFees(market, ordinaryCap(this.#options.feeCapWei));
    const gasLimit = await chain.emptyTransferGas(address, options);
    const pooled = this.#deps.isKeyShared
      ? await agreedCount(chain, address, "pending", options)
      : 0n;
    for (const nonce of due) {
      const mayStillWait = nowMs - (this.#gapSinceMs.get(nonce) ?? 0) < this.#options.cancelAfterMs;
      if (nonce < agreed || (nonce < pooled && mayStillWait)) continue;
      logger.warn("filling an unused nonce, so that later transactions can be mined", {
        nonce: nonce.toString(),
      });
      const signed = await signing.empty(nonce, gasLimit, fees, options);
      await this.#storeAndSend(nonce, "GAPFILL", signed, options);
    }
  }

  /**
   * Whether a recent transaction count leaves no gap, and no transaction waits. Only a reorg can
   * then have opened a gap, which blocks nothing yet.
   */
  async #canSkipGapCheck(options: Options): Promise<boolean> {
    const { submissions, clock, idlePace = NEVER_IDLE } = this.#deps;
    const checked = this.#checked;
    if (checked === null) return false;
    const isOld = clock.monotonicMs() - checked.atMs >= GAP_CHECK_MS;
    if (isOld && idlePace.isDue("rare", checked.atMs)) return false;
    const live = await submissions.liveSlots(this.#lease, options);
    if (live.length > 0) return false;
    const gaps = await submissions.gaps(this.#lease, checked.count, 1, options);
    return gaps.length === 0;
  }

  /**
   * Reads the account's transaction count from two agreeing endpoints, or from one if they
   * disagree. One is enough, because the count only selects which transactions to replace, and
   * which gaps to check.
   */
  async #usedNonces(options: Options): Promise<bigint> {
    const { chain, signer } = this.#deps;
    try {
      return await chain.transactionCount(signer.address, "latest", { ...options, agreed: true });
    } catch (error) {
      if (!(error instanceof ChainError) || error.code !== "RPC_DISAGREE") throw error;
      return await chain.transactionCount(signer.address, "latest", options);
    }
  }

  /**
   * Maps the endpoints' answer to a nonce's newest transaction to the next action, such as raising
   * the gas limit. Null until they have answered.
   */
  #reaction({ nonce, attempts }: Slot): Reaction | null {
    const sending = this.#deps.broadcaster.sendingOf(nonce);
    const outcome = sending?.hash === attempts.at(-1)?.hash ? sending?.outcome : null;
    return outcome ? REACTIONS[outcome.kind] : null;
  }

  #isLate({ nonce }: Slot, nowMs: number): boolean {
    const sinceMs = this.#deps.broadcaster.sendingOf(nonce)?.newestThereMs ?? nowMs;
    return nowMs - sinceMs >= this.#options.bumpAfterMs;
  }

  /**
   * Chooses what replaces a nonce's unmined transaction: higher fees (BUMP), an empty transfer
   * (CANCEL), or nothing for now.
   */
  #choose(
    slot: Slot,
    offered: Fees,
    isHead: boolean,
    market: Fees,
    nowMs: number,
  ): "BUMP" | "CANCEL" | null {
    const newest = slot.attempts.at(-1);
    if (newest === undefined) return null;
    const { thereMs } = this.#deps.broadcaster.sendingOf(slot.nonce) ?? {};
    const unmined = {
      offered,
      reaction: this.#reaction(slot),
      isEmpty: !carriesBatch(newest.kind),
      isDivisible: slot.items.length > 1,
      isHead,
      isLate: this.#isLate(slot, nowMs),
      isOverdue: nowMs - (thereMs ?? nowMs) >= this.#options.cancelAfterMs,
    };
    return chooseReplacement(unmined, market);
  }

  async #replace(
    slot: Slot,
    wanted: "BUMP" | "CANCEL",
    fees: Fees,
    options: Options,
  ): Promise<void> {
    const { chain, signer, signing, logger } = this.#deps;
    const { nonce, attempts } = slot;
    const { address } = signer;
    const delivery = wanted === "BUMP" ? await this.#stillToDeliver(slot, options) : null;
    const kind = slot.certified === null ? "GAPFILL" : delivery === null ? "CANCEL" : "BUMP";
    const newest = attempts.at(-1);
    const isSame = newest !== undefined && carriesBatch(newest.kind) === carriesBatch(kind);
    const before = this.#gasLimits.get(nonce) ?? (kind === "BUMP" ? slot.gasLimit : 0n);
    const reaction = isSame ? this.#reaction(slot) : null;
    const isGasRefused = reaction === "more-gas" || reaction === "less-gas";
    let gasLimit = slot.gasLimit > before ? slot.gasLimit : before;
    if (delivery === null) gasLimit = await chain.emptyTransferGas(address, options);
    else if (isGasRefused || gasLimit === 0n)
      ({ gasLimit } = await chain.simulateDelivery(address, delivery, options));
    // The new estimate is no higher than the refused gas limit, so signing it would only raise the
    // fee.
    if (reaction === "more-gas" && gasLimit <= before) return;
    // Do not sign again if the new gas limit is no lower than the refused one. After a restart an
    // empty transfer's previous limit is unknown (0), so one more attempt is made.
    if (reaction === "less-gas" && before > 0n && gasLimit >= before) return;
    const newWei = gasLimit * fees.maxFeePerGasWei;
    await checkFunds(chain, address, { newWei, inFlightWei: 0n }, options);
    logger.warn("replacing a chain transaction that has not been mined", {
      nonce: nonce.toString(),
      kind,
      before: newest?.maxFeePerGasWei.toString(),
      maxFeePerGasWei: fees.maxFeePerGasWei.toString(),
    });
    const signed =
      delivery !== null
        ? await signing.batch(nonce, delivery, gasLimit, fees, options)
        : await signing.empty(nonce, gasLimit, fees, options);
    this.#gasLimits.set(nonce, gasLimit);
    await this.#storeAndSend(nonce, kind, signed, options);
  }

  /**
   * Returns the batch that this nonce should still deliver. Null if the contract no longer accepts
   * the batch or already holds all its results, in which case an empty transfer is cheaper.
   */
  async #stillToDeliver({ certified, items }: Slot, options: Options): Promise<Delivery | null> {
    const { chain, charters } = this.#deps;
    const delivery = certified && deliveryOf(certified, charters.counting(), this.#deps);
    if (delivery === null) return null;
    const txIds = items.map(({ txId }) => txId);
    const records = await newestRecords(chain, txIds, options);
    return records.includes(null) ? delivery : null;
  }

  /**
   * Stores a signed transaction, reads it back, and sends it only if it is the newest one stored
   * for its nonce.
   */
  async #storeAndSend(
    nonce: bigint,
    kind: AttemptKind,
    signed: SignedOffer,
    options: Options,
  ): Promise<void> {
    const { submissions, broadcaster, metrics } = this.#deps;
    throwIfFenced(await submissions.addAttempt(this.#lease, nonce, { ...signed, kind }, options));
    metrics.attempts.inc({ kind });
    const slots = await submissions.liveSlots(this.#lease, options);
    const stored = slots.find((slot) => slot.nonce === nonce);
    if (stored?.attempts.at(-1)?.hash === signed.hash) await broadcaster.send(stored, options);
  }

  #report(isCapped: boolean, cancelled: bigint | undefined): void {
    const { problems, metrics } = this.#deps;
    const { feeCapWei, cancelAfterMs } = this.#options;
    metrics.feeCapReached.set({}, isCapped ? 1 : 0);
    const cap = `a pending transaction can't be replaced within the fee cap of ${feeCapWei} wei per gas: wait, or raise sender.feeCapGwei`;
    problems.set("fee cap", isCapped ? cap : null);
    const words = `nonce ${cancelled} is being cancelled: its batch was not mined within ${cancelAfterMs} ms, or was too large for every endpoint; its results will be sent again`;
    problems.set("cancelled", cancelled === undefined ? null : words);
  }
}

/**
 * Whether the endpoints' answer requires replacing the transaction at once, without waiting for
 * `bumpAfterMs`.
 */
function isUrgent(reaction: Reaction | null): boolean {
  return reaction === "offer-more" || reaction === "more-gas" || reaction === "less-gas";
}
