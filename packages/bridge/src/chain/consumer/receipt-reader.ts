import { BlockSpan } from "@quorate/core";
import { type Client, numberToHex, type RpcLog, type RpcTransactionReceipt, zeroHash } from "viem";
import { getBlock } from "viem/actions";
import { type Hex, numberLogs, type ObservedLog } from "./ids.ts";

/** The logs of the blocks up to `to`, sorted by block. */
interface Reading {
  readonly to: number;
  readonly logs: { readonly block: number; readonly log: ObservedLog }[];
}

/** A transaction that may have the event, and the block in which it was seen. */
interface Lead {
  readonly block: number;
  readonly blockHash: Hex | null;
  readonly hash: Hex;
}

const RANGE_BLOCKS_MAX = 10_000;
/** Providers silently truncate a list of logs at a multiple of this number. */
const CUT_LOGS = 1_000;

/**
 * Reads one event's logs through the user's own client, also in a browser. As in an observer,
 * `eth_getLogs` only finds candidate transactions. It may omit some of a transaction's logs, so
 * their positions come from receipts.
 */
export class ReceiptReader {
  readonly #client: Client;
  readonly #address: Hex;
  readonly #topic: Hex;
  readonly #span = new BlockSpan(RANGE_BLOCKS_MAX, RANGE_BLOCKS_MAX);

  /** @param address in lower case */
  constructor(client: Client, address: Hex, topic: Hex) {
    this.#client = client;
    this.#address = address;
    this.#topic = topic;
  }

  /**
   * Reads the blocks from `from` up to at most `last`. If the range was too wide, it reads nothing,
   * and the next call uses a narrower one.
   */
  async read(from: number, last: number): Promise<Reading> {
    const to = Math.min(last, from + this.#span.blocks - 1);
    const leads = await this.#leadsIn(from, to);
    if (leads === null) return { to: from - 1, logs: [] };
    const logs: Reading["logs"] = [];
    for (const lead of leads) {
      const own = (await this.#logsOf(lead)).filter(
        ({ address, topics }) =>
          address.toLowerCase() === this.#address && topics[0] === this.#topic,
      );
      for (const { transactionHash, ordinal, topics, data } of numberLogs(own))
        logs.push({ block: lead.block, log: { transactionHash, ordinal, topics, data } });
    }
    return { to, logs };
  }

  /** The candidate transactions in a block range, or null if the range was too wide. */
  async #leadsIn(from: number, to: number): Promise<readonly Lead[] | null> {
    const blocks = to - from + 1;
    const listed = await this.#list(this.#topic, from, to).catch(async () => {
      // Providers word their range limits differently, so treat any failure as a range that is too
      // wide.
      this.#span.onFailed(blocks);
      if (blocks > 1) return null;
      // Tell a block that can't be listed from an outage: a query that matches nothing must
      // succeed, and the real query must fail again.
      await this.#list(zeroHash, from, to);
      return await this.#list(this.#topic, from, to).catch(() => null);
    });
    const isServed = listed !== null && this.#span.onServed(blocks, listed.length);
    if (blocks > 1 && !isServed) return null;
    if (listed === null || (listed.length > 0 && listed.length % CUT_LOGS === 0)) {
      const { hash: blockHash, transactions } = await this.#block(from);
      return transactions.map((hash) => ({ block: from, blockHash, hash }));
    }
    const leads = new Map<string, Lead>();
    for (const { blockNumber, blockHash, transactionHash: hash, removed } of listed)
      if (!removed && blockNumber !== null && hash !== null)
        leads.set(`${blockNumber} ${hash}`, { block: Number(blockNumber), blockHash, hash });
    return [...leads.values()].sort((a, b) => a.block - b.block);
  }

  async #list(topic: Hex, from: number, to: number): Promise<readonly RpcLog[]> {
    const range = { fromBlock: numberToHex(from), toBlock: numberToHex(to) };
    const filter = { address: this.#address, topics: [topic], ...range };
    // Some chains write null for an empty list.
    return (await this.#client.request({ method: "eth_getLogs", params: [filter] })) ?? [];
  }

  async #logsOf({ block, blockHash, hash }: Lead): Promise<RpcTransactionReceipt["logs"]> {
    const { request } = this.#client;
    // geth drops old transactions from its hash index, but still serves their block's receipts.
    const receipt =
      (await request({ method: "eth_getTransactionReceipt", params: [hash] })) ??
      (
        await request({ method: "eth_getBlockReceipts", params: [numberToHex(block)] }).catch(
          () => null,
        )
      )?.find(({ transactionHash }) => transactionHash === hash);
    if (receipt !== undefined) return receipt.logs ?? [];
    // An endpoint's index may still list an event log from a block that was reorged.
    const canonical = await this.#block(block);
    if (canonical.hash !== blockHash && !canonical.transactions.includes(hash)) return [];
    throw new Error(`the source's endpoint has no receipt of ${hash} in block ${block}`);
  }

  #block(block: number): Promise<{ readonly hash: Hex; readonly transactions: readonly Hex[] }> {
    return getBlock(this.#client, { blockNumber: BigInt(block) });
  }
}
