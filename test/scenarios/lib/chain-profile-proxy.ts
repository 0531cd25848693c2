import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { recorderAbi } from "@quorate/chain-evm";
import {
  decodeFunctionResult,
  encodeFunctionResult,
  type Hex,
  keccak256,
  parseTransaction,
  recoverTransactionAddress,
  toFunctionSelector,
} from "viem";
import {
  type ChainProfile,
  GETH_WORDS,
  type Node,
  type Refusal,
  type Words,
} from "./chain-profile.ts";
import type { ProfileBlocks } from "./chain-profile-blocks.ts";
import { isRecord, jsonRpc, quantity, readQuantity } from "./json-rpc.ts";

/**
 * `isolated`: it takes transactions and tells nobody of them; when that ends it has forgotten them.
 * `away`: it does not answer.
 */
export type Outage = "none" | "isolated" | "away";

interface Call {
  readonly method: string;
  readonly params: readonly unknown[];
}

type Answer = { readonly result: unknown } | { readonly refusal: Refusal };

type Signed = Parameters<typeof recoverTransactionAddress>[0]["serializedTransaction"];

interface Offer {
  readonly hash: string;
  readonly maxFee: bigint;
  readonly tip: bigint;
}

const ETHER = 10n ** 18n;
const EMPTY_TRANSFER_GAS = 21_000n;
/** geth's --txpool.pricebump. */
const BUMP_PERCENT = 10n;
const RECORDS_OF = toFunctionSelector("recordsOf(bytes32[])");
/** Which parameter names the block. */
const BLOCK_AT: Readonly<Record<string, number>> = {
  eth_getBlockByNumber: 0,
  eth_getBalance: 1,
  eth_getTransactionCount: 1,
  eth_getCode: 1,
  eth_call: 1,
  eth_estimateGas: 1,
};

/** An endpoint before Anvil that behaves as a profile says: it refuses what such a chain refuses, and answers as it does. */
export class ProfileProxy {
  #outage: Outage = "none";
  /** How often it refused for which reason. */
  readonly refused: Partial<Record<keyof Words, number>> = {};
  readonly #profile: ChainProfile;
  readonly #blocks: ProfileBlocks;
  readonly #words: Words;
  readonly #server: Server;
  /** Transactions that an isolated node holds, by sender and nonce. */
  readonly #held = new Map<string, Offer>();
  #requests = 0;
  #second = 0;
  #inSecond = 0;

