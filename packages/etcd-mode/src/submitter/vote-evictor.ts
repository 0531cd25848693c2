import { LIMITS, type TxId } from "@quorate/core";
import type { AbortOptions, Chain, ChangeSet } from "@quorate/core/ports";

interface VoteEvictorDependencies {
  readonly chain: Pick<Chain, "recordsOf">;
  /** Drops the id's votes from memory. */
  readonly forget: (txId: TxId) => void;
}

/** How many of the newest confirmed ids stay in memory, because late votes may still arrive. */
const KEPT = 2_000;

/**
 * Drops the votes on confirmed ids from memory, where they would fill most of a submitter's heap.
 * It checks the contract first, because CONFIRMED in etcd may be forged, and the votes are then
 * needed to repair the tally.
 */
export class VoteEvictor {
  readonly #deps: VoteEvictorDependencies;
  /** The ids that etcd shows as confirmed, oldest first. */
  readonly #confirmed: TxId[] = [];
  #isAsking = false;

  constructor(dependencies: VoteEvictorDependencies) {
    this.#deps = dependencies;
  }

  onChanges({ changes }: ChangeSet, options: AbortOptions = {}): void {
    for (const change of changes)
      if (change.kind === "status" && change.status === "CONFIRMED")
        this.#confirmed.push(change.txId);
    this.#confirmed.splice(0, this.#confirmed.length - LIMITS.viewTransactionsMax);
    if (!this.#isAsking) void this.#forgetOldest(options);
  }

  async #forgetOldest(options: AbortOptions): Promise<void> {
    const { chain, forget } = this.#deps;
    this.#isAsking = true;
    while (this.#confirmed.length >= KEPT + LIMITS.chainBatchMax) {
      const txIds = this.#confirmed.splice(0, LIMITS.chainBatchMax);
      // If the read fails, these ids stay in memory until newer ones evict them.
      const records = await chain.recordsOf(txIds, "latest", options).catch(() => []);
      for (const [i, txId] of txIds.entries()) if (records[i]) forget(txId);
    }
    this.#isAsking = false;
  }
}
