import { isDeepStrictEqual } from "node:util";
import type { AbortOptions, Hex } from "@quorate/core/ports";
import { blockUpTo, heightOf, receiptIn, transactionsOf } from "../logs/blocks.ts";
import { CUT_LOGS, listLogs } from "../logs/list-logs.ts";
import {
  type BlockRange,
  type ChainLog,
  entriesOf,
  type LogFilter,
  readLogs,
} from "../logs/log-shapes.ts";
import { parseHex } from "../rpc/hex.ts";
import { type RpcCall, RpcFailure } from "../rpc/json-rpc.ts";
import { answersOf, type EndpointIndex, failuresOf, nameOf, type Success } from "../rpc/replies.ts";
import { readAgreed, waitForWorking } from "./agreement.ts";
import type { Work } from "./chain-endpoint.ts";
import { passing } from "./chain-errors.ts";
import type { EndpointPool } from "./endpoint-pool.ts";

/** The logs that one endpoint lists, in the chain's order. */
type Listing = Success<readonly ChainLog[]>;

interface Query extends AbortOptions {
  readonly filter: LogFilter;
}

/**
 * After an endpoint has listed this many false transactions, its further ones are not checked, so
 * it cannot delay a command by flooding. An honest endpoint lists only a few stale event logs, from
 * reorged blocks.
 */
const FALSE_TRANSACTIONS_MAX = 16;

/**
 * Finds the logs that any endpoint lists and a quorum confirms. An index can omit logs without an
 * error, so absence from a quorum's lists proves nothing. If one endpoint lists more than a quorum
 * does, the quorum's receipts of that transaction decide.
 */
export class LogUnion {
  readonly #pool: EndpointPool;
  readonly #falseTransactions = new Map<EndpointIndex, number>();
  readonly #problems = new Map<EndpointIndex, string>();

  constructor(pool: EndpointPool) {
    this.#pool = pool;
  }

