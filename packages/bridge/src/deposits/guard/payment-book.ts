// Whether the guard has paid, held or settled each deposit, as of one block, for `quorate guard
// export`. It works from the guard's events, because `standing/reader.ts` costs requests for each
// deposit.

import type { Hex } from "@quorate/core/ports";
import type { GuardEvent, PaymentEvent } from "../../chain/guard/guard-events.ts";
import { paymentsAmong } from "../rules/verdict.ts";
import type { FinalLog } from "../standing/read-deposits.ts";
import type { SearchedGuard } from "./completeness.ts";
import {
  openHoldsAmong,
  type Reporter,
  searchGuardEvents,
  settledHashOf,
} from "./search-events.ts";

export interface BookEntry {
  readonly state: "paid" | "held" | "displaced" | "unpaid";
  readonly isSettled: boolean;
  /** The event of the deposit's payment, or else of its open hold. */
  readonly event: PaymentEvent | undefined;
}

/**
 * The event that closes a deposit: the guard's payment, or a settlement, by which the owner pays
 * outside the guard.
 */
export type Closing = PaymentEvent | Extract<GuardEvent, { kind: "settled" }>;

export interface PaymentBook {
  /** False if the endpoints have omitted events. */
  readonly isComplete: boolean;
  /** The payments and settlements that `take` has not yet matched to a deposit, by log hash. */
  readonly unlisted: Map<Hex, Closing>;
  take(log: FinalLog): Promise<BookEntry>;
}

/** @throws ChainError */
export async function openPaymentBook(
  guard: SearchedGuard,
  fromBlock: number | undefined,
  reporter: Reporter,
): Promise<PaymentBook> {
  const { history, block } = guard;
  const kinds = ["paid", "unspent", "held", "moved", "settled"] as const;
  const { events, omission } = await searchGuardEvents(guard, { kinds, fromBlock }, reporter);
  const byHash = <Event extends Closing>(list: readonly Event[]): Map<Hex, Event> =>
    new Map(list.map((event) => [event.logHash, event]));
  const payments = byHash(paymentsAmong(events));
  const holds = byHash(await openHoldsAmong(events, guard));
  const settlements = events.filter((event) => event.kind === "settled");
  const unlisted = byHash([...settlements, ...payments.values()]);

  /**
   * Determines a deposit's payment state. Without a matching event it calls the guard's views,
   * because the event search may have started after that event.
   */
  async function stateOf(log: FinalLog, settledHash: Hex | null): Promise<BookEntry["state"]> {
    const { key, hash } = log;
    if (payments.has(hash) || settledHash === hash) return "paid";
    const paidHash = (await history.guard.paidHashOf(key, block)) ?? settledHash;
    if (paidHash !== null) return paidHash === hash ? "paid" : "displaced";
    const isHeld = holds.has(hash) || (await history.guard.holdOf(hash, block)) !== null;
    return isHeld ? "held" : "unpaid";
  }

  async function take(log: FinalLog): Promise<BookEntry> {
    const payment = payments.get(log.hash);
    const settledHash = payment ? null : await settledHashOf(guard, log.key);
    unlisted.delete(log.hash);
    return {
      state: await stateOf(log, settledHash),
      isSettled: settledHash === log.hash,
      event: payment ?? holds.get(log.hash),
    };
  }

  return { isComplete: omission === null, unlisted, take };
}
