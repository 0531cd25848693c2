import { isRecord } from "@quorate/core";
import type { AbortOptions, Clock } from "@quorate/ports";
import { blockUpTo, heightOf, receiptIn, transactionsOf } from "../logs/blocks.ts";
import { listLogs } from "../logs/list-logs.ts";
import { requireBlock } from "../rpc/common-reads.ts";
import {
  createRpcEndpoint,
  isRefusal,
  type RpcCall,
  RpcFailure,
  withOptions,
} from "../rpc/json-rpc.ts";
import { isPruned, isRateLimited } from "../rpc/rpc-errors.ts";
import { readData, readQuantity } from "../rpc/rpc-shapes.ts";
import { blockByNumber } from "./chain-reads.ts";

/** The contract that each chain of the OP Stack has from its first block on. */
const OP_STACK_L1_BLOCK = "0x4200000000000000000000000000000000000015";
/** Providers' common limits on the block range of `eth_getLogs`, widest first. */
const SPANS = [1_000n, 100n, 10n] as const;
const RESPONSE_BYTES_MAX = 16 * 1_048_576;

/**
 * Tests what one endpoint really serves, for `doctor`. A pruned endpoint may return an empty list
 * without an error, so each test asks for data that is known to exist. Error messages never contain
 * the URL's secrets.
 */
export class LogProbe {
  readonly #call: RpcCall;

  constructor(
    endpoint: { readonly url: string; readonly timeoutMs: number },
    dependencies: { readonly clock: Clock },
    options: AbortOptions = {},
  ) {
    const settings = { ...endpoint, responseBytesMax: RESPONSE_BYTES_MAX };
    this.#call = withOptions(createRpcEndpoint(settings, dependencies).call, options);
  }

  async newestBlock(): Promise<bigint> {
    return (await requireBlock(this.#call, "latest")).number;
  }

  async isOpStack(): Promise<boolean> {
    const code = await this.#call("eth_getCode", [OP_STACK_L1_BLOCK, "latest"]);
    return readData(code, "code") !== "0x";
  }

  /** Detects Arbitrum by the `l1BlockNumber` field of its blocks. */
  async isArbitrum(): Promise<boolean> {
    const block = await this.#call("eth_getBlockByNumber", ["latest", false]);
    return isRecord(block) && "l1BlockNumber" in block;
  }

  /** How many logs of a contract the endpoint lists from `from` to `to`, inclusive. */
  async countLogs(address: string, from: bigint, to: bigint): Promise<number> {
    return (await listLogs(this.#call, { address }, { from: Number(from), to: Number(to) })).length;
  }

  /** Reads a block as an observer does: its header, its logs, and a receipt. */
  async readBlock(address: string, height: bigint): Promise<void> {
    const block = await blockUpTo(this.#call, Number(height));
    const number = BigInt(heightOf(block));
    await this.countLogs(address, number, number);
    const hash = transactionsOf(block, null)?.[0];
    if (hash === undefined) return;
    const receipt = await receiptIn(this.#call, Number(number), hash);
    if (receipt === null)
      throw new RpcFailure(
        "error",
        "the endpoint has no receipt for a transaction of the probed block",
      );
    const log: unknown = Array.isArray(receipt["logs"]) ? receipt["logs"][0] : undefined;
    if (!isRecord(log)) return;
    if ((await this.countLogs(readData(log["address"], "log address"), number, number)) === 0)
      throw new RpcFailure(
        "error",
        "the endpoint's eth_getLogs omits a log that its own receipt has",
      );
  }

  /**
   * Reads the recorder's event that activated its current charter (trustee set). It is the oldest
   * event whose block can be derived from the contract's state.
   * @returns the event's block
   */
  async readCharterEvent(recorder: string, newest: bigint): Promise<bigint> {
    // Neither recorder contract's layout can change, and both keep `_since` in bits 64 to 127 of
    // the first storage slot.
    const slot = await this.#call("eth_getStorageAt", [recorder, "0x0", "latest"]);
    const sinceSeconds = BigInt.asUintN(64, readQuantity(slot, "storage") >> 64n);
    const from = await this.#firstBlockFrom(sinceSeconds, 0n, newest);
    // Several blocks may have the same timestamp, so try each of them.
    for (let block = from; block <= newest; block++) {
      if ((await this.#timeOf(block)) !== sinceSeconds) break;
      if ((await this.countLogs(recorder, block, block)) > 0) return block;
    }
    throw new RpcFailure(
      "error",
      `the endpoint does not return the contract's event near block ${from}`,
    );
  }

  /** Roughly how many blocks the endpoint serves in one `eth_getLogs`, up to 1,000. */
  async span(address: string, newest: bigint): Promise<bigint> {
    for (const span of SPANS) {
      const from = newest < span ? 0n : newest - span + 1n;
      try {
        await this.countLogs(address, from, newest);
        return span;
      } catch (error) {
        if (!(error instanceof RpcFailure)) throw error;
      }
    }
    return 1n;
  }

  /**
   * Binary search for the first block at or after `timeSeconds`. A pruned block is treated as
   * earlier.
   */
  async #firstBlockFrom(timeSeconds: bigint, low: bigint, high: bigint): Promise<bigint> {
    if (low === high) return low;
    const middle = (low + high) / 2n;
    return ((await this.#timeOf(middle)) ?? -1n) < timeSeconds
      ? await this.#firstBlockFrom(timeSeconds, middle + 1n, high)
      : await this.#firstBlockFrom(timeSeconds, low, middle);
  }

  async #timeOf(block: bigint): Promise<bigint | null> {
    try {
      return (await blockByNumber(this.#call, block))?.timestampSeconds ?? null;
    } catch (error) {
      if (isRefusal(error) && isPruned(error.words) && !isRateLimited(error.words)) return null;
      throw error;
    }
  }
}
