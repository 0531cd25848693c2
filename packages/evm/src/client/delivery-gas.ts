import { type EvmAddress, recordKeyOf } from "@quorate/core";
import type { AbortOptions, ChainReceipt, Delivery, Hex } from "@quorate/core/ports";
import { LRUCache } from "lru-cache";
import { parseTransaction } from "viem";
import { encodeDelivery, recordsView } from "../recorder/recorder-codec.ts";
import { max, min } from "../rpc/figures.ts";
import { keccakOfHex } from "../rpc/hex.ts";
import { nullOn, type RpcCall, RpcFailure } from "../rpc/json-rpc.ts";
import { callContract, estimateGas } from "./chain-reads.ts";
import { type EndpointPool, lasting, type Work } from "./endpoint-pool.ts";
import {
  blockGas,
  chooseEstimate,
  gasReached,
  gatherEstimates,
  TRANSACTION_GAS_CAP,
  withHeadroom,
} from "./gas.ts";
import { estimateResultGas, slotsOf } from "./result-gas.ts";

/**
 * The maximum share of a block's gas limit that a batch may use. It leaves room for other
 * transactions, and for a falling block gas limit.
 */
const BLOCK_SHARE_PERCENT = 75n;
/**
 * Minimum gas limit, in percent of the needed gas, when the usual headroom is cut to fit
 * `TRANSACTION_GAS_CAP`.
 */
const CAPPED_HEADROOM_PERCENT = 105n;
/**
 * Maximum factor, in percent, by which gas estimates are scaled up after receipts showed them to be
 * too low. It keeps the gas limit affordable.
 */
const CORRECTION_PERCENT_MAX = 1_600n;
/** Maximum deliveries whose estimates are remembered until their receipts are final. */
const PENDING_MAX = 4_096;

/**
 * Chooses the gas limits of transactions that deliver results to the recorder. A limit is based on
 * the endpoints' estimates, corrected by the last final receipt, and does not depend on gas prices.
 * The correction is lost on a restart.
 */
export class DeliveryGas {
  readonly #pool: EndpointPool;
  readonly #contract: Hex;
  readonly #estimateByCall = new LRUCache<Hex, bigint>({ max: PENDING_MAX });
  readonly #sent = new LRUCache<Hex, { estimate: bigint; limit: bigint }>({ max: PENDING_MAX });
  /** The gas that deliveries really need, in percent of their estimates. */
  #correctionPercent = 100n;
  /** The last delivery that recorded all of its results. */
  #lastPaid: { readonly results: bigint; readonly gas: bigint } | null = null;

  constructor(pool: EndpointPool, contract: Hex) {
    this.#pool = pool;
    this.#contract = contract;
  }

