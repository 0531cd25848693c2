import { isRecord } from "@quorate/core";
import type { AbortOptions, BlockRef, Clock, FinalityMode, Hex } from "@quorate/ports";
import { createRpcEndpoint, malformed, type RpcCall, RpcFailure } from "../rpc/json-rpc.ts";
import { isRateLimited } from "../rpc/rpc-errors.ts";
import {
  quantity,
  readBlock,
  readData,
  readLogs,
  readQuantity,
  readReceipt,
} from "../rpc/rpc-shapes.ts";

export interface LogEndpointOptions {
  readonly url: string;
  readonly timeoutMs: number;
  readonly chainId: number;
  /** The contract, in lower case. */
  readonly address: string;
  /** The event's first topic. */
  readonly topic: Hex;
  readonly finality: FinalityMode;
  /** The most blocks in one `eth_getLogs`. */
  readonly rangeBlocksMax: number;
}

/** What all clients report alike of a log. They differ in its `logIndex`. */
export interface SourceLog {
  readonly block: number;
  readonly address: Hex;
  readonly transactionHash: Hex;
  readonly topics: readonly Hex[];
  readonly data: Hex;
}

/** The narrowest limit that providers commonly set. */
const RANGE_BLOCKS_FIRST = 10;
/** A provider may cut a long list without an error. So a list of this length is asked for in halves. */
const LOGS_TRUSTED_MAX = 1_000;
/** Requests for one range. It bounds the memory of a range that turns out to be dense. */
const REQUESTS_MAX = 64;
/** A single block can't be split, and 20,000 logs of one block fit in this. */
const RESPONSE_BYTES_MAX = 16 * 1_048_576;

/**
 * One event's logs as one endpoint reports them. Nothing here is compared with another endpoint.
 * Each method rejects with an error whose message holds no secret of the URL.
 */
export class LogEndpoint {
  /** Host and port. */
  readonly label: string;
  readonly #options: LogEndpointOptions;
  readonly #call: RpcCall;
  #rangeBlocks: number;
  #hasMetLimit = false;
  #isVerified = false;

  constructor(options: LogEndpointOptions, dependencies: { readonly clock: Clock }) {
    const rpc = createRpcEndpoint(
      { ...options, responseBytesMax: RESPONSE_BYTES_MAX },
      dependencies,
    );
    this.label = rpc.label;
    this.#call = rpc.call;
    this.#options = options;
    this.#rangeBlocks = Math.min(RANGE_BLOCKS_FIRST, options.rangeBlocksMax);
  }

  /** How many blocks it is expected to serve in one request. */
  get rangeBlocks(): number {
    return this.#rangeBlocks;
  }

