import { type EvmAddress, parseBytes32, unwrap } from "@quorate/core";
import type { Anchor, AnchorReader, ReadAnchorAt, SendAnchor } from "@quorate/core/ports";
import { decodeFunctionResult, encodeFunctionData } from "viem";
import { type PayerOptions, sendCall } from "./calls/payer.ts";
import { readCurrent } from "./calls/payer-reads.ts";
import { readAgreed } from "./client/agreement.ts";
import { callContract } from "./client/chain-reads.ts";
import { EndpointPool, type PoolDependencies, passing } from "./client/endpoint-pool.ts";
import { recorderAbi as abi } from "./recorder/recorder.generated.ts";
import { charterStruct, decoding, signatureStruct } from "./recorder/recorder-codec.ts";
import { addressHex } from "./rpc/hex.ts";
import type { RpcCall } from "./rpc/json-rpc.ts";
import { quantity } from "./rpc/rpc-shapes.ts";

interface Place extends Omit<PayerOptions, "privateKey"> {
  readonly contractAddress: EvmAddress;
}

/**
 * Reads the recorder's newest ledger anchor. Size and root take two calls, so a new anchor between
 * them gives a pair that matches no ledger, and the caller must read again.
 */
export function createAnchorReader(
  options: Place & { readonly timeoutMs: number },
  dependencies: PoolDependencies,
): AnchorReader {
  const pool = new EndpointPool({ ...options, unhealthyMs: 0 }, dependencies, "pair");
  const contract = addressHex(options.contractAddress);
  const newest = (call: RpcCall): Promise<Anchor> => anchorAt(call, contract, "latest");
  return {
    anchored: async (how) => {
      const anchor = await readCurrent(pool, newest, { ...how });
      if (anchor !== null) return anchor;
      throw passing(
        "RPC_DISAGREE",
        "no two chain endpoints agree on the contract's newest ledger anchor",
      );
    },
  };
}

export function createAnchorsAtBlocks(
  options: Place & { readonly timeoutMs: number },
  dependencies: PoolDependencies,
): ReadAnchorAt {
  const pool = new EndpointPool({ ...options, unhealthyMs: 0 }, dependencies, "pair");
  const contract = addressHex(options.contractAddress);
  return (block, how) =>
    readAgreed(pool, "anchor", (call) => anchorAt(call, contract, quantity(block)), how);
}

async function anchorAt(call: RpcCall, contract: string, block: string): Promise<Anchor> {
  const read = async (functionName: "anchoredSize" | "anchoredRoot") => {
    const asked = encodeFunctionData({ abi, functionName });
    const data = await callContract(call, contract, asked, block);
    return decoding(functionName, () => decodeFunctionResult({ abi, functionName, data }));
  };
  const size = Number(await read("anchoredSize"));
  return { size, root: unwrap(parseBytes32(await read("anchoredRoot"))) };
}

/**
 * Sends ledger anchors. They are paid from a separate account, so that a stuck anchor transaction
 * delays no result.
 */
export function createAnchorSender(
  options: Place & PayerOptions,
  dependencies: PoolDependencies,
): SendAnchor {
  return async ({ charter, size, root, signatures }, how) => {
    const args = [
      charterStruct(charter),
      BigInt(size),
      root,
      signatures.map(signatureStruct),
    ] as const;
    const data = encodeFunctionData({ abi, functionName: "anchor", args });
    const call = { to: options.contractAddress, data };
    return (await sendCall(options, call, dependencies, how)).blockNumber;
  };
}
