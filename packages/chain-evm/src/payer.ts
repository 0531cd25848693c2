import { assert, type EvmAddress } from "@quorate/core";
import {
  type AbortOptions,
  ChainError,
  type ChainReceipt,
  type ChainSigner,
  type Hex,
  type UnsignedTransaction,
} from "@quorate/ports";
import { bytesToHex, getContractAddress, keccak256 } from "viem";
import { canonicalReceipt, estimateGas, transactionCountAt } from "./client/chain-reads.ts";
import { createEndpointPool, lasting, type PoolDependencies } from "./client/endpoint-pool.ts";
import { feesFor, readMarket } from "./client/fees.ts";
import { blockGas, chooseEstimate, gatherEstimates, withHeadroom } from "./client/gas.ts";
import { max, min } from "./rpc/figures.ts";
import { addressHex, toEvmAddress } from "./rpc/hex.ts";
import { toAccount } from "./signer/local-signer.ts";

/** Who pays for single transactions, and through which endpoints. */
export interface PayerOptions {
  readonly rpcUrls: readonly string[];
  readonly chainId: number;
  /** In hexadecimal, as `loadKeyFile` gives it. */
  readonly privateKey: string;
}

/** The same with a key that may be elsewhere. It can't deploy a contract. */
export type SignerPayerOptions = Omit<PayerOptions, "privateKey"> & {
  readonly signer: ChainSigner;
};

export interface OneCall {
  /** Null makes a contract of `data`. */
  readonly to: EvmAddress | null;
  readonly data: Hex;
}

const TIMEOUT_MS = 10_000;
const WAIT_MS = 120_000;
/** A nonce that has been used, or that waits behind another, counts as such after so long. Receipts come late, and blocks slowly. */
const SURE_MS = { overtaken: 10_000, blocked: 40_000 } as const;
const POLL_MS = 200;
const COUNT_POLL_MS = 2_000;
// From 0.001 gwei doubled each time: above what any known chain asks for.
const OFFERS_MAX = 20;
/** How often a call that ran out of gas is sent again with twice as much. Each try is paid for. */
const GAS_RAISES_MAX = 3;

/**
 * Sends one call from a key and waits until it is in a block (not until that is final). It is simulated first, so that what
 * the contract refuses costs nothing. Not idempotent by itself: a delivery and an advance are, by the contract.
 * @throws ChainError WRONG_CHAIN, RPC_UNREACHABLE, RPC_ERROR, or REVERTED with the contract's own error by name. When it
 * waited in vain the message names the hash: look there before sending again.
 */
export async function sendCall(
  payer: PayerOptions | SignerPayerOptions,
  call: OneCall,
  dependencies: PoolDependencies,
  options: AbortOptions = {},
): Promise<ChainReceipt> {
  return (await createPayer(payer, dependencies).send(call, options)).receipt;
}

