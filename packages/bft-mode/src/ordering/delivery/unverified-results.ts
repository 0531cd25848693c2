import { LIMITS, type TxId } from "@quorate/core";
import type { BlockLog } from "../storage/log-storage.ts";

/**
 * Maximum results in the list, equal to the number that a node can watch in the contract. Without a
 * limit, replaying the consensus log would keep every id.
 */
const KEPT_MAX = LIMITS.viewTransactionsMax;
/**
 * Maximum results that are saved to disk. The oldest are saved, because those are the ones that the
 * contract may lack.
 */
const STORED_MAX = 1_000;

/**
 * Results that the consensus log marks CONFIRMED, but that this node has not seen in the contract.
 * The log needs only f + 1 reports, which could come from f Byzantine trustees and one node with a
 * faulty endpoint.
 */
export class UnverifiedResults {
  readonly #blocks: BlockLog;
  /** The ids of the unverified results, oldest first. */
  readonly #txIds: Set<TxId>;
  #hasChanged = false;

  constructor(blocks: BlockLog) {
    this.#blocks = blocks;
    this.#txIds = new Set(blocks.notes<TxId[]>("unverified", "")[0]);
  }

  get all(): Iterable<TxId> {
    return this.#txIds;
  }

  /**
   * Adds a result to the list.
   * @returns false if the list is full
   */
  add(txId: TxId): boolean {
    if (this.#txIds.size >= KEPT_MAX) return false;
    this.#txIds.add(txId);
    this.#hasChanged = true;
    return true;
  }

  /**
   * Removes a result from the list.
   * @returns whether it was listed
   */
  delete(txId: TxId): boolean {
    const wasThere = this.#txIds.delete(txId);
    this.#hasChanged ||= wasThere;
    return wasThere;
  }

  save(): void {
    if (this.#hasChanged)
      this.#blocks.note("unverified", "", this.#txIds.values().take(STORED_MAX).toArray());
    this.#hasChanged = false;
  }
}
