import { LIMITS, type TxId } from "@quorate/core";
import type { AbortOptions, Chain, ChangeSet } from "@quorate/ports";

interface VoteEvictorDependencies {
  readonly chain: Pick<Chain, "recordsOf">;
  /** Drops the id's votes from memory. */
  readonly forget: (txId: TxId) => void;
}

/** The newest confirmed ids stay, for their late votes. */
const KEPT = 2_000;

/**
 * Frees a submitter of the votes on confirmed ids, which would else be most of its heap.
 * A status in etcd may be forged, and then those votes repair the tally. So it asks the contract.
 */
export class VoteEvictor {
  readonly #deps: VoteEvictorDependencies;
  /** As etcd says, oldest first. */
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
      // Without an answer they stay until newer ids push them out.
      const records = await chain.recordsOf(txIds, "latest", options).catch(() => []);
      for (const [i, txId] of txIds.entries()) if (records[i]) forget(txId);
    }
    this.#isAsking = false;
  }
}
