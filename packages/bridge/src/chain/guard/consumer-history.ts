// Searches a consumer's past events on demand, for commands. Nothing is stored between two queries.

import { isRecord } from "@quorate/core";
import { type AbortOptions, ChainError } from "@quorate/core/ports";
import {
  type AgreedChain,
  blockByNumber,
  type LogSearch,
  LogUnion,
  listOf,
  nullOn,
  type Page,
  quantityOrNull,
  readAgreed,
  readBytes,
  readData,
  receiptByHash,
  receiptIn,
  searchBack,
  type Work,
} from "@quorate/evm";
import { encodeFunctionData, numberToHex, parseAbi } from "viem";
import type { ContractAt } from "../consumer/consumer-views.ts";
import { checkedHex, type Hex, type ObservedLog } from "../consumer/ids.ts";
import { type AssetUnit, readAssetUnit, readTokenBalance } from "./assets.ts";
import { NATIVE_ASSET } from "./guard-calls.ts";
import {
  type EventChoice,
  type GuardEvent,
  guardEventOf,
  guardFilter,
  type PaymentEvent,
  readGuardEvents,
} from "./guard-events.ts";
import { type GuardOrigin, GuardReader } from "./guard-reader.ts";

/** A transaction on the destination chain. */
export interface Inclusion {
  readonly transactionHash: Hex;
  readonly block: number;
}

/** Maximum pages of logs that one search for an event reads. */
const PAYMENT_PAGES_MAX = 200;

const VIEWS = parseAbi([
  "function isSpent(bytes32 key) view returns (bool)",
  "function paidHashOf(bytes32 key) view returns (bytes32)",
  "function VALUE_BITS() view returns (uint256)",
  "function charterAt(uint64 epoch) view returns (bytes32)",
]);

/**
 * A consumer's history up to one block. An event that any endpoint lists is checked, and reported
 * if a quorum confirms it. Each method may reject with a ChainError.
 */
export class ConsumerHistory {
  /** Calls the consumer's view functions. */
  readonly guard: GuardReader;
  readonly #chain: AgreedChain;
  readonly #logs: LogUnion;
  readonly #lastBlock: number;
  readonly #options: AbortOptions;

  constructor(chain: AgreedChain, consumer: string, lastBlock: number, options: AbortOptions) {
    const read = chain.contractReader(options);
    this.guard = new GuardReader(consumer, (_method, params) =>
      read(...(params as Parameters<typeof read>)),
    );
    this.#chain = chain;
    this.#logs = new LogUnion(chain.pool);
    this.#lastBlock = lastBlock;
    this.#options = options;
  }

  /** One sentence for each endpoint whose list of events was wrong or missing so far. */
  get listingProblems(): readonly string[] {
    return this.#logs.problems;
  }

  /**
   * The block of a guard's deployment, or zero if it can't be confirmed, as on a rollup whose
   * contracts see the parent chain's block numbers.
   */
  async firstBlockOf({ deployedAtBlock: block }: GuardOrigin): Promise<number> {
    if (block > this.#lastBlock) return 0;
    // Confirm the block by the events that the constructor emits. An endpoint may have pruned them.
    const logs = await newestOf(this.#inclusions([], block, block));
    return logs !== null && logs.length > 0 ? block : 0;
  }

  /** A guard's events, the newest page first. */
  events(
    choice: EventChoice,
    from: number,
    to = this.#lastBlock,
  ): AsyncGenerator<Page<GuardEvent>> {
    return this.#search({
      filter: guardFilter(this.guard.address, choice),
      decode: (logs) => logs.map(guardEventOf),
      from,
      to,
    });
  }

  /** The newest page of events up to a block. Empty if there is none, and null if the search did not finish. */
  newestEvents(choice: EventChoice, to: number): Promise<readonly GuardEvent[] | null> {
    return newestOf(this.events(choice, 0, to));
  }

