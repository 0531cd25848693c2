import { isRecord } from "@quorate/core";
import type { AbortOptions, BlockRef, Clock, FinalityMode, Hex } from "@quorate/ports";
import {
  createRpcEndpoint,
  isRefusal,
  malformed,
  type RpcCall,
  RpcFailure,
} from "../rpc/json-rpc.ts";
import { isOversized, isRateLimited, isTransactionMissing } from "../rpc/rpc-errors.ts";
import { quantity, readBlock, readBytes, readData, readQuantity } from "../rpc/rpc-shapes.ts";
import {
  type BlockRange,
  listOf,
  readCountableLogs,
  readHeader,
  readListedLogs,
  readSourceReceipt,
  refuseOrphanedCopies,
  type SourceHeader,
  type SourceLog,
  type SourceReceipt,
} from "./source-shapes.ts";

export interface LogEndpointOptions {
  readonly url: string;
  readonly timeoutMs: number;
  readonly chainId: number;
  /** The contract, in lower case. */
  readonly address: string;
  /** The event's first topic, or those of several events. */
  readonly topic: Hex | readonly Hex[];
  readonly finality: FinalityMode;
  /** The most blocks in one `eth_getLogs`. */
  readonly rangeBlocksMax: number;
  /**
   * For which receipts the transaction's listed logs stand in: those too large to read, which any
   * sender can make, or all that fail. A listing may omit logs, so a voter never sets this.
   */
  readonly listsInsteadOf?: "oversized" | "failed" | undefined;
}

interface ReceiptOptions extends AbortOptions {
  /** Of the block that is expected to have the transaction. */
  readonly header?: SourceHeader;
}

interface ListOptions extends AbortOptions {
  /**
   * For a caller that takes ordinals and content from `receipt`. The list then may have orphaned
   * copies. A malformed log is listed without topics and data, and a stray entry is left out.
   */
  readonly keepsUnreadable?: boolean;
}

/** Reads one answer of `eth_getLogs`. */
type ReadPage = (answer: unknown, range: BlockRange) => readonly SourceLog[];

/** The narrowest limit that providers commonly set. */
const RANGE_BLOCKS_FIRST = 10;
/** A provider may cut a long list without an error. So a list of this length is asked for in halves. */
const LOGS_TRUSTED_MAX = 1_000;
/** Requests for one range. It bounds the memory of a range that turns out to be dense. */
const REQUESTS_MAX = 64;
/** A single block can't be split, and 20,000 logs of one block fit in this. */
const RESPONSE_BYTES_MAX = 16 * 1_048_576;
/** An endpoint that has failed at `eth_getBlockReceipts` is not asked for it during so many ms. */
const BLOCK_RECEIPTS_PAUSE_MS = 600_000;

/**
 * One event's logs as one endpoint reports them. Nothing here is compared with another endpoint.
 * Each method rejects with an error whose message holds no secret of the URL.
 */
