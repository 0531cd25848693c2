import { RecentCache } from "@quorate/core";
import type { Hex } from "@quorate/core/ports";
import type { ObservedLog } from "../../chain/consumer/ids.ts";
import { readNotice, readPayment } from "../../chain/guard/guard-events.ts";
import type { VerifiedTransaction } from "../../deposits/source/scanner.ts";
import type { Payment } from "./deposit-book.ts";
import { TRACKER_LIMITS } from "./limits.ts";

/** Returns the fields of an event log that the tracker stores, or null if the log is too large. */
export function storedLogOf({ transactionHash, ordinal, topics, data }: ObservedLog) {
  const isTooLarge = data.length > 2 + 2 * TRACKER_LIMITS.logBytesMax;
  return isTooLarge ? null : { transactionHash, ordinal, topics, data };
}

/**
 * Buffers the event logs and payments that the voter and the watch have just read, so that the
 * tracker need not read them again. They only write to bounded memory here, so the tracker can
 * neither delay them nor make them fail.
 */
export class Inbox {
  readonly #logs = new RecentCache<Hex, ObservedLog>(TRACKER_LIMITS.inboxEntries);
  readonly #payments = new RecentCache<Hex, Payment>(TRACKER_LIMITS.inboxEntries);
  #news: Payment[] = [];
  #hasPauseChanged = false;

  addLogs(logs: readonly (ObservedLog & { readonly hash: Hex })[]): void {
    for (const log of logs) {
      const stored = storedLogOf(log);
      if (stored !== null) this.#logs.set(log.hash, stored);
    }
  }

  addGuardTransaction({ transactionHash, logs }: VerifiedTransaction): void {
    for (const log of logs) {
      const event = readPayment(log);
      if (event === null) {
        const kind = readNotice(log)?.kind;
        this.#hasPauseChanged ||= kind === "paused" || kind === "resumed";
        continue;
      }
      const payment = { ...event, paidIn: event.kind === "paid" ? transactionHash : null };
      this.#payments.set(event.logHash, payment);
      if (this.#news.length < TRACKER_LIMITS.inboxEntries) this.#news.push(payment);
    }
  }

  takeLog(logHash: Hex): ObservedLog | null {
    const log = this.#logs.get(logHash) ?? null;
    this.#logs.delete(logHash);
    return log;
  }

  /**
   * The buffered payment of a deposit, by the hash of its event log. A guard may pay a deposit
   * before this trustee's voter has seen it.
   */
  paymentOf(logHash: Hex): Payment | undefined {
    return this.#payments.get(logHash);
  }

  /**
   * Takes the next batch of the guard's new payments and holds, and tells whether the guard was
   * paused or resumed since the last call.
   */
  takeNews(): { readonly payments: readonly Payment[]; readonly hasPauseChanged: boolean } {
    const payments = this.#news.splice(0, TRACKER_LIMITS.importRows);
    const hasPauseChanged = this.#hasPauseChanged;
    this.#hasPauseChanged = false;
    return { payments, hasPauseChanged };
  }
}
