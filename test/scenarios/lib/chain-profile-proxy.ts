import { recorderAbi } from "@quorate/chain-evm";
import { askRpc } from "@quorate/devkit";
import {
  decodeFunctionResult,
  encodeFunctionResult,
  keccak256,
  parseTransaction,
  recoverTransactionAddress,
  type TransactionSerializedEIP1559,
  toFunctionSelector,
} from "viem";
import { serve } from "../../lib/serve.ts";
import { type ChainProfile, GETH_WORDS, type Node, type Refusal } from "./chain-profile.ts";
import type { ProfileBlocks } from "./chain-profile-blocks.ts";
import { RECORDED } from "./check/find.ts";
import { type Hex, isRecord, quantity } from "./json-rpc.ts";

/**
 * `isolated`: it takes transactions and tells nobody of them; when that ends it has forgotten them.
 * `away`: it does not answer.
 */
type Outage = "none" | "isolated" | "away";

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

/** Ends a request with a refusal. Any other error breaks the connection. */
const refusal = (cause: Refusal): Error => new Error("refused", { cause });
const withFields = (found: unknown, fields = {}) =>
  isRecord(found) ? { ...found, ...fields } : found;
const back = (head: bigint, blocks = 0): bigint => (head > blocks ? head - BigInt(blocks) : 0n);