  /** @throws ChainError BATCH_TOO_LARGE; REVERTED when the contract refuses the delivery */
  async simulate(
    from: EvmAddress,
    delivery: Delivery,
    options: AbortOptions,
  ): Promise<{ readonly gasLimit: bigint; readonly isNew?: true }> {
    const data = encodeDelivery(delivery);
    const results = BigInt(delivery.certificate.batch.items.length);
    let holdingNone = 0;
    const ask: Work<bigint> = async (call) => {
      // Estimate first, then read the records. The extra gas for a reorg then covers every result
      // that the estimate saw as already recorded.
      const gas = await estimateGas(call, { from, to: this.#contract, data });
      const slots = await this.#heldSlots(call, delivery).catch(nullOn(RpcFailure));
      if (slots === 0n) holdingNone++;
      return gas + (await reorgReserve(call, from, slots ?? 0n));
    };
    const [estimates, block] = await Promise.all([
      gatherEstimates(this.#pool, ask, options),
      blockGas(this.#pool, options),
    ]);
    const estimate = chooseEstimate(estimates, roomIn(block), this.#ceilingFor(results));
    this.#estimateByCall.set(keccakOfHex(data), estimate);
    const gasLimit = this.#limitFor(estimate, results, block);
    return holdingNone === this.#pool.labels.length ? { gasLimit, isNew: true } : { gasLimit };
  }

  /** @param block the block gas limit, if known */
  #limitFor(estimate: bigint, results: bigint, block: bigint | null): bigint {
    const room = roomIn(block);
    const needed = (estimate * this.#correctionPercent) / 100n;
    // Ignore the EIP-7825 cap if the estimate exceeds it, which shows that the chain has none, or
    // if the batch is a single result that can't be split.
    const mayBeCapped = estimate <= TRANSACTION_GAS_CAP && results > 1n;
    const limit = mayBeCapped ? cappedLimitFor(needed) : withHeadroom(needed);
    if (room === null || limit <= room) return limit;
    // A single result can't be split, so send it with the most gas that fits. Refusing it would be
    // permanent, because only a receipt can lower `#correctionPercent` again.
    if (results === 1n && withHeadroom(estimate) <= room) return room;
    throw lasting(
      "BATCH_TOO_LARGE",
      `the batch needs ${limit} gas, and a block has ${block}, of which a batch may take ${BLOCK_SHARE_PERCENT} %`,
    );
  }

  /** Links a transaction to the estimate of the delivery that it carries, if any. */
  noteSent(raw: Hex): void {
    const { data = "0x", gas: limit = 0n } = fieldsOf(raw);
    const estimate = this.#estimateByCall.get(keccakOfHex(data));
    if (estimate !== undefined) this.#sent.set(keccakOfHex(raw), { estimate, limit });
  }

  /**
   * Learns from a delivery's receipt how much to scale later gas estimates.
   * @param receipt a receipt on which the endpoints agree, because a single endpoint must not
   * control the gas limits
   */
  noteReceipt(receipt: ChainReceipt): void {
    const { hash, status, events } = receipt;
    const sent = this.#sent.get(hash);
    if (sent === undefined) return;
    this.#sent.delete(hash);
    const { estimate, limit } = sent;
    const gasUsed = gasReached(receipt, limit);
    const usedPercent = (100n * gasUsed) / max(estimate, 1n);
    const ranOutOfGas = status === "reverted" && gasUsed >= estimate;
    const recordedAll = events.length > 0 && events.every(({ kind }) => kind === "recorded");
    if (ranOutOfGas) {
      this.#correct(max(this.#correctionPercent, 2n * usedPercent));
      this.#lastPaid = null;
    } else if (recordedAll) {
      // Some chains charge most of the gas limit, whatever the transaction needed. Cap the scaling
      // factor, or each gas limit would raise the next.
      const headroomPercent = (100n * withHeadroom(estimate)) / max(estimate, 1n);
      const mostPercent = max(this.#correctionPercent, headroomPercent);
      if (gasUsed !== limit) this.#correct(min(usedPercent, mostPercent));
      this.#lastPaid = { results: BigInt(events.length), gas: gasUsed };
    }
  }

  #correct(percent: bigint): void {
    this.#correctionPercent = min(max(percent, 100n), CORRECTION_PERCENT_MAX);
  }

  /**
   * An upper bound for an estimate: twice the most that this many results can cost, judging by the
   * last successful delivery.
   */
  #ceilingFor(results: bigint): bigint | null {
    const last = this.#lastPaid;
    return last === null ? null : (2n * last.gas * max(results, last.results)) / last.results;
  }

  /** The storage slots that the contract has already filled for this delivery's results. */
  async #heldSlots(call: RpcCall, delivery: Delivery): Promise<bigint> {
    const { clusterId } = delivery.charter;
    const { items } = delivery.certificate.batch;
    const view = recordsView(items.map(({ txId }) => recordKeyOf(clusterId, txId)));
    const records = view.decode(await callContract(call, this.#contract, view.data, "latest"));
    const held = items.filter((_, i) => records[i] !== null);
    return held.reduce((sum, { value }) => sum + slotsOf(value), 0n);
  }
}

/**
 * Extra gas for the results that the recorder already has, which an estimate leaves out. A reorg
 * may remove them, and the same signed transaction must then pay to store them. Without the reserve
 * that costs only one failed transaction, so a failed read returns 0 instead of delaying the
 * delivery.
 */
async function reorgReserve(call: RpcCall, from: string, slots: bigint): Promise<bigint> {
  if (slots === 0n) return 0n;
  return slots * ((await estimateResultGas(call, from).catch(nullOn(RpcFailure))) ?? 0n);
}

/** The maximum gas of a batch, given the block gas limit. */
const roomIn = (block: bigint | null): bigint | null =>
  block === null ? null : (block * BLOCK_SHARE_PERCENT) / 100n;

/** @throws ChainError BATCH_TOO_LARGE */
function cappedLimitFor(needed: bigint): bigint {
  if ((needed * CAPPED_HEADROOM_PERCENT) / 100n <= TRANSACTION_GAS_CAP)
    return min(withHeadroom(needed), TRANSACTION_GAS_CAP);
  throw lasting(
    "BATCH_TOO_LARGE",
    `the batch needs about ${needed} gas, and a transaction may use at most ${TRANSACTION_GAS_CAP} (EIP-7825)`,
  );
}

/**
 * Parses a raw transaction. Invalid bytes give no fields, and are left for the endpoints to refuse.
 */
function fieldsOf(raw: Hex): {
  readonly data?: Hex | undefined;
  readonly gas?: bigint | undefined;
} {
  try {
    return parseTransaction(raw);
  } catch {
    return {};
  }
}
