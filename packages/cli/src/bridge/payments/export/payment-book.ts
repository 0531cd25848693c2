// Whether the guard has paid, held or settled each deposit, as of one block.

import type { GuardEvent, PaymentEvent } from "@quorate/chain-evm/internal/bridge";
import {
  type FinalLog,
  openHoldsAmong,
  paymentsAmong,
  settledHashOf,
} from "@quorate/deposits/internal";
import type { Hex } from "@quorate/ports";
import type { Output } from "../../../shell/terminal.ts";
import { searchEvents } from "../guard-events.ts";
import type { GuardAccess } from "../route-access.ts";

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
  access: GuardAccess,
  fromBlock: number | undefined,
  out: Output,
): Promise<PaymentBook> {
  const { history, block } = access;
  const kinds = ["paid", "unspent", "held", "moved", "settled"] as const;
  const { events, omission } = await searchEvents(access, { kinds, fromBlock }, out);
  const byHash = <Event extends Closing>(list: readonly Event[]): Map<Hex, Event> =>
    new Map(list.map((event) => [event.logHash, event]));
  const payments = byHash(paymentsAmong(events));
  const holds = byHash(await openHoldsAmong(events, access));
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
    const settledHash = payment ? null : await settledHashOf(access, log.key);
    unlisted.delete(log.hash);
    return {
      state: await stateOf(log, settledHash),
      isSettled: settledHash === log.hash,
      event: payment ?? holds.get(log.hash),
    };
  }

  return { isComplete: omission === null, unlisted, take };
}
