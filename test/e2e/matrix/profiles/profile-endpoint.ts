import { isRecord } from "@quorate/core";
import { recorder256Abi } from "@quorate/evm";
import {
  decodeFunctionResult,
  encodeFunctionResult,
  type Hex,
  numberToHex as quantity,
  toEventSelector,
  toFunctionSelector,
} from "viem";
import { readTransaction } from "../chain/transaction.ts";
import {
  type ChainBehind,
  type ChainProfile,
  GETH_WORDS,
  type Node,
  type Refusal,
} from "./chain-profile.ts";
import { BLOCK_AT } from "./quirks.ts";
import { refusal, refusalIn } from "./refusal.ts";

/**
 * `isolated`: it takes transactions and tells nobody of them; when that ends it has forgotten them.
 * `away`: it does not answer.
 */
type Outage = "none" | "isolated" | "away";

/** geth's --txpool.pricebump. */
const BUMP_PERCENT = 10n;
const RECORDS_OF = toFunctionSelector("recordsOf(bytes32[])");
const RECORDED: readonly string[] = ["uint64", "uint256"].map((type) =>
  toEventSelector(`Recorded(bytes32,${type})`),
);

const withFields = (found: unknown, fields = {}) =>
  isRecord(found) ? { ...found, ...fields } : found;
const back = (head: bigint, blocks = 0): bigint => (head > blocks ? head - BigInt(blocks) : 0n);

/** An endpoint that behaves as a profile says: it refuses what such a chain refuses, and answers as it does. */
export function profileEndpoint(profile: ChainProfile, blocks: ChainBehind) {
  const forward = blocks.ask;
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

  async function answer(method: string, params: unknown[]): Promise<unknown> {
    const now = Math.floor(performance.now() / 1_000);
    [requests, second, inSecond] = [requests + 1, now, now === second ? inSecond + 1 : 1];
    if (inSecond > (profile.requestsPerSecond ?? Infinity))
      refuse("busy", words.busy[requests % words.busy.length] ?? {});
    const node = nodes[blocks.drawNode?.(nodes.length) ?? requests % nodes.length] ?? {};
    if (method === "eth_sendRawTransaction") return send(params[0] as Hex);
    if (method === "eth_getTransactionReceipt") return receipt(params[0], node);
    if (method === "eth_feeHistory") return feeHistory(params);
    if (method === "eth_maxPriorityFeePerGas") return quantity(profile.marketTipWei);
    if (method === "eth_gasPrice") return quantity(profile.baseFeeWei + profile.marketTipWei);
    if (method === "eth_getBlockReceipts") return blockReceipts(params[0]);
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
    const call = { abi: recorder256Abi, functionName: "recordsOf" } as const;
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
    return priced(found);
  }

  async function blockReceipts(block: unknown): Promise<unknown> {
    const found = await forward("eth_getBlockReceipts", block);
    return Array.isArray(found) ? found.map(priced) : found;
  }

  function priced(receipt: unknown): unknown {
    const gasUsed = quantity(gasUsedBy(receipt, profile));
    return withFields(receipt, { ...profile.receiptFields, gasUsed });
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
  async function send(raw: Hex): Promise<unknown> {
    const { leastTipWei, gasLimit, feeCapWei = 10n ** 18n } = profile;
    const { hash, from: sender, gas, nonce, maxFee, tip } = readTransaction(raw);
    const gasNeeded = 21_000n + dataGas;
    if (gas * maxFee > feeCapWei) refuse("aboveFeeCap", words.aboveFeeCap(gas * maxFee, feeCapWei));
    if (gasLimit !== undefined && gas > gasLimit) refuse("aboveBlock", words.aboveBlock());
    if (gas < gasNeeded) refuse("gasTooLow", words.gasTooLow(gas, gasNeeded));
    if (tip < leastTipWei) refuse("tipTooLow", words.tipTooLow(tip, leastTipWei));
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

  const serve = profile.quirk?.(answer, blocks) ?? answer;

  /** Answers the body of one HTTP request. It rejects where the connection breaks. */
  async function reply(request: string): Promise<{ status: number; body: string }> {
    if (outage === "away") throw new Error("the endpoint is away");
    const { id, method, params = [] } = JSON.parse(request);
    const bodyOf = (said: object): string => JSON.stringify({ jsonrpc: "2.0", id, ...said });
    try {
      return { status: 200, body: bodyOf({ result: await serve(method, params) }) };
    } catch (error) {
      const found = refusalIn(error);
      if (found === null) throw error;
      const { status = 200, code = -32_000, ...said } = found;
      return { status, body: said.message ? bodyOf({ error: { code, ...said } }) : "" };
    }
  }

  const setOutage = (next: Outage): void => {
    outage = next;
    if (next !== "isolated") held.clear();
  };
  return { reply, refused, setOutage };
}

/** What a transaction has used at the profile's prices. Each recorded result fills one slot. */
export function gasUsedBy(receipt: unknown, { slotGas = 0n }: ChainProfile): bigint {
  const { gasUsed, logs } = Object(receipt);
  const recorded = logs.filter(({ topics }) => RECORDED.includes(topics[0]));
  return BigInt(gasUsed) + slotGas * BigInt(recorded.length);
}

type Offer = { readonly hash: string; readonly maxFee: bigint; readonly tip: bigint };

const outbids = (offer: bigint, old: bigint): boolean =>
  offer > old && offer * 100n >= old * (100n + BUMP_PERCENT);

/** What the chain's pool holds for a nonce. */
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
