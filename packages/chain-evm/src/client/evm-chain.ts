import {
  assert,
  type ClusterId,
  type EvmAddress,
  LIMITS,
  LogPace,
  recordKeyOf,
} from "@quorate/core";
import {
  type AbortOptions,
  type BlockRef,
  type Chain,
  ChainError,
  type ChainReceipt,
  type Clock,
  type Hex,
  type Logger,
  type ReadOptions,
} from "@quorate/ports";
import { bytesToHex } from "viem";

import { readAgreed, readAgreedFinal } from "./agreement.ts";
import {
  blockByNumber,
  callContract,
  canonicalReceipt,
  checkContract,
  codeAt,
  estimateGas,
  finalBlock,
  keptBy,
  newestBlock,
  noContract,
  transactionCountAt,
} from "./chain-reads.ts";
import { createEndpointPool, type EndpointTrouble, summarize, type Work } from "./endpoint-pool.ts";
import { reportEndpoints } from "./endpoint-reports.ts";
import { createMarketReader, type FeePolicy, feesFor } from "./fees.ts";
import { TipMemory } from "./tip-memory.ts";
import {
  checkFitsBlock,
  estimateAmong,
  gasFloor,
  gasLeast,
  gasLimitFor,
  transferGas,
} from "./gas.ts";
import { createHeadWatch, type HeadWatch } from "./head-watch.ts";
import { addressHex } from "../rpc/hex.ts";
import { RpcFailure } from "../rpc/json-rpc.ts";
import { nonceFloorOf } from "./nonce-floor.ts";
import {
  decodeCharterAt,
  decodeInForce,
  decodeRecordsOf,
  encodeAdvance,
  encodeCharterAt,
  encodeDelivery,
  encodeInForce,
  encodeRecordsOf,
} from "../recorder/recorder-codec.ts";
import { isIndexing } from "../rpc/rpc-errors.ts";
import { quantity, readQuantity } from "../rpc/rpc-shapes.ts";

export interface EvmChainOptions {
  /** JSON-RPC endpoints over http(s), preferred first. They may hold secrets: only host and port are ever logged. */
  readonly rpcUrls: readonly string[];
  readonly chainId: number;
  readonly contractAddress: EvmAddress;
  readonly clusterId: ClusterId;
  /** Bound of one RPC call, in ms. A read may take this much per call and endpoint. */
  readonly timeoutMs: number;
  /** Between two looks at the head, in ms. Default 1,000. */
  readonly headPollIntervalMs?: number | undefined;
  /** How long a failed endpoint is tried last, in ms. Default 10,000. */
  readonly unhealthyMs?: number | undefined;
  readonly feePolicy?: FeePolicy | undefined;
}

export interface EvmChainDependencies {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called each time an endpoint fails or is outvoted, with its host and port. For a counter. */
  readonly onEndpointTrouble?: ((endpoint: string, trouble: EndpointTrouble) => void) | undefined;
}

const HEAD_POLL_INTERVAL_MS_DEFAULT = 1_000;
const UNHEALTHY_MS_DEFAULT = 10_000;
/** A node that is behind has a new contract within so long, in ms; where there is none for longer, the address is wrong. */
const DEPLOYMENT_LAG_MS = 10_000;

/**
 * The chain behind JSON-RPC endpoints. Holds no state that matters: every answer is read anew.
 * Reads go to the first healthy endpoint and, when it fails, to the next; reads that must be agreed, looks at the head and
 * raw transactions go to all.
 * @throws TypeError when an RPC URL is none; AssertionError when there is no URL.
 * @see spec §8
 */
