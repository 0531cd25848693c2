import type { EvmAddress, Value } from "@quorate/core";
import type { AbortOptions, Clock, Hex } from "@quorate/ports";

import { addressHex } from "../rpc/hex.ts";
import { createRpcEndpoint } from "../rpc/json-rpc.ts";
import { quantity, readLogs } from "../rpc/rpc-shapes.ts";
import { decodeRecordEvent } from "./recorder-codec.ts";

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
