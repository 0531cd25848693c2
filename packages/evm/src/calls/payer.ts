import { assert, type EvmAddress } from "@quorate/core";
import {
  type AbortOptions,
  ChainError,
  type ChainReceipt,
  type ChainSigner,
  type Hex,
  type SendOutcome,
  SignerError,
} from "@quorate/core/ports";
import { getContractAddress } from "viem";
import { lasting, type PoolDependencies, passing } from "../client/endpoint-pool.ts";
import { LONE_CAP_WEI } from "../client/fees.ts";
import {
  blockGas,
  chooseEstimate,
  gasReached,
  gatherEstimates,
  withHeadroom,
} from "../client/gas.ts";
import { max, min } from "../rpc/figures.ts";
import { addressHex, toEvmAddress } from "../rpc/hex.ts";
import { createLocalSigner } from "../signer/local-signer.ts";
import { AgreedChain } from "./agreed-chain.ts";
import {
  CallSender,
  COST_CAP_ADVICE,
  type Ending,
  type Quote,
  type Unmined,
} from "./call-sender.ts";
import { plausibleEstimate } from "./plausible.ts";
import { commandPolicy } from "./policies.ts";
import { type Call, transactionOf } from "./simulate.ts";

/** The account that pays for a one-off transaction, and the endpoints to send it through. */
export interface PayerOptions {
  readonly rpcUrls: readonly string[];
  readonly chainId: number;
  /** The private key in hexadecimal, as `loadKeyFile` returns it. */
  readonly privateKey: string;
  /** The minimum tip, in gwei per gas. Default: whatever the chain requires. */
  readonly leastTipGwei?: number | undefined;
  /**
   * The highest max fee to offer, in wei per gas. Default: no cap, or 100 gwei if only one of
   * several endpoints reports a price.
   */
  readonly feeCapWei?: bigint | undefined;
}

/** Like `PayerOptions`, with a signer that may be remote. It can't deploy a contract. */
export type SignerPayerOptions = Omit<PayerOptions, "privateKey"> & {
  readonly signer: ChainSigner;
};

export const SENDING = {
  timeoutMs: 10_000,
  rank: "transaction",
  needed: 1,
} as const;
/** A fee cap so high that it means "no cap". */
export const NO_CAP_WEI = 2n ** 128n;
/**
 * Timeouts in ms: for retrying transient failures before the call is sent, for waiting behind
 * another nonce, and for the transaction to be mined.
 */
const WAIT_MS = { unsent: 5_000, blocked: 40_000, unmined: 120_000 } as const;
const POLL_MS = 200;
/**
 * Maximum retries, each with twice the gas, of a call that ran out of gas. Every attempt costs a
 * fee.
 */
const GAS_RAISES_MAX = 3;
/**
 * The outcomes after which the transaction may be in a mempool, or may get there when it is resent.
 */
const HOPEFUL: readonly SendOutcome["kind"][] = [
  "accepted",
  "already-known",
  "nonce-too-low",
  "unknown",
  "unreachable",
];

/**
 * Sends one call, and waits until it is mined, but not until it is final. The call is simulated
 * first, so a call that the contract refuses costs nothing. This function is not idempotent,
 * although the recorder makes its `record` and `advance` calls so.
 * @throws ChainError WRONG_CHAIN, RPC_UNREACHABLE, RPC_ERROR, RPC_DISAGREE, or REVERTED with the
 * name of the contract's error. After a timeout the message has the transaction's hash: check that
 * transaction before sending again
 */
export async function sendCall(
  payer: PayerOptions | SignerPayerOptions,
  call: Call,
  dependencies: PoolDependencies,
  options: AbortOptions = {},
): Promise<ChainReceipt> {
  return (await pay(payer, call, dependencies, options)).receipt;
}

/** The endpoints of a payer. */
export const chainOf = (
  { rpcUrls, chainId }: Pick<PayerOptions, "rpcUrls" | "chainId">,
  dependencies: PoolDependencies,
): AgreedChain => new AgreedChain({ rpcUrls, chainId, ...SENDING }, dependencies, "pair");

