import type { ValueBits } from "@quorate/core";
import type { AbortOptions, Clock } from "@quorate/core/ports";
import { isTransientStatus } from "@quorate/platform/http/status";

import { blockByNumber, finalBlock, newestBlock } from "../client/chain-reads.ts";
import { lasting, passing } from "../client/endpoint-pool.ts";
import { checkCaughtUp } from "../client/sync-status.ts";
import { chainIdOf } from "../rpc/common-reads.ts";
import { createRpcEndpoint, type RpcCall, RpcFailure, withOptions } from "../rpc/json-rpc.ts";
import { probeRecorderSupport, type RecorderSupport } from "./recorder-support.ts";

/** An endpoint's description of its chain, from which a cluster's settings are chosen. */
export interface ChainLook {
  readonly chainId: number;
  /** The recent mean block time, in ms. Null on a chain with one block. */
  readonly blockMs: number | null;
  /** Whether the endpoint reports a block for the `finalized` tag. */
  readonly namesFinal: boolean;
  readonly baseFeePerGasWei: bigint;
  readonly recorder: RecorderSupport;
}

interface LookParameters {
  readonly url: string;
  readonly timeoutMs: number;
  /** The recorder's value width for which the deployment is simulated. Default 64. */
  readonly valueBits?: ValueBits | undefined;
}

const BLOCKS = 100n;

/**
 * Asks one endpoint about its chain.
 * @throws ChainError, whose message names the endpoint by host and port. RPC_UNREACHABLE is
 * transient
 */
export async function lookAtChain(
  { url, timeoutMs, valueBits = 64 }: LookParameters,
  dependencies: { readonly clock: Clock },
  options: AbortOptions = {},
): Promise<ChainLook> {
  const { call, label } = createRpcEndpoint({ url, timeoutMs }, dependencies);
  try {
    return await look(withOptions(call, options), valueBits, dependencies.clock);
  } catch (error) {
    if (!(error instanceof RpcFailure)) throw error;
    const { kind, httpStatus } = error;
    const isSilent =
      kind === "unreachable" && (httpStatus === null || isTransientStatus(httpStatus));
    const message = `${label}: ${error.message}`;
    throw isSilent
      ? passing("RPC_UNREACHABLE", message, error)
      : lasting("RPC_ERROR", message, error);
  }
}

async function look(call: RpcCall, valueBits: ValueBits, clock: Clock): Promise<ChainLook> {
  const chainId = await chainIdOf(call);
  await checkCaughtUp(call, clock);
  const { number, timestampSeconds, baseFeePerGasWei } = await newestBlock(call);
  const blocks = number < BLOCKS ? number : BLOCKS;
  const earlier = blocks === 0n ? null : await blockByNumber(call, number - blocks);
  const final = await finalBlock(call, { kind: "finalized" });
  return {
    chainId,
    blockMs:
      earlier === null
        ? null
        : Number((timestampSeconds - earlier.timestampSeconds) * 1_000n) / Number(blocks),
    namesFinal: final !== null,
    baseFeePerGasWei,
    recorder: await probeRecorderSupport(call, valueBits),
  };
}