  /** One sentence for each endpoint whose list was wrong or missing in a successful read. */
  get problems(): readonly string[] {
    return [...this.#problems.values()];
  }

  /**
   * @param decode throws RpcFailure for a malformed log, which fails the endpoint that listed it
   * @throws ChainError if no quorum lists the range, or agrees on a disputed receipt
   */
  async read<T>(
    query: Query,
    range: BlockRange,
    decode: (logs: readonly ChainLog[]) => readonly T[],
  ): Promise<readonly T[]> {
    const pool = this.#pool;
    const list: Work<readonly ChainLog[]> = async (call) => {
      const logs = await listLogs(call, query.filter, range);
      decode(logs);
      return logs;
    };
    const replies = await waitForWorking(pool, pool.askAll(list, query));
    pool.requireQuorum(replies);
    const logs = await this.#mergeRange(answersOf(replies), range, query);
    for (const [from, label] of pool.labels.entries()) {
      if (this.#problems.has(from) || answersOf(replies).some((one) => one.from === from)) continue;
      const failure = failuresOf(replies).find((one) => one.from === from);
      const reason = failure?.error.message ?? pool.whyAside(from) ?? "it is too slow";
      const blocks = `blocks ${range.from} to ${range.to}`;
      this.#problems.set(from, `${nameOf({ from, label })} did not list ${blocks}: ${reason}`);
    }
    return decode(logs);
  }

  async #mergeRange(
    listings: readonly Listing[],
    range: BlockRange,
    query: Query,
  ): Promise<readonly ChainLog[]> {
    const equal = this.#pool.agreeing(listings, contentOf);
    if (equal[0] !== undefined && equal.length === listings.length) return equal[0].value;
    // The lists may be truncated. Retrying with a narrower range is cheaper than reading the
    // receipts of all missing logs.
    const long = listings.filter(({ value }) => value.length >= CUT_LOGS);
    if (range.from < range.to && long.length >= this.#pool.quorum)
      throw passing("RPC_DISAGREE", "the endpoints' lists of logs differ, and may be truncated");
    const blocks = [...splitBy(listings, ({ block }) => block)].sort(([a], [b]) => a - b);
    const logs: ChainLog[] = [];
    for (const [block, ofBlock] of blocks)
      logs.push(...(await this.#mergeBlock(block, ofBlock, query)));
    return logs;
  }

  async #mergeBlock(
    block: number,
    listings: readonly Listing[],
    query: Query,
  ): Promise<readonly ChainLog[]> {
    const logs: ChainLog[] = [];
    for (const [hash, ofTransaction] of splitBy(listings, (log) => log.transactionHash))
      logs.push(...(await this.#mergeTransaction(block, hash, ofTransaction, query)));
    const hashes = hashesOf(logs);
    if (hashes.length <= 1) return logs;
    // Keep the transactions in block order, because a guard's move to another recorder cancels only
    // the holds before it.
    const listed = hashesOf(this.#pool.agreeing(listings, contentOf)[0]?.value ?? []);
    const order = hashes.every((hash) => listed.includes(hash))
      ? listed
      : await readAgreed(
          this.#pool,
          `block ${block}`,
          (call) => orderIn(call, block, hashes),
          query,
        );
    const byHash = Map.groupBy(logs, (log) => log.transactionHash);
    return order.flatMap((hash) => byHash.get(hash) ?? []);
  }

  async #mergeTransaction(
    block: number,
    hash: Hex,
    listings: readonly Listing[],
    query: Query,
  ): Promise<readonly ChainLog[]> {
    const equal = this.#pool.agreeing(listings, contentOf);
    const credible = listings.filter(
      ({ from, value }) => value.length > 0 && this.#falseCountOf(from) < FALSE_TRANSACTIONS_MAX,
    );
    const isUndisputed = credible.every((listing) => equal.includes(listing));
    const readReceipt: Work<readonly ChainLog[]> = (call) =>
      logsInReceipt(call, query.filter, block, hash);
    const logs =
      equal[0] !== undefined && isUndisputed
        ? equal[0].value
        : await readAgreed(this.#pool, `receipt of ${hash}`, readReceipt, {
            ...query,
            partOf: contentOf,
          });
    for (const listing of listings) {
      const { from, value } = listing;
      if (isDeepStrictEqual(contentOf(value), contentOf(logs))) continue;
      const isOmission = value.length < logs.length;
      if (!isOmission) this.#falseTransactions.set(from, this.#falseCountOf(from) + 1);
      const fault = isOmission ? "omits logs" : "lists false logs";
      this.#pool.outvoted(from, `its eth_getLogs ${fault}`);
      this.#problems.set(
        from,
        `${nameOf(listing)} ${fault} of transaction ${hash} in block ${block}. Replace that endpoint if this continues`,
      );
    }
    return logs;
  }

  #falseCountOf(from: EndpointIndex): number {
    return this.#falseTransactions.get(from) ?? 0;
  }
}

/** The fields that are compared. Honest providers differ in a log's index and block hash. */
const contentOf = (logs: readonly ChainLog[]): unknown =>
  logs.map(({ block, transactionHash, topics, data }) => [block, transactionHash, topics, data]);

const hashesOf = (logs: readonly ChainLog[]): readonly Hex[] => [
  ...new Set(logs.map((log) => log.transactionHash)),
];

/** For each key that occurs in any listing, every endpoint's logs with that key. */
function splitBy<Key>(
  listings: readonly Listing[],
  keyOf: (log: ChainLog) => Key,
): Map<Key, readonly Listing[]> {
  const groups = listings.map(({ value }) => Map.groupBy(value, keyOf));
  const keys = new Set(groups.flatMap((group) => [...group.keys()]));
  const listingsOf = (key: Key): Listing[] =>
    listings.map((listing, at) => ({ ...listing, value: groups[at]?.get(key) ?? [] }));
  return new Map(Array.from(keys, (key) => [key, listingsOf(key)]));
}

/**
 * A transaction's matching logs, from its receipt. Empty if the block does not contain the
 * transaction. A missing receipt alone does not prove that, because it may have been pruned.
 */
async function logsInReceipt(
  call: RpcCall,
  filter: LogFilter,
  block: number,
  transactionHash: Hex,
): Promise<readonly ChainLog[]> {
  const header = await blockUpTo(call, block);
  if (heightOf(header) < block) return [];
  const receipt = await receiptIn(call, block, transactionHash);
  if (receipt !== null && parseHex(receipt["blockHash"]) === parseHex(header["hash"])) {
    const place = { blockNumber: block, transactionHash };
    return readLogs(entriesOf(receipt["logs"], filter).map((entry) => ({ ...entry, ...place })));
  }
  if (transactionsOf(header, null)?.includes(transactionHash) === false) return [];
  throw new RpcFailure("error", `it has no receipt of ${transactionHash} in block ${block}`);
}

/**
 * Sorts transactions by their position in the block. On Polygon's Bor client, the system
 * transaction runs last, and the block may not list it.
 */
async function orderIn(call: RpcCall, block: number, hashes: readonly Hex[]): Promise<Hex[]> {
  const all = transactionsOf(await blockUpTo(call, block), true);
  if (all === null) throw new RpcFailure("error", `it has pruned block ${block}`);
  return [...new Set([...all.filter((hash) => hashes.includes(hash)), ...hashes])];
}