  /**
   * The guard's latest payment for a deposit's key. Null if the endpoints have neither the
   * payment's event nor the state of its block.
   */
  async paymentOf(key: Hex): Promise<Inclusion | null> {
    const paymentIn = async (from: number, to: number): Promise<Inclusion | null> => {
      const event = (await newestOf(this.events({ kinds: ["paid"], key }, from, to)))?.at(-1);
      return event === undefined ? null : inclusionOf(event.at);
    };
    const recent = await paymentIn(0, this.#lastBlock);
    if (recent !== null) return recent;
    // With a provider's narrow block ranges, the log search does not reach far back. So find the
    // block from the guard's historical state.
    const block = await this.#lastChangeOf("paidHashOf", key).catch(nullOn(ChainError));
    return block === null ? null : await paymentIn(block, block);
  }

  /**
   * The transaction in which a `QuorateLogConsumer` marked a deposit's key as paid, or null if it
   * can't be found. That contract emits no event of its own, so this needs the state of old blocks,
   * or an event with the key as its first indexed argument.
   */
  async spendingOf(key: Hex, log: ObservedLog): Promise<Inclusion | null> {
    const exact = await this.#lastChangeOf("isSpent", key)
      .then((block) => this.#presentationIn(block, log))
      .catch(nullOn(ChainError));
    return (
      exact ?? (await newestOf(this.#inclusions([null, key], 0, this.#lastBlock)))?.[0] ?? null
    );
  }

  /** The guard's events in a transaction of this chain. Null if the chain has no such transaction. */
  eventsIn(transactionHash: Hex): Promise<readonly GuardEvent[] | null> {
    const read: Work<GuardEvent[] | null> = async (call) => {
      const receipt = await receiptByHash(call, transactionHash);
      return isRecord(receipt) ? readGuardEvents(receipt["logs"], this.guard.address) : null;
    };
    return readAgreed(this.#chain.pool, "receipt", read, {
      ...this.#options,
      partOf: (events) => events && neededOf(events),
    });
  }

  /**
   * The transaction in which the guard's owner called `settle` for a deposit's key. Null if the
   * endpoints do not find it.
   */
  async settlementOf(key: Hex): Promise<Inclusion | null> {
    const [event] = (await newestOf(this.events({ kinds: ["settled"], key }, 0))) ?? [];
    return event === undefined ? null : inclusionOf(event.at);
  }

  /** Whether an address is a recorder of 256-bit values, which a guard requires. */
  async isWideRecorder(address: string): Promise<boolean> {
    const data = encodeFunctionData({ abi: VIEWS, functionName: "VALUE_BITS" });
    return (await this.#word(checkedHex("recorder", address, 20), data, this.#lastBlock)) === 256n;
  }

  /**
   * The fingerprint of the recorder's charter (trustee set) for an epoch. All zeros if that epoch
   * has no charter.
   */
  async charterAt(recorder: Hex, epoch: number): Promise<Hex> {
    const args = [BigInt(epoch)] as const;
    const data = encodeFunctionData({ abi: VIEWS, functionName: "charterAt", args });
    return numberToHex(await this.#word(recorder, data, this.#lastBlock), { size: 32 });
  }

  /** The newest payment or hold of a deposit. Null if these endpoints do not find it. */
  async claimOf(
    { kind, key, logHash }: Pick<PaymentEvent, "kind" | "key" | "logHash">,
    block?: number,
  ): Promise<PaymentEvent | null> {
    const events = await newestOf(this.events({ kinds: [kind], key }, block ?? 0, block));
    const claims = (events ?? []).filter((event): event is PaymentEvent => event.kind === kind);
    return claims.findLast((claim) => claim.logHash === logHash) ?? null;
  }

  unitOf(asset: Hex): Promise<AssetUnit> {
    return readAssetUnit(this.#contractAt(asset));
  }

  /**
   * The consumer's balance of an asset. Null if the asset is neither the native coin nor an ERC-20
   * token.
   */
  balanceOf(asset: Hex): Promise<bigint | null> {
    return asset === NATIVE_ASSET
      ? this.#chain.balanceWei(this.guard.address, this.#options)
      : readTokenBalance(this.#contractAt(asset), this.guard.address);
  }

  hasCode(address: Hex): Promise<boolean> {
    const at = [address, numberToHex(this.#lastBlock)];
    const read: Work<boolean> = async (call) =>
      readData(await call("eth_getCode", at), "code") !== "0x";
    return readAgreed(this.#chain.pool, "code", read, this.#options);
  }

  /** A block's time, in seconds since the Unix epoch. Null if these endpoints do not serve it. */
  timeOf(block: number): Promise<number | null> {
    const read: Work<number | null> = async (call) => {
      const found = await blockByNumber(call, BigInt(block));
      return found && Number(found.timestampSeconds);
    };
    return readAgreed(this.#chain.pool, "block", read, this.#options).catch(nullOn(ChainError));
  }

  #contractAt(address: Hex): ContractAt {
    return { read: this.#chain.contractReader(this.#options), address, block: this.#lastBlock };
  }

  #search<T>(search: Omit<LogSearch<T>, "what">): AsyncGenerator<Page<T>> {
    const query = { filter: search.filter, ...this.#options };
    return searchBack(this.#chain.pool, { ...search, ...this.#options }, (range) =>
      this.#logs.read(query, range, search.decode),
    );
  }

  #inclusions(
    topics: readonly (Hex | null)[],
    from: number,
    to: number,
  ): AsyncGenerator<Page<Inclusion>> {
    const filter = { address: this.guard.address, topics };
    return this.#search({ filter, decode: (logs) => logs.map(inclusionOf), from, to });
  }

  /**
   * Finds the block since which a view function has returned its current value. It searches back
   * from the newest block in growing steps, so that a recent change needs no archive node.
   */
  async #lastChangeOf(functionName: "isSpent" | "paidHashOf", key: Hex): Promise<number> {
    const data = encodeFunctionData({ abi: VIEWS, functionName, args: [key] });
    const value = await this.#word(this.guard.address, data, this.#lastBlock);
    let since = this.#lastBlock;
    let before = -1;
    for (let step = 1; since - before > 1; step *= 2) {
      const block = Math.max(since - step, Math.floor((since + before) / 2));
      if ((await this.#word(this.guard.address, data, block)) === value) since = block;
      else before = block;
    }
    return since;
  }

  /**
   * Finds the transaction that submitted an event log to the consumer: the block's first successful
   * one whose call data contains the log's transaction hash and position.
   */
  #presentationIn(block: number, log: ObservedLog): Promise<Inclusion | null> {
    const head = log.transactionHash.slice(2) + numberToHex(log.ordinal, { size: 32 }).slice(2);
    const read: Work<Inclusion | null> = async (call) => {
      const body = await call("eth_getBlockByNumber", [numberToHex(block), true]);
      const transactions = listOf(isRecord(body) ? body["transactions"] : [], "transactions");
      for (const { input, hash } of transactions.filter(isRecord)) {
        if (typeof input !== "string" || !input.toLowerCase().includes(head)) continue;
        const transactionHash = readBytes(hash, 32, "transaction hash");
        const receipt = await receiptIn(call, block, transactionHash);
        if (quantityOrNull(receipt?.["status"]) === 1n) return { transactionHash, block };
      }
      return null;
    };
    return readAgreed(this.#chain.pool, "block", read, this.#options);
  }

  /** A view function's result as a number, or zero if the contract lacks the function. */
  async #word(to: Hex, data: Hex, block: number): Promise<bigint> {
    const answer = await this.#chain.contractReader(this.#options)(
      { to, data },
      numberToHex(block),
    );
    return answer === "0x" ? 0n : BigInt(answer);
  }
}

/** The newest page that is not empty. Null if the page limit or a failure ends the search before that. */
async function newestOf<T>(pages: AsyncIterable<Page<T>>): Promise<readonly T[] | null> {
  let count = 0;
  try {
    for await (const { found } of pages) {
      if (found.length > 0) return found;
      if (++count === PAYMENT_PAGES_MAX) return null;
    }
    return [];
  } catch (error) {
    if (error instanceof ChainError) return null;
    throw error;
  }
}

const inclusionOf = ({ transactionHash, block }: Inclusion): Inclusion => ({
  transactionHash,
  block,
});

/**
 * The parts of events that endpoints must agree on. Providers differ in a log's index and block
 * hash, which no command uses.
 */
const neededOf = (events: readonly GuardEvent[]): unknown =>
  events.map((event) => ({ ...event, at: inclusionOf(event.at) }));
