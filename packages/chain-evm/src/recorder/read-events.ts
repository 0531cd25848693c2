import { type EvmAddress, isRecord, type Value } from "@quorate/core";
import type { AbortOptions, Clock, ContractEvent, ContractEvents, Hex } from "@quorate/ports";
import { encodeEventTopics } from "viem";
import { checkCaughtUp } from "../client/sync-status.ts";
import { addressHex, parseHex } from "../rpc/hex.ts";
import { createRpcEndpoint, RpcFailure } from "../rpc/json-rpc.ts";
import { isRateLimited } from "../rpc/rpc-errors.ts";
import { quantity, readBlock, readLogs, readQuantity } from "../rpc/rpc-shapes.ts";
import { decodeRecordEvent } from "./recorder-codec.ts";
import { signersIn } from "./record-signers.ts";
import { recorderAbi as abi } from "./recorder.generated.ts";

export interface ReadRecordedEventsOptions {
  readonly rpcUrl: string;
  readonly contractAddress: EvmAddress;
  /** Both included. */
  readonly fromBlock: bigint;
  readonly toBlock: bigint;
}

const TIMEOUT_MS = 10_000;

/**
 * The contract's `Recorded` events, in chain order. It asks in one call, so it is for a local chain:
 * the demo shows them. The submitter reads no events but those in its receipts.
 */
export async function readRecordedEvents(
  { rpcUrl, contractAddress, fromBlock, toBlock }: ReadRecordedEventsOptions,
  dependencies: { readonly clock: Clock },
  options: AbortOptions = {},
): Promise<readonly { readonly key: Hex; readonly value: Value; readonly txHash: Hex }[]> {
  const { call } = createRpcEndpoint({ url: rpcUrl, timeoutMs: TIMEOUT_MS }, dependencies);
  const address = addressHex(contractAddress);
  const filter = { address, fromBlock: quantity(fromBlock), toBlock: quantity(toBlock) };
  return readLogs(await call("eth_getLogs", [filter], options)).flatMap((log) => {
    const event = decodeRecordEvent(log);
    if (event?.kind !== "recorded") return [];
    return [{ key: event.key, value: event.value, txHash: log.txHash }];
  });
}

const [ADVANCED] = encodeEventTopics({ abi, eventName: "Advanced" });
const [ANCHORED] = encodeEventTopics({ abi, eventName: "Anchored" });
/** Blocks in the first question. Providers allow from ten to all. */
const RANGE_FIRST = 100_000n;
const RETRIES_MAX = 5;

/**
 * All of a contract's events, for an auditor. It halves a range that the endpoint refuses, and widens it again.
 * @param fromBlock not after the contract's deployment
 */
export function contractEventsAt(
  { rpcUrl, fromBlock }: { readonly rpcUrl: string; readonly fromBlock: bigint },
  dependencies: { readonly clock: Clock },
): ContractEvents {
  const { call } = createRpcEndpoint({ url: rpcUrl, timeoutMs: TIMEOUT_MS }, dependencies);
  return {
    look: async (options) => {
      const block = readBlock(await call("eth_getBlockByNumber", ["latest", false], options));
      if (block === null) throw new Error("the endpoint has no newest block");
      await checkCaughtUp((method, params) => call(method, params, options), dependencies.clock);
      const chainId = Number(readQuantity(await call("eth_chainId", [], options), "chain id"));
      return { chainId, block: block.number, timeMs: 1_000 * Number(block.timestampSeconds) };
    },
    async *read(address, toBlock, options) {
      for (let [from, range, failures] = [fromBlock, RANGE_FIRST, 0]; from <= toBlock; ) {
        const to = from + range > toBlock ? toBlock : from + range - 1n;
        const filter = { address, fromBlock: quantity(from), toBlock: quantity(to) };
        const answer = await call("eth_getLogs", [filter], options).catch(async (error) => {
          if (!(error instanceof RpcFailure)) throw error;
          const mayPass = error.kind === "unreachable" || isRateLimited(error.words);
          if (mayPass ? ++failures > RETRIES_MAX : to === from) throw error;
          if (mayPass) await dependencies.clock.sleep(1_000 * failures, options);
          range = (to - from + 2n) / 2n;
        });
        if (answer === undefined) continue;
        yield* readLogs(answer).flatMap(eventOf);
        [from, range, failures] = [to + 1n, range + range / 8n + 1n, 0];
      }
    },
    originOf: async (contract, { block: number, txHash, key }, options) => {
      const ask = (method: string, ...params: unknown[]) => call(method, params, options);
      const block = readBlock(await ask("eth_getBlockByNumber", quantity(number), false));
      if (block === null) throw new Error(`the endpoint has no block ${number}`);
      const chainId = Number(readQuantity(await ask("eth_chainId"), "chain id"));
      const transaction = await ask("eth_getTransactionByHash", txHash);
      const input = isRecord(transaction) ? parseHex(transaction["input"]) : null;
      const signers = input === null ? [] : await signersIn(input, key, { chainId, contract });
      return { timeMs: 1_000 * Number(block.timestampSeconds), signers };
    },
  };
}

export function eventOf(log: ReturnType<typeof readLogs>[number]): ContractEvent[] {
  const { block, txHash, topics, data } = log;
  const [at, number] = [{ block, txHash }, Number(topics[1])];
  if (topics[0] === ADVANCED)
    return [{ ...at, kind: "advanced", epoch: number, fingerprint: data }];
  if (topics[0] === ANCHORED) return [{ ...at, kind: "anchored", size: number, root: data }];
  const event = decodeRecordEvent(log);
  return event === null ? [] : [{ ...at, ...event }];
}
