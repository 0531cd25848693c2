import { join } from "node:path";
import { createNodeClient, type NodeClient } from "@quorate/api";
import { deployGuardedBridge, type GuardedBridge } from "@quorate/bridge/chain";
import { assert } from "@quorate/core";
import { type AnvilServer, startAnvil, waitUntil } from "@quorate/dev/servers";
import { type Cluster, withChain } from "../cluster/cluster.ts";
import type { Hex } from "../json-rpc.ts";
import type { ScenarioContext } from "../scenario.ts";
import { type ObserverProcess, startObserver } from "./observer-process.ts";
import { type Provider, startLimitedProvider, startWrongProvider } from "./providers.ts";
import { DEPOSIT_WEI, SourceChain } from "./source-chain.ts";

export interface BridgeStage {
  readonly cluster: Cluster;
  readonly bridge: GuardedBridge;
  readonly source: SourceChain;
  /** The first trustee's node. */
  readonly node: NodeClient;
  readonly observers: readonly ObserverProcess[];
  /** Each observer's own provider. */
  readonly providers: readonly Provider[];
  /** Rejects after some minutes, and as soon as an observer has ended. */
  readonly until: (what: string, holds: () => boolean | Promise<boolean>) => Promise<void>;
}

/** So short that a lost cursor meets archived aborts and retired results. */
const RETENTION = { intervalMs: 5_000, earlyAfterMs: 20_000, votesMs: 20_000, recordsMs: 30_000 };

export const DELAY_SECONDS = 7_200;

/**
 * Two chains, a guard, and five trustees with t = 4. Each observer has a watch, and three endpoints of
 * each chain, of which one is wrong. The allowance covers half of the deposits, and the others are held.
 */
export async function setBridgeStage(
  context: ScenarioContext,
  deposits: number,
): Promise<BridgeStage> {
  const { short, signal } = context;
  const startChain = async (name: string, options: object): Promise<AnvilServer> => {
    const logFile = join(context.directory, `${name}.log`);
    const chain = await startAnvil({ ...options, logFile, signal });
    context.atEnd(() => chain.stop());
    return chain;
  };
  // Its clock is moved, so the run's chain can't be used.
  const destination = await startChain("destination", { blockTimeSeconds: 1 });
  const cluster = await context.cluster({
    servers: withChain(await context.servers(), destination),
    threshold: 4,
    valueBits: 256,
    confirmations: 1,
    protocol: { deadlineMs: short ? 4_000 : 10_000 },
    submitterSettings: short ? {} : { retention: RETENTION },
    nodeSettings: { consensus: { turnMs: 10_000 } },
    stepsDirectory: null,
  });
  const anvil = await startChain("source", { chainId: 31_338 });
  const guardians = destination.accounts.slice(1, 1 + cluster.nodes.length);
  const bridge = await deployGuardedBridge({
    source: walletOn(anvil),
    destination: walletOn(destination),
    recorder: cluster.recorder.address,
    clusterId: cluster.clusterId,
    fundsWei: 10n ** 20n,
    owner: destination.accounts[0].address,
    guardians: guardians.map(({ address }) => address),
    delaySeconds: DELAY_SECONDS,
    allowanceWei: (BigInt(deposits) * DEPOSIT_WEI) / 2n,
    refillSeconds: 30 * 86_400,
  });
  const shared = await Promise.all([
    startWrongProvider(anvil.rpcUrl),
    startWrongProvider(destination.rpcUrl),
    startLimitedProvider(destination.rpcUrl),
  ]);
  for (const { stop } of shared) context.atEnd(stop);
  const [wrong, ...ofDestination] = shared.map(({ url }) => url);
  const providers: Provider[] = [];
  const observers: ObserverProcess[] = [];
  for (const node of cluster.nodes) {
    const provider = await startLimitedProvider(anvil.rpcUrl);
    context.atEnd(provider.stop);
    const observer = await startObserver(node, bridge.route, [wrong, provider.url, anvil.rpcUrl], {
      rpcUrls: [...ofDestination, destination.rpcUrl],
      privateKey: guardians[observers.length].privateKey,
    });
    context.atEnd(() => observer.process().kill());
    providers.push(provider);
    observers.push(observer);
  }
  const until: BridgeStage["until"] = (what, holds) => {
    context.say(`waiting for ${what}`);
    const check = async (): Promise<boolean> => {
      const dead = observers.find((observer) => observer.process().exit() !== null);
      if (dead) throw new Error(`the ${dead.name} has ended: ${await dead.process().logTail()}`);
      return await holds();
    };
    return waitUntil(check, { what, timeoutMs: 180_000, pollMs: 400, signal });
  };
  const [first] = cluster.nodes;
  assert(first !== undefined, "a cluster has a node");
  const source = new SourceChain(anvil, bridge.route.source);
  return { cluster, bridge, source, node: createNodeClient(first), observers, providers, until };
}

function walletOn({ rpcUrl, accounts }: AnvilServer): { rpcUrl: string; privateKey: Hex } {
  const account = accounts.at(-1);
  assert(account !== undefined, "Anvil has funded accounts");
  return { rpcUrl, privateKey: account.privateKey };
}
