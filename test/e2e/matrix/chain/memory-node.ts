import {
  getContractAddress,
  type Hex,
  keccak256,
  numberToHex as quantity,
  zeroAddress,
} from "viem";
import { refusal } from "../profiles/refusal.ts";
import { Accounts, bytesOf, Execution, hexOf, type Log, wordOf } from "./evm.ts";
import { readTransaction, type Transaction } from "./transaction.ts";

export interface NodeTerms {
  readonly chainId: number;
  readonly baseFeeWei: bigint;
  readonly gasLimit?: bigint | undefined;
  readonly dataFeeWei?: bigint | undefined;
  readonly nullRoundEvery?: number | undefined;
}

export interface Call {
  readonly from?: string;
  readonly to?: string | null;
  readonly data?: Hex;
  readonly value?: bigint | Hex;
}

/** A mined transaction. */
export interface Mined extends Transaction {
  readonly block: number;
  readonly isOk: boolean;
  readonly gasUsed: bigint;
  readonly price: bigint;
  readonly logs: readonly Log[];
  readonly created: string | null;
}

interface Block {
  readonly number: number;
  readonly parent: number;
  readonly madeMs: number;
  readonly transactions: readonly Mined[];
  /** After the block. */
  readonly accounts: Accounts;
}

const EMPTY_BLOOM: Hex = `0x${"0".repeat(512)}`;
/** The OP Stack's GasPriceOracle. Here each of its views answers with the data fee. */
const FEE_ORACLE = "0x420000000000000000000000000000000000000f";

/**
 * An EVM node in memory, with blocks only on request. It runs the real contracts, and answers
 * JSON-RPC as Anvil does: memory-node.integration.test.ts holds it to that.
 */
export class MemoryNode {
  readonly terms: NodeTerms;
  /** By number. A null round leaves a hole. */
  readonly #blocks: Block[] = [];
  readonly #mined = new Map<string, Mined>();
  /** By sender and nonce. */
  readonly #pool = new Map<string, Transaction>();
  /** Answers of `eth_call`, which several endpoints are asked for. */
  readonly #views = new Map<string, Hex>();
  readonly #blooms = new Map<number, Hex>();

  /** @param funds the balances in the first block */
  constructor(terms: NodeTerms, funds: Readonly<Record<string, bigint>>) {
    this.terms = terms;
    const accounts = new Accounts();
    for (const [address, wei] of Object.entries(funds)) accounts.credit(address, wei);
    if (terms.dataFeeWei !== undefined)
      accounts.codes.set(
        FEE_ORACLE,
        bytesOf(`0x7f${wordOf(terms.dataFeeWei).slice(2)}5f5260205ff3`),
      );
    this.#blocks.push({ number: 0, parent: -1, madeMs: Date.now(), transactions: [], accounts });
  }

  get head(): number {
    return this.#blocks.length - 1;
  }

  get transactions(): readonly Mined[] {
    return [...this.#mined.values()];
  }

  get hasPending(): boolean {
    return [...this.#pool.values()].some((one) => this.#isMineable(one, this.#accounts));
  }

  get #accounts(): Accounts {
    return this.#blockAt("latest").accounts;
  }

  /** The newest block that is so old. */
  headAged(ageMs: number): number {
    const isOld = (block?: Block) => block !== undefined && block.madeMs <= Date.now() - ageMs;
    return Math.max(0, this.#blocks.findLastIndex(isOld));
  }

  balanceOf(address: string): bigint {
    return this.#accounts.balanceOf(address);
  }

  /** Puts a call into the pool without a signature. @returns its hash */
  submit({ from = zeroAddress, to = null, data = "0x", value = 0n }: Call): Hex {
    const nonce = this.#pendingCount(from);
    const hash = keccak256(Buffer.from(`${this.terms.chainId} ${from} ${nonce}`));
    const fees = { gas: 10_000_000n, maxFee: this.terms.baseFeeWei, tip: 0n };
    this.#pool.set(`${from} ${nonce}`, {
      hash,
      from,
      to,
      nonce,
      data,
      value: BigInt(value),
      ...fees,
    });
    return hash;
  }

