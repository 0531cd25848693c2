import type { TxId } from "../ids.ts";
import type { AbortOptions } from "./lifecycle.ts";

/**
 * Tells nodes up to which block their local index of the contract's records must reach, to cover
 * all results that were deleted from etcd.
 */
export interface RetirementMark {
  /**
   * A block number by which every result deleted from etcd had been recorded on the chain. Null
   * before the first deletion. The number is not verified.
   */
  readRetiredThrough(options?: AbortOptions): Promise<bigint | null>;
}

/**
 * Removes confirmed results from the tally entirely. Only the submitter's etcd user has permission.
 * Every call is idempotent.
 */
export interface TallyRetirement extends RetirementMark {
  /**
   * Atomically changes the block number that `readRetiredThrough` returns.
   * @returns false if its value was not `expected`, in which case nothing was written
   */
  moveRetiredThrough(
    expected: bigint | null,
    block: bigint,
    options?: AbortOptions,
  ): Promise<boolean>;
  /**
   * Deletes each id's votes, outcome keys (status, record, claim and decision) and missed
   * deadlines, atomically per id. Other violations are kept. The caller must have verified that the
   * contract holds these ids.
   */
  retire(txIds: readonly TxId[], options?: AbortOptions): Promise<void>;
  /**
   * Lists the ids that have a decision, in key order. `after` is the previous page's `next`, which
   * is null on the last page.
   */
  listDecided(
    page: { readonly after: string | null; readonly limit: number },
    options?: AbortOptions,
  ): Promise<{ readonly txIds: readonly TxId[]; readonly next: string | null }>;
}
