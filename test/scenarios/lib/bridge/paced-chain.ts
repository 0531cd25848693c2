import { setTimeout as sleep } from "node:timers/promises";
import type { AnvilServer } from "@quorate/dev/servers";
import { jsonRpc, quantity } from "../json-rpc.ts";

/** An Anvil whose blocks and base fee a scenario controls. So a reorg stays above finality on any machine. */
export class PacedChain {
  /** Of each new block. */
  baseFeeWei = 10n ** 9n;
  readonly #anvil: AnvilServer;
  readonly #blockMs: number;
  #mining: { readonly stop: AbortController; readonly ended: Promise<void> } | null = null;

  constructor(anvil: AnvilServer, blockMs = 500) {
    this.#anvil = anvil;
    this.#blockMs = blockMs;
  }

  /** Mines in place of Anvil, until `halt`. */
  async run(): Promise<void> {
    await this.call("evm_setAutomine", false);
    await this.call("evm_setIntervalMining", 0);
    const stop = new AbortController();
    const keepMining = async (): Promise<void> => {
      while (!stop.signal.aborted) await Promise.all([this.mine(), sleep(this.#blockMs)]);
    };
    const ended = keepMining();
    // `halt` reports a failure.
    ended.catch(() => {});
    this.#mining = { stop, ended };
  }

  async halt(): Promise<void> {
    this.#mining?.stop.abort();
    await this.#mining?.ended;
    this.#mining = null;
  }

  async mine(): Promise<void> {
    await this.call("anvil_setNextBlockBaseFeePerGas", quantity(this.baseFeeWei));
    await this.call("anvil_mine", 1);
  }

  /** How many transactions of an account wait in the pool. */
  async pooledOf(address: string): Promise<number> {
    const count = async (at: string) =>
      Number(await this.call("eth_getTransactionCount", address, at));
    return (await count("pending")) - (await count("latest"));
  }

  call(method: string, ...params: readonly unknown[]): Promise<unknown> {
    return jsonRpc(this.#anvil.rpcUrl, method, params);
  }
}
