import { join } from "node:path";
import { createNodeClient, type NodeClient } from "@quorate/api";
import { type Bridge, deployBridge } from "@quorate/chain-evm";
import { assert } from "@quorate/core";
import { type AnvilServer, startAnvil, waitUntil } from "@quorate/devkit";
import type { Cluster } from "../cluster/cluster.ts";
import type { Hex } from "../json-rpc.ts";
import type { ScenarioContext } from "../scenario.ts";
import { type ObserverProcess, startObserver } from "./observer-process.ts";
import { type Provider, startLimitedProvider, startWrongProvider } from "./providers.ts";
import { SourceChain } from "./source-chain.ts";

export interface BridgeStage {
  readonly cluster: Cluster;
  readonly bridge: Bridge;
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

/** Two chains, and five trustees with t = 4. Each observer has three endpoints, of which one is wrong. */
export async function setBridgeStage(context: ScenarioContext): Promise<BridgeStage> {
  const { short, signal } = context;
  const cluster = await context.cluster({
    threshold: 4,
    valueBits: 256,
    confirmations: 1,
    protocol: { deadlineMs: short ? 4_000 : 10_000 },
    submitterSettings: short ? {} : { retention: RETENTION },
    nodeSettings: { consensus: { turnMs: 10_000 } },
    stepsDirectory: null,
  });
  const anvil = await startAnvil({
    chainId: 31_338,
    logFile: join(context.directory, "source.log"),
    signal,
  });
  context.atEnd(() => anvil.stop());
  const bridge = await deployBridge({
    source: walletOn(anvil),
    destination: walletOn(cluster.servers.anvil),
    recorder: cluster.recorder.address,
    clusterId: cluster.clusterId,
    fundsWei: 10n ** 20n,
  });
  const wrong = await startWrongProvider(anvil.rpcUrl);
  context.atEnd(wrong.stop);
  const providers: Provider[] = [];
  const observers: ObserverProcess[] = [];
  for (const node of cluster.nodes) {
    const provider = await startLimitedProvider(anvil.rpcUrl);
    context.atEnd(provider.stop);
    const observer = await startObserver(node, bridge.route, [
      wrong.url,
      provider.url,
      anvil.rpcUrl,
    ]);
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
