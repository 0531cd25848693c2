// Chain reads that are needed to set up a bridge. Each function may reject with a ChainError.

import type { AbortOptions, Hex } from "@quorate/core/ports";
import {
  type AgreedChain,
  CallSender,
  codeAt,
  commandPolicy,
  finalBlock,
  middleOf,
  NO_CAP_WEI,
  type PayerOptions,
  type PoolDependencies,
  quantity,
  readAgreed,
  readSeveral,
  requireBlock,
  SENDING,
  toEvmAddress,
  type Work,
} from "@quorate/evm";
import { toFunctionSelector } from "viem";
import { type ContractAt, callAt } from "../consumer/consumer-views.ts";
import { NATIVE_ASSET } from "../guard/guard-calls.ts";

export function hasCode({ pool }: AgreedChain, address: string, block?: number): Promise<boolean> {
  const tag = block === undefined ? "latest" : quantity(BigInt(block));
  return readAgreed(pool, "code", async (call) => (await codeAt(call, address, tag)) !== "0x", {});
}

/**
 * The number of blocks that follow the finalized block now, by the endpoints' median.
 * @returns null if each endpoint that answers says that the chain has no such block
 */
export async function finalizedDepth(
  { pool }: AgreedChain,
  options: AbortOptions,
): Promise<number | null> {
  const read: Work<bigint | null> = async (call) => {
    try {
      const finalized = await requireBlock(call, "finalized");
      return (await requireBlock(call, "latest")).number - finalized.number;
    } catch (error) {
      // This tells a chain without the tag from an endpoint that fails.
      if ((await finalBlock(call, { kind: "finalized" })) === null) return null;
      throw error;
    }
  };
  const depths = (await readSeveral(pool, read, options)).filter((depth) => depth !== null);
  return depths.length === 0 ? null : Number(middleOf(depths));
}

/**
 * The 32-byte words that a view without parameters returns. Empty if the contract lacks the view.
 */
export async function readWords(contract: ContractAt, view: string): Promise<readonly bigint[]> {
  const data: Hex = await callAt(contract, toFunctionSelector(`function ${view}()`));
  return (data.slice(2).match(/.{64}/g) ?? []).map((word) => BigInt(`0x${word}`));
}

/** Null unless the view returns exactly one word. */
export async function readWord(contract: ContractAt, view: string): Promise<bigint | null> {
  const [word = null, another] = await readWords(contract, view);
  return another === undefined ? word : null;
}

export interface CallSize {
  readonly gas: bigint;
  /** The storage slots that the call fills, if `gas` assumes Ethereum's old price for them. */
  readonly newSlots?: bigint;
  readonly dataBytes: number;
}

/** The balance that an account needs to send a call now, as `CallSender` would price it. */
export async function costOfCall(
  { rpcUrls, chainId, leastTipGwei }: Omit<PayerOptions, "privateKey">,
  { gas, newSlots = 0n, dataBytes }: CallSize,
  dependencies: PoolDependencies,
): Promise<bigint> {
  const signer = {
    address: toEvmAddress(NATIVE_ASSET),
    sign: () => Promise.reject(new Error("this signer only serves fee quotes, and cannot sign")),
  };
  const settings = { ...SENDING, rpcUrls, chainId, leastTipGwei, signer };
  const caps = { feeCapWei: NO_CAP_WEI, loneCapWei: NO_CAP_WEI };
  const sender = new CallSender({ ...settings, ...caps, policy: commandPolicy() }, dependencies);
  const surcharge = newSlots === 0n ? 0n : newSlots * (await sender.readSlotSurcharge({}));
  return (await sender.quote(gas + surcharge, dataBytes, {})).costWei;
}
