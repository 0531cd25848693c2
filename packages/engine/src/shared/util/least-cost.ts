import type { AbortOptions, Chain, ChainSigner, Clock, Logger } from "@quorate/core/ports";

export interface LeastCostDependencies {
  readonly chain: Pick<Chain, "suggestFees" | "emptyTransferGas" | "resultGas" | "dataFeeWei">;
  readonly signer: Pick<ChainSigner, "address">;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * How long the gas estimate of the smallest delivery is cached, in ms. Only a hard fork changes it
 * much.
 */
const LEAST_GAS_MS = 600_000;

/**
 * Estimates the minimum cost of one delivery. An account with a lower balance can't deliver
 * anything.
 */
export class LeastCost {
  readonly #deps: LeastCostDependencies;
  #leastGas = { gas: 1n, untilMs: Number.NEGATIVE_INFINITY };

  constructor(dependencies: LeastCostDependencies) {
    this.#deps = dependencies;
  }

  /** Null while no endpoint quotes fees. Never rejects. */
  async readWei(options: AbortOptions): Promise<bigint | null> {
    const { chain } = this.#deps;
    const fees = await chain.suggestFees(options).catch(() => null);
    if (fees === null) return null;
    const dataWei = await chain.dataFeeWei(0, options).catch(() => 0n);
    return (await this.#estimateGas(options)) * fees.maxFeePerGasWei + dataWei;
  }

  /** If the endpoints give no estimate, the previous one is used. */
  async #estimateGas(options: AbortOptions): Promise<bigint> {
    const { chain, signer, clock, logger } = this.#deps;
    if (clock.monotonicMs() < this.#leastGas.untilMs) return this.#leastGas.gas;
    try {
      const transfer = await chain.emptyTransferGas(signer.address, options);
      const result = (await chain.resultGas(signer.address, options)) ?? 0n;
      this.#leastGas = { gas: transfer + result, untilMs: clock.monotonicMs() + LEAST_GAS_MS };
    } catch (error) {
      logger.debug("the gas of a delivery can't be estimated", { error });
    }
    return this.#leastGas.gas;
  }
}
