import type { SendOutcome } from "@quorate/ports";
import type { MemoryTransaction } from "./memory-chain-raw.ts";
import type { RecorderCall } from "./memory-recorder.ts";

/** What a `MemoryChain` and its endpoints ask of a transaction, and what they keep. */
export interface MemoryChainTerms {
  /** Gas of a transaction that does nothing. */
  transferGas: bigint;
  /** Gas of a block. */
  blockGasLimit: bigint;
  /** The tip that others pay, in wei per gas: what is suggested until a refusal asks for more. */
  marketTipWei: bigint;
  /** Endpoints refuse a tip below it, in wei per gas. */
  leastTipWei: bigint;
  /** Endpoints refuse what may cost more; null for no cap. */
  costCapWei: bigint | null;
  /** The state of so many blocks behind the head can be read; null for all. */
  stateBlocks: number | null;
  /** `block.number` inside the contract, on a chain above another one; null where it is the block's own. */
  blockBelow: bigint | null;
}

export const ETHEREUM_TERMS: MemoryChainTerms = {
  transferGas: 21_000n,
  blockGasLimit: 30_000_000n,
  marketTipWei: 1_000_000_000n,
  leastTipWei: 0n,
  costCapWei: null,
  stateBlocks: null,
  blockBelow: null,
};

/** The gas that a transaction uses; null for one that does not call the contract. */
export function gasOf(call: RecorderCall | null, { transferGas }: MemoryChainTerms): bigint {
  if (call === null) return transferGas;
  const items = call.kind === "record" ? call.certificate.batch.items.length : 4;
  return transferGas + 29_000n + 25_000n * BigInt(items);
}

/** The gas limit of a call, with headroom. */
export function gasLimitOf(call: RecorderCall, terms: MemoryChainTerms): bigint {
  return (gasOf(call, terms) * 12n) / 10n;
}

/** Whether a batch leaves room in its block for what else must be there. */
export function batchFits(gasLimit: bigint, { blockGasLimit }: MemoryChainTerms): boolean {
  return gasLimit * 4n <= blockGasLimit * 3n;
}

/** Why an endpoint refuses a transaction whatever its pool holds; null when it does not. */
export function refusalBy(
  terms: MemoryChainTerms,
  { gasLimit, fees }: MemoryTransaction,
): SendOutcome["kind"] | null {
  const { transferGas, blockGasLimit, leastTipWei, costCapWei } = terms;
  if (costCapWei !== null && gasLimit * fees.maxFeePerGasWei > costCapWei) return "cost-capped";
  if (gasLimit < transferGas) return "gas-too-low";
  if (gasLimit > blockGasLimit) return "gas-too-high";
  return fees.maxPriorityFeePerGasWei < leastTipWei ? "tip-too-low" : null;
}
