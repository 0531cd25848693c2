// What has happened at a consumer, for a person who asks. Nothing is stored between two questions.

import { isRecord } from "@quorate/core";
import { type AbortOptions, ChainError } from "@quorate/ports";
import { numberToHex, parseAbi, encodeFunctionData } from "viem";
import type { AgreedChain } from "../calls/agreed-chain.ts";
import { readAgreed } from "../client/agreement.ts";
import type { Work } from "../client/endpoint-pool.ts";
import { checkedHex, type Hex, type ObservedLog } from "../consumer/ids.ts";
import { malformed } from "../rpc/json-rpc.ts";
import { readBytes, readQuantity } from "../rpc/rpc-shapes.ts";
import { type GuardEvent, readGuardEvents } from "./guard-events.ts";
import { type EventFilter, type GuardOrigin, GuardReader } from "./guard-reader.ts";

/** A transaction on the destination chain. */
export interface Inclusion {
  readonly transactionHash: Hex;
  readonly block: number;
}

/** What was found from `fromBlock` up to the previous page, in the chain's order. */
export interface Page<T> {
  readonly fromBlock: number;
  readonly found: readonly T[];
}

/** A provider may cut a long list without an error. So a list of this length is asked for in halves. */
const LOGS_TRUSTED_MAX = 1_000;
/** The search for one payment ends after so many pages. */
const PAYMENT_PAGES_MAX = 200;

const VIEWS = parseAbi([
  "function isSpent(bytes32 key) view returns (bool)",
  "function VALUE_BITS() view returns (uint256)",
]);

/** A consumer's past up to one block, as two endpoints agree on it. Each method may reject with a ChainError. */
export class ConsumerHistory {
  /** Its views. Read its events through `events`. */
  readonly guard: GuardReader;
  readonly #chain: AgreedChain;
  readonly #lastBlock: number;
  readonly #options: AbortOptions;

  constructor(chain: AgreedChain, consumer: string, lastBlock: number, options: AbortOptions) {
    const read = chain.contractReader(options);
    this.guard = new GuardReader(consumer, (_method, params) =>
      read(...(params as Parameters<typeof read>)),
    );
    this.#chain = chain;
    this.#lastBlock = lastBlock;
    this.#options = options;
  }