/** Like `sendCall`, but also returns the address of the contract that the call deployed, if any. */
export async function pay(
  payer: PayerOptions | SignerPayerOptions,
  call: Call,
  dependencies: PoolDependencies,
  options: AbortOptions,
): Promise<{ readonly receipt: ChainReceipt; readonly created: EvmAddress | null }> {
  assert(call.to !== null || "privateKey" in payer, "a contract is deployed with a private key");
  const signer = "privateKey" in payer ? createLocalSigner(payer) : payer.signer;
  const from = addressHex(signer.address);
  const { estimate, block } = await estimateCall(payer, from, call, dependencies, options);
  const sender = await openSender({ ...payer, signer }, dependencies, options);

  let needed = estimate;
  for (let raises = 0; ; raises++) {
    const gas = gasLimitFor(needed, block);
    const { kind, receipt, nonce } = await sendOnce(sender, call, gas, dependencies, options);
    const { hash, status, blockNumber } = receipt;
    const gasUsed = gasReached(receipt, gas);
    const changed = "the contract's state has changed since it was simulated";
    if (kind === "cancelled")
      throw lasting("REVERTED", `the call was cancelled by transaction ${hash}: ${changed}`);
    if (status === "success") {
      const created = call.to === null ? toEvmAddress(getContractAddress({ from, nonce })) : null;
      return { receipt, created };
    }
    const ranOutOfGas = gasUsed >= needed;
    const hasNonceLeft = call.nonce === undefined && raises < GAS_RAISES_MAX;
    const canRaise = hasNonceLeft && (block === null || gas < block);
    if (!ranOutOfGas || !canRaise) {
      const why = ranOutOfGas
        ? `${gas} gas was too little, though the endpoints estimate less: use another endpoint`
        : changed;
      throw lasting("REVERTED", `transaction ${hash} reverted in block ${blockNumber}: ${why}`);
    }
    dependencies.logger.warn("a transaction ran out of gas, and is sent again with more", { hash });
    needed = block === null ? 2n * gasUsed : min(2n * gasUsed, block);
  }
}

/** What `pay` would need in the payer's account now. Nothing is sent. */
export async function quoteCall(
  payer: PayerOptions,
  call: Call,
  dependencies: PoolDependencies,
  options: AbortOptions,
): Promise<Quote> {
  const signer = createLocalSigner(payer);
  const from = addressHex(signer.address);
  const { estimate, block } = await estimateCall(payer, from, call, dependencies, options);
  const sender = await openSender({ ...payer, signer }, dependencies, options);
  return await sender.quote(gasLimitFor(estimate, block), call.data.length / 2 - 1, options);
}

/** The gas that a call needs, and the gas of a block if that is known. */
async function estimateCall(
  place: Pick<PayerOptions, "rpcUrls" | "chainId">,
  from: Hex,
  call: Call,
  dependencies: PoolDependencies,
  options: AbortOptions,
): Promise<{ readonly estimate: bigint; readonly block: bigint | null }> {
  const { pool } = chainOf(place, dependencies);
  const transaction = transactionOf(from, call);
  const estimates = await gatherEstimates(
    pool,
    (rpc) => plausibleEstimate(rpc, transaction),
    options,
  );
  const block = await blockGas(pool, options);
  return { estimate: chooseEstimate(estimates, block), block };
}

const gasLimitFor = (needed: bigint, block: bigint | null): bigint =>
  block === null ? withHeadroom(needed) : min(withHeadroom(needed), max(block, needed));

