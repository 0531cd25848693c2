import { ChainError, type Hex } from "@quorate/core/ports";
import { concatHex, keccak256, toHex } from "viem";
import { isRefusal, type RpcCall } from "../rpc/json-rpc.ts";
import { estimateGas } from "./chain-reads.ts";

// Estimates the gas of recording one result, which forks can reprice. A call to the recorder can't
// be estimated without the trustees' signatures, so this estimates creation code that does the same
// work. That code is never sent.

/**
 * How many results are simulated: enough that an endpoint's rounding does not matter, and few
 * enough to fit a small block.
 */
const SAMPLES = 4;

const OP = {
  stop: "0x00",
  sstore: "0x55",
  push1: "0x60",
  push32: "0x7f",
  dup1: "0x80",
  log2: "0xa2",
} as const;

/** What the recorder does for one result: it takes a key, fills a new storage slot and logs an event. */
function sampleCode(index: number): Hex {
  return concatHex([
    concatHex([OP.push32, keccak256(toHex(index, { size: 1 }))]),
    concatHex([OP.dup1, OP.dup1, OP.sstore]),
    concatHex([OP.dup1, OP.push1, "0x20", OP.push1, "0x00", OP.log2]),
  ]);
}

/** The storage slots that a value's record fills. See `Stored` in QuorateRecorder256.sol. */
export function slotsOf(value: bigint): bigint {
  return value >> 176n === 0n ? 1n : 2n;
}

/**
 * The approximate gas that one more new single-slot result adds to a batch. Null if the endpoint
 * refuses to estimate a contract creation.
 */
export async function estimateResultGas(call: RpcCall, from: string): Promise<bigint | null> {
  const samples = concatHex(Array.from({ length: SAMPLES }, (_, index) => sampleCode(index)));
  try {
    const empty = await estimateGas(call, { from, data: OP.stop });
    const gas = ((await estimateGas(call, { from, data: samples })) - empty) / BigInt(SAMPLES);
    return gas > 0n ? gas : null;
  } catch (error) {
    if (isRefusal(error) || error instanceof ChainError) return null;
    throw error;
  }
}
