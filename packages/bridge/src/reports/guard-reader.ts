import { type Clock, SILENT } from "@quorate/core/ports";
import { AgreedChain } from "@quorate/evm";
import type { ConsumerChain } from "../chain/consumer/read-consumer.ts";
import { GuardReader } from "../chain/guard/guard-reader.ts";

const TIMEOUT_MS = 4_000;

/** Reads a guard's views from a majority of the node's own endpoints. */
export function guardReaderAt(
  address: string,
  { rpcUrls, chainId }: ConsumerChain,
  clock: Clock,
  signal: AbortSignal,
): GuardReader {
  const endpoints = { rpcUrls, chainId, timeoutMs: TIMEOUT_MS };
  const chain = new AgreedChain(endpoints, { clock, logger: SILENT }, "majority");
  const read = chain.contractReader({ signal });
  return new GuardReader(address, (_method, params) =>
    read(...(params as Parameters<typeof read>)),
  );
}