  private constructor(profile: ChainProfile, blocks: ProfileBlocks) {
    this.#profile = profile;
    this.#blocks = blocks;
    this.#words = { ...GETH_WORDS, ...profile.words };
    this.#server = createServer((request, response) => {
      this.#serve(request, response).catch(() => response.destroy());
    });
  }

  static async start(profile: ChainProfile, blocks: ProfileBlocks): Promise<ProfileProxy> {
    const proxy = new ProfileProxy(profile, blocks);
    await new Promise<void>((resolve) => proxy.#server.listen(0, "127.0.0.1", resolve));
    return proxy;
  }

  get outage(): Outage {
    return this.#outage;
  }

  set outage(outage: Outage) {
    this.#outage = outage;
    if (outage !== "isolated") this.#held.clear();
  }

  get url(): string {
    const address = this.#server.address();
    if (address === null || typeof address === "string") throw new Error("the proxy is closed");
    return `http://127.0.0.1:${address.port}`;
  }

  async stop(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise<void>((resolve) => this.#server.close(() => resolve()));
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const chunks: Buffer[] = [];
    for await (const chunk of request) chunks.push(chunk as Buffer);
    if (this.outage === "away") {
      response.destroy();
      return;
    }
    const { id, method, params } = JSON.parse(Buffer.concat(chunks).toString("utf8"));
    const answer = this.#isBusy()
      ? this.#refuse("busy", this.#words.busy[this.#requests % this.#words.busy.length] ?? {})
      : await this.#answer({ method, params });
    const said = "refusal" in answer ? answer.refusal : null;
    response.writeHead(said?.status ?? 200, { "content-type": "application/json" });
    if (said?.status !== undefined && said.message === undefined) response.end();
    else if (said === null) response.end(JSON.stringify({ jsonrpc: "2.0", id, ...answer }));
    else {
      const { message, code = -32_000, data } = said;
      response.end(JSON.stringify({ jsonrpc: "2.0", id, error: { code, message, data } }));
    }
  }

  #isBusy(): boolean {
    this.#requests++;
    const second = Math.floor(performance.now() / 1_000);
    this.#inSecond = second === this.#second ? this.#inSecond + 1 : 1;
    this.#second = second;
    return this.#inSecond > (this.#profile.requestsPerSecond ?? Number.POSITIVE_INFINITY);
  }

  async #answer(call: Call): Promise<Answer> {
    const { nodes = [{}] } = this.#profile;
    const node = nodes[this.#requests % nodes.length] ?? {};
    switch (call.method) {
      case "eth_sendRawTransaction":
        return await this.#send(String(call.params[0]) as Hex);
      case "eth_getTransactionReceipt":
        return await this.#receipt(call, node);
      case "eth_feeHistory":
        return await this.#feeHistory(call);
      case "eth_maxPriorityFeePerGas":
        return { result: quantity(this.#profile.marketTipWei) };
      case "eth_blockNumber":
        return { result: quantity(this.#headOf(node)) };
      default:
        return await this.#read(call, node);
    }
  }

  #headOf({ behind = 0 }: Node): bigint {
    const head = this.#blocks.head - BigInt(behind);
    return head > 0n ? head : 0n;
  }

  /** What names a block is answered as of the node's own head, and only if its state is kept. */
  async #read({ method, params }: Call, node: Node): Promise<Answer> {
    const at = BLOCK_AT[method];
    if (at === undefined) return await this.#forward({ method, params });
    const { statesKept = Number.POSITIVE_INFINITY, blockFields } = this.#profile;
    const isBlock = method === "eth_getBlockByNumber";
    const given = params[at];
    const tag = typeof given === "string" ? given : "latest";
    const head = this.#headOf(node);
    const isFinal = tag === "finalized" || tag === "safe";
    const number = isFinal ? this.#finalOf(head) : tag.startsWith("0x") ? BigInt(tag) : head;
    if (number === null) {
      const refusal = this.#words.noFinalBlock();
      return refusal === null ? { result: null } : this.#refuse("noFinalBlock", refusal);
    }
    if (number > head && node.behind !== undefined)
      return isBlock ? { result: null } : { refusal: { message: "header not found" } };
    if (!isBlock && Number(head - number) >= statesKept)
      return this.#refuse("noState", this.#words.noState(number));
    // Only the newest node may name what waits in its pool.
    const asked = tag === "pending" && node.behind === undefined ? tag : quantity(number);
    // The block may be left out: then it is the newest.
    const named = [...params.slice(0, at), asked, ...params.slice(at + 1)];
    const answer = await this.#forward({ method, params: named });
    if (!("result" in answer)) return answer;
    if (isBlock) return { result: this.#withFields(answer.result, blockFields) };
    if (method === "eth_call")
      return { result: this.#withBlockBelow(Object(params[0]).data, String(answer.result)) };
    if (method !== "eth_estimateGas") return answer;
    return { result: quantity(BigInt(String(answer.result)) + (this.#profile.dataGas ?? 0n)) };
  }

  #finalOf(head: bigint): bigint | null {
    const { finalized } = this.#profile;
    if (finalized === null) return null;
    if ("ageMs" in finalized) return this.#blocks.finalByAge(finalized.ageMs);
    const number = head - BigInt(finalized.blocksBack);
    return number > 0n ? number : 0n;
  }

  async #receipt(call: Call, node: Node): Promise<Answer> {
    if (node.indexing === true)
      return { refusal: { message: "transaction indexing is in progress" } };
    const answer = await this.#forward(call);
    if (!("result" in answer) || !isRecord(answer.result)) return answer;
    const isAhead =
      node.behind !== undefined &&
      BigInt(String(answer.result["blockNumber"])) > this.#headOf(node);
    return {
      result: isAhead ? null : this.#withFields(answer.result, this.#profile.receiptFields),
    };
  }

  /** Others fill half of each block and pay the market's tip. */
  async #feeHistory(call: Call): Promise<Answer> {
    const answer = await this.#forward(call);
    if (!("result" in answer) || !isRecord(answer.result)) return answer;
    const { gasUsedRatio } = answer.result;
    const percentiles = Array.isArray(call.params[2]) ? call.params[2] : [];
    const tips = percentiles.map(() => quantity(this.#profile.marketTipWei));
    const blocks = Array.isArray(gasUsedRatio) ? gasUsedRatio : [];
    const history = {
      ...answer.result,
      gasUsedRatio: blocks.map(() => 0.5),
      reward: blocks.map(() => tips),
    };
    return { result: this.#profile.feeHistory?.(history) ?? history };
  }

  /** What is recorded tells the height of the chain below. */
  #withBlockBelow(data: unknown, answer: string): string {
    const { blockBelow } = this.#profile;
    // Before its deployment a contract answers nothing.
    if (blockBelow === undefined || answer === "0x" || !String(data).startsWith(RECORDS_OF))
      return answer;
    const call = { abi: recorderAbi, functionName: "recordsOf" } as const;
    const records = decodeFunctionResult({ ...call, data: answer as Hex });
    const result = records.map((record) =>
      record.set ? { ...record, blockNumber: blockBelow } : record,
    );
    return encodeFunctionResult({ ...call, result });
  }

  #withFields(found: unknown, fields: Readonly<Record<string, string>> = {}): unknown {
    return isRecord(found) ? { ...found, ...fields } : found;
  }

  /** In geth's order: the endpoint's own cap, then what holds for every transaction, then what the pool holds already. */
  async #send(raw: Hex): Promise<Answer> {
    const words = this.#words;
    const { leastTipWei, dataGas = 0n, gasLimit, feeCapWei = ETHER } = this.#profile;
    const transaction = parseTransaction(raw);
    const { gas = 0n, maxFeePerGas: maxFee = 0n, maxPriorityFeePerGas: tip = 0n } = transaction;
    const gasNeeded = EMPTY_TRANSFER_GAS + dataGas;
    if (gas * maxFee > feeCapWei)
      return this.#refuse("aboveFeeCap", words.aboveFeeCap(gas * maxFee, feeCapWei));
    if (gasLimit !== undefined && gas > gasLimit)
      return this.#refuse("aboveBlock", words.aboveBlock(gas, gasLimit));
    if (gas < gasNeeded) return this.#refuse("gasTooLow", words.gasTooLow(gas, gasNeeded));
    if (tip < leastTipWei) return this.#refuse("tipTooLow", words.tipTooLow(tip, leastTipWei));
    const hash = keccak256(raw);
    const sender = await recoverTransactionAddress({ serializedTransaction: raw as Signed });
    const nonce = BigInt(transaction.nonce ?? 0);
    const place = `${sender} ${nonce}`;
    const before = this.#held.get(place) ?? (await this.#waiting(sender, nonce));
    if (before?.hash === hash) return this.#refuse("alreadyKnown", words.alreadyKnown());
    const outbids = (offer: bigint, old: bigint): boolean =>
      offer > old && offer * 100n >= old * (100n + BUMP_PERCENT);
    if (before !== null && !(outbids(maxFee, before.maxFee) && outbids(tip, before.tip)))
      return this.#refuse("replacement", words.replacement());
    if (this.outage === "isolated") {
      this.#held.set(place, { hash, maxFee, tip });
      return { result: hash };
    }
    if (this.#profile.keepsLaterNonces === false) {
      const next = await readQuantity(this.#url, "eth_getTransactionCount", [sender, "pending"]);
      if (nonce > next) return this.#refuse("nonceTooHigh", words.nonceTooHigh(nonce, next));
    }
    return await this.#forward({ method: "eth_sendRawTransaction", params: [raw] });
  }

  /** What Anvil's pool holds for a nonce. */
  async #waiting(sender: string, nonce: bigint): Promise<Offer | null> {
    const pool = Object(await jsonRpc(this.#url, "txpool_content", []));
    for (const part of [pool.pending, pool.queued])
      for (const [address, byNonce] of Object.entries(Object(part))) {
        const found = Object(byNonce)[String(nonce)];
        if (address.toLowerCase() !== sender.toLowerCase() || found === undefined) continue;
        const { hash, maxFeePerGas, maxPriorityFeePerGas } = found;
        return { hash, maxFee: BigInt(maxFeePerGas), tip: BigInt(maxPriorityFeePerGas) };
      }
    return null;
  }

  async #forward({ method, params }: Call): Promise<Answer> {
    const response = await fetch(this.#url, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ jsonrpc: "2.0", id: 1, method, params }),
      signal: AbortSignal.timeout(10_000),
    });
    const { result = null, error } = Object(await response.json());
    return error === undefined ? { result } : { refusal: error };
  }

  get #url(): string {
    return this.#blocks.anvil.rpcUrl;
  }

  #refuse(why: keyof Words, refusal: Refusal): Answer {
    this.refused[why] = (this.refused[why] ?? 0) + 1;
    return { refusal };
  }
}
