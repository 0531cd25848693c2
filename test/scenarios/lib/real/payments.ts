import type { GuardedBridge } from "@quorate/bridge/chain";
import { DEPOSIT_WEI, recipientOf } from "../bridge/source-chain.ts";
import { RECORDED, readLogs } from "../check/find.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { readQuantity } from "../json-rpc.ts";

/** The settings of a guard that pays each of a scenario's few deposits at once. */
export const GENEROUS_GUARD = {
  fundsWei: 100n * DEPOSIT_WEI,
  allowanceWei: 100n * DEPOSIT_WEI,
  delaySeconds: 86_400,
  refillSeconds: 86_400,
} as const;

/** Makes deposits one by one, each for its own recipient, and judges them by the chain alone. */
export class Payments {
  readonly #cluster: Cluster;
  readonly #bridge: GuardedBridge;
  #count = 0;

  constructor(cluster: Cluster, bridge: GuardedBridge) {
    this.#cluster = cluster;
    this.#bridge = bridge;
  }

  get count(): number {
    return this.#count;
  }

  async deposit(): Promise<void> {
    await this.#bridge.deposit(recipientOf(++this.#count), DEPOSIT_WEI);
  }

  async isLastPaid(block: "latest" | "finalized" = "latest"): Promise<boolean> {
    return (await this.#balanceOf(this.#count, block)) > 0n;
  }

  /** Each deposit must be recorded once and paid once, and the guard must not be paused. */
  async findProblems(): Promise<string[]> {
    const problems: string[] = [];
    for (let serial = 1; serial <= this.#count; serial++) {
      const wei = await this.#balanceOf(serial, "latest");
      if (wei !== DEPOSIT_WEI) problems.push(`deposit ${serial} of ${DEPOSIT_WEI} paid ${wei}`);
    }
    const records = (await readLogs(this.#cluster.places)).filter(
      ({ topic }) => topic === RECORDED,
    );
    if (records.length !== this.#count)
      problems.push(`${this.#count} deposits have ${records.length} records`);
    if (await this.#bridge.guard.isPaused()) problems.push("a watch has paused the guard");
    return problems;
  }

  #balanceOf(serial: number, block: string): Promise<bigint> {
    const { rpcUrl } = this.#cluster.places;
    return readQuantity(rpcUrl, "eth_getBalance", [recipientOf(serial), block]);
  }
}
