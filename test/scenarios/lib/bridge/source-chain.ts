import { vaultAbi } from "@quorate/bridge/chain";
import type { AnvilServer } from "@quorate/dev/servers";
import { encodeFunctionData } from "viem";
import { type Hex, jsonRpc, quantity } from "../json-rpc.ts";
import { FINALITY } from "./observer-process.ts";

const DEPOSITS_A_BLOCK = 10;
export const DEPOSIT_WEI = 10n ** 15n;

/** The recipient of the n-th deposit that is sent. */
export const recipientOf = (serial: number): Hex => `0xd0${serial.toString(16).padStart(38, "0")}`;

/** The vault's chain. It mines only when told to, so a reorg stays above finality on any machine. */
export class SourceChain {
  /** The amount that each recipient must be paid, in wei. Each deposit has its own recipient. */
  readonly owed = new Map<string, bigint>();
  readonly #anvil: AnvilServer;
  readonly #vault: string;
  #sent = 0;

  constructor(anvil: AnvilServer, vault: string) {
    this.#anvil = anvil;
    this.#vault = vault;
  }

  /** Makes deposits, and then their blocks final. Each is `baseWei` and its serial number. */
  async deposit(count: number, baseWei = DEPOSIT_WEI): Promise<void> {
    for (let left = count; left > 0; left -= DEPOSITS_A_BLOCK)
      for (const [to, wei] of await this.#mineDeposits(Math.min(left, DEPOSITS_A_BLOCK), baseWei))
        this.owed.set(to, wei);
    await this.call("anvil_mine", FINALITY);
  }

  /** Shows a block of deposits that lacks one confirmation, and then removes it. */
  async reorg(meanwhile: () => Promise<void>): Promise<void> {
    const snapshot = await this.call("evm_snapshot");
    await this.#mineDeposits(DEPOSITS_A_BLOCK, DEPOSIT_WEI);
    await this.call("anvil_mine", FINALITY - 1);
    await meanwhile();
    await this.call("evm_revert", snapshot);
  }

  /** Moves the chain's clock, and makes a block of the new time final. */
  async skip(seconds: number): Promise<void> {
    await this.call("evm_increaseTime", seconds);
    await this.call("anvil_mine", FINALITY + 1);
  }

  async #mineDeposits(count: number, baseWei: bigint): Promise<ReadonlyMap<string, bigint>> {
    await this.call("evm_setAutomine", false);
    const made = new Map<string, bigint>();
    while (made.size < count) {
      const serial = ++this.#sent;
      const to = recipientOf(serial);
      const wei = baseWei + BigInt(serial);
      await this.call("eth_sendTransaction", {
        from: this.#anvil.accounts[1]?.address,
        to: this.#vault,
        gas: quantity(100_000),
        value: quantity(wei),
        data: encodeFunctionData({ abi: vaultAbi, functionName: "deposit", args: [to] }),
      });
      made.set(to, wei);
    }
    await this.call("anvil_mine", 1);
    return made;
  }

  call(method: string, ...params: readonly unknown[]): Promise<unknown> {
    return jsonRpc(this.#anvil.rpcUrl, method, params);
  }
}
