import type { EvmAddress } from "@quorate/core";
import type { ChainReceipt, Hex } from "@quorate/core/ports";
import {
  type AgreedChain,
  addressHex,
  blockGas,
  chainOf,
  chooseEstimate,
  codeAt,
  createLocalSigner,
  currentCount,
  gatherEstimates,
  type PayerOptions,
  type PoolDependencies,
  pay,
  plausibleCount,
  plausibleEstimate,
  quantity,
  readAgreed,
  toEvmAddress,
  withHeadroom,
} from "@quorate/evm";
import { getContractAddress, size } from "viem";
import { costOfCall } from "./chain-facts.ts";
import { runConstructor } from "./deployed-code.ts";

/**
 * An account and nonce, which together can create at most one contract. Storing them before sending
 * makes a deployment idempotent.
 */
export interface Creation {
  readonly payer: EvmAddress;
  readonly nonce: number;
}

/** `open`: the nonce is unused. `void`: a transaction has used it, and left no contract. */
export type CreationState = "deployed" | "open" | "void";

export const addressOfCreation = ({ payer, nonce }: Creation): EvmAddress =>
  toEvmAddress(getContractAddress({ from: addressHex(payer), nonce: BigInt(nonce) }));

/**
 * Deploys a user's contract. It uses CREATE, because with CREATE2 the constructor would see the
 * factory as its caller, and might make it the owner. Each method may reject with a ChainError.
 */
export class ContractCreator {
  readonly address: EvmAddress;
  readonly #payer: PayerOptions;
  readonly #deps: PoolDependencies;
  readonly #chain: AgreedChain;

  constructor(payer: PayerOptions, dependencies: PoolDependencies) {
    this.address = createLocalSigner(payer).address;
    this.#payer = payer;
    this.#deps = dependencies;
    this.#chain = chainOf(payer, dependencies);
  }

  /** The account's next nonce, counting its pending transactions. */
  async nextNonce(): Promise<number> {
    const account = { from: addressHex(this.address), at: "pending" } as const;
    return Number(await currentCount(this.#chain.pool, account, {}));
  }

  /**
   * Reads the transaction count and the code at the same block, so that a deployment mined in
   * between is never reported as `void`.
   */
  async stateOf(creation: Creation): Promise<CreationState> {
    const { number } = await this.#chain.head({});
    const address = addressHex(addressOfCreation(creation));
    return await readAgreed<CreationState>(
      this.#chain.pool,
      "deployment",
      async (call) => {
        const count = await plausibleCount(call, addressHex(creation.payer), number);
        if ((await codeAt(call, address, quantity(number))) !== "0x") return "deployed";
        return count > BigInt(creation.nonce) ? "void" : "open";
      },
      {},
    );
  }

  /**
   * Simulates the deployment.
   * @throws ChainError REVERTED with the contract's own error
   */
  async rehearse(data: Hex): Promise<{ readonly costWei: bigint; readonly runtimeCode: Hex }> {
    const { pool } = this.#chain;
    const transaction = { from: addressHex(this.address), data };
    const estimates = await gatherEstimates(
      pool,
      (call) => plausibleEstimate(call, transaction),
      {},
    );
    const gas = withHeadroom(chooseEstimate(estimates, await blockGas(pool, {})));
    const runtimeCode = await runConstructor(this.#chain, transaction);
    const costWei = await costOfCall(this.#payer, { gas, dataBytes: size(data) }, this.#deps);
    return { costWei, runtimeCode };
  }

  /** Sends the deployment with exactly this nonce, and waits until it is mined. */
  async send(data: Hex, nonce: number): Promise<ChainReceipt> {
    const call = { to: null, data, nonce: BigInt(nonce) };
    return (await pay(this.#payer, call, this.#deps, {})).receipt;
  }
}
