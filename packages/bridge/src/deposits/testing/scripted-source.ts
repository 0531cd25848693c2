import { text } from "node:stream/consumers";
import { loopbackServer } from "@quorate/testkit";

export const VAULT = `0x${"aa".repeat(20)}` as const;
export const EVENT = "Deposit(address indexed to, uint256 amount)";
export const TOPIC = "0xe1fffcc4923d04b559f4d29a8bfc6cda04eb5b0d3c460751c2402c5c5cc9109c";

export const word = (value: number): `0x${string}` => `0x${value.toString(16).padStart(64, "0")}`;

export interface RawLog {
  readonly address: string;
  readonly topics: readonly `0x${string}`[];
  readonly data: `0x${string}`;
  readonly blockNumber: number;
  readonly transactionHash: `0x${string}`;
  readonly logIndex: number;
}

export interface RawReceipt {
  readonly transactionHash: string;
  readonly blockNumber: number;
  readonly blockHash: string;
  readonly status: number;
  readonly logs: readonly RawLog[];
}

export const rawLog = (blockNumber: number, transaction: number, logIndex = 0): RawLog => ({
  address: VAULT,
  topics: [TOPIC, word(7)],
  data: word(25),
  blockNumber,
  transactionHash: word(transaction),
  logIndex,
});

export interface ScriptedChain {
  final: number;
  /** Another number gives every block another hash. */
  fork: number;
  /** The same for single blocks. */
  forkOf?: (block: number) => number;
  /** In seconds since the Unix epoch. */
  timeOf?: (block: number) => number;
  logs: RawLog[];
  /** Heights at which the chain has made no block. */
  gaps?: readonly number[];
  /** How many transactions without the event each block has. */
  others: number;
  /** Each block's bloom admits every event. */
  isSaturated: boolean;
}

const FULL_BLOOM = `0x${"f".repeat(512)}`;
/** Three bits are too few for any log. */
const OTHER_BLOOM = `0x${"7".padStart(512, "0")}`;
/** A transaction without the event has this number, plus a thousand for each block, plus its place. */
const OTHERS_FROM = 1e12;

/** An endpoint of a scripted chain. A test changes its fields to make it misbehave. */
export class ScriptedEndpoint {
  url = "";
  chainId = 1;
  code = "0x60";
  finalAhead = 0;
  hasBlockReceipts = true;
  /** Otherwise `eth_getLogs` ignores a filter's indexed arguments. */
  filtersByArguments = true;
  /** It has neither logs nor receipts of the blocks before this one, and does not say so. */
  prunedBefore = 0;
  /** It refuses `eth_getLogs` for the blocks before this one, with the error of EIP-4444. */
  expiredBefore = 0;
  /** While this is set, another chain without logs answers, and this is its final block. */
  misroutedAt: number | null = null;
  /** Changes the answer to `eth_getLogs`. What it throws becomes a JSON-RPC error. */
  serve: (logs: readonly RawLog[], blocks: number) => readonly object[] | null = (logs) => logs;
  /** Changes a receipt, in either method. */
  serveReceipt: (receipt: RawReceipt | null, hash: string) => object | null = (receipt) => receipt;
  serveBlock: (block: object) => object | null = (block) => block;
  /** Answers `eth_call`. */
  serveCall: (data: string, block: number) => string = () => "0x";
  /** The width of each `eth_getLogs`. */
  readonly ranges: number[] = [];
  /** The method of each call. */
  readonly calls: string[] = [];
  readonly #chain: ScriptedChain;

  constructor(chain: ScriptedChain) {
    this.#chain = chain;
  }

  async start(): Promise<this> {
    const server = await loopbackServer((request, response) => {
      void text(request).then((body) => response.end(this.reply(body)));
    });
    this.url = server.url;
    return this;
  }

