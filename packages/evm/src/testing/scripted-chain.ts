import { parseEvmAddress, type ResultItem, unwrap } from "@quorate/core";
import {
  ChainError,
  type ChainRecord,
  type Clock,
  type Delivery,
  type Hex,
} from "@quorate/core/ports";
import { deliveryOf, memoryLogger, realClock, testCluster } from "@quorate/testkit";
import { encodeFunctionResult, keccak256 } from "viem";
import { expect, onTestFinished } from "vitest";
import { recorderAbi } from "../recorder/recorder.generated.ts";
import { createEvmChain, type EvmChainOptions } from "../records/evm-chain.ts";
import { HANG, http, type Script, serve } from "./scripted-rpc.ts";
import { failureAs, hex } from "./test-world.ts";

const CHAIN_ID = 1_337;
export const CLUSTER = testCluster({ trustees: 4, threshold: 3 });
export const CONTRACT = unwrap(parseEvmAddress(`0x${"c0".repeat(20)}`));
export const OTHER = `0x${"0d".repeat(20)}`;
export const HASH: Hex = `0x${"11".repeat(32)}`;
export const BLOCK_HASH = `0x${"bb".repeat(32)}`;

type Fields = Readonly<Record<string, unknown>>;

export const block = (overrides: Fields = {}): Fields => ({
  number: "0x5",
  hash: BLOCK_HASH,
  timestamp: "0x10",
  baseFeePerGas: "0x7",
  ...overrides,
});

/** A block whose hash follows from its number and its branch. */
export const blockAt = (number: number, branch = ""): Fields =>
  block({ number: hex(number), hash: `0x${`${branch}${number.toString(16)}`.padStart(64, "0")}` });

export const log = (overrides: Fields = {}): Fields => ({
  address: CONTRACT,
  // keccak256("Recorded(bytes32,uint64)")
  topics: [keccak256(new TextEncoder().encode("Recorded(bytes32,uint64)")), HASH],
  data: `0x${"2a".padStart(64, "0")}`,
  blockNumber: "0x5",
  transactionHash: HASH,
  logIndex: "0x0",
  ...overrides,
});

export const receipt = (overrides: Fields = {}): Fields => ({
  transactionHash: HASH,
  status: "0x1",
  blockNumber: "0x5",
  blockHash: BLOCK_HASH,
  gasUsed: "0x5208",
  logs: [log()],
  ...overrides,
});

/** What the client makes of `receipt()`. */
export const RECEIPT = {
  hash: HASH,
  status: "success",
  blockNumber: 5n,
  blockHash: BLOCK_HASH,
  gasUsed: 21_000n,
  events: [{ kind: "recorded", key: HASH, value: 42n }],
};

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

const HONEST: Script = {
  eth_chainId: hex(CHAIN_ID),
  eth_getBlockByNumber: block(),
  eth_getCode: "0x6000",
  eth_call: encodeFunctionResult({
    abi: recorderAbi,
    functionName: "inForce",
    result: [1n, CLUSTER.set.fingerprint, 1_700_000_000n],
  }),
};

export const DEAD: Script = { "*": http(503) };
export const BUSY: Script = { "*": http(429) };
export const SILENT: Script = { "*": HANG };
/** Longer than a test may take: waiting for a silent endpoint would fail it. */
export const PATIENT = { timeoutMs: 600_000 };
export const AGREED = { agreed: true };
export const LATEST = { kind: "confirmations", blocks: 0 } as const;

/**
 * A client of endpoints that are honest but for their scripts. It stops when the test ends.
 * @param spell makes the client's URLs of the endpoints' own
 */
export async function chainOf(
  scripts: readonly Script[],
  { clock = realClock, ...options }: Partial<EvmChainOptions> & { readonly clock?: Clock } = {},
  spell = (url: string): string | readonly string[] => url,
) {
  const servers = await Promise.all(scripts.map((script) => serve(script, HONEST)));
  const [logger, troubles] = [memoryLogger(), new Array<string>()];
  const place = { chainId: CHAIN_ID, contractAddress: CONTRACT, clusterId: CLUSTER.set.clusterId };
  const chain = createEvmChain(
    { ...place, rpcUrls: servers.flatMap(({ url }) => spell(url)), timeoutMs: 5_000, ...options },
    { clock, logger, onEndpointTrouble: (...trouble) => troubles.push(trouble.join(" ")) },
  );
  onTestFinished(() => chain.stop());
  const at = (index: number) => servers[index] ?? expect.fail("there is no such endpoint");
  const lines = () => logger.records.map((record) => JSON.stringify(record));
  return { ...chain, servers, at, troubles, lines };
}

export const failure = failureAs(ChainError);
export const DISAGREE = { code: "RPC_DISAGREE", retryable: true } as const;
export const NONSENSE = { code: "RPC_ERROR", retryable: true } as const;
export const UNREACHABLE = { code: "RPC_UNREACHABLE", retryable: true } as const;
