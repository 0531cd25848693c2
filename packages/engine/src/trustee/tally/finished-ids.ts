import { LIMITS, type TxId } from "@quorate/core";

/**
 * How long a finished id's votes are kept. Until then a replayed gossip message passes the age
 * check, and must be recognized as a duplicate.
 */
const KEPT_MS = LIMITS.clockSkewRejectedMs + LIMITS.clockSkewToleratedMs;

/**
 * Decides when the votes on an id that the contract holds may be dropped from memory. They would
 * otherwise fill most of a busy node's heap.
 */
export class FinishedIds {
  /** Oldest first. */
  readonly #kept: { readonly txId: TxId; readonly sinceMs: number }[] = [];

  add(txIds: Iterable<TxId>, nowMs: number): void {
    for (const txId of txIds) this.#kept.push({ txId, sinceMs: nowMs });
  }

  takeOld(nowMs: number): readonly TxId[] {
    const old = 1 + this.#kept.findLastIndex(({ sinceMs }) => nowMs - sinceMs >= KEPT_MS);
    const surplus = this.#kept.length - LIMITS.finishedTransactionsMin;
    return this.#kept.splice(0, Math.min(old, surplus)).map(({ txId }) => txId);
  }
}
