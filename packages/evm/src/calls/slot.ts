import { highestOffer, REACTIONS, type Reaction } from "@quorate/core";
import type { Fees, Hex, SendOutcome } from "@quorate/core/ports";
import type { Call } from "./simulate.ts";

/** What a transaction carries, apart from its nonce and its fees. */
export interface Content {
  /** Null for an empty transfer, which fills a gap or cancels a call. */
  readonly call: Call | null;
  readonly gasLimit: bigint;
}

/** One signed transaction. */
export interface Attempt extends Content {
  readonly hash: Hex;
  readonly raw: Hex;
  readonly fees: Fees;
}

/** These refusals suggest that an endpoint reported a gas estimate or a price that was too high. */
const TOO_COSTLY: ReadonlySet<SendOutcome["kind"] | undefined> = new Set([
  "insufficient-funds",
  "cost-capped",
  "gas-too-high",
] as const);
/** Maximum refused attempts whose receipts are still looked up, in case a refusal was false. */
const REFUSED_KEPT_MAX = 4;

/**
 * A nonce in use, with the transactions that were signed for it. Its timestamps come from the
 * monotonic clock.
 */
export class Slot {
  readonly nonce: bigint;
  /** The call for which this nonce was taken. Null for an empty transfer that fills a nonce gap. */
  readonly call: Call | null;
  newest: Attempt;
  /** The endpoints' answer to the last broadcast. */
  outcome: SendOutcome | null = null;
  /** True if an endpoint has accepted one of this slot's transactions. */
  mayBePooled = false;
  /**
   * True if the last broadcast happened while a lower nonce was unused. Some chains refuse or drop
   * such a transaction.
   */
  wasSentEarly = false;
  /** A replacement is due, but the cap on fees leaves no room for it. */
  isCapped = false;
  signedMs: number;
  sentMs: number;
  /** When the transaction was last considered for repricing. */
  pricedMs: number;
  /**
   * Since when this has been the lowest unused nonce, with a transaction that endpoints may hold.
   */
  headSinceMs: number | null = null;
  /** Since when the chain reports the nonce as used. */
  usedSinceMs: number | null = null;
  #wasNewestAccepted = false;
  #replaced: readonly Attempt[] = [];
  #refused: readonly Attempt[] = [];

  constructor(nonce: bigint, first: Attempt, nowMs: number) {
    this.nonce = nonce;
    this.call = first.call;
    this.newest = first;
    this.signedMs = nowMs;
    this.sentMs = nowMs;
    this.pricedMs = nowMs;
  }

  /** The transactions signed for this nonce, any of which may be mined. */
  get attempts(): readonly Attempt[] {
    return [this.newest, ...this.#replaced, ...this.#refused];
  }

  get reaction(): Reaction | null {
    return this.outcome === null ? null : REACTIONS[this.outcome.kind];
  }

  get isTooCostly(): boolean {
    return TOO_COSTLY.has(this.outcome?.kind);
  }

  /** The endpoints refuse the newest transaction for its gas limit or its total cost. */
  get isMispriced(): boolean {
    return this.isTooCostly || this.outcome?.kind === "gas-too-low";
  }

  /** The highest fees offered so far, ignoring earlier attempts that were refused. */
  get offered(): Fees {
    return highestOffer([this.newest, ...this.#replaced].map(({ fees }) => fees));
  }

  /** The fees that a replacement must outbid. Null if every attempt was refused. */
  get pooledOffer(): Fees | null {
    if (!this.#isNewestRefused()) return this.offered;
    if (this.#replaced.length === 0) return null;
    return highestOffer(this.#replaced.map(({ fees }) => fees));
  }

  replaceBy(attempt: Attempt, nowMs: number): void {
    if (this.#isNewestRefused())
      this.#refused = [this.newest, ...this.#refused].slice(0, REFUSED_KEPT_MAX);
    else this.#replaced = [this.newest, ...this.#replaced];
    this.newest = attempt;
    this.#wasNewestAccepted = false;
    this.signedMs = nowMs;
    this.pricedMs = nowMs;
  }

  noteOutcome(outcome: SendOutcome, nextNonce: bigint): void {
    this.outcome = outcome;
    this.#wasNewestAccepted ||= outcome.kind === "accepted" || outcome.kind === "already-known";
    this.mayBePooled ||= this.#wasNewestAccepted;
    this.wasSentEarly = this.nonce > nextNonce;
  }

  #isNewestRefused(): boolean {
    return this.isMispriced && !this.#wasNewestAccepted;
  }
}