/** @throws ChainError if gas costs more than the cap */
async function openSender(
  payer: SignerPayerOptions,
  dependencies: PoolDependencies,
  options: AbortOptions,
): Promise<CallSender> {
  const { rpcUrls, chainId, leastTipGwei, signer, feeCapWei = NO_CAP_WEI } = payer;
  const hasCap = feeCapWei < NO_CAP_WEI;
  const caps = { feeCapWei, loneCapWei: hasCap ? feeCapWei : LONE_CAP_WEI };
  const settings = { ...SENDING, ...caps, rpcUrls, chainId, leastTipGwei, signer };
  const sender = new CallSender({ ...settings, policy: commandPolicy() }, dependencies);
  if (!hasCap) return sender;
  const { unaffordableGwei } = await sender.quote(0n, 0, options);
  if (unaffordableGwei === null) return sender;
  const why = "which the fee cap does not allow: wait, or raise the cap";
  throw passing("RPC_ERROR", `gas costs ${unaffordableGwei} gwei, ${why}`);
}

/**
 * Sends a call and waits until it ends. It never uses a second nonce, because the call may not be
 * idempotent.
 */
async function sendOnce(
  sender: CallSender,
  call: Call,
  gas: bigint,
  { clock }: PoolDependencies,
  options: AbortOptions,
): Promise<Exclude<Ending, { readonly kind: "lost" }>> {
  const startMs = clock.monotonicMs();
  const endings: Ending[] = [];
  let before: Unmined | null = null;
  for (;;) {
    let problem: string | null = null;
    try {
      await sender.tend((ending) => endings.push(ending), options);
      if (before === null) await sender.send(call, gas, options);
    } catch (error) {
      if (!(error instanceof ChainError || error instanceof SignerError)) throw error;
      // Wait longer on a disagreement: an endpoint that has just stalled disagrees for a minute,
      // and is ignored after that.
      const patienceMs = error.code === "RPC_DISAGREE" ? WAIT_MS.unmined : WAIT_MS.unsent;
      const mayPass = error.retryable && clock.monotonicMs() - startMs < patienceMs;
      if (before === null && !mayPass) throw error;
      problem = error.message;
    }
    const [ending] = endings;
    if (ending !== undefined && ending.kind !== "lost") return ending;
    const now = sender.oldest;
    const waitedMs = clock.monotonicMs() - startMs;
    if (before !== null) {
      const obstacle =
        now === null
          ? `has no receipt, though its nonce ${before.nonce} is used. Most likely another transaction of this key took it: repeat the command`
          : obstacleTo(now, problem === null && now.hash === before.hash, waitedMs);
      if (obstacle !== null) {
        const detail = problem === null ? "" : ` (${problem})`;
        throw lasting("RPC_ERROR", `transaction ${before.hash} ${obstacle}${detail}`);
      }
    }
    // Poll again at once after sending, because a chain that mines instantly already has the
    // receipt.
    const isJustSent = before === null && now !== null;
    before = now;
    if (!isJustSent) await clock.sleep(POLL_MS, options);
  }
}

/**
 * Why it is pointless to keep waiting for a transaction, or null.
 * @param isLastOffer true if the sender had a chance to replace the transaction, and did not
 */
function obstacleTo(unmined: Unmined, isLastOffer: boolean, waitedMs: number): string | null {
  const { nonce, nextNonce, outcome, mayBePooled } = unmined;
  const isBehind = nonce > nextNonce;
  // Some chains reject a transaction while a lower nonce is unmined, and accept it later.
  const mayPass = HOPEFUL.includes(outcome.kind) || (isBehind && outcome.kind === "rejected");
  const advice = outcome.kind === "cost-capped" ? `. ${COST_CAP_ADVICE}` : "";
  if (isLastOffer && !mayPass && !mayBePooled) return `was not taken: ${outcome.detail}${advice}`;
  if (isBehind && waitedMs >= WAIT_MS.blocked)
    return `waits behind nonce ${nextNonce} of this key, which is not being mined; it may still come. To get past that, pay with another key (--pay-with)`;
  if (waitedMs < WAIT_MS.unmined) return null;
  return `is in no block after ${WAIT_MS.unmined} ms; it may still come. The last answer was ${outcome.detail}`;
}
