import type { ValueBits } from "@quorate/core";
import { ChainError, type Hex } from "@quorate/core/ports";
import { pad, zeroAddress, zeroHash } from "viem";
import { blockGasLimit, estimateGas } from "../client/chain-reads.ts";
import { checkNotSyncing } from "../client/sync-status.ts";
import { recorderCreationCode } from "../recorder/creation-code.ts";
import { isRefusal, type RpcCall, RpcFailure } from "../rpc/json-rpc.ts";
import { isRateLimited } from "../rpc/rpc-errors.ts";

/**
 * Whether a chain can run the recorder. "unknown" means that the endpoint does not allow the
 * simulation.
 */
export type RecorderSupport =
  | { readonly kind: "supported" }
  | { readonly kind: "unsupported" | "unknown"; readonly why: string };

/** Two programs that push a zero. Only the second needs the Shanghai fork. */
const PUSH1_ZERO: Hex = "0x6000";
const PUSH0: Hex = "0x5f";

const TRIAL_CHARTER = {
  epoch: 1n,
  previous: zeroHash,
  threshold: 1n,
  signers: [pad("0x01", { size: 20 })],
  document: zeroHash,
  validUntil: 0n,
} as const;

/**
 * Has the endpoint simulate a deployment of the recorder. Nothing is sent.
 * @throws RpcFailure if the endpoint is still syncing, because it would simulate with an old fork's
 * rules
 */
export async function probeRecorderSupport(
  call: RpcCall,
  bits: ValueBits,
): Promise<RecorderSupport> {
  let support: RecorderSupport;
  try {
    support = await probe(call, bits);
  } catch (error) {
    if (!(error instanceof RpcFailure)) throw error;
    return { kind: "unknown", why: error.message };
  }
  if (support.kind === "unsupported") await checkNotSyncing(call);
  return support;
}

async function probe(call: RpcCall, bits: ValueBits): Promise<RecorderSupport> {
  const deployment = await simulateCreation(call, recorderCreationCode(bits, TRIAL_CHARTER));
  if (typeof deployment === "bigint") {
    const block = await blockGasLimit(call);
    if (block === null || deployment <= block) return { kind: "supported" };
    return tooLarge(`it needs ${deployment}, and the block gas limit is ${block}`);
  }
  // Detect support for PUSH0 by comparing two programs, because clients' error texts for an invalid
  // opcode vary too much to match.
  const control = await simulateCreation(call, PUSH1_ZERO);
  if (control instanceof Error) return { kind: "unknown", why: control.message };
  // Only the 64-bit recorder needs PUSH0. The 256-bit recorder is compiled for the London fork.
  if (bits === 64 && (await simulateCreation(call, PUSH0)) instanceof Error)
    return {
      kind: "unsupported",
      why: "it lacks the instruction PUSH0: activate the Shanghai fork there, choose another chain, or create the cluster with --value-bits 256",
    };
  if (deployment instanceof ChainError && deployment.code === "BATCH_TOO_LARGE")
    return tooLarge(deployment.message);
  return { kind: "unknown", why: deployment.message };
}

function tooLarge(detail: string): RecorderSupport {
  return {
    kind: "unsupported",
    why: `the deployment gets too little gas (${detail}): raise the gas limit of blocks, or the endpoint's gas cap`,
  };
}

/** The gas of a creation, or why the endpoint refuses it. */
async function simulateCreation(call: RpcCall, data: Hex): Promise<bigint | Error> {
  try {
    return await estimateGas(call, { from: zeroAddress, data });
  } catch (error) {
    if (error instanceof ChainError) return error;
    if (isRefusal(error) && !isRateLimited(error.words)) return error;
    throw error;
  }
}