  /** Makes a block of all that can be mined. */
  mine(): readonly Mined[] {
    const parent = this.head;
    const number = parent + (this.#isNullRound(parent + 1) ? 2 : 1);
    const transactions: Mined[] = [];
    let accounts = this.#accounts;
    for (const [place, one] of [...this.#pool].sort(([, a], [, b]) => a.nonce - b.nonce)) {
      if (!this.#isMineable(one, accounts)) continue;
      const { after, mined } = this.#apply(one, accounts, number);
      accounts = after;
      transactions.push(mined);
      this.#mined.set(one.hash, mined);
      this.#pool.delete(place);
    }
    this.#blocks[number] = { number, parent, madeMs: Date.now(), transactions, accounts };
    return transactions;
  }

  /** One JSON-RPC call. @throws refusal */
  answer(method: string, params: readonly unknown[]): unknown {
    const handler = this.#methods[method];
    if (handler === undefined) throw refusal({ code: -32_601, message: "Method not found" });
    return handler(...(params as never[]));
  }

  readonly #methods: Readonly<Record<string, (...params: never[]) => unknown>> = {
    eth_chainId: () => quantity(this.terms.chainId),
    eth_syncing: () => false,
    eth_blockNumber: () => quantity(this.head),
    eth_getBlockByNumber: (tag: string) => this.#ifMade(tag, (block) => this.#blockJson(block)),
    eth_getBlockByHash: (hash: string) =>
      this.answer("eth_getBlockByNumber", [`0x${hash.slice(-8)}`]),
    eth_getBlockReceipts: (tag: string) =>
      this.#ifMade(tag, (block) => block.transactions.map((one) => this.#receiptJson(one))),
    eth_getTransactionReceipt: (hash: string) => {
      const mined = this.#mined.get(hash);
      return mined === undefined ? null : this.#receiptJson(mined);
    },
    eth_getTransactionByHash: (hash: string) => {
      const mined = this.#mined.get(hash);
      if (mined === undefined) return null;
      const { from, to, nonce, data: input } = mined;
      const { transactionHash: _, ...place } = this.#placeOf(mined);
      return { hash, from, to, nonce: quantity(nonce), input, ...place };
    },
    eth_getLogs: (filter) => this.#logs(filter),
    eth_getBalance: (address: string, tag: string) =>
      quantity(this.#blockAt(tag).accounts.balanceOf(address.toLowerCase())),
    eth_getCode: (address: string, tag: string) =>
      hexOf(this.#blockAt(tag).accounts.codes.get(address.toLowerCase()) ?? bytesOf("0x")),
    eth_getStorageAt: (address: string, slot: string, tag: string) =>
      wordOf(
        this.#blockAt(tag).accounts.storage.get(`${address.toLowerCase()} ${BigInt(slot)}`) ?? 0,
      ),
    eth_getTransactionCount: (address: string, tag: string) => {
      const from = address.toLowerCase();
      const mined = this.#blockAt(tag).accounts.nonces.get(from) ?? 0;
      return quantity(tag === "pending" ? this.#pendingCount(from) : mined);
    },
    eth_call: (call: Call, tag: string) => {
      const asked = JSON.stringify([call, this.#numberOf(tag)]);
      const output = this.#views.get(asked) ?? hexOf(this.#simulate(call, tag).output);
      this.#views.set(asked, output);
      return output;
    },
    eth_estimateGas: (call: Call, tag: string) => quantity(this.#simulate(call, tag).gasUsed),
    eth_feeHistory: (count: string) => {
      const length = Math.min(Number(count), this.head + 1);
      return {
        oldestBlock: quantity(this.head + 1 - length),
        baseFeePerGas: Array(length + 1).fill(quantity(this.terms.baseFeeWei)),
        gasUsedRatio: Array(length).fill(0),
      };
    },
    eth_sendRawTransaction: (raw: Hex) => this.#take(readTransaction(raw)),
    // These two tell only what a profile's endpoint needs.
    txpool_content: () => {
      const pending: Record<string, Record<number, object>> = {};
      for (const { from, nonce, hash, maxFee, tip } of this.#pool.values())
        (pending[from] ??= {})[nonce] = { hash, maxFeePerGas: maxFee, maxPriorityFeePerGas: tip };
      return { pending };
    },
    debug_traceCall: (call: Call, tag: string) => {
      const storage = Object.fromEntries(this.#simulate(call, tag).filled.map((key) => [key, 1]));
      return { pre: {}, post: { [String(call.to)]: { storage } } };
    },
  };

  #isNullRound(number: number): boolean {
    return (number + 1) % (this.terms.nullRoundEvery ?? Infinity) === 0;
  }

  #numberOf(tag = "latest"): number {
    if (tag === "earliest") return 0;
    return tag.startsWith("0x") ? Number(tag) : this.head;
  }

  #blockAt(tag?: string): Block {
    const number = this.#numberOf(tag);
    const block = this.#blocks[number];
    if (block !== undefined) return block;
    if (number > this.head) throw refusal({ message: "header not found" });
    // In the words of Filecoin's Lotus.
    throw refusal({ code: 12, message: `requested epoch was a null round (${number})` });
  }

  #ifMade(tag: string, answer: (block: Block) => unknown): unknown {
    return this.#numberOf(tag) > this.head ? null : answer(this.#blockAt(tag));
  }

  #pendingCount(from: string): number {
    let count = this.#accounts.nonces.get(from) ?? 0;
    while (this.#pool.has(`${from} ${count}`)) count++;
    return count;
  }

  #canPay({ from, gas, maxFee, value }: Transaction, accounts: Accounts): boolean {
    return gas * maxFee + value + (this.terms.dataFeeWei ?? 0n) <= accounts.balanceOf(from);
  }

  #isMineable(transaction: Transaction, accounts: Accounts): boolean {
    const isNext = transaction.nonce === (accounts.nonces.get(transaction.from) ?? 0);
    const paysBaseFee = transaction.maxFee >= this.terms.baseFeeWei;
    return isNext && paysBaseFee && this.#canPay(transaction, accounts);
  }

  #take(transaction: Transaction): Hex {
    const { from, nonce, hash } = transaction;
    if (nonce < (this.#accounts.nonces.get(from) ?? 0))
      throw refusal({ code: -32_003, message: "nonce too low" });
    if (!this.#canPay(transaction, this.#accounts))
      throw refusal({ code: -32_003, message: "Insufficient funds for gas * price + value" });
    this.#pool.set(`${from} ${nonce}`, transaction);
    return hash;
  }

  #execute(call: Call, before: Accounts, block: { number: number; madeMs: number }) {
    const from = call.from?.toLowerCase() ?? zeroAddress;
    const data = bytesOf(call.data ?? "0x");
    const accounts = new Accounts(before);
    const time = Math.floor(block.madeMs / 1_000);
    const execution = new Execution(accounts, { ...this.terms, number: block.number, time });
    const nonce = BigInt(before.nonces.get(from) ?? 0);
    const created = call.to ? null : getContractAddress({ from: from as Hex, nonce }).toLowerCase();
    const message = { from, to: created ?? call.to!.toLowerCase(), value: BigInt(call.value ?? 0) };
    const { isOk, output } = execution.call(
      created === null ? { ...message, data } : { ...message, data: bytesOf("0x"), code: data },
    );
    if (created !== null) accounts.codes.set(created, output);
    const dataGas = data.reduce((sum, byte) => sum + (byte === 0 ? 4 : 16), 0);
    const creationGas = created === null ? 0 : 32_000 + 200 * output.length;
    const gasUsed = BigInt(21_000 + dataGas + creationGas + Math.floor(execution.gasUsed));
    const { logs, filled } = execution;
    return { isOk, output, gasUsed, accounts, created, logs, filled };
  }

  #simulate(call: Call, tag: string) {
    const block = this.#blockAt(tag);
    const outcome = this.#execute(call, block.accounts, block);
    if (outcome.isOk) return outcome;
    throw refusal({ code: 3, message: "execution reverted", data: hexOf(outcome.output) });
  }

  #apply(transaction: Transaction, before: Accounts, block: number) {
    const { from, nonce, gas, maxFee, tip } = transaction;
    const { baseFeeWei, dataFeeWei = 0n } = this.terms;
    const outcome = this.#execute(transaction, before, { number: block, madeMs: Date.now() });
    const isOk = outcome.isOk && outcome.gasUsed <= gas;
    const gasUsed = outcome.gasUsed < gas ? outcome.gasUsed : gas;
    const price = baseFeeWei + tip < maxFee ? baseFeeWei + tip : maxFee;
    const after = isOk ? outcome.accounts : new Accounts(before);
    after.nonces.set(from, nonce + 1);
    after.credit(from, -gasUsed * price - dataFeeWei);
    const [logs, created] = [isOk ? outcome.logs : [], outcome.created];
    return { after, mined: { ...transaction, block, isOk, gasUsed, price, logs, created } };
  }

  /** It ends in the block's number, by which `eth_getBlockByHash` finds the block. */
  #hashOf(block: number): Hex {
    return wordOf(block < 0 ? 0 : (BigInt(this.terms.chainId) << 200n) + BigInt(block));
  }

  #blockJson({ number, parent, madeMs, transactions }: Block): object {
    const bloom = this.#blooms.get(number) ?? bloomOf(transactions.flatMap(({ logs }) => logs));
    this.#blooms.set(number, bloom);
    return {
      number: quantity(number),
      hash: this.#hashOf(number),
      parentHash: this.#hashOf(parent),
      timestamp: quantity(Math.floor(madeMs / 1_000)),
      baseFeePerGas: quantity(this.terms.baseFeeWei),
      gasLimit: quantity(this.terms.gasLimit ?? 60_000_000n),
      gasUsed: quantity(transactions.reduce((sum, { gasUsed }) => sum + gasUsed, 0n)),
      logsBloom: bloom,
      transactions: transactions.map(({ hash }) => hash),
    };
  }

  #placeOf(mined: Mined) {
    return {
      blockNumber: quantity(mined.block),
      blockHash: this.#hashOf(mined.block),
      transactionHash: mined.hash,
      transactionIndex: quantity(this.#blocks[mined.block]!.transactions.indexOf(mined)),
    };
  }

  #logsJson(mined: Mined) {
    const place = this.#placeOf(mined);
    const ofBlock = this.#blocks[mined.block]!.transactions.flatMap(({ logs }) => logs);
    return mined.logs.map((log) => {
      return { ...log, ...place, logIndex: quantity(ofBlock.indexOf(log)), removed: false };
    });
  }