  /** The block of a guard's deployment. Zero on a rollup whose contracts see the parent chain's numbers. */
  async firstBlockOf({ deployedAtBlock: block }: GuardOrigin): Promise<number> {
    if (block > this.#lastBlock) return 0;
    // The constructor emits events. An endpoint may have pruned them.
    const logs = await this.#logs([], block, block).catch((error: unknown) => {
      if (error instanceof ChainError) return [];
      throw error;
    });
    return logs.length > 0 ? block : 0;
  }

  /** A guard's events, the newest page first. */
  events(filter: Omit<EventFilter, "toBlock">): AsyncGenerator<Page<GuardEvent>> {
    return this.#pages(filter.fromBlock, (fromBlock, toBlock) =>
      this.#agreed("guard's events", (call) =>
        new GuardReader(this.guard.address, call).events({ ...filter, fromBlock, toBlock }),
      ),
    );
  }

  /** The guard's latest payment of a spent KEY. Null if it is too old for these endpoints. */
  async paymentOf(key: Hex, fromBlock: number): Promise<Inclusion | null> {
    const at = (await newestOf(this.events({ fromBlock, kinds: ["paid"], key }))).at(-1)?.at;
    return at === undefined ? null : { transactionHash: at.transactionHash, block: at.block };
  }

  /**
   * The transaction in which a `QuorateLogConsumer` has spent a KEY. It emits no event of its own, so
   * this needs the state of old blocks, or an event with KEY as its first indexed argument. Else null.
   */
  async spendingOf(key: Hex, log: ObservedLog): Promise<Inclusion | null> {
    const exact = await this.#firstBlockWithSpent(key).then(
      (block) => this.#presentationIn(block, log),
      (error: unknown) => (error instanceof ChainError ? null : Promise.reject(error)),
    );
    if (exact !== null) return exact;
    const pages = this.#pages(0, (from, to) => this.#logs([null, key], from, to));
    return (await newestOf(pages))[0] ?? null;
  }

  /** The guard's events in a transaction of this chain. Null if the chain has no such transaction. */
  eventsIn(transactionHash: Hex): Promise<readonly GuardEvent[] | null> {
    return this.#agreed("receipt", async (call) => {
      const receipt = await call("eth_getTransactionReceipt", [transactionHash]);
      return isRecord(receipt) ? readGuardEvents(receipt["logs"], this.guard.address) : null;
    });
  }

  /** Whether a guard would take this address as its recorder. */
  async isWideRecorder(address: string): Promise<boolean> {
    const data = encodeFunctionData({ abi: VIEWS, functionName: "VALUE_BITS" });
    return (await this.#word(checkedHex("recorder", address, 20), data, this.#lastBlock)) === 256n;
  }

  /** Asks for the whole range first, and halves what is refused. Providers word their limits differently. */
  async *#pages<T>(
    firstBlock: number,
    read: (fromBlock: number, toBlock: number) => Promise<readonly T[]>,
  ): AsyncGenerator<Page<T>> {
    let toBlock = this.#lastBlock;
    let width = toBlock - firstBlock + 1;
    while (toBlock >= firstBlock) {
      width = Math.min(width, toBlock - firstBlock + 1);
      const fromBlock = toBlock - width + 1;
      const found = await read(fromBlock, toBlock).catch(async (error: unknown) => {
        if (!(error instanceof ChainError) || width === 1) throw error;
        // In an outage this fails too.
        await this.#chain.head(this.#options);
        return null;
      });
      if (found === null || (found.length >= LOGS_TRUSTED_MAX && width > 1)) {
        width = Math.ceil(width / 2);
        continue;
      }
      yield { fromBlock, found };
      toBlock = fromBlock - 1;
      width = Math.ceil(width * 1.1);
    }
  }

  #logs(topics: readonly (Hex | null)[], from: number, to: number): Promise<Inclusion[]> {
    const range = { fromBlock: numberToHex(from), toBlock: numberToHex(to) };
    return this.#agreed("consumer's events", async (call) => {
      const logs = await call("eth_getLogs", [{ address: this.guard.address, topics, ...range }]);
      return recordsIn(logs).map((log) => ({
        transactionHash: readBytes(log["transactionHash"], 32, "transaction hash"),
        block: Number(readQuantity(log["blockNumber"], "block number")),
      }));
    });
  }

  /** Steps back from the newest block, so that a recent payment needs no old state. */
  async #firstBlockWithSpent(key: Hex): Promise<number> {
    const data = encodeFunctionData({ abi: VIEWS, functionName: "isSpent", args: [key] });
    let spent = this.#lastBlock;
    let unspent = -1;
    for (let step = 1; spent - unspent > 1; step *= 2) {
      const block = Math.max(spent - step, Math.floor((spent + unspent) / 2));
      if ((await this.#word(this.guard.address, data, block)) === 1n) spent = block;
      else unspent = block;
    }
    return spent;
  }

  /** The block's first successful transaction whose data has the log's transaction hash and ordinal. */
  #presentationIn(block: number, log: ObservedLog): Promise<Inclusion | null> {
    const head = log.transactionHash.slice(2) + numberToHex(log.ordinal, { size: 32 }).slice(2);
    return this.#agreed("block", async (call) => {
      const body = await call("eth_getBlockByNumber", [numberToHex(block), true]);
      for (const { input, hash } of recordsIn(isRecord(body) ? body["transactions"] : [])) {
        if (typeof input !== "string" || !input.toLowerCase().includes(head)) continue;
        const transactionHash = readBytes(hash, 32, "transaction hash");
        const receipt = await call("eth_getTransactionReceipt", [transactionHash]);
        if (isRecord(receipt) && receipt["status"] === "0x1") return { transactionHash, block };
      }
      return null;
    });
  }

  /** Zero if there is no such view. */
  async #word(to: Hex, data: Hex, block: number): Promise<bigint> {
    const answer = await this.#chain.contractReader(this.#options)(
      { to, data },
      numberToHex(block),
    );
    return answer === "0x" ? 0n : BigInt(answer);
  }

  #agreed<T>(what: string, work: Work<T>): Promise<T> {
    return readAgreed(this.#chain.pool, what, work, this.#options);
  }
}

/** The newest page that is not empty. Empty if the search ends first, or the endpoints have no older logs. */
async function newestOf<T>(pages: AsyncIterable<Page<T>>): Promise<readonly T[]> {
  let count = 0;
  try {
    for await (const { found } of pages)
      if (found.length > 0 || ++count === PAYMENT_PAGES_MAX) return found;
  } catch (error) {
    if (!(error instanceof ChainError)) throw error;
  }
  return [];
}

function recordsIn(answer: unknown): readonly Readonly<Record<string, unknown>>[] {
  if (Array.isArray(answer) && answer.every(isRecord)) return answer;
  throw malformed("is no list of objects");
}
