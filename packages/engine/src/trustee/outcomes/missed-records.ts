import {
  type Charters,
  LIMITS,
  parseBytes32,
  recordKeyOf,
  type TxId,
  type Value,
} from "@quorate/core";
import {
  type BlockRef,
  type Chain,
  ChainError,
  type ChainReceipt,
  type Hex,
  type ReadOptions,
  type TallyFeed,
} from "@quorate/core/ports";
import { currentSnapshot } from "../../shared/tally/current-snapshot.ts";
import { growingLru } from "../../shared/util/lru.ts";
import type { NodeUses } from "../uses.ts";

export interface MissedRecordsDependencies extends NodeUses<"view"> {
  readonly chain: Pick<Chain, "recordsOf" | "receipt">;
  readonly store: Pick<TallyFeed, "read">;
  readonly charters: () => Charters;
}

/**
 * Maximum chain receipts read per call. The hashes come from etcd, where a forger could add any
 * number of them.
 */
const RECEIPTS_MAX = 8;

/**
 * Finds records that became final before this node first saw them.
 *
 * Normally a node reads the contract at a recent block and waits until that block is final. After
 * downtime it would thus wait a whole finality period for results that are days old. Either of two
 * proofs avoids the wait: the state of the final block, if endpoints still have it, or the receipt
 * of the delivery that etcd names.
 */
export class MissedRecords {
  readonly #deps: MissedRecordsDependencies;
  /**
   * Ids already looked up in the final block's state. One lookup is enough to cover the node's
   * downtime.
   */
  readonly #tried = growingLru<TxId, true>(LIMITS.viewTransactionsMax);

  constructor(dependencies: MissedRecordsDependencies) {
    this.#deps = dependencies;
  }

  /** The values of those ids that are proven to be recorded at or before `final`. */
  async finalAmong(
    txIds: readonly TxId[],
    final: BlockRef,
    options: ReadOptions,
  ): Promise<ReadonlyMap<TxId, Value>> {
    const byState = await this.#byState(txIds, final, options);
    const others = txIds.filter((txId) => !byState.has(txId));
    return new Map([...byState, ...(await this.#byReceipts(others, final, options))]);
  }

  async #byState(
    txIds: readonly TxId[],
    final: BlockRef,
    options: ReadOptions,
  ): Promise<ReadonlyMap<TxId, Value>> {
    const values = new Map<TxId, Value>();
    const untried = txIds.filter((txId) => !this.#tried.has(txId));
    if (untried.length === 0) return values;
    const records = await this.#deps.chain.recordsOf(untried, final.number, options).catch(noProof);
    for (const [i, txId] of untried.entries()) {
      const record = records?.[i] ?? null;
      if (record === null) this.#tried.set(txId, true);
      else values.set(txId, record.value);
    }
    return values;
  }

  async #byReceipts(
    txIds: readonly TxId[],
    final: BlockRef,
    options: ReadOptions,
  ): Promise<ReadonlyMap<TxId, Value>> {
    const values = new Map<TxId, Value>();
    const [charter] = this.#deps.charters().values();
    if (charter === undefined) return values;
    const receipts = new Map<Hex, ChainReceipt | null>();
    for (const txId of txIds) {
      const hash = await this.#deliveryOf(txId, options);
      if (hash === null) continue;
      if (!receipts.has(hash) && receipts.size < RECEIPTS_MAX)
        receipts.set(hash, await this.#deps.chain.receipt(hash, options).catch(noProof));
      const receipt = receipts.get(hash) ?? null;
      if (receipt === null || receipt.blockNumber > final.number) continue;
      const key = recordKeyOf(charter.clusterId, txId);
      const event = receipt.events.find((one) => one.key === key);
      if (event !== undefined) values.set(txId, event.value);
    }
    return values;
  }

  /** The hash of the chain transaction that recorded the id, according to etcd (unverified). */
  async #deliveryOf(txId: TxId, options: ReadOptions): Promise<Hex | null> {
    const record =
      this.#deps.view.record(txId) ??
      (await currentSnapshot(txId, this.#deps, options)).snapshot.record;
    const hash = parseBytes32(record?.chain?.txHash);
    return hash.ok ? hash.value : null;
  }
}

/**
 * Treats a chain error as "no proof", because endpoints prune old state and receipts. The node then
 * waits for finality as usual.
 */
function noProof(error: unknown): null {
  if (error instanceof ChainError) return null;
  throw error;
}
