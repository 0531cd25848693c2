import { attemptIdOf, FIRST_ATTEMPT, logHashOf, logKeyOf, sendCall } from "@quorate/chain-evm";
import {
  deployGuardedBridge,
  type GuardedBridge,
  mockRecorderAbi,
  mockRecorderBytecode,
} from "@quorate/chain-evm/internal";
import { encodeFunctionData, getContractAddress } from "viem";
import { toolDependencies } from "../../../../packages/provision/src/index.ts";
import { FINALITY, type ObserverProcess, startObserver } from "../bridge/observer-process.ts";
import { readQuantity } from "../json-rpc.ts";
import type { Scene } from "../scene.ts";

const CLUSTER_ID = "beside-the-soak";
const RECIPIENT = `0xd0${"1".repeat(38)}`;
const ALLOWANCE_WEI = 1_000_000n;
const PAYMENT_MS = 5_000;

/**
 * A guard that pays true deposits throughout a soak, with two watches. Vault and guard are on the
 * soak's chain, so the watches meet its pruned states and its outage. One of them is also killed.
 * The soak's values have 64 bits, so a mock records the deposits, and the observers only watch.
 */
export class WatchedGuard {
  readonly #scene: Scene;
  readonly #bridge: GuardedBridge;
  readonly #record: (data: string) => Promise<unknown>;
  readonly #watches: readonly ObserverProcess[];

  constructor(scene: Scene, bridge: GuardedBridge, record, watches: readonly ObserverProcess[]) {
    this.#scene = scene;
    this.#bridge = bridge;
    this.#record = record;
    this.#watches = watches;
  }

  static async start(scene: Scene): Promise<WatchedGuard> {
    const { rpcUrl, chainId, accounts } = scene.cluster.servers.anvil;
    const [owner, depositor, presenter, ...guardians] = accounts.slice(-5);
    const payer = { rpcUrls: [rpcUrl], chainId, privateKey: owner.privateKey };
    const send = (to, data) => sendCall(payer, { to, data }, toolDependencies());
    await send(null, mockRecorderBytecode);
    const recorder = getContractAddress({ from: owner.address, nonce: 0n }).toLowerCase();
    const bridge = await deployGuardedBridge({
      source: { rpcUrl, ...depositor },
      destination: { rpcUrl, ...presenter },
      recorder,
      clusterId: CLUSTER_ID,
      fundsWei: 10n ** 18n,
      owner: owner.address,
      guardians: guardians.map(({ address }) => address),
      delaySeconds: 30 * 86_400,
      allowanceWei: ALLOWANCE_WEI,
      refillSeconds: 1,
    });
    const watches = await Promise.all(
      guardians.map(({ privateKey }, at) =>
        startObserver(scene.cluster.nodes[at], bridge.route, [rpcUrl], {
          rpcUrls: [rpcUrl],
          privateKey,
        }),
      ),
    );
    for (const watch of watches) scene.context.atEnd(() => watch.process().kill());
    return new WatchedGuard(scene, bridge, (data) => send(recorder, data), watches);
  }

  /** Pays and holds deposits until the soak ends, and then judges the watches. */
  async during(soak: Promise<void>): Promise<void> {
    const scene = this.#scene;
    const [killed, steady] = this.#watches;
    let hasEnded = false;
    const paying = async (): Promise<void> => {
      for (let count = 1; !hasEnded; count++) {
        // A transaction fails during the chain's outage.
        await this.#pay(count % 3 === 0 ? 2n * ALLOWANCE_WEI : 1n).catch(() => {});
        if (count % 5 === 0) await killed.restart({ loseState: count % 10 === 0 });
        await scene.rest(PAYMENT_MS);
      }
    };
    await Promise.all([soak.finally(() => (hasEnded = true)), paying()]);

    const kinds = (await this.#bridge.events()).map(({ kind }) => kind);
    const isDone = async (): Promise<boolean> =>
      (await steady.metric("watch_verified_total")) >= kinds.length &&
      (await killed.metric("watch_can_pause")) === 1 &&
      (await killed.metric("watch_unverified")) === 0;
    await scene.comes(isDone, "the watches to verify all", { timeoutMs: 120_000 });
    scene.expect(kinds.includes("paid") && kinds.includes("held"), "nothing was paid or held");
    scene.expect(!(await this.#bridge.guard.isPaused()), "a watch has paused the guard");
    scene.figures["payments and holds of the guard"] = kinds.length;
  }

  async #pay(amountWei: bigint): Promise<void> {
    const bridge = this.#bridge;
    const { rpcUrl } = this.#scene.cluster.places;
    const newest = () => readQuantity(rpcUrl, "eth_blockNumber", []);
    const log = await bridge.deposit(RECIPIENT, amountWei);
    const final = (await newest()) + BigInt(FINALITY);
    while ((await newest()) < final) await this.#scene.rest(250);
    const id = attemptIdOf(logKeyOf(bridge.route, log), FIRST_ATTEMPT);
    const args = [CLUSTER_ID, id, BigInt(logHashOf(bridge.route, log))];
    await this.#record(
      encodeFunctionData({ abi: mockRecorderAbi, functionName: "setResult", args }),
    );
    await bridge.present(log, FIRST_ATTEMPT);
  }
}
