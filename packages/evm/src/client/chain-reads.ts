import { assert, isRecord } from "@quorate/core";
import {
  type BlockRef,
  ChainError,
  type ChainReceipt,
  type FinalityMode,
  type Hex,
} from "@quorate/core/ports";
import { decodeRecordEvent, IN_FORCE } from "../recorder/recorder-codec.ts";
import { isRefusal, malformed, type RpcCall, RpcFailure } from "../rpc/json-rpc.ts";
import {
  isBlockMissing,
  isGasCapped,
  isInternalError,
  isPruned,
  isRateLimited,
  isRevert,
} from "../rpc/rpc-errors.ts";
import { quantity, readBlock, readData, readQuantity, readReceipt } from "../rpc/rpc-shapes.ts";
import { lasting, passing, type Work } from "./endpoint-pool.ts";
import { describeRevert } from "./revert.ts";
import { checkNotSyncing } from "./sync-status.ts";

// Reads against a single endpoint. The endpoint pool decides which endpoints run them.

/**
 * The newest block.
 * @throws ChainError WRONG_CHAIN if the block has no base fee, because our EIP-1559 transactions
 * would never be valid on that chain
 */
export async function newestBlock(call: RpcCall): Promise<BlockRef> {
  const answer = await call("eth_getBlockByNumber", ["latest", false]);
  if (isRecord(answer) && (answer["baseFeePerGas"] ?? null) === null) {
    await checkNotSyncing(call);
    throw lasting(
      "WRONG_CHAIN",
      "the chain's newest block has no baseFeePerGas: it lacks EIP-1559, which the submitter's transactions need",
    );
  }
  const block = readBlock(answer);
  if (block === null) throw new RpcFailure("malformed", "the endpoint has no newest block");
  return block;
}

/**
 * The block that the chain tags as finalized or safe. Null if the chain has no such tag, or it
 * points to the genesis block.
 */
async function blockByTag(call: RpcCall, tag: "finalized" | "safe"): Promise<BlockRef | null> {
  try {
    const block = readBlock(await call("eth_getBlockByNumber", [tag, false]));
    return block?.number === 0n ? null : block;
  } catch (error) {
    if (!isRefusal(error) || isRateLimited(error.words)) throw error;
    // Chains without this tag refuse it with many different errors. To tell them from an endpoint
    // that refuses every request, check that "latest" works.
    await call("eth_getBlockByNumber", ["latest", false]);
    return null;
  }
}

/** The canonical block at a height; null when there is none. */
export async function blockByNumber(call: RpcCall, number: bigint): Promise<BlockRef | null> {
  const answer = await call("eth_getBlockByNumber", [quantity(number), false]).catch((error) => {
    // Some endpoints answer with an error instead of null.
    if (isRefusal(error) && isBlockMissing(error.words)) return null;
    throw error;
  });
  const block = readBlock(answer);
  if (block !== null && block.number !== number)
    throw malformed("is not the block that was requested");
  return block;
}

/** The newest block that is final under `mode`. Null if there is none yet. */
export async function finalBlock(call: RpcCall, mode: FinalityMode): Promise<BlockRef | null> {
  if (mode.kind !== "confirmations") return await blockByTag(call, mode.kind);
  assert(
    Number.isSafeInteger(mode.blocks) && mode.blocks >= 0,
    "confirmations must be a whole number from 0 up",
  );
  const newest = await newestBlock(call);
  if (mode.blocks === 0) return newest;
  const number = newest.number - BigInt(mode.blocks);
  return number < 0n ? null : await blockByNumber(call, number);
}

/**
 * Wraps a read of an account's state at a block, and reports pruned state as its own error.
 * @param at the block. The state of "latest" and "pending" is never pruned
 * @throws ChainError STATE_PRUNED
 */
export function keptBy<T>(
  work: Work<T>,
  address: string,
  at: "latest" | "pending" | bigint,
): Work<T> {
  if (typeof at !== "bigint") return work;
  return async (call, label) => {
    const pruned = (detail: string, cause?: unknown): ChainError =>
      lasting(
        "STATE_PRUNED",
        `endpoint ${label} no longer has the requested state of block ${at}, which only an archive node keeps: ${detail}`,
        cause,
      );
    const value = await work(call, label).catch(async (error: unknown) => {
      if (!isRefusal(error)) throw error;
      const isUnexplained = isInternalError(error.words);
      if (isPruned(error.words) || (isUnexplained && (await lacksState(call, address, at))))
        throw pruned(error.message, error);
      throw error;
    });
    // Besu reports a transaction count of 0 for a pruned state.
    if (value === 0n && (await lacksState(call, address, at)))
      throw pruned("it answers eth_getCode with null");
    return value;
  };
}

/**
 * Besu does not say that it has pruned a state. It answers a call with "Internal error", and a
 * transaction count with 0. Only eth_getCode tells, with null instead of "0x".
 */
function lacksState(call: RpcCall, address: string, block: bigint): Promise<boolean> {
  return call("eth_getCode", [address, quantity(block)]).then(
    (code) => code === null,
    (error: unknown) => {
      if (isRefusal(error) && !isRateLimited(error.words)) return isPruned(error.words);
      throw error;
    },
  );
}

/**
 * The account's transaction count, which is its next nonce. If the endpoint does not support
 * "pending", it falls back to "latest".
 */
