// Odd behaviour of providers. Each function changes only the answers that its name is about.

import { type Hex, numberToHex as quantity } from "viem";
import { wordOf } from "../chain/evm.ts";
import { readTransaction } from "../chain/transaction.ts";
import type { Answer, Quirk } from "./chain-profile.ts";
import { refusal } from "./refusal.ts";

const NO_BLOOM = `0x${"0".repeat(512)}`;
/** Which parameter names the block. */
export const BLOCK_AT: Readonly<Record<string, number>> = {
  eth_getBlockByNumber: 0,
  eth_getBalance: 1,
  eth_getTransactionCount: 1,
  eth_getCode: 1,
  eth_call: 1,
  eth_estimateGas: 1,
};

/** The first is nearest to the chain. */
export const together =
  (...quirks: readonly Quirk[]): Quirk =>
  (ordinary, chain) =>
    quirks.reduce((inner, quirk) => quirk(inner, chain), ordinary);

/** Changes each answer to a method, unless it is null. */
const changing =
  (changed: string, change: (result, params, ordinary: Answer) => unknown): Quirk =>
  (ordinary) =>
  async (method, params) => {
    const result = await ordinary(method, params);
    return method === changed && result !== null ? change(result, params, ordinary) : result;
  };

export const listing = (change: (logs, filter) => unknown): Quirk =>
  changing("eth_getLogs", (logs, [filter]) => change(logs, filter));

const showingBlocks = (change: (block, ordinary: Answer) => unknown): Quirk =>
  changing("eth_getBlockByNumber", (block, _, ordinary) => change(block, ordinary));

export const quotingFees = (wei: bigint): Quirk =>
  together(
    changing("eth_gasPrice", () => quantity(wei)),
    changing("eth_maxPriorityFeePerGas", () => quantity(wei)),
    changing("eth_feeHistory", (history) => ({
      ...history,
      baseFeePerGas: history.baseFeePerGas.map(() => quantity(wei)),
      reward: history.reward.map((tips) => tips.map(() => quantity(wei))),
    })),
  );

/** Reports so many more transactions of each account than it has sent. */
export const overcounting = (surplus: bigint): Quirk =>
  changing("eth_getTransactionCount", (count) => quantity(BigInt(count) + surplus));

export const multiplyingEstimates = (factor: bigint): Quirk =>
  changing("eth_estimateGas", (gas) => quantity(BigInt(gas) * factor));

/** Answers as Besu does for the state of a block that is at least so many blocks old. */
export const pruningSilently =
  (statesKept: number): Quirk =>
  (ordinary, chain) =>
  async (method, params) => {
    const isPruned = Number(chain.head()) - Number(params[1]) >= statesKept;
    if (isPruned && method === "eth_call")
      throw refusal({ code: -32_603, message: "Internal error" });
    if (isPruned && method === "eth_getTransactionCount") return "0x0";
    if (isPruned && method === "eth_getCode") return null;
    return await ordinary(method, params);
  };

export const showingBaseFee = (wei: bigint): Quirk =>
  showingBlocks((block) => ({ ...block, baseFeePerGas: quantity(wei) }));

/** Lists so many logs of replaced blocks before each true log. */
export const keepingRemovedLogs = (count: number): Quirk =>
  listing((logs) =>
    logs.flatMap((log) => [
      ...Array.from({ length: count }, (_, index) => ({
        ...log,
        transactionHash: wordOf(BigInt(log.transactionHash) ^ BigInt(index + 1)),
        blockHash: wordOf(index + 1),
        removed: true,
      })),
      log,
    ]),
  );

export const limitingRanges = (blocksMax: number): Quirk =>
  listing((logs, { fromBlock, toBlock }) => {
    if (!(toBlock - fromBlock >= blocksMax)) return logs;
    throw refusal({ code: -32_600, message: `the block range is limited to ${blocksMax}` });
  });

/** Serves so many requests in each minute of the clock. */
export const limitingEachMinute =
  (requestsMax: number): Quirk =>
  (ordinary) => {
    let minute = 0;
    let requests = 0;
    return async (method, params) => {
      const now = Math.floor(Date.now() / 60_000);
      requests = now === minute ? requests + 1 : 1;
      minute = now;
      if (requests > requestsMax) throw refusal({ status: 429 });
      return await ordinary(method, params);
    };
  };

export const limitingResults = (logsMax: number): Quirk =>
  listing((logs) => {
    if (logs.length <= logsMax) return logs;
    throw refusal({ code: -32_005, message: `query returned more than ${logsMax} results` });
  });

/** A header's bloom is that of the block which it settles, three heights earlier. */
export const settlingBlooms = showingBlocks(async (block, ordinary) => {
  const settledHeight = quantity(Math.max(0, block.number - 3));
  const { logsBloom } = Object(await ordinary("eth_getBlockByNumber", [settledHeight, false]));
  return { ...block, logsBloom, settledHeight };
});

export const timingInNanoseconds = showingBlocks((block) => ({
  ...block,
  timestamp: quantity(BigInt(block.timestamp) * 10n ** 9n + 123n),
}));

/** A header names none of its block's transactions, and `eth_getBlockReceipts` fails for it. */
export const hidingTransactions = together(
  showingBlocks((block) => ({ ...block, transactions: [], gasUsed: "0x0", logsBloom: NO_BLOOM })),
  changing("eth_getBlockReceipts", (receipts) => {
    if (receipts.length === 0) return receipts;
    throw refusal({ message: `receipts length mismatch: ${receipts.length} vs 0` });
  }),
);

/** A transaction is found by its hash only within so many blocks. Logs and block receipts stay. */
export const forgettingHashes =
  (blocksKept: number): Quirk =>
  (ordinary, chain) =>
  async (method, params) => {
    const result = await ordinary(method, params);
    const isByHash = /^eth_getTransaction(Receipt|ByHash)$/.test(method);
    const isOld = Number(chain.head()) - Object(result).blockNumber >= blocksKept;
    return isByHash && isOld ? null : result;
  };

/** Takes only the nonce that follows the newest block. */
export const takingOnlyTheNextNonce: Quirk = (ordinary, chain) => async (method, params) => {
  if (method === "eth_sendRawTransaction") {
    const { from, nonce } = readTransaction(params[0] as Hex);
    if (nonce > Number(await chain.ask("eth_getTransactionCount", from, "latest")))
      throw refusal({ message: "nonce too high" });
  }
  return await ordinary(method, params);
};

/** Stays at the block that is the newest when the endpoint opens. It passes on no transaction. */
export const stalling: Quirk = (ordinary, chain) => {
  const last = chain.head();
  const isKnown = (found: unknown): boolean => Object(found).blockNumber <= last;
  return async (method, params) => {
    if (method === "eth_blockNumber") return quantity(last);
    if (method === "eth_sendRawTransaction") return readTransaction(params[0] as Hex).hash;
    const at = method === "eth_getBlockReceipts" ? 0 : BLOCK_AT[method];
    if (at === undefined) {
      const result = await ordinary(method, params);
      if (method === "eth_getLogs") return Object(result).filter(isKnown);
      return method.startsWith("eth_getTransaction") && !isKnown(result) ? null : result;
    }
    const tag = typeof params[at] === "string" ? params[at] : "latest";
    const block = tag.startsWith("0x") ? BigInt(tag) : last;
    if (block <= last) return await ordinary(method, params.toSpliced(at, 1, quantity(block)));
    if (at === 0) return null;
    throw refusal({ message: "header not found" });
  };
};