/** An account that sends transactions one by one, for a person who waits. The submitter's own way is another: it must not lose one. */
export function createPayer(
  options: PayerOptions | SignerPayerOptions,
  dependencies: PoolDependencies,
) {
  const account = payingAccount(options);
  const from = addressHex(account.address);
  const { rpcUrls, chainId } = options;
  const settings = { rpcUrls, chainId, timeoutMs: TIMEOUT_MS, unhealthyMs: 0 };
  const pool = createEndpointPool(settings, dependencies);

  /** @returns the receipt with the events of `to`, and the contract that it made, if any */
  const send = async ({ to, data }: OneCall, options: AbortOptions = {}) => {
    const transaction = { from, data, ...(to === null ? {} : { to: addressHex(to) }) };
    const estimates = await gatherEstimates(
      pool,
      (call) => estimateGas(call, transaction),
      options,
    );
    const block = await blockGas(pool, options);
    let needed = chooseEstimate(estimates, block);
    for (let raises = 0; ; raises++) {
      const gas =
        block === null ? withHeadroom(needed) : min(withHeadroom(needed), max(block, needed));
      const sent = await sendWith(gas, { to, data }, options);
      const { hash, status, blockNumber, gasUsed } = sent.receipt;
      if (status === "success") return sent;
      const ranOutOfGas = gasUsed >= needed;
      const canRaise = raises < GAS_RAISES_MAX && (block === null || gas < block);
      if (!ranOutOfGas || !canRaise) {
        const why = ranOutOfGas
          ? `${gas} gas was too little, though the endpoints estimate less: use another endpoint`
          : "the contract's state has changed since it was simulated";
        throw lasting("REVERTED", `transaction ${hash} reverted in block ${blockNumber}: ${why}`);
      }
      dependencies.logger.warn("a transaction ran out of gas, and is sent again with more", {
        hash,
      });
      needed = block === null ? 2n * gasUsed : min(2n * gasUsed, block);
    }
  };

  const sendWith = async (gas: bigint, { to, data }: OneCall, { signal }: AbortOptions) => {
    const nonce = await pool.read((call) => transactionCountAt(call, from, "pending"), { signal });
    const offer = async () => {
      const fees = feesFor(await pool.read(readMarket, { signal }), pool.tips.leastWei);
      const raw = await account.sign({ chainId, nonce, to, data, gasLimit: gas, fees }, { signal });
      return { hash: keccak256(raw), outcome: await pool.sendRaw(raw, { signal }) };
    };
    let { hash, outcome } = await offer();
    // Each refusal raises what is offered next; the last one is told.
    for (let offers = 1; outcome.kind === "tip-too-low" && offers < OFFERS_MAX; offers++)
      ({ hash, outcome } = await offer());
    if (outcome.kind !== "accepted" && outcome.kind !== "already-known")
      throw new ChainError("RPC_ERROR", `transaction ${hash} was not taken: ${outcome.detail}`, {
        retryable: outcome.kind === "unreachable",
      });
    const created = to === null ? toEvmAddress(getContractAddress({ from, nonce })) : null;
    const receipt = await receiptOf(hash, nonce, to ?? created, { signal });
    return { receipt, created };
  };

  const receiptOf = async (
    hash: Hex,
    nonce: bigint,
    contract: EvmAddress | null,
    { signal }: AbortOptions,
  ) => {
    const { clock } = dependencies;
    const to = contract === null ? null : addressHex(contract);
    const deadlineMs = clock.monotonicMs() + WAIT_MS;
    const watch = watchNonce(nonce, { signal });
    for (;;) {
      let problem = "";
      let obstacle: string | null = null;
      try {
        const receipt = await pool.read((call) => canonicalReceipt(call, hash, to), { signal });
        if (receipt !== null) return receipt;
        obstacle = await watch();
      } catch (error) {
        // It is sent: an endpoint that fails now, or is still indexing, may tell in a moment.
        if (!(error instanceof ChainError)) throw error;
        problem = ` (${error.message})`;
      }
      if (obstacle !== null) throw lasting("RPC_ERROR", `transaction ${hash} ${obstacle}`);
      if (clock.monotonicMs() >= deadlineMs)
        throw lasting(
          "RPC_ERROR",
          `transaction ${hash} is in no block after ${WAIT_MS} ms; it may still come${problem}`,
        );
      await clock.sleep(POLL_MS, { signal });
    }
  };

  /** A node may pay with the same key. @returns a function that tells why waiting is in vain, or null */
  const watchNonce = (nonce: bigint, options: AbortOptions): (() => Promise<string | null>) => {
    const { clock } = dependencies;
    let readAtMs = clock.monotonicMs();
    let mined = { count: -1n, sinceMs: readAtMs };
    return async () => {
      if (clock.monotonicMs() - readAtMs < COUNT_POLL_MS) return null;
      readAtMs = clock.monotonicMs();
      const all = await pool.read((call) => transactionCountAt(call, from, "latest"), options);
      const count = min(all, nonce + 1n);
      if (count !== mined.count) mined = { count, sinceMs: readAtMs };
      const lastedMs = readAtMs - mined.sinceMs;
      if (count > nonce && lastedMs >= SURE_MS.overtaken)
        return `has no receipt, though its nonce ${nonce} is used. Most likely another transaction of this key took it: repeat the command`;
      if (count < nonce && lastedMs >= SURE_MS.blocked)
        return `waits behind nonce ${count} of this key, which is not being mined; it may still come. To get past that, pay with another key (--pay-with)`;
      return null;
    };
  };

  return { pool, send };
}

interface PayingAccount {
  readonly address: EvmAddress;
  sign(
    call: Omit<UnsignedTransaction, "to" | "valueWei"> & OneCall,
    options: AbortOptions,
  ): Promise<Hex>;
}

function payingAccount(payer: PayerOptions | SignerPayerOptions): PayingAccount {
  if (!("privateKey" in payer))
    return {
      address: payer.signer.address,
      sign: async ({ to, ...call }, options) => {
        assert(to !== null, "a contract is deployed with a private key");
        return bytesToHex((await payer.signer.sign({ ...call, to, valueWei: 0n }, options)).raw);
      },
    };
  const account = toAccount(payer.privateKey);
  return {
    address: toEvmAddress(account.address),
    sign: ({ chainId, nonce, to, data, gasLimit, fees }) =>
      account.signTransaction({
        type: "eip1559",
        chainId,
        nonce: Number(nonce),
        data,
        gas: gasLimit,
        maxFeePerGas: fees.maxFeePerGasWei,
        maxPriorityFeePerGas: fees.maxPriorityFeePerGasWei,
        ...(to === null ? {} : { to: addressHex(to) }),
      }),
  };
}