export function createEvmChain(
  options: EvmChainOptions,
  dependencies: EvmChainDependencies,
): Chain {
  assert(options.rpcUrls.length > 0, "a chain needs at least one RPC URL");
  assert(
    Number.isSafeInteger(options.chainId) && options.chainId > 0,
    "the chain id must be a positive whole number",
  );
  const { clock } = dependencies;
  const logger = dependencies.logger.child({ chainId: options.chainId });
  const contract = addressHex(options.contractAddress);
  const stopped = new AbortController();
  const tips = new TipMemory({ clock });
  const pool = createEndpointPool(
    {
      rpcUrls: options.rpcUrls,
      chainId: options.chainId,
      timeoutMs: options.timeoutMs,
      unhealthyMs: options.unhealthyMs ?? UNHEALTHY_MS_DEFAULT,
      stopSignal: stopped.signal,
    },
    { clock, logger, tips, onEndpointTrouble: dependencies.onEndpointTrouble },
  );
  const readMarket = createMarketReader(pool, { clock });
  let started = false;
  /** Since when a start has found no contract, by the monotonic clock. */
  let missingSinceMs: number | null = null;

  const read = <T>(what: string, work: Work<T>, { signal, agreed }: ReadOptions): Promise<T> =>
    agreed === true ? readAgreed(pool, what, work, { signal }) : pool.read(work, { signal });

  /** A call of a view; null before the contract's deployment, when there was truly nothing. */
  const view = <T>(
    what: string,
    request: {
      readonly data: Hex;
      readonly at: "latest" | bigint;
      readonly decode: (answer: Hex) => T;
    },
    readOptions: ReadOptions,
  ): Promise<T | null> => {
    const { data, at, decode } = request;
    const block = typeof at === "bigint" ? quantity(at) : at;
    const { signal } = readOptions;
    const work: Work<T | null> = async (call, label) => {
      const answer = await callContract(call, { contract, data, block }, { signal });
      if (answer !== "0x") return decode(answer);
      // Nothing answered. Other than before the deployment an empty answer must not pass for "not recorded".
      if (typeof at === "bigint" && (await codeAt(call, contract, block, { signal })) === "0x")
        return null;
      throw noContract(label, contract);
    };
    return read(what, keptBy(work, at), readOptions);
  };

  return {
    chainId: options.chainId,
    contractAddress: options.contractAddress,
    domain: { chainId: options.chainId, contract: options.contractAddress },
    encodeDelivery,
    encodeAdvance,
    head: ({ signal } = {}) => pool.read((call) => newestBlock(call, { signal }), { signal }),

    start: async ({ signal } = {}) => {
      if (started) return;
      const look: Work<void> = async (call, label) => {
        await newestBlock(call, { signal });
        await checkContract(call, label, contract, { signal });
      };
      try {
        await pool.verifyAll({ signal });
        await pool.read(look, { signal });
      } catch (error) {
        const nowMs = clock.monotonicMs();
        if (!(error instanceof ChainError) || error.code !== "NO_CONTRACT") {
          // Only while endpoints answer do they have time to catch up.
          missingSinceMs = null;
          throw error;
        }
        missingSinceMs ??= nowMs;
        if (nowMs - missingSinceMs < DEPLOYMENT_LAG_MS) throw error;
        throw new ChainError(error.code, error.message, { retryable: false, cause: error.cause });
      }
      started = true;
      logger.info("chain connected", {
        endpoints: pool.labels,
        contractAddress: options.contractAddress,
      });
    },

    stop: async () => {
      stopped.abort(new Error("the chain client was stopped"));
      await pool.drain();
    },

    finalizedHead: (mode, { signal, agreed } = {}) => {
      const finalOf: Work<BlockRef | null> = (call) => finalBlock(call, mode, { signal });
      return agreed === true
        ? readAgreedFinal(pool, finalOf, { clock }, { signal })
        : pool.read(finalOf, { signal });
    },

    blockAt: (number, readOptions = {}) =>
      read(
        "block",
        (call) => blockByNumber(call, number, { signal: readOptions.signal }),
        readOptions,
      ),

    transactionCount: (address, at, readOptions = {}) => {
      const { signal } = readOptions;
      const work: Work<bigint> = (call) =>
        transactionCountAt(call, addressHex(address), at, { signal });
      return read("transaction count", keptBy(work, at), readOptions);
    },

    nonceFloor: async (address, { signal } = {}) => {
      signal?.throwIfAborted();
      const replies = await Promise.all(
        pool.askAll(
          async (call) => {
            const [latest, pending] = await Promise.all(
              (["latest", "pending"] as const).map((at) =>
                transactionCountAt(call, addressHex(address), at, { signal }),
              ),
            );
            assert(latest !== undefined && pending !== undefined, "two were asked for");
            return { latest, pending };
          },
          { signal },
        ),
      );
      const counts = replies.flatMap((reply) => (reply.kind === "answer" ? [reply.value] : []));
      const failures = replies.filter((reply) => reply.kind === "failure");
      if (counts.length === 0) throw summarize(failures);
      // A nonce is never given back: what one says while the others are busy must not count.
      if (counts.length < Math.min(2, pool.labels.length))
        throw new ChainError(
          "RPC_DISAGREE",
          `only one chain endpoint says which nonces the account has used, and two must: ${summarize(failures).message}`,
          { retryable: true },
        );
      return nonceFloorOf(counts);
    },

    balanceWei: (address, readOptions = {}) => {
      const { signal } = readOptions;
      const work: Work<bigint> = async (call) =>
        readQuantity(await call("eth_getBalance", [address, "latest"], { signal }), "balance");
      return read("balance", work, readOptions);
    },

    receipt: async (hash, readOptions = {}) => {
      const { signal, agreed } = readOptions;
      try {
        const work: Work<ChainReceipt | null> = (call) =>
          canonicalReceipt(call, hash, contract, { signal });
        return await read("receipt", work, readOptions);
      } catch (error) {
        const why = error instanceof ChainError ? error.cause : null;
        if (agreed !== true && why instanceof RpcFailure && isIndexing(why.words)) return null;
        throw error;
      }
    },

    charterInForce: (at, readOptions = {}) =>
      view("charter", { data: encodeInForce(), at, decode: decodeInForce }, readOptions),

    charterAt: (epoch, at, readOptions = {}) =>
      view("charter", { data: encodeCharterAt(epoch), at, decode: decodeCharterAt }, readOptions),

    recordsOf: async (txIds, at, readOptions = {}) => {
      assert(txIds.length <= LIMITS.chainBatchMax, "at most LIMITS.chainBatchMax are read at once");
      readOptions.signal?.throwIfAborted();
      if (txIds.length === 0) return [];
      const data = encodeRecordsOf(txIds.map((txId) => recordKeyOf(options.clusterId, txId)));
      const decode = (answer: Hex) => decodeRecordsOf(answer, txIds.length);
      const records = await view("records", { data, at, decode }, readOptions);
      return records ?? txIds.map(() => null);
    },

    endpointReports: (address, mode, { signal } = {}) =>
      reportEndpoints(
        pool,
        { address: addressHex(address), contract, mode },
        { clock },
        { signal },
      ),

    suggestFees: async ({ signal } = {}) => {
      const market = await readMarket({ signal });
      return feesFor(market, tips.leastWei, options.feePolicy);
    },

    simulateDelivery: async (from, delivery, { signal } = {}) => {
      const data = encodeDelivery(delivery);
      const floor = gasFloor(delivery);
      const estimate = await estimateAmong(
        pool,
        (call) => estimateGas(call, { from: addressHex(from), to: contract, data }, { signal }),
        { least: gasLeast(delivery), floor },
        { clock },
        { signal },
      );
      const gasLimit = gasLimitFor(estimate, floor);
      await checkFitsBlock(pool, gasLimit, { clock }, { signal });
      return { gasLimit };
    },

    emptyTransferGas: (address, { signal } = {}) =>
      transferGas(pool, addressHex(address), { clock }, { signal }),

    send: (raw, { signal } = {}) => pool.sendRaw(bytesToHex(raw), { signal }),

    watchHeads: async (onHead, { signal }) => {
      const heads = createHeadWatch(pool, { clock });
      let lastHash: Hex | null = null;
      const pace = new LogPace();
      try {
        while (signal?.aborted !== true && !stopped.signal.aborted) {
          const outcome = await lookUnlessAborted(heads, { signal });
          if (outcome instanceof ChainError) {
            if (pace.isDue(outcome.message, clock.monotonicMs()))
              logger.warn("head polling fails", { code: outcome.code, reason: outcome.message });
          } else if (outcome !== null) {
            // The hash, not the number: a reorg to a block of the same height is a new head.
            if (outcome.hash !== lastHash) await onHead(outcome);
            lastHash = outcome.hash;
          }
          await pause(clock, options.headPollIntervalMs ?? HEAD_POLL_INTERVAL_MS_DEFAULT, [
            signal,
            stopped.signal,
          ]);
        }
      } finally {
        heads.close();
      }
    },
  };
}

/** A look at the heads; null when aborted. */
async function lookUnlessAborted(
  heads: HeadWatch,
  { signal }: AbortOptions,
): Promise<BlockRef | ChainError | null> {
  try {
    return await heads.look({ signal });
  } catch (error) {
    if (signal?.aborted === true) return null;
    throw error;
  }
}

/** Waits `ms`, or until one of the signals fires; never rejects for that. */
function pause(
  clock: Clock,
  ms: number,
  signals: readonly (AbortSignal | undefined)[],
): Promise<void> {
  return new Promise((resolve) => {
    const undo: (() => void)[] = [];
    const end = (): void => {
      for (const step of undo) step();
      resolve();
    };
    undo.push(clock.schedule(ms, end));
    for (const signal of signals) {
      if (signal === undefined) continue;
      signal.addEventListener("abort", end, { once: true });
      undo.push(() => signal.removeEventListener("abort", end));
      if (signal.aborted) end();
    }
  });
}
