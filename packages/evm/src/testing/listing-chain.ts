import { block, CONTRACT, log } from "./scripted-chain.ts";
import { refusal, type Script } from "./scripted-rpc.ts";
import { hex } from "./test-world.ts";

export const word = (value: number): `0x${string}` => `0x${value.toString(16).padStart(64, "0")}`;

type RawLog = Readonly<Record<string, unknown>>;

/** The `Recorded` event of key `key`, in a transaction of its own or in the given one. */
export const recordIn = (height: number, key: number, transaction = key): RawLog =>
  log({
    topics: [Object(log()["topics"])[0], word(key)],
    blockNumber: hex(height),
    blockHash: word(height),
    transactionHash: word(transaction),
    logIndex: hex(key),
  });

export interface ListingChain {
  readonly head: number;
  readonly logs: readonly RawLog[];
  /** Heights at which the chain has made no block. */
  readonly gaps?: readonly number[];
  /** Changes the answer to `eth_getLogs`. */
  readonly list?: (logs: readonly RawLog[], from: number, to: number) => unknown;
}

/** An endpoint with blocks, logs and receipts that fit each other. A block's hash is its height. */
export function listingChain({ head, logs, gaps = [], list = (all) => all }: ListingChain): Script {
  const logsIn = (from: number, to: number): readonly RawLog[] =>
    logs.filter(({ blockNumber }) => Number(blockNumber) >= from && Number(blockNumber) <= to);
  const hashesIn = (height: number): readonly unknown[] => [
    ...new Set(logsIn(height, height).map((one) => one["transactionHash"])),
  ];
  const receiptOf = (transactionHash: unknown): RawLog | null => {
    const own = logs.filter((one) => one["transactionHash"] === transactionHash);
    const { blockNumber, blockHash } = own[0] ?? {};
    return own[0] ? { transactionHash, blockNumber, blockHash, status: "0x1", logs: own } : null;
  };
  const blockAt = (height: number): unknown => {
    if (height > head) return null;
    if (gaps.includes(height)) return refusal("no block was made at this height");
    let parent = Math.max(0, height - 1);
    while (gaps.includes(parent)) parent--;
    const links = { hash: word(height), parentHash: word(parent) };
    return block({ number: hex(height), ...links, transactions: hashesIn(height) });
  };
  return {
    eth_chainId: hex(1_337),
    eth_getCode: "0x60",
    eth_getBlockByNumber: ({ params: [at] }) => blockAt(at === "latest" ? head : Number(at)),
    eth_getBlockByHash: ({ params: [hash] }) => blockAt(Number(hash)),
    eth_getTransactionReceipt: ({ params: [hash] }) => receiptOf(hash),
    eth_getBlockReceipts: ({ params: [at] }) => hashesIn(Number(at)).map(receiptOf),
    eth_getLogs: ({ params }) => {
      const { address, topics = [], fromBlock, toBlock } = Object(params[0]);
      const hasTopics = (one: RawLog): boolean =>
        topics.every(
          (wanted: unknown, at: number) =>
            wanted === null || [wanted].flat().includes(Object(one["topics"])[at]),
        );
      const [from, to] = [Number(fromBlock), Number(toBlock)];
      return list(address === CONTRACT ? logsIn(from, to).filter(hasTopics) : [], from, to);
    },
  };
}