export class LogEndpoint {
  /** Host and port. */
  readonly label: string;
  readonly #options: LogEndpointOptions;
  readonly #call: RpcCall;
  readonly #clock: Clock;
  #blockReceiptsAtMs = Number.NEGATIVE_INFINITY;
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
    this.#clock = dependencies.clock;
    this.#options = options;
    this.#rangeBlocks = Math.min(RANGE_BLOCKS_FIRST, options.rangeBlocksMax);
  }

  /** How many blocks it is expected to serve in one request. */
  get rangeBlocks(): number {
    return this.#rangeBlocks;
  }

  /** The number of its newest final block. Negative on a chain that is too short to have one. */
  async finalBlock(options: AbortOptions): Promise<number> {
    await this.verify(options);
    const { finality } = this.#options;
    if (finality.kind === "confirmations")
      return Number((await this.block("latest", options)).number) - finality.blocks;
    try {
      return Number((await this.block(finality.kind, options)).number);
    } catch (error) {
      if (!isRefusal(error) || isAboutRate(error)) throw error;
      const advice = `If the chain has no tag ${finality.kind}, set source.finality to a number of confirmations`;
      throw new RpcFailure("error", `${error.message}. ${advice}`, { cause: error });
    }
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

  /** A block with its transactions, and what its bloom says of the event. */
  async header(block: number, options: AbortOptions): Promise<SourceHeader> {
    await this.verify(options);
    const tag = quantity(BigInt(block));
    const answer = await this.#call("eth_getBlockByNumber", [tag, false], options);
    if (answer === null) throw new RpcFailure("error", `it has no block ${block}`);
    const header = readHeader(answer, this.#options);
    if (header.block !== block) throw malformed("is another block");
    return header;
  }

  /**
   * What the endpoint's index lists for these blocks, both included: by block, transaction hash and
   * place in the transaction. By default it rejects a list in which a log could count twice. An
   * index may also omit logs, which only `receipt` shows.
   */
  async logs(
    from: number,
    to: number,
    { keepsUnreadable = false, ...options }: ListOptions,
  ): Promise<readonly SourceLog[]> {
    const read: ReadPage = keepsUnreadable
      ? (answer, range) => readListedLogs(answer, this.#options, range, true)
      : (answer, range) => readCountableLogs(answer, this.#options, range);
    const logs = await this.#list({ from, to }, read, options);
    if (!keepsUnreadable) refuseOrphanedCopies(logs);
    return logs;
  }

  /** A transaction's receipt. Null if the endpoint has none, which it may have pruned. */
  async receipt(transactionHash: Hex, options: ReceiptOptions): Promise<SourceReceipt | null> {
    try {
      return await this.#readReceipt(transactionHash, options);
    } catch (error) {
      const { listsInsteadOf } = this.#options;
      if (!(error instanceof RpcFailure) || listsInsteadOf === undefined) throw error;
      const isTooLarge = isOversized(error.words);
      if (!isTooLarge && (listsInsteadOf === "oversized" || isAboutRate(error))) throw error;
      const listed = await this.#listedReceipt(transactionHash, options);
      // After a failure that may pass, an empty listing must not end the search for a log.
      if (listed === null || (!isTooLarge && listed.logs.length === 0)) throw error;
      return listed;
    }
  }

  /** False for a while after the endpoint has failed at `blockReceipts`. */
  get servesBlockReceipts(): boolean {
    return this.#clock.monotonicMs() >= this.#blockReceiptsAtMs;
  }

  /**
   * The usable receipts of a block, in one call. The list may lack any of them, and is empty if the
   * endpoint does not serve the method: ask for those that are missing by `receipt`.
   */
  async blockReceipts(block: number, options: AbortOptions): Promise<readonly SourceReceipt[]> {
    if (!this.servesBlockReceipts) return [];
    try {
      const answer = await this.#call("eth_getBlockReceipts", [quantity(BigInt(block))], options);
      return listOf(answer).flatMap((one) => this.#usableReceipt(one) ?? []);
    } catch (error) {
      if (!(error instanceof RpcFailure)) throw error;
      this.#blockReceiptsAtMs = this.#clock.monotonicMs() + BLOCK_RECEIPTS_PAUSE_MS;
      return [];
    }
  }

  /** A transaction's logs from its receipt. Empty without one: `receipt` tells the two apart. */
  async logsOfTransaction(
    transactionHash: Hex,
    options: AbortOptions,
  ): Promise<readonly SourceLog[]> {
    return (await this.receipt(transactionHash, options))?.logs ?? [];
  }

  /** Passes if it serves the right chain, with the contract. After that it asks no more. */
  async verify(options: AbortOptions): Promise<void> {
    if (this.#isVerified) return;
    const { chainId, address } = this.#options;
    const found = readQuantity(await this.#call("eth_chainId", [], options), "chain id");
    if (found !== BigInt(chainId))
      throw new RpcFailure("error", `it serves chain ${found}, not ${chainId}`);
    const code = readData(await this.#call("eth_getCode", [address, "latest"], options), "code");
    if (code === "0x") throw new RpcFailure("error", `it has no contract at ${address}`);
    this.#isVerified = true;
  }

  /** Any other request, such as for a view of the contract. */
  async request(
    method: string,
    params: readonly unknown[],
    options: AbortOptions,
  ): Promise<unknown> {
    await this.verify(options);
    return await this.#call(method, params, options);
  }

  async #readReceipt(transactionHash: Hex, options: AbortOptions): Promise<SourceReceipt | null> {
    const answer = await this.#call("eth_getTransactionReceipt", [transactionHash], options).catch(
      (error: unknown) => {
        if (isRefusal(error) && isTransactionMissing(error.words)) return null;
        throw error;
      },
    );
    const receipt = readSourceReceipt(answer, this.#options);
    if (receipt !== null && receipt.transactionHash !== transactionHash)
      throw malformed("is another transaction's receipt");
    return receipt;
  }

  /** A transaction's place, with what `eth_getLogs` lists of it. Null if it is in no block. */
  async #listedReceipt(
    transactionHash: Hex,
    { header, ...options }: ReceiptOptions,
  ): Promise<SourceReceipt | null> {
    // The transaction itself may be too large as well.
    const place = header?.transactions?.includes(transactionHash)
      ? { block: header.block, blockHash: header.hash }
      : await this.#placeOf(transactionHash, options);
    if (place === null) return null;
    const read: ReadPage = (answer, range) => readListedLogs(answer, this.#options, range, false);
    const listed = await this.#list({ from: place.block, to: place.block }, read, options);
    const logs = listed.filter((log) => log.transactionHash === transactionHash);
    return { transactionHash, ...place, logs };
  }

  async #placeOf(
    transactionHash: Hex,
    options: AbortOptions,
  ): Promise<{ readonly block: number; readonly blockHash: Hex } | null> {
    const answer = await this.#call("eth_getTransactionByHash", [transactionHash], options);
    if (!isRecord(answer) || answer["blockNumber"] === null) return null;
    return {
      block: Number(readQuantity(answer["blockNumber"], "transaction blockNumber")),
      blockHash: readBytes(answer["blockHash"], 32, "transaction blockHash"),
    };
  }

  /** One bad receipt must not spoil the others of its block. */
  #usableReceipt(answer: unknown): SourceReceipt | null {
    try {
      return readSourceReceipt(answer, this.#options);
    } catch (error) {
      if (error instanceof RpcFailure) return null;
      throw error;
    }
  }

  async #list(
    { from, to }: BlockRange,
    read: ReadPage,
    options: AbortOptions,
  ): Promise<readonly SourceLog[]> {
    const pages: (readonly SourceLog[])[] = [];
    let next = from;
    for (let requests = 0; next <= to; requests++) {
      if (requests === REQUESTS_MAX)
        throw new RpcFailure("error", `it serves only ${this.#rangeBlocks} blocks a request`);
      const last = Math.min(to, next + this.#rangeBlocks - 1);
      const page = await this.#page({ from: next, to: last }, read, options);
      if (page === null) continue;
      pages.push(page);
      next = last + 1;
    }
    return pages.flat();
  }

  /** One request. Null if the range was too wide, and has been narrowed. */
  async #page(
    { from, to }: BlockRange,
    read: ReadPage,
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
    const logs = read(answer, { from, to });
    if (listOf(answer).length >= LOGS_TRUSTED_MAX && blocks > 1) {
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