  /** The number of its newest final block. Negative on a chain that is too short to have one. */
  async finalBlock(options: AbortOptions): Promise<number> {
    if (!this.#isVerified) await this.#verify(options);
    const { finality } = this.#options;
    if (finality.kind !== "confirmations")
      return Number((await this.block(finality.kind, options)).number);
    return Number((await this.block("latest", options)).number) - finality.blocks;
  }

  async block(
    at: number | "latest" | "safe" | "finalized",
    options: AbortOptions,
  ): Promise<BlockRef> {
    const tag = typeof at === "number" ? quantity(BigInt(at)) : at;
    const block = readBlock(await this.#call("eth_getBlockByNumber", [tag, false], options));
    if (block === null) throw new RpcFailure("error", `it has no block ${at}`);
    if (typeof at === "number" && block.number !== BigInt(at)) throw malformed("is another block");
    return block;
  }

  /** The logs of these blocks, both included: by block, transaction hash and place in the transaction. */
  async logs(from: number, to: number, options: AbortOptions): Promise<readonly SourceLog[]> {
    const pages: (readonly SourceLog[])[] = [];
    let next = from;
    for (let requests = 0; next <= to; requests++) {
      if (requests === REQUESTS_MAX)
        throw new RpcFailure("error", `it serves only ${this.#rangeBlocks} blocks a request`);
      const last = Math.min(to, next + this.#rangeBlocks - 1);
      const page = await this.#page(next, last, options);
      if (page === null) continue;
      pages.push(page);
      next = last + 1;
    }
    const logs = pages.flat();
    // An index may keep the orphaned copy of a log, which would count as a second event.
    if (hasTwoValues(logs.map((log) => [log.transactionHash, log.block])))
      throw malformed("has a transaction in two blocks");
    return logs;
  }

  /** A transaction's logs from its receipt, which does not depend on the endpoint's index of logs. */
  async logsOfTransaction(
    transactionHash: Hex,
    options: AbortOptions,
  ): Promise<readonly SourceLog[]> {
    const { address, topic } = this.#options;
    const answer = await this.#call("eth_getTransactionReceipt", [transactionHash], options);
    const receipt = readReceipt(answer, transactionHash, readData(address, "address"));
    if (receipt === null) return [];
    return receipt.logs
      .filter(({ topics }) => topics[0] === topic)
      .map((log) => ({ ...log, block: Number(receipt.blockNumber), transactionHash }));
  }

  async #verify(options: AbortOptions): Promise<void> {
    const { chainId, address } = this.#options;
    const found = readQuantity(await this.#call("eth_chainId", [], options), "chain id");
    if (found !== BigInt(chainId))
      throw new RpcFailure("error", `it serves chain ${found}, not ${chainId}`);
    const code = readData(await this.#call("eth_getCode", [address, "latest"], options), "code");
    if (code === "0x") throw new RpcFailure("error", `it has no contract at ${address}`);
    this.#isVerified = true;
  }

  /** One request. Null if the range was too wide, and has been narrowed. */
  async #page(
    from: number,
    to: number,
    options: AbortOptions,
  ): Promise<readonly SourceLog[] | null> {
    const { address, topic } = this.#options;
    const blocks = to - from + 1;
    const range = { fromBlock: quantity(BigInt(from)), toBlock: quantity(BigInt(to)) };
    let answer: unknown;
    try {
      answer = await this.#call("eth_getLogs", [{ address, topics: [topic], ...range }], options);
    } catch (error) {
      // Each provider words its limits differently, and some only time out.
      if (!(error instanceof RpcFailure) || blocks === 1 || isAboutRate(error)) throw error;
      this.#narrow(blocks);
      if (error.kind === "unreachable") throw error;
      return null;
    }
    const logs = readSourceLogs(answer);
    const isAsked = (log: SourceLog): boolean =>
      log.address === address && log.topics[0] === topic && log.block >= from && log.block <= to;
    if (!logs.every(isAsked)) throw malformed("has a log that was not asked for");
    if (logs.length >= LOGS_TRUSTED_MAX && blocks > 1) {
      this.#narrow(blocks);
      return null;
    }
    if (blocks === this.#rangeBlocks) this.#widen();
    return logs;
  }

  #narrow(refusedBlocks: number): void {
    this.#rangeBlocks = Math.ceil(refusedBlocks / 2);
    this.#hasMetLimit = true;
  }

  #widen(): void {
    const wider = Math.ceil(this.#rangeBlocks * (this.#hasMetLimit ? 1.1 : 2));
    this.#rangeBlocks = Math.min(wider, this.#options.rangeBlocksMax);
  }
}

/** Narrower ranges would mean more requests, and make such a refusal worse. */
function isAboutRate({ httpStatus, words }: RpcFailure): boolean {
  return (httpStatus === 429 || isRateLimited(words)) && !/range|results|blocks/.test(words);
}

/** Whether any key is paired with two different values. */
function hasTwoValues(pairs: readonly (readonly [key: unknown, value: unknown])[]): boolean {
  const last = new Map(pairs);
  return pairs.some(([key, value]) => last.get(key) !== value);
}

/** A repeated log is refused, because it would count as a second event of its transaction. */
function readSourceLogs(answer: unknown): readonly SourceLog[] {
  const indexed = readLogs(answer).map(({ block, txHash, ...event }, at) => {
    const raw: unknown = Array.isArray(answer) ? answer[at] : null;
    if (!isRecord(raw) || raw["removed"] === true) throw malformed("has a removed log");
    const log: SourceLog = { ...event, block: Number(block), transactionHash: txHash };
    const index = Number(readQuantity(raw["logIndex"], "logIndex"));
    return { log, index, blockHash: raw["blockHash"] };
  });
  const places = new Set(indexed.map(({ log, index }) => `${log.transactionHash}/${index}`));
  if (places.size < indexed.length) throw malformed("has a log twice");
  if (hasTwoValues(indexed.map(({ log, blockHash }) => [log.block, blockHash])))
    throw malformed("has logs of two blocks of one height");
  indexed.sort(
    (a, b) =>
      a.log.block - b.log.block ||
      a.log.transactionHash.localeCompare(b.log.transactionHash, "en") ||
      a.index - b.index,
  );
  return indexed.map(({ log }) => log);
}
