import type { ServerResponse } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import type { SeededRandom } from "@quorate/testkit";
import { type Hex, isRecord, quantity, readQuantity } from "../json-rpc.ts";
import { reply, startRpcServer } from "./rpc-server.ts";

/** How an endpoint lies at present. `lag`: it is so many blocks behind. `stale`: it answers as before. `refuses`: it takes no transaction. */
export type Lie =
  | { readonly kind: "none" }
  | { readonly kind: "lag"; readonly blocks: bigint }
  | { readonly kind: "stale" }
  | { readonly kind: "refuses" };

// In each client's own words (geth, Nethermind, Erigon, Besu, Anvil): whatever they mean, they must decide nothing.
const SEND_ERRORS = [
  "already known",
  "nonce too low: next nonce 7, tx nonce 4",
  "replacement transaction underpriced",
  "transaction underpriced: tip needed 1, tip permitted 0",
  "insufficient funds for gas * price + value",
  "AlreadyKnown",
  "OldNonce, Current nonce: 7, nonce of rejected tx: 4",
  "INTERNAL_ERROR: nonce too low",
  "Known transaction",
  "Transaction pool not accepting transactions",
  "txpool is full",
  "transaction already imported",
  "context deadline exceeded",
] as const;
const READ_ERRORS = ["header not found", "rate limit exceeded", "missing trie node"] as const;
const CACHE_MAX = 5_000;
const TAG_AT_1 = new Set([
  "eth_getTransactionCount",
  "eth_getBalance",
  "eth_call",
  "eth_estimateGas",
  "eth_getCode",
]);

interface Call {
  readonly method: string;
  readonly params: readonly unknown[];
}

type Answer = { readonly result: unknown } | { readonly error: object };

/**
 * An EVM endpoint that is as bad as real ones: slow, losing requests and answers, speaking other clients' error texts, and
 * at times behind the chain or out of date. It stands before Anvil; `onSend` sees raw transactions first.
 */
export async function startRpcProxy(
  target: string,
  random: SeededRandom,
  onSend: (raw: Hex) => Promise<void>,
) {
  const counts = {
    requests: 0,
    delayed: 0,
    requestsLost: 0,
    responsesLost: 0,
    httpErrors: 0,
    rpcErrors: 0,
    laggedAnswers: 0,
    staleAnswers: 0,
    refusedSends: 0,
  };
  /** `noise`: the share of requests that meet an accident, 0 to 1. */
  const proxy = { counts, lie: { kind: "none" } as Lie, noise: 0 };
  const cache = new Map<string, Answer>();

  async function serve(body: unknown, response: ServerResponse): Promise<unknown> {
    if (!isRecord(body) || !Array.isArray(body["params"])) throw new Error("no JSON-RPC request");
    const call: Call = { method: String(body["method"]), params: body["params"] };
    counts.requests++;
    const accident = random.next() < proxy.noise ? random.below(6) : -1;
    if (accident === 0) {
      counts.delayed++;
      await sleep(random.below(400));
    }
    if (accident === 1) {
      counts.requestsLost++;
      return response.destroy();
    }
    if (accident === 2) {
      counts.httpErrors++;
      return response.writeHead(pick([429, 500, 502, 503])).end("Bad Gateway");
    }
    const isSend = call.method === "eth_sendRawTransaction";
    if (isSend) await onSend(String(call.params[0]) as Hex);
    // An error in place of a read's answer; a send may have been carried out all the same.
    const answer = accident === 3 && !isSend ? error(READ_ERRORS) : await answerTo(call, isSend);
    if (accident === 4) {
      counts.responsesLost++;
      return response.destroy();
    }
    return reply(response, body["id"], isSend && accident >= 3 ? error(SEND_ERRORS) : answer);
  }

  async function answerTo(call: Call, isSend: boolean): Promise<Answer> {
    if (isSend && proxy.lie.kind === "refuses") {
      counts.refusedSends++;
      return error(["txpool is full", "Transaction pool not accepting transactions"]);
    }
    if (isSend) return await forward(call);
    const key = `${call.method} ${JSON.stringify(call.params)}`;
    const remembered = cache.get(key);
    if (proxy.lie.kind === "stale" && remembered !== undefined) {
      counts.staleAnswers++;
      return remembered;
    }
    if (proxy.lie.kind === "lag") return await behind(call, proxy.lie.blocks);
    const answer = await forward(call);
    if ("result" in answer) remember(key, answer);
    return answer;
  }

  /** What an endpoint says that is `blocks` behind. */
  async function behind({ method, params }: Call, blocks: bigint): Promise<Answer> {
    counts.laggedAnswers++;
    const newest = await readQuantity(target, "eth_blockNumber", []);
    const head = newest > blocks ? newest - blocks : 0n;
    const isAhead = (tag: unknown): boolean =>
      typeof tag === "string" && tag.startsWith("0x") && BigInt(tag) > head;
    const own = (tag: unknown): unknown =>
      tag === undefined || tag === "latest" || tag === "pending" ? quantity(head) : tag;
    if (method === "eth_blockNumber") return { result: quantity(head) };
    if (method === "eth_getBlockByNumber") {
      if (isAhead(params[0])) return { result: null };
      return await forward({ method, params: [own(params[0]), ...params.slice(1)] });
    }
    if (TAG_AT_1.has(method)) {
      if (isAhead(params[1])) return { error: { code: -32_000, message: "header not found" } };
      return await forward({ method, params: [params[0], own(params[1]), ...params.slice(2)] });
    }
    const answer = await forward({ method, params });
    if (method !== "eth_getTransactionReceipt" || !("result" in answer)) return answer;
    const { result } = answer;
    return isRecord(result) && isAhead(result["blockNumber"]) ? { result: null } : answer;
  }

  async function forward({ method, params }: Call): Promise<Answer> {
    const response = await fetch(target, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ jsonrpc: "2.0", id: 1, method, params }),
      signal: AbortSignal.timeout(10_000),
    });
    const body: unknown = await response.json();
    if (!isRecord(body)) throw new Error("Anvil answered no object");
    return isRecord(body["error"]) ? { error: body["error"] } : { result: body["result"] ?? null };
  }

  function remember(key: string, answer: Answer): void {
    const oldest = cache.keys().next().value;
    if (cache.size >= CACHE_MAX && oldest !== undefined) cache.delete(oldest);
    cache.delete(key);
    cache.set(key, answer);
  }

  function error(texts: readonly string[]): Answer {
    counts.rpcErrors++;
    return { error: { code: -32_000, message: pick(texts) } };
  }

  function pick<T>(items: readonly T[]): T {
    const item = items[random.below(items.length)];
    if (item === undefined) throw new Error("nothing to pick from");
    return item;
  }

  return Object.assign(proxy, await startRpcServer(serve));
}

export type RpcProxy = Awaited<ReturnType<typeof startRpcProxy>>;
