import { writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { createNodeClient, type Problem } from "@quorate/api";
import { logHashOf, type ObservedLog } from "@quorate/chain-evm";
import {
  deployGuardedBridge,
  type ForgedPayment,
  guardCalls,
  type GuardedBridge,
} from "@quorate/chain-evm/internal";
import { assert, isRecord } from "@quorate/core";
import {
  type AnvilServer,
  askRpc,
  type LoggedProcess,
  startTogether,
  waitUntil,
} from "@quorate/devkit";
import type { LocalCluster, LocalNode } from "@quorate/localcluster";
import type { Hex } from "@quorate/ports";
import { CliError } from "../../failure.ts";
import { type DemoObserver, SOURCE_CONFIRMATIONS, startObserver } from "../observers.ts";
import { startRelay } from "../relay.ts";

export const ETHER = 10n ** 18n;

/** The guard's limits, and the watch's margin. The chains' clocks are moved, so none of it is waited for. */
export const TERMS = {
  fundsWei: 1_000n * ETHER,
  allowanceWei: 10n * ETHER,
  refillSeconds: 3_600,
  delaySeconds: 1_200,
  marginSeconds: 60,
} as const;

/** Anvil's accounts, by role. The first one deploys recorders. */
const ACCOUNTS = {
  depositor: 1,
  deployer: 2,
  relay: 3,
  owner: 4,
  guardian: 5,
  thieves: 6,
} as const;
const POLL_MS = 250;
const WAIT_MS = 180_000;

export function accountOf(
  { rpcUrl, accounts }: AnvilServer,
  role: keyof typeof ACCOUNTS,
): { rpcUrl: string; address: Hex; privateKey: Hex } {
  const account = accounts[ACCOUNTS[role]];
  assert(account !== undefined, "Anvil has ten accounts");
  return { rpcUrl, ...account };
}

interface Chains {
  /** It must mine only for a transaction, so that the story decides when a block is final. */
  readonly source: AnvilServer;
  /** The clusters' chain. Its clock is moved, so nothing else may use it. */
  readonly destination: AnvilServer;
}

/** A vault, a guarded payout contract and its owner on two local chains, for `demo --theft` and its scenario. */
export class GuardedStage {
  readonly source: AnvilServer;
  readonly destination: AnvilServer;
  readonly bridge: GuardedBridge;
  readonly signal: AbortSignal;
  /** Of the cluster that the guard follows. The last one runs the only watch. */
  observers: readonly DemoObserver[] = [];

  private constructor(chains: Chains, bridge: GuardedBridge, signal: AbortSignal) {
    this.source = chains.source;
    this.destination = chains.destination;
    this.bridge = bridge;
    this.signal = signal;
  }

  static async deploy(
    chains: Chains,
    cluster: LocalCluster,
    signal: AbortSignal,
  ): Promise<GuardedStage> {
    const { source, destination } = chains;
    const bridge = await deployGuardedBridge({
      ...TERMS,
      source: accountOf(source, "depositor"),
      destination: accountOf(destination, "deployer"),
      recorder: cluster.recorder.address,
      clusterId: cluster.clusterId,
      owner: accountOf(destination, "owner").address,
      guardians: [accountOf(destination, "guardian").address],
    });
    const stage = new GuardedStage(chains, bridge, signal);
    await stage.finalize();
    return stage;
  }

  /** Starts an observer for each trustee. Only the last has a watch: thieves would turn theirs off. */
  async observe({ nodes }: LocalCluster): Promise<void> {
    const start = async (node: LocalNode, signal: AbortSignal): Promise<DemoObserver> => {
      const more = node === nodes.at(-1) ? { watch: await this.#watchFor(node) } : {};
      return await startObserver(node, this.bridge.route, this.source.rpcUrl, signal, more);
    };
    const starts = nodes.map((node) => (either: AbortSignal) => start(node, either));
    this.observers = await startTogether<DemoObserver[]>(starts, { signal: this.signal });
  }

  /** @param directory its files go below this one */
  startRelay(directory: string): Promise<LoggedProcess> {
    const { rpcUrl: destinationUrl, privateKey } = accountOf(this.destination, "relay");
    const { route } = this.bridge;
    const sourceUrl = this.source.rpcUrl;
    return startRelay({ directory, route, sourceUrl, destinationUrl, privateKey });
  }

  async stopObservers(): Promise<void> {
    await Promise.all(this.observers.map((observer) => observer.stop()));
    this.observers = [];
  }

  /** Makes all deposits so far final. */
  async finalize(): Promise<void> {
    await this.#ask(this.source, "anvil_mine", [SOURCE_CONFIRMATIONS]);
  }

  /** Lets time pass on both chains, and makes a source block of the new time final. */
  async pass(seconds: number): Promise<void> {
    const chains = [this.source, this.destination];
    // A block shows the source's present time.
    await this.#ask(this.source, "evm_mine", []);
    const times = await Promise.all(chains.map((chain) => this.timeOf(chain)));
    const until = Math.max(...times) + seconds;
    for (const chain of chains) await this.advance(chain, until);
    await this.finalize();
  }

  /** Moves one chain's clock, and mines a block. @param time in seconds since the Unix epoch */
  async advance(chain: AnvilServer, time: number): Promise<void> {
    const seconds = time - (await this.timeOf(chain));
    await this.#ask(chain, "evm_increaseTime", [Math.max(0, seconds)]);
    await this.#ask(chain, "evm_mine", []);
  }

  /** A block's time in seconds since the Unix epoch. By default that of the newest. */
  async timeOf(chain: AnvilServer, block?: number): Promise<number> {
    const tag = block === undefined ? "latest" : `0x${block.toString(16)}`;
    const header = await this.#ask(chain, "eth_getBlockByNumber", [tag, false]);
    return Number(isRecord(header) ? header["timestamp"] : Number.NaN);
  }

  /** @throws if the condition does not come, or an observer has ended */
  until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    const check = async (): Promise<boolean> => {
      const dead = this.observers.find((observer) => observer.exit() !== null);
      if (dead) throw new CliError(`an observer has ended: ${await dead.logTail()}`);
      return await holds();
    };
    return waitUntil(check, { what, timeoutMs: WAIT_MS, pollMs: POLL_MS, signal: this.signal });
  }

  untilState(log: ObservedLog, state: "held" | "paid"): Promise<void> {
    const holds = async (): Promise<boolean> =>
      (await this.bridge.guard.stateOf(log)).state === state;
    return this.until(`the deposit in ${log.transactionHash} to be ${state}`, holds);
  }

  untilPaused(): Promise<void> {
    return this.until("the watch to pause the guard", () => this.bridge.guard.isPaused());
  }

  /** Waits until the first trustee's node, which has no watch, names the theft and who paused. */
  async untilReported({ nodes: [node] }: LocalCluster): Promise<readonly Problem[]> {
    assert(node !== undefined, "a cluster has a node");
    const client = createNodeClient(node);
    let found: readonly Problem[] = [];
    await this.until("another trustee's status to show the theft", async () => {
      const { problems } = await client.problems({ signal: this.signal });
      const refuted = problems.find(({ alert }) => alert === "PaymentRefuted");
      const paused = problems.find(({ cause }) => cause.includes("paused by"));
      found = refuted && paused ? [refuted, paused] : [];
      return found.length > 0;
    });
    return found;
  }

  /** Sends calls of the owner, one after another. @throws CliError if the guard refuses one */
  async asOwner(...calls: readonly Hex[]): Promise<void> {
    const { privateKey } = accountOf(this.destination, "owner");
    for (const call of calls) {
      const outcome = await this.bridge.send(call, privateKey);
      if (outcome.kind === "refused")
        throw new CliError(`the guard refuses its owner's call: ${outcome.error}`);
    }
  }

  /** Announces the move, lets the delay pass, and moves. @returns the payments that it makes unspent */
  async move({ recorder, clusterId }: LocalCluster): Promise<readonly ForgedPayment[]> {
    const { bridge } = this;
    const trueHashes = (await bridge.deposits()).map((log) => logHashOf(bridge.route, log));
    const forged = (await bridge.events()).flatMap((event) =>
      event.kind === "paid" && !trueHashes.includes(event.logHash)
        ? [{ key: event.key, logHash: event.logHash }]
        : [],
    );
    const move = guardCalls.move(recorder.address, clusterId, forged);
    await this.asOwner(guardCalls.announce(move));
    await this.pass(TERMS.delaySeconds);
    await this.asOwner(move);
    return forged;
  }

  resume(): Promise<void> {
    const { address } = accountOf(this.destination, "guardian");
    return this.asOwner(guardCalls.rearm(address), guardCalls.resume());
  }

  async #watchFor({ configFile }: LocalNode): Promise<object> {
    const { rpcUrl, privateKey } = accountOf(this.destination, "guardian");
    await writeFile(join(dirname(configFile), "guardian.key"), privateKey, { mode: 0o600 });
    const marginMs = 1_000 * TERMS.marginSeconds;
    return { rpcUrls: [rpcUrl], startBlock: 0, marginMs, pollMs: POLL_MS };
  }

  async #ask({ rpcUrl }: AnvilServer, method: string, params: unknown[]): Promise<unknown> {
    const answer = await askRpc(rpcUrl, method, params, this.signal);
    if (answer === null || "error" in answer)
      throw new CliError(`the chain at ${rpcUrl} refuses ${method}: ${JSON.stringify(answer)}`);
    return answer.result;
  }
}
