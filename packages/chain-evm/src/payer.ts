import type { EvmAddress } from "@quorate/core";
import {
  type AbortOptions,
  ChainError,
  type ChainReceipt,
  type Clock,
  type Hex,
  type Logger,
} from "@quorate/ports";
import { getContractAddress, keccak256 } from "viem";

import { canonicalReceipt, estimateGas, transactionCountAt } from "./client/chain-reads.ts";
import { createEndpointPool, type EndpointPool } from "./client/endpoint-pool.ts";
import { type FeePolicy, feesFor, readMarket } from "./client/fees.ts";
import { TipMemory } from "./client/tip-memory.ts";
import { addressHex, toEvmAddress } from "./rpc/hex.ts";
import { toAccount } from "./signer/local-signer.ts";

/** Who pays for single transactions, and through which endpoints. */
export interface PayerOptions {
  readonly rpcUrls: readonly string[];
  readonly chainId: number;
  /** In hexadecimal, as `loadKeyFile` gives it. */
  readonly privateKey: string;
  readonly feePolicy?: FeePolicy | undefined;
  /** Bound of one RPC call, in ms. Default 10,000. */
  readonly timeoutMs?: number | undefined;
  /** How long to wait for the receipt, in ms. Default 120,000. */
  readonly waitMs?: number | undefined;
}

export interface PayerDependencies {
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface OneCall {
  /** Null makes a contract of `data`. */
  readonly to: EvmAddress | null;
  readonly data: Hex;
}

export interface PaidCall {
  /** With the events of `to`. */
  readonly receipt: ChainReceipt;
  /** The contract that it made; null when it called one. */
  readonly created: EvmAddress | null;
}

/** An account that sends transactions one by one, for a person who waits. The submitter's own way is another: it must not lose one. */
export interface Payer {
  readonly pool: EndpointPool;
  send(call: OneCall, options?: AbortOptions): Promise<PaidCall>;
}

const TIMEOUT_MS_DEFAULT = 10_000;
const WAIT_MS_DEFAULT = 120_000;
const POLL_MS = 200;
// From 0.001 gwei doubled each time: above what any known chain asks for.
const OFFERS_MAX = 20;
const GAS_HEADROOM_PERCENT = 120n;

/**
 * Sends one call from a key and waits until it is in a block (not until that is final). It is simulated first, so that what
 * the contract refuses costs nothing. Not idempotent by itself: a delivery and an advance are, by the contract.
 * @throws ChainError WRONG_CHAIN, RPC_UNREACHABLE, RPC_ERROR, or REVERTED with the contract's own error by name. When it
 * waited in vain the message names the hash: look there before sending again.
 */
export async function sendCall(
  payer: PayerOptions,
  call: OneCall,
  dependencies: PayerDependencies,
  options: AbortOptions = {},
): Promise<ChainReceipt> {
  return (await createPayer(payer, dependencies).send(call, options)).receipt;
}

export function createPayer(options: PayerOptions, dependencies: PayerDependencies): Payer {
  const account = toAccount(options.privateKey);
  const from = addressHex(toEvmAddress(account.address));
  const tips = new TipMemory(dependencies);
  const pool = createEndpointPool(
    {
      rpcUrls: options.rpcUrls,
      chainId: options.chainId,
      timeoutMs: options.timeoutMs ?? TIMEOUT_MS_DEFAULT,
      unhealthyMs: 0,
      stopSignal: new AbortController().signal,
    },
    { ...dependencies, tips },
  );

  const send = async ({ to, data }: OneCall, { signal }: AbortOptions = {}): Promise<PaidCall> => {
    const target = to === null ? {} : { to: addressHex(to) };
    const { nonce, gas } = await pool.read(
      async (call) => {
        const estimate = await estimateGas(call, { from, data, ...target }, { signal });
        const count = await transactionCountAt(call, from, "pending", { signal });
        return { nonce: count, gas: (estimate * GAS_HEADROOM_PERCENT) / 100n };
      },
      { signal },
    );
    const offer = async () => {
      const market = await pool.read((call) => readMarket(call, { signal }), { signal });
      const fees = feesFor(market, tips.leastWei, options.feePolicy);
      const raw = await account.signTransaction({
        type: "eip1559",
        chainId: options.chainId,
        nonce: Number(nonce),
        data,
        gas,
        maxFeePerGas: fees.maxFeePerGasWei,
        maxPriorityFeePerGas: fees.maxPriorityFeePerGasWei,
        ...target,
      });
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
    const receipt = await receiptOf(hash, to ?? created, { signal });
    if (receipt.status === "reverted")
      throw new ChainError(
        "REVERTED",
        `transaction ${hash} reverted in block ${receipt.blockNumber}: the contract's state has changed since it was simulated`,
        { retryable: false },
      );
    return { receipt, created };
  };

  const receiptOf = async (
    hash: Hex,
    contract: EvmAddress | null,
    { signal }: AbortOptions,
  ): Promise<ChainReceipt> => {
    const { clock } = dependencies;
    const waitMs = options.waitMs ?? WAIT_MS_DEFAULT;
    const deadlineMs = clock.monotonicMs() + waitMs;
    for (;;) {
      let problem = "";
      try {
        const receipt = await pool.read(
          (call) =>
            canonicalReceipt(call, hash, contract === null ? null : addressHex(contract), {
              signal,
            }),
          { signal },
        );
        if (receipt !== null) return receipt;
      } catch (error) {
        // It is sent: an endpoint that fails now, or is still indexing, may tell in a moment.
        if (!(error instanceof ChainError)) throw error;
        problem = ` (${error.message})`;
      }
      if (clock.monotonicMs() >= deadlineMs)
        throw new ChainError(
          "RPC_ERROR",
          `transaction ${hash} is in no block after ${waitMs} ms; it may still come${problem}`,
          { retryable: false },
        );
      await clock.sleep(POLL_MS, { signal });
    }
  };

  return { pool, send };
}
