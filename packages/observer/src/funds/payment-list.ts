import type { GuardEvent, PaymentEvent } from "@quorate/chain-evm/internal";
import { type OpenHold, OpenHolds } from "@quorate/deposits/internal";
import type { Hex } from "@quorate/ports";

/** The bounds of the list, each with the reason for its number. */
const LIMITS = {
  /** Blocks that are read again in the next round, for a reorg or an index that lags. */
  overlapBlocks: 64,
  /** New blocks in one round, so that a failure loses little work. */
  newBlocks: 2_000,
  /** The search for older events ends after so many pages or events. It is repeated at each start. */
  oldPages: 500,
  oldEvents: 10_000,
  /** Pages of that search, and holds that are looked up, in one round. */
  roundPages: 10,
  roundHolds: 32,
  /** They take about 10 MB. */
  holds: 10_000,
  /** The page plots so many. Each costs a request for its block's time. */
  payments: 50,
} as const;

interface Page {
  readonly from: number;
  readonly found: readonly GuardEvent[];
}

/** A guard's chain, as it stands at one block. Times are in seconds since the Unix epoch. */
export interface GuardPast {
  readonly block: number;
  /** Payments, holds, cancellations and moves, the newest page first. */
  events(from: number, to: number): AsyncGenerator<Page>;
  /** When a hold ends. Null if it is paid or void. */
  heldUntil(logHash: Hex): Promise<number | null>;
  timeOf(block: number): Promise<number>;
}

export type DatedPayment = PaymentEvent & { readonly time: number };

const isPayment = (event: GuardEvent): event is PaymentEvent =>
  event.kind === "paid" || event.kind === "held";

/**
 * A guard's open holds and newest payments, in memory and only to be shown. It follows the chain from
 * the block at its start, and searches back from there. A failed round goes on in the next.
 */
export class PaymentList {
  readonly #firstBlock: number;
  readonly #onPayment: (payment: PaymentEvent) => void;
  readonly #holds = new OpenHolds(LIMITS.holds);
  /** In the chain's order. */
  #payments: readonly PaymentEvent[] = [];
  #times = new Map<number, number>();
  /** The blocks that are read. Null before the first round. */
  #read: { from: number; to: number; readonly startedAt: number } | null = null;
  /** The log hashes of the payments in the overlap, which `onPayment` has had. */
  #counted = new Set<Hex>();
  readonly #old = { pages: 0, events: 0, paid: new Set<Hex>() };
  #search: AsyncGenerator<Page> | null = null;

  /** @param onPayment gets each payment that is made after the first round, once */
  constructor(firstBlock: number, onPayment: (payment: PaymentEvent) => void) {
    this.#firstBlock = firstBlock;
    this.#onPayment = onPayment;
  }

  /** The one that ends first comes first. */
  get holds(): readonly OpenHold[] {
    return this.#holds.confirmed;
  }

  get payments(): readonly DatedPayment[] {
    return this.#payments.flatMap((event) => {
      const time = this.#times.get(event.at.block);
      return time === undefined ? [] : [{ ...event, time }];
    });
  }

  /** One round of bounded work. `isComplete` if no open hold is missing from the list. */
  async update(past: GuardPast): Promise<{ hasMore: boolean; isComplete: boolean }> {
    const { block } = past;
    const read = (this.#read ??= { from: block + 1, to: block, startedAt: block });
    await this.#readNew(past, read);
    await this.#searchBack(past, read);
    await this.#lookUpHolds(past);
    await this.#datePayments(past);
    const hasMore = read.to < block || this.#maySearch(read) || this.#holds.hasUnconfirmed;
    return {
      hasMore,
      isComplete: !hasMore && read.from <= this.#firstBlock && !this.#holds.hasDropped,
    };
  }

  async #readNew(past: GuardPast, read: { to: number; readonly startedAt: number }): Promise<void> {
    const from = Math.max(this.#firstBlock, Math.min(read.to, past.block) - LIMITS.overlapBlocks);
    const to = Math.min(past.block, read.to + LIMITS.newBlocks);
    const pages: (readonly GuardEvent[])[] = [];
    for await (const { found } of past.events(from, to)) pages.push(found);
    const events = pages.reverse().flat();
    for (const event of events) this.#holds.note(event);
    const paid = events.filter(isPayment).filter(({ kind }) => kind === "paid");
    for (const payment of paid)
      if (payment.at.block > read.startedAt && !this.#counted.has(payment.logHash))
        this.#onPayment(payment);
    // An endpoint's head may step back, and its payments then come again.
    if (to >= read.to) this.#counted = new Set();
    for (const { logHash } of paid) this.#counted.add(logHash);
    this.#keepNewest([...this.#payments.filter(({ at }) => at.block < from), ...paid]);
    read.to = Math.max(read.to, to);
  }

  #maySearch({ from }: { readonly from: number }): boolean {
    const { pages, events } = this.#old;
    return from > this.#firstBlock && pages < LIMITS.oldPages && events < LIMITS.oldEvents;
  }

  async #searchBack(past: GuardPast, read: { from: number }): Promise<void> {
    const old = this.#old;
    for (let turn = 0; turn < LIMITS.roundPages && this.#maySearch(read); turn++) {
      // The search is kept, because it has learnt the endpoints' range. One that has failed is over.
      const search = this.#search ?? past.events(this.#firstBlock, read.from - 1);
      this.#search = null;
      const page = await search.next();
      if (page.done === true) return;
      this.#search = search;
      const events = page.value.found.filter(isPayment);
      const paid = events.filter(({ kind }) => kind === "paid");
      for (const event of events.toReversed())
        if (event.kind === "paid") old.paid.add(event.logHash);
        else if (!old.paid.has(event.logHash)) this.#holds.note(event);
      this.#keepNewest([...paid, ...this.#payments]);
      old.pages++;
      old.events += events.length;
      read.from = page.value.from;
    }
    if (!this.#maySearch(read)) old.paid.clear();
  }

  #keepNewest(payments: readonly PaymentEvent[]): void {
    const distinct = new Map(payments.map((payment) => [payment.logHash, payment]));
    const inOrder = [...distinct.values()].sort((a, b) => a.at.block - b.at.block);
    this.#payments = inOrder.slice(-LIMITS.payments);
  }

  /** Only the guard's view says whether a hold stands: a cancellation, a move or a resumption changes it. */
  async #lookUpHolds(past: GuardPast): Promise<void> {
    for (const logHash of this.#holds.candidates.slice(0, LIMITS.roundHolds))
      this.#holds.resolve(logHash, await past.heldUntil(logHash));
  }

  async #datePayments(past: GuardPast): Promise<void> {
    const blocks = new Set(this.#payments.map(({ at }) => at.block));
    this.#times = new Map([...this.#times].filter(([block]) => blocks.has(block)));
    for (const block of blocks)
      if (!this.#times.has(block)) this.#times.set(block, await past.timeOf(block));
  }
}
