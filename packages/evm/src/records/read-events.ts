import { BlockSpan, type EvmAddress, isRecord, type Value } from "@quorate/core";
import type { AbortOptions, Clock, ContractEvent, ContractEvents, Hex } from "@quorate/core/ports";
import { encodeEventTopics } from "viem";
import { checkCaughtUp } from "../client/sync-status.ts";
import { listLogs } from "../logs/list-logs.ts";
import { pageLogs } from "../logs/log-pages.ts";
import type { ChainLog } from "../logs/log-shapes.ts";
import { signersIn } from "../recorder/record-signers.ts";
import { recorderAbi as abi } from "../recorder/recorder.generated.ts";
import { decodeRecordEvent } from "../recorder/recorder-codec.ts";
import { chainIdOf, requireBlock } from "../rpc/common-reads.ts";
import { parseHex } from "../rpc/hex.ts";
import { createRpcEndpoint, withOptions } from "../rpc/json-rpc.ts";

export interface ReadRecordedEventsOptions {
  readonly rpcUrl: string;
  readonly contractAddress: EvmAddress;
  /** The range includes both `fromBlock` and `toBlock`. */
  readonly fromBlock: bigint;
  readonly toBlock: bigint;
}

const TIMEOUT_MS = 10_000;

/**
 * The contract's `Recorded` events, in chain order. It keeps them all in memory, so use it only on
 * a local chain.
 */
export async function readRecordedEvents(
  { rpcUrl, contractAddress, fromBlock, toBlock }: ReadRecordedEventsOptions,
  dependencies: { readonly clock: Clock },
  options: AbortOptions = {},
): Promise<readonly { readonly key: Hex; readonly value: Value; readonly txHash: Hex }[]> {
  const events = contractEventsAt({ rpcUrl, fromBlock }, dependencies);
  const records: { key: Hex; value: Value; txHash: Hex }[] = [];
  for await (const event of events.read(contractAddress, toBlock, options))
    if (event.kind === "recorded")
      records.push({ key: event.key, value: event.value, txHash: event.txHash });
  return records;
}

const [ADVANCED] = encodeEventTopics({ abi, eventName: "Advanced" });
const [ANCHORED] = encodeEventTopics({ abi, eventName: "Anchored" });
const FIRST_BLOCKS = 100_000;
const RETRIES_MAX = 5;

/**
 * All of a contract's events, for an auditor.
 * @param fromBlock not after the contract's deployment
 */
export function contractEventsAt(
  { rpcUrl, fromBlock }: { readonly rpcUrl: string; readonly fromBlock: bigint },
  dependencies: { readonly clock: Clock },
): ContractEvents {
  const { call } = createRpcEndpoint({ url: rpcUrl, timeoutMs: TIMEOUT_MS }, dependencies);
  return {
    look: async (options) => {
      const ask = withOptions(call, options);
      const block = await requireBlock(ask, "latest");
      await checkCaughtUp(ask, dependencies.clock);
      const chainId = await chainIdOf(ask);
      return { chainId, block: block.number, timeMs: 1_000 * Number(block.timestampSeconds) };
    },
    async *read(address, toBlock, options) {
      let failures = 0;
      const pages = pageLogs(
        { from: Number(fromBlock), to: Number(toBlock) },
        {
          span: new BlockSpan(FIRST_BLOCKS, Number.MAX_SAFE_INTEGER),
          read: (range) => listLogs(withOptions(call, options), { address }, range),
          outlast: async (error) => {
            if (++failures > RETRIES_MAX) throw error;
            await dependencies.clock.sleep(1_000 * failures, options);
          },
        },
      );
      for await (const { found } of pages) {
        failures = 0;
        yield* found.flatMap(eventOf);
      }
    },
    originOf: async (contract, { block: number, txHash, key }, options) => {
      const ask = withOptions(call, options);
      const block = await requireBlock(ask, Number(number));
      const chainId = await chainIdOf(ask);
      const transaction = await ask("eth_getTransactionByHash", [txHash]);
      const input = isRecord(transaction) ? parseHex(transaction["input"]) : null;
      const signers = input === null ? [] : await signersIn(input, key, { chainId, contract });
      return { timeMs: 1_000 * Number(block.timestampSeconds), signers };
    },
  };
}

export function eventOf(log: ChainLog): ContractEvent[] {
  const { block, transactionHash: txHash, topics, data } = log;
  const [at, number] = [{ block: BigInt(block), txHash }, Number(topics[1])];
  if (topics[0] === ADVANCED)
    return [{ ...at, kind: "advanced", epoch: number, fingerprint: data }];
  if (topics[0] === ANCHORED) return [{ ...at, kind: "anchored", size: number, root: data }];
  const event = decodeRecordEvent(log);
  return event === null ? [] : [{ ...at, ...event }];
}