/** An endpoint before Anvil that behaves as a profile says: it refuses what such a chain refuses, and answers as it does. */
export async function startProxy(profile: ChainProfile, blocks: ProfileBlocks) {
  const { finalized, blockBelow, nodes = [{}], statesKept = Infinity, dataGas = 0n } = profile;
  const { slotGas = 0n } = profile;
  const words = { ...GETH_WORDS, ...profile.words };
  /** How often it refused for which reason. */
  const refused: Partial<Record<keyof typeof words, number>> = {};
  /** Transactions that an isolated node holds, by sender and nonce. */
  const held = new Map<string, Offer>();
  let outage: Outage = "none";
  let [requests, second, inSecond] = [0, 0, 0];

  function refuse(why: keyof typeof words, said: Refusal): never {
    refused[why] = (refused[why] ?? 0) + 1;
    throw refusal(said);
  }

  async function forward(method: string, ...params: unknown[]): Promise<unknown> {
    const answer = await askRpc(blocks.anvil.rpcUrl, method, params, AbortSignal.timeout(10_000));
    if (answer === null) throw new Error("Anvil does not answer");
    if (isRecord(answer.error)) throw refusal(answer.error);
    return answer.result ?? null;
  }

  async function answer(method: string, params: unknown[]): Promise<unknown> {
    const now = Math.floor(performance.now() / 1_000);
    [requests, second, inSecond] = [requests + 1, now, now === second ? inSecond + 1 : 1];
    if (inSecond > (profile.requestsPerSecond ?? Infinity))
      refuse("busy", words.busy[requests % words.busy.length] ?? {});
    const node = nodes[requests % nodes.length] ?? {};
    if (method === "eth_sendRawTransaction") return send(params[0] as TransactionSerializedEIP1559);
    if (method === "eth_getTransactionReceipt") return receipt(params[0], node);
    if (method === "eth_feeHistory") return feeHistory(params);
    if (method === "eth_maxPriorityFeePerGas") return quantity(profile.marketTipWei);
    if (method === "eth_blockNumber") return quantity(back(blocks.head(), node.behind));
    return read(method, params, node);
  }

  /** What names a block is answered as of the node's own head, and only if its state is kept. */
  async function read(method: string, params: unknown[], { behind }: Node): Promise<unknown> {
    const at = BLOCK_AT[method];
    if (at === undefined) return await forward(method, ...params);
    const isBlock = method === "eth_getBlockByNumber";
    // The block may be left out: then it is the newest.
    const tag = typeof params[at] === "string" ? params[at] : "latest";
    const head = back(blocks.head(), behind);
    let number = tag.startsWith("0x") ? BigInt(tag) : head;
    if (tag === "finalized" || tag === "safe") {
      const none = words.noFinalBlock();
      if (finalized === null) return none && refuse("noFinalBlock", none);
      number =
        "ageMs" in finalized ? blocks.head(finalized.ageMs) : back(head, finalized.blocksBack);
    }
    if (number > head && behind !== undefined) {
      if (isBlock) return null;
      throw refusal({ message: "header not found" });
    }
    if (!isBlock && head - number >= statesKept) refuse("noState", words.noState(number));
    // Only the newest node may name what waits in its pool.
    const asked = tag === "pending" && behind === undefined ? tag : quantity(number);
    const result = await forward(method, ...params.toSpliced(at, 1, asked));
    if (isBlock) return withFields(result, profile.blockFields);
    if (method === "eth_estimateGas")
      return quantity(BigInt(String(result)) + dataGas + (await slotGasOf(params[0], asked)));
    const isRecords =
      method === "eth_call" && String(Object(params[0]).data).startsWith(RECORDS_OF);
    // Before its deployment a contract answers nothing.
    if (!isRecords || blockBelow === undefined || result === "0x") return result;
    // What is recorded tells the height of the chain below.
    const call = { abi: recorderAbi, functionName: "recordsOf" } as const;
    const records = decodeFunctionResult({ ...call, data: result as Hex });
    const below = records.map((one) => (one.set ? { ...one, blockNumber: blockBelow } : one));
    return encodeFunctionResult({ ...call, result: below });
  }

  /** The surcharge for the storage slots that a call would fill. */
  async function slotGasOf(call: unknown, block: string): Promise<bigint> {
    if (slotGas === 0n || profile.underestimates) return 0n;
    const tracer = { tracer: "prestateTracer", tracerConfig: { diffMode: true } };
    const { pre, post } = Object(await forward("debug_traceCall", call, block, tracer));
    const filled = Object.keys(post).flatMap((address) =>
      Object.keys(post[address].storage ?? {}).filter(
        (slot) => BigInt(pre[address]?.storage?.[slot] ?? 0) === 0n,
      ),
    );
    return slotGas * BigInt(filled.length);
  }

  async function receipt(hash: unknown, { indexing, behind }: Node): Promise<unknown> {
    if (indexing === true) throw refusal({ message: "transaction indexing is in progress" });
    const found = await forward("eth_getTransactionReceipt", hash);
    const number = BigInt(Object(found).blockNumber ?? 0);
    const isAhead = behind !== undefined && number > back(blocks.head(), behind);
    if (isAhead || found === null) return null;
    const gasUsed = quantity(gasUsedBy(found, profile));
    return withFields(found, { ...profile.receiptFields, gasUsed });
  }

  /** Others fill half of each block and pay the market's tip. */
  async function feeHistory(params: unknown[]): Promise<unknown> {
    const real = Object(await forward("eth_feeHistory", ...params));
    const ratios: unknown[] = real.gasUsedRatio ?? [];
    const percentiles = Array.isArray(params[2]) ? params[2] : [];
    const tips = percentiles.map(() => quantity(profile.marketTipWei));
    const history = {
      ...real,
      gasUsedRatio: ratios.map(() => 0.5),
      reward: ratios.map(() => tips),
    };
    return profile.feeHistory?.(history) ?? history;
  }

  /** In geth's order: the endpoint's own cap, then what holds for every transaction, then what the pool holds already. */
  async function send(raw: TransactionSerializedEIP1559): Promise<unknown> {
    const { leastTipWei, gasLimit, feeCapWei = 10n ** 18n } = profile;
    const { gas = 0n, nonce = 0, ...fees } = parseTransaction(raw);
    const { maxFeePerGas: maxFee = 0n, maxPriorityFeePerGas: tip = 0n } = fees;
    const gasNeeded = 21_000n + dataGas;
    if (gas * maxFee > feeCapWei) refuse("aboveFeeCap", words.aboveFeeCap(gas * maxFee, feeCapWei));
    if (gasLimit !== undefined && gas > gasLimit) refuse("aboveBlock", words.aboveBlock());
    if (gas < gasNeeded) refuse("gasTooLow", words.gasTooLow(gas, gasNeeded));
    if (tip < leastTipWei) refuse("tipTooLow", words.tipTooLow(tip, leastTipWei));
    const hash = keccak256(raw);
    const sender = await recoverTransactionAddress({ serializedTransaction: raw });
    const place = `${sender} ${nonce}`;
    const before = held.get(place) ?? waitingIn(await forward("txpool_content"), sender, nonce);
    if (before?.hash === hash) refuse("alreadyKnown", words.alreadyKnown());
    if (before !== null && !(outbids(maxFee, before.maxFee) && outbids(tip, before.tip)))
      refuse("replacement", words.replacement());
    if (outage === "isolated") {
      held.set(place, { hash, maxFee, tip });
      return hash;
    }
    if (profile.keepsLaterNonces === false) {
      const next = Number(await forward("eth_getTransactionCount", sender, "pending"));
      if (nonce > next) refuse("nonceTooHigh", words.nonceTooHigh(nonce, next));
    }
    return await forward("eth_sendRawTransaction", raw);
  }

  const server = await serve(async (body, response) => {
    if (outage === "away") throw new Error("the endpoint is away");
    const { id, method, params = [] } = JSON.parse(body);
    const reply = (status: number, said?: object) =>
      response
        .writeHead(status, { "content-type": "application/json" })
        .end(said && JSON.stringify({ jsonrpc: "2.0", id, ...said }));
    try {
      reply(200, { result: await answer(method, params) });
    } catch (error) {
      if (Object(error).message !== "refused") throw error;
      const { status = 200, code = -32_000, ...said }: Refusal = Object(error).cause;
      reply(status, said.message === undefined ? undefined : { error: { code, ...said } });
    }
  });
  const setOutage = (next: Outage): void => {
    outage = next;
    if (next !== "isolated") held.clear();
  };
  return { ...server, refused, setOutage };
}

/** What a transaction has used at the profile's prices. Each recorded result fills one slot. */
export function gasUsedBy(receipt: unknown, { slotGas = 0n }: ChainProfile): bigint {
  const { gasUsed, logs } = Object(receipt);
  const recorded = logs.filter(({ topics }) => topics[0] === RECORDED);
  return BigInt(gasUsed) + slotGas * BigInt(recorded.length);
}

type Offer = { readonly hash: string; readonly maxFee: bigint; readonly tip: bigint };

const outbids = (offer: bigint, old: bigint): boolean =>
  offer > old && offer * 100n >= old * (100n + BUMP_PERCENT);

/** What Anvil's pool holds for a nonce. */
function waitingIn(pool: unknown, sender: string, nonce: number): Offer | null {
  for (const part of [Object(pool).pending, Object(pool).queued])
    for (const [address, byNonce] of Object.entries(Object(part))) {
      const found = Object(byNonce)[nonce];
      if (address.toLowerCase() !== sender.toLowerCase() || found === undefined) continue;
      const { hash, maxFeePerGas, maxPriorityFeePerGas } = found;
      return { hash, maxFee: BigInt(maxFeePerGas), tip: BigInt(maxPriorityFeePerGas) };
    }
  return null;
}