  /** Answers the body of one request. */
  reply(body: string): string {
    const { id, method, params } = JSON.parse(body);
    this.calls.push(method);
    if (this.misroutedAt !== null) {
      const other = { final: this.misroutedAt, fork: 99, logs: [], others: 0, isSaturated: false };
      return Object.assign(new ScriptedEndpoint(other), { chainId: 5 }).reply(body);
    }
    if (method === "eth_getLogs" && Number(params[0].fromBlock) < this.expiredBefore)
      return JSON.stringify({ id, error: { code: 4444, message: "pruned history unavailable" } });
    try {
      return JSON.stringify({ id, result: this.#answer(method, params) });
    } catch (error) {
      return JSON.stringify({ id, error: { code: -32005, message: String(error) } });
    }
  }

  #answer(method: string, [first, second]: readonly unknown[]): unknown {
    if (method === "eth_chainId") return this.chainId;
    if (method === "eth_getCode") return this.code;
    if (method === "eth_call") return this.serveCall(Object(first).data, Number(second));
    if (method === "eth_getBalance") return word(1e18);
    if (method === "eth_getBlockByNumber") {
      const isTag = first === "finalized" || first === "latest";
      return this.#block(isTag ? this.#chain.final + this.finalAhead : Number(first));
    }
    if (method === "eth_getBlockByHash") return this.#block(Number(first) % 1e9);
    if (method === "eth_getTransactionReceipt") return this.#receipt(String(first));
    if (method === "eth_getTransactionByHash") {
      const blockNumber = this.#blockOf(String(first));
      return blockNumber < 0 ? null : { blockNumber, blockHash: this.#hashOf(blockNumber) };
    }
    if (method === "eth_getBlockReceipts") {
      if (!this.hasBlockReceipts) throw new Error("the method does not exist");
      return this.#transactions(Number(first)).flatMap((hash) => this.#receipt(hash) ?? []);
    }
    const from = Number(Object(first).fromBlock);
    const to = Number(Object(first).toBlock);
    const kept = Math.max(from, this.prunedBefore);
    this.ranges.push(to - from + 1);
    const wanted: (string[] | null)[] = this.filtersByArguments
      ? (Object(first).topics ?? []).slice(1)
      : [];
    const isWanted = ({ topics }: RawLog): boolean =>
      wanted.every((values, at) => values?.includes(topics[at + 1] ?? "") ?? true);
    return this.serve(
      this.#chain.logs.filter(
        (log) => log.blockNumber >= kept && log.blockNumber <= to && isWanted(log),
      ),
      to - from + 1,
    );
  }

  #block(number: number): object | null {
    const { logs, isSaturated, gaps = [] } = this.#chain;
    if (gaps.includes(number)) return null;
    let parent = number - 1;
    while (gaps.includes(parent)) parent--;
    const admits = isSaturated || logs.some((log) => log.blockNumber === number);
    return this.serveBlock({
      number,
      hash: this.#hashOf(number),
      parentHash: this.#hashOf(Math.max(0, parent)),
      timestamp: this.#chain.timeOf?.(number) ?? 1_700_000_000,
      logsBloom: admits ? FULL_BLOOM : OTHER_BLOOM,
      transactions: this.#transactions(number),
    });
  }

  #transactions(block: number): readonly string[] {
    const { logs, others } = this.#chain;
    const own = logs.filter((log) => log.blockNumber === block).map((log) => log.transactionHash);
    const rest = Array.from({ length: others }, (_, at) => word(OTHERS_FROM + 1_000 * block + at));
    return [...new Set(own), ...rest];
  }

  /** Negative for a transaction that the chain lacks. */
  #blockOf(hash: string): number {
    const log = this.#chain.logs.find(({ transactionHash }) => transactionHash === hash);
    return log?.blockNumber ?? Math.floor((Number(hash) - OTHERS_FROM) / 1_000);
  }

  #receipt(hash: string): object | null {
    const logs = this.#chain.logs.filter((log) => log.transactionHash === hash);
    const blockNumber = this.#blockOf(hash);
    if (blockNumber < this.prunedBefore) return this.serveReceipt(null, hash);
    const blockHash = this.#hashOf(blockNumber);
    return this.serveReceipt(
      { transactionHash: hash, blockNumber, blockHash, status: 1, logs },
      hash,
    );
  }

  #hashOf(block: number): string {
    return word(1e9 * (this.#chain.forkOf?.(block) ?? this.#chain.fork) + block);
  }
}