  #receiptJson(mined: Mined): object {
    return {
      ...this.#placeOf(mined),
      from: mined.from,
      to: mined.to,
      status: mined.isOk ? "0x1" : "0x0",
      gasUsed: quantity(mined.gasUsed),
      effectiveGasPrice: quantity(mined.price),
      contractAddress: mined.created,
      logs: this.#logsJson(mined),
    };
  }

  #logs({ address, topics = [], blockHash, fromBlock, toBlock }): object[] {
    const only = blockHash && `0x${blockHash.slice(-8)}`;
    const [from, to] = [this.#numberOf(only ?? fromBlock), this.#numberOf(only ?? toBlock)];
    const admits = (wanted?: string | string[] | null, found?: string): boolean => {
      const options = [wanted ?? []].flat().map((one) => one.toLowerCase());
      return options.length === 0 || options.includes(found ?? "");
    };
    return this.transactions
      .filter(({ block }) => from <= block && block <= to)
      .flatMap((mined) => this.#logsJson(mined))
      .filter((log) => admits(address, log.address))
      .filter((log) => topics.every((wanted, place) => admits(wanted, log.topics[place])));
  }
}

/** The Yellow Paper's M3:2048. */
function bloomOf(logs: readonly Log[]): Hex {
  if (logs.length === 0) return EMPTY_BLOOM;
  let bits = 0n;
  for (const item of logs.flatMap(({ address, topics }) => [address, ...topics])) {
    const hash = bytesOf(keccak256(item as Hex));
    for (const place of [0, 2, 4]) bits |= 1n << BigInt(hash.readUInt16BE(place) % 2_048);
  }
  return `0x${bits.toString(16).padStart(512, "0")}`;
}