export async function transactionCountAt(
  call: RpcCall,
  address: string,
  at: "latest" | "pending" | bigint,
): Promise<bigint> {
  const params = [address, typeof at === "bigint" ? quantity(at) : at];
  const answer = await call("eth_getTransactionCount", params).catch((error: unknown) => {
    if (at !== "pending" || !isRefusal(error) || isRateLimited(error.words)) throw error;
    return call("eth_getTransactionCount", [address, "latest"]);
  });
  const count = readQuantity(answer, "transaction count");
  // No real account has such a count, and accepting it would skip every nonce below it.
  if (count > BigInt(Number.MAX_SAFE_INTEGER))
    throw malformed("has an impossible transaction count");
  return count;
}

/** The receipt, if its block is still the canonical one at its height; else null. */
export async function canonicalReceipt(
  call: RpcCall,
  hash: Hex,
  contract: Hex | null,
): Promise<ChainReceipt | null> {
  const answer = await call("eth_getTransactionReceipt", [hash]);
  const receipt = readReceipt(answer, hash, contract);
  if (receipt === null) return null;
  // An endpoint may go on serving the receipt of a block that was reorged away.
  const block = await blockByNumber(call, receipt.blockNumber);
  if (block?.hash !== receipt.blockHash) return null;
  // Refuse a receipt whose block is beyond the endpoint's own head. Otherwise one endpoint could
  // make an unused nonce look used for ever, by naming a block that the chain will never reach. The
  // head is read last, because it only rises.
  const { number } = await newestBlock(call);
  if (receipt.blockNumber > number)
    throw malformed(
      `has a receipt of block ${receipt.blockNumber}, but the endpoint's own head is block ${number}`,
    );
  const { logs, ...rest } = receipt;
  return { ...rest, events: logs.flatMap((log) => decodeRecordEvent(log) ?? []) };
}

export async function balanceOf(call: RpcCall, address: string): Promise<bigint> {
  return readQuantity(await call("eth_getBalance", [address, "latest"]), "balance");
}

/** The return data of a contract call, or "0x" if the address has no code. */
export async function callContract(call: RpcCall, to: string, data: Hex, block: string) {
  return readData(await call("eth_call", [{ to, data }, block]), "contract answer");
}

/** The code at an address; "0x" when there is none. */
export async function codeAt(call: RpcCall, contract: string, block: string): Promise<Hex> {
  return readData(await call("eth_getCode", [contract, block]), "code");
}

/**
 * Verifies that the address holds a recorder contract.
 * @throws ChainError NO_CONTRACT
 */
export async function checkContract(
  call: RpcCall,
  label: string,
  contract: string,
  block = "latest",
): Promise<void> {
  if ((await codeAt(call, contract, block)) === "0x") {
    await checkNotSyncing(call);
    throw noContract(label, contract);
  }
  let isEmpty = false;
  try {
    // Call the view function for the current charter (the trustee set). Recorders from earlier
    // builds lack it, so this tells the versions apart.
    const answer = await callContract(call, contract, IN_FORCE.data, block);
    isEmpty = answer === "0x";
    if (!isEmpty) return void IN_FORCE.decode(answer);
  } catch (error) {
    if (!(error instanceof RpcFailure) || error.kind === "unreachable") throw error;
    if (error.kind === "error" && !isRevert(error.rpcCode, error.words)) throw error;
  }
  // Behind a load balancer, the call may have reached a node that lacks the deployment's block. So
  // repeat both reads at one block.
  if (isEmpty && block === "latest")
    return await checkContract(call, label, contract, quantity((await newestBlock(call)).number));
  throw lasting(
    "NO_CONTRACT",
    `endpoint ${label} has code at ${contract}, but it is no QuorateRecorder of this version: inForce() names no charter`,
  );
}

/**
 * The error for an address without the recorder. It is transient, because the endpoint may not have
 * reached the deployment's block yet.
 */
export function noContract(label: string, contract: string): ChainError {
  return passing(
    "NO_CONTRACT",
    `endpoint ${label} has no code at ${contract}: expected the QuorateRecorder contract there; unless it was deployed a moment ago or the endpoint is behind, correct chain.contractAddress`,
  );
}

/**
 * The gas that a transaction needs, without headroom.
 * @throws ChainError REVERTED, with the name of the contract's error, or BATCH_TOO_LARGE if the
 * endpoint allows less gas than is needed
 */
export async function estimateGas(
  call: RpcCall,
  transaction: { readonly from: string; readonly to?: string; readonly data: Hex },
): Promise<bigint> {
  try {
    // Omit the block parameter, which some endpoints refuse. Endpoints then default to their newest
    // or their pending block.
    return readQuantity(await call("eth_estimateGas", [transaction]), "gas");
  } catch (error) {
    if (!isRefusal(error)) throw error;
    if (isGasCapped(error.words))
      throw lasting(
        "BATCH_TOO_LARGE",
        `it needs more gas than is allowed: ${error.message}`,
        error,
      );
    if (!isRevert(error.rpcCode, error.words)) throw error;
    throw lasting("REVERTED", `the contract refuses it: ${describeRevert(error)}`, error);
  }
}

/** The gas that a block may use; null when the endpoint does not tell. */
export async function blockGasLimit(call: RpcCall): Promise<bigint | null> {
  const block = await call("eth_getBlockByNumber", ["latest", false]);
  const limit = isRecord(block) ? (block["gasLimit"] ?? null) : null;
  return limit === null ? null : readQuantity(limit, "block gas limit");
}
