import {
  type AttemptKind,
  bumpFees,
  capFees,
  carriesBatch,
  LIMITS,
  ordinaryCap,
} from "@quorate/core";
import { chooseReplacement, REACTIONS, type Reaction } from "@quorate/core/internal";
import {
  type Chain,
  ChainError,
  type ChainSigner,
  type Delivery,
  type Fees,
  type SenderLease,
  type Slot,
  type SenderStore,
} from "@quorate/ports";
import { throwIfFenced } from "@quorate/runtime";
import type { SubmitterUses } from "../uses.ts";
import type { Options } from "../../shared/uses.ts";
import { agreedCount } from "./account.ts";
import type { Broadcaster } from "./broadcaster.ts";
import { deliveryOf } from "./deliveries.ts";
import { checkFunds } from "./funds.ts";
import { newestRecords } from "../../shared/contract/recent-records.ts";
import type { SignedOffer, SlotSigning } from "./slot-signing.ts";

export interface RepricerOptions {
  /** A transaction that is unmined for so long is replaced, in ms. */
  readonly bumpAfterMs: number;
  /** One that is unmined for so long though it offers what the market asks is cancelled, in ms. */
  readonly cancelAfterMs: number;
  /** Most ever offered as max fee, in wei per gas. */
  readonly feeCapWei: bigint;
  /** How an operator resets a sender that has stopped. Absent: by `quorate submissions`. */
  readonly resetAdvice?: string;
}

export interface RepricerDependencies
  extends SubmitterUses<"clock" | "logger" | "recover" | "metrics" | "problems" | "charters"> {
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
  /** A transaction of another program that waits in the pools is then given `cancelAfterMs`. */
  readonly isKeyShared?: boolean;
}

const LOWER_NONCE_ADVICE =
  "freeze the sender, and run: quorate submissions lower-nonce --reason TEXT";
const GAPS_FILLED_AT_ONCE = 16;

/**
 * Gets stuck nonces moving: replaces what the market has outbid or an endpoint refuses, fills nonces that nobody uses, and
 * gives up what does not move at any price. Whatever it signs is committed before it is sent, and nothing it replaces is
 * forgotten: any of a nonce's transactions may be the one that is mined, and receipts tell which.
 */
export class Repricer {
  readonly #options: RepricerOptions;
  readonly #deps: RepricerDependencies;
  readonly #lease: SenderLease;
  /** The gas limit of what was signed here last for a nonce. */
  readonly #gasLimits = new Map<bigint, bigint>();
  readonly #gapSinceMs = new Map<bigint, number>();

  constructor(lease: SenderLease, options: RepricerOptions, dependencies: RepricerDependencies) {
    this.#lease = lease;
    this.#options = options;
    this.#deps = dependencies;
  }

