import type { Clock, Counter, MetricsFactory } from "@quorate/core/ports";
import { parseRpcUrl } from "./rpc-url.ts";

/** The methods that long-running processes call. Any other is counted as `other`. */
const METHODS: readonly string[] = [
  "blockNumber",
  "call",
  "chainId",
  "estimateGas",
  "feeHistory",
  "gasPrice",
  "getBalance",
  "getBlockByHash",
  "getBlockByNumber",
  "getBlockReceipts",
  "getCode",
  "getLogs",
  "getStorageAt",
  "getTransactionByHash",
  "getTransactionCount",
  "getTransactionReceipt",
  "maxPriorityFeePerGas",
  "sendRawTransaction",
  "syncing",
].map((name) => `eth_${name}`);

/** A process's endpoints, by the section of its settings that lists them. */
type Sections = Readonly<Record<string, { readonly rpcUrls: readonly string[] } | undefined>>;

/**
 * The counters by clock and URL. Like an endpoint's request budget, they are found through the
 * process's one clock, so that no client of the endpoint can go uncounted.
 */
const counters = new WeakMap<Clock, Map<string, (method: string) => void>>();

export function rpcCallCounter(factory: MetricsFactory): Counter<"chain" | "endpoint" | "method"> {
  return factory.counter({
    name: "chain_rpc_calls_total",
    help: "Requests to RPC endpoints, including retries, by section of the settings, place in its rpcUrls, and method.",
    labels: ["chain", "endpoint", "method"],
  });
}

/**
 * Counts all further requests of this process to these endpoints. An endpoint that several sections
 * or routes list is counted once, under the first.
 */
export function countRpcCalls(
  sections: Sections,
  { clock, metrics }: { readonly clock: Clock; readonly metrics: MetricsFactory },
): void {
  const calls = rpcCallCounter(metrics);
  const byUrl = counters.getOrInsertComputed(clock, () => new Map());
  for (const [chain, section] of Object.entries(sections))
    for (const [index, text] of (section?.rpcUrls ?? []).entries()) {
      const { url } = parseRpcUrl(text);
      if (byUrl.has(url)) continue;
      const endpoint = String(index + 1);
      for (const method of [...METHODS, "other"]) calls.inc({ chain, endpoint, method }, 0);
      byUrl.set(url, (method) => calls.inc({ chain, endpoint, method }));
    }
}

/** Counts one request, if `countRpcCalls` has named its endpoint. */
export function noteRpcCall(clock: Clock, url: string, method: string): void {
  counters.get(clock)?.get(url)?.(METHODS.includes(method) ? method : "other");
}
