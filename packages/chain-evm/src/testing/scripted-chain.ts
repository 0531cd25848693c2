import { parseEvmAddress, type ResultItem, unwrap } from "@quorate/core";
import { type Chain, ChainError, type ChainRecord, type Delivery, type Hex } from "@quorate/ports";
import { deliveryOf, testCluster } from "@quorate/testkit";
import { encodeFunctionResult, keccak256 } from "viem";
import { createEvmChain, type EvmChainOptions } from "../client/evm-chain.ts";
import { recorderAbi } from "../recorder/recorder.generated.ts";
import {
  createListLogger,
  failureAs,
  type Scripted,
  type ScriptedRpc,
  startScriptedRpc,
  systemClock,
} from "./test-world.ts";

// Endpoints that lie, lag or break off: what no real node does on demand.

const CHAIN_ID = 1_337;
export const CLUSTER = testCluster({ trustees: 4, threshold: 3 });
export const CONTRACT = unwrap(parseEvmAddress(`0x${"c0".repeat(20)}`));
export const OTHER = `0x${"0d".repeat(20)}`;
export const HASH: Hex = `0x${"11".repeat(32)}`;
export const BLOCK_HASH = `0x${"bb".repeat(32)}`;

export type Script = Readonly<Record<string, unknown>>;

export const block = (overrides: Script = {}): Script => ({
  number: "0x5",
  hash: BLOCK_HASH,
  timestamp: "0x10",
  baseFeePerGas: "0x7",
  ...overrides,
});

export const log = (overrides: Script = {}): Script => ({
  address: CONTRACT,
  // keccak256("Recorded(bytes32,uint64)")
  topics: [keccak256(new TextEncoder().encode("Recorded(bytes32,uint64)")), HASH],
  data: `0x${"2a".padStart(64, "0")}`,
  blockNumber: "0x5",
  transactionHash: HASH,
  logIndex: "0x0",
  ...overrides,
});

export const receipt = (overrides: Script = {}): Script => ({
  transactionHash: HASH,
  status: "0x1",
  blockNumber: "0x5",
  blockHash: BLOCK_HASH,
  gasUsed: "0x5208",
  logs: [log()],
  ...overrides,
});

/** A batch with as many signatures as it needs; no endpoint here checks them. */
export function delivery(items: readonly ResultItem[]): Delivery {
  return deliveryOf(CLUSTER, items, { chainId: CHAIN_ID, contract: CONTRACT });
}

/** What the contract answers when it is asked for records. */
export function recordsAnswer(...records: readonly (ChainRecord | null)[]): Hex {
  const result = records.map((record) => ({
    set: record !== null,
    value: record?.value ?? 0n,
    blockNumber: record?.blockNumber ?? 0n,
  }));
  return encodeFunctionResult({ abi: recorderAbi, functionName: "recordsOf", result });
}

const IN_FORCE = encodeFunctionResult({
  abi: recorderAbi,
  functionName: "inForce",
  result: [1n, CLUSTER.set.fingerprint, 1_700_000_000n],
});

/** An honest endpoint, but for the methods given. A function may answer with a whole Scripted. */
export async function serve(
  script: Readonly<Record<string, unknown>>,
  respond: (method: string, params: readonly unknown[]) => Scripted | null = () => null,
): Promise<ScriptedRpc> {
  const honest: Script = {
    eth_chainId: "0x539",
    eth_getBlockByNumber: block(),
    eth_getCode: "0x6000",
    eth_call: IN_FORCE,
  };
  return await startScriptedRpc((method, params) => {
    const scripted = respond(method, params);
    if (scripted !== null) return scripted;
    const known = method in script ? script[method] : honest[method];
    return known === undefined
      ? { error: { code: -32_601, message: "Method not found" } }
      : { result: known };
  });
}

export function chainOf(
  servers: readonly ScriptedRpc[],
  options: Partial<EvmChainOptions> = {},
  dependencies: Partial<PoolDependencies> = {},
): Chain {
  return createEvmChain(
    {
      rpcUrls: servers.map((server) => server.url),
      chainId: CHAIN_ID,
      contractAddress: CONTRACT,
      clusterId: CLUSTER.set.clusterId,
      timeoutMs: 5_000,
      ...options,
    },
    { clock: systemClock, logger: createListLogger(), ...dependencies },
  );
}

export const failure = failureAs(ChainError);