  /** Replaces what waits too long for its block, and what is refused for a reason that another transaction cures. */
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
        // What every endpoint refused for its gas is in no pool: nothing has to be outbid.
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
   * Fills nonces that have no slot: a floor jumped over them, and what was to use them never came.
   * Waits as long as for a bump: what is in somebody's pool may still be mined.
   */
  async fillGaps(options: Options): Promise<void> {
    const { chain, signer, clock, submissions, signing, logger } = this.#deps;
    const { address } = signer;
    const count = await this.#usedNonces(options);
    const { pooledNoncesMax } = LIMITS;
    const { resetAdvice = LOWER_NONCE_ADVICE } = this.#options;
    const gaps = await submissions.gaps(this.#lease, count, pooledNoncesMax + 1, options);
    // No pool ever held so many: an endpoint has lied about the account's nonces, and to fill them would only cost money.
    if (gaps.length > pooledNoncesMax)
      throw new Error(
        `more than ${pooledNoncesMax} nonces from ${gaps[0]} on were never used, so nothing above them can be mined; none is filled. See that the chain endpoints agree, ${resetAdvice}. If the nonce stays high, a transaction is signed up there: change the submitter's key`,
      );
    const nowMs = clock.monotonicMs();
    for (const nonce of this.#gapSinceMs.keys())
      if (!gaps.includes(nonce)) this.#gapSinceMs.delete(nonce);
    for (const nonce of gaps) if (!this.#gapSinceMs.has(nonce)) this.#gapSinceMs.set(nonce, nowMs);
    let due = gaps
      .filter((n) => nowMs - (this.#gapSinceMs.get(n) ?? nowMs) >= this.#options.bumpAfterMs)
      .slice(0, GAPS_FILLED_AT_ONCE);
    if (due.length === 0) return;
    // While frozen, only for what is signed already and waits behind a gap.
    const state = await submissions.senderState(this.#lease, options);
    if (state?.frozen) {
      const live = await submissions.liveSlots(this.#lease, options);
      due = due.filter((gap) => live.some(({ nonce }) => nonce > gap));
    }
    // One endpoint that lags would make gaps of what was used long ago.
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
      logger.warn("an unused nonce is filled", { nonce: nonce.toString() });
      const signed = await signing.empty(nonce, gasLimit, fees, options);
      await this.#storeAndSend(nonce, "GAPFILL", signed, options);
    }
  }

  /**
   * Nonces that the account has used: as two endpoints say, or one while no two do. It tells what is worth replacing, and
   * decides nothing for good.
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

  /** What endpoints said of its newest attempt calls for this; null while they said nothing. */
  #reaction({ nonce, attempts }: Slot): Reaction | null {
    const sending = this.#deps.broadcaster.sendingOf(nonce);
    const outcome = sending?.hash === attempts.at(-1)?.hash ? sending?.outcome : null;
    return outcome ? REACTIONS[outcome.kind] : null;
  }

  #isLate({ nonce }: Slot, nowMs: number): boolean {
    const sinceMs = this.#deps.broadcaster.sendingOf(nonce)?.newestThereMs ?? nowMs;
    return nowMs - sinceMs >= this.#options.bumpAfterMs;
  }

  /** What is to take its place: a better offer, an empty transfer, or nothing now. */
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
    // The estimate is what was refused: to sign it again would only cost more.
    if (reaction === "more-gas" && gasLimit <= before) return;
    // After a restart it is not known what an empty transfer was signed with: then once more is tried.
    if (reaction === "less-gas" && before > 0n && gasLimit >= before) return;
    const newWei = gasLimit * fees.maxFeePerGasWei;
    await checkFunds(chain, address, { newWei, inFlightWei: 0n }, options);
    logger.warn("a chain transaction that is not mined is replaced", {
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

  /** Null when the contract takes the batch no more, or somebody else has delivered all of it: an empty transfer is cheaper. */
  async #stillToDeliver({ certified, items }: Slot, options: Options): Promise<Delivery | null> {
    const { chain, charters } = this.#deps;
    const delivery = certified && deliveryOf(certified, charters.counting(), this.#deps);
    if (delivery === null) return null;
    const txIds = items.map(({ txId }) => txId);
    const records = await newestRecords(chain, txIds, options);
    return records.includes(null) ? delivery : null;
  }

  /** Sends what the store holds, and only if it holds it. */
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
    const cap = `a transaction waits that can't be replaced within the fee cap of ${feeCapWei} wei per gas: wait, or raise sender.feeCapGwei`;
    problems.set("fee cap", isCapped ? cap : null);
    const words = `nonce ${cancelled} is being cancelled: its batch was not mined within ${cancelAfterMs} ms, or was too large for every endpoint; its results go again`;
    problems.set("cancelled", cancelled === undefined ? null : words);
  }
}

/** Whether it calls for another transaction, however long this one has waited. */
function isUrgent(reaction: Reaction | null): boolean {
  return reaction === "offer-more" || reaction === "more-gas" || reaction === "less-gas";
}
