import type { EvmAddress } from "@quorate/core";
import type { Clock, Hex } from "@quorate/core/ports";
import { decodeFunctionResult, encodeFunctionData, parseAbi } from "viem";
import { requireBlock } from "../rpc/common-reads.ts";
import { addressHex } from "../rpc/hex.ts";
import { createRpcEndpoint } from "../rpc/json-rpc.ts";
import { readData } from "../rpc/rpc-shapes.ts";

const abi = parseAbi([
  "function submitter() view returns (address)",
  "function recordsOf(bytes32[] keys) view returns ((uint64 value, uint64 blockNumber, bool set)[])",
]);
const TIMEOUT_MS = 10_000;

/**
 * The legacy recorder contract, from before trustee sets (charters) were stored on chain, as one
 * endpoint sees it at its newest block.
 */
export interface PrecharterRecorder {
  /** The one account that may record, in lower case. */
  submitter(): Promise<string>;
  /** For each key the block of its record, or null if it has none. */
  blocksOf(keys: readonly Hex[]): Promise<readonly (bigint | null)[]>;
  /** The newest final block. @param finality a tag, or a number of confirmations */
  finalBlock(finality: "finalized" | "safe" | number): Promise<bigint>;
}

export function precharterRecorderAt(
  { rpcUrl, contractAddress }: { readonly rpcUrl: string; readonly contractAddress: EvmAddress },
  dependencies: { readonly clock: Clock },
): PrecharterRecorder {
  const { call } = createRpcEndpoint({ url: rpcUrl, timeoutMs: TIMEOUT_MS }, dependencies);
  const ask = async (data: Hex): Promise<Hex> => {
    const request = { to: addressHex(contractAddress), data };
    const answer = readData(await call("eth_call", [request, "latest"]), "result of a call");
    if (answer === "0x") throw new Error(`there is no contract at ${contractAddress}`);
    return answer;
  };
  return {
    submitter: async () => {
      const data = await ask(encodeFunctionData({ abi, functionName: "submitter" }));
      return decodeFunctionResult({ abi, functionName: "submitter", data }).toLowerCase();
    },
    blocksOf: async (keys) => {
      const data = await ask(encodeFunctionData({ abi, functionName: "recordsOf", args: [keys] }));
      const records = decodeFunctionResult({ abi, functionName: "recordsOf", data });
      if (records.length !== keys.length)
        throw new Error("the contract's answer lacks some of the requested records");
      return records.map(({ set, blockNumber }) => (set ? blockNumber : null));
    },
    finalBlock: async (finality) => {
      const isDepth = typeof finality === "number";
      const block = await requireBlock(call, isDepth ? "latest" : finality);
      return block.number - BigInt(isDepth ? finality : 0);
    },
  };
}
