import { LIMITS, type TxId, type Value } from "@quorate/core";
import type { AbortOptions, Chain } from "@quorate/core/ports";

/** The newest block on which the endpoints agree. */
export async function agreedHead(
  chain: Pick<Chain, "finalizedHead">,
  options: AbortOptions,
): Promise<bigint> {
  const newest = { kind: "confirmations", blocks: 0 } as const;
  const head = await chain.finalizedHead(newest, { ...options, agreed: true });
  if (head === null) throw new Error("the chain endpoints report no newest block");
  return head.number;
}

/** Reads the values that the contract holds for these ids at a block. The endpoints must agree. */
export async function readSpent(
  chain: Pick<Chain, "recordsOf">,
  txIds: readonly TxId[],
  block: bigint | "latest",
  options: AbortOptions,
): Promise<ReadonlyMap<TxId, Value>> {
  const values = new Map<TxId, Value>();
  for (let at = 0; at < txIds.length; at += LIMITS.chainBatchMax) {
    const some = txIds.slice(at, at + LIMITS.chainBatchMax);
    const records = await chain.recordsOf(some, block, { ...options, agreed: true });
    for (const [i, txId] of some.entries()) {
      const record = records[i];
      if (record) values.set(txId, record.value);
    }
  }
  return values;
}
