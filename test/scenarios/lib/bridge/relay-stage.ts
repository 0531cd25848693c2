import { join } from "node:path";
import type { GuardedBridge } from "@quorate/bridge/chain";
import { assert } from "@quorate/core";
import { type AnvilServer, startAnvil, waitUntil } from "@quorate/dev/servers";
import { CURRENT, type Release } from "../../../upgrade/lib/releases.ts";
import { type Cluster, withChain } from "../cluster/cluster.ts";
import type { ScenarioContext } from "../scenario.ts";
import { type ObserverProcess, startObserver } from "./observer-process.ts";
import { PacedChain } from "./paced-chain.ts";
import { type RelayProcess, startRelay } from "./relay-process.ts";
import { SourceChain } from "./source-chain.ts";

/** Blocks on top of one of the destination that make it final, for the cluster and the relays. */
export const CONFIRMATIONS = 6;
export const FUNDS_WEI = 10n ** 20n;

export interface RelayStage {
  readonly cluster: Cluster;
  readonly bridge: GuardedBridge;
  /** The private key of the guard's only guardian. */
  readonly guardianKey: string;
  readonly source: SourceChain;
  readonly destination: PacedChain;
  readonly observers: readonly ObserverProcess[];
  readonly relays: readonly (RelayProcess & { readonly payer: string })[];
  /** Rejects after some minutes, and as soon as an observer or a relay has ended. */
  readonly until: (what: string, holds: () => boolean | Promise<boolean>) => Promise<void>;
}

/**
 * Two chains of its own, four trustees with t = 3 and their observers, a guard, and two relays that race.
 * @param release the version of the guard's bytecode
 */
export async function setRelayStage(
  context: ScenarioContext,
  allowanceWei: bigint,
  release: Release = CURRENT,
): Promise<RelayStage> {
  const { directory, signal } = context;
  const startChain = async (name: string, chainId: number): Promise<AnvilServer> => {
    const anvil = await startAnvil({ chainId, logFile: join(directory, `${name}.log`), signal });
    context.atEnd(() => anvil.stop());
    return anvil;
  };
  const from = await startChain("source", 31_338);
  const to = await startChain("destination", 31_337);
  const destination = new PacedChain(to);
  await destination.run();
  context.atEnd(() => destination.halt());
  const cluster = await context.cluster({
    servers: withChain(await context.servers(), to),
    trustees: 4,
    threshold: 3,
    valueBits: 256,
    confirmations: CONFIRMATIONS,
    nodeSettings: { consensus: { turnMs: 10_000 } },
    stepsDirectory: null,
  });
  const { deployGuardedBridge } = await release.load(
    "bridge/src/chain/setup/deploy-guarded-bridge.ts",
  );
  const bridge: GuardedBridge = await deployGuardedBridge({
    source: accountOn(from, 9),
    destination: accountOn(to, 9),
    recorder: cluster.recorder.address,
    clusterId: cluster.clusterId,
    fundsWei: FUNDS_WEI,
    owner: accountOn(to, 9).address,
    guardians: [accountOn(to, 8).address],
    delaySeconds: 5,
    allowanceWei,
    refillSeconds: 365 * 86_400,
  });
  const { route } = bridge;
  const observers: ObserverProcess[] = [];
  for (const node of cluster.nodes) {
    const observer = await startObserver(node, route, [from.rpcUrl]);
    context.atEnd(() => observer.process().kill());
    observers.push(observer);
  }
  const relays: RelayStage["relays"][number][] = [];
  for (const index of [1, 2]) {
    const { privateKey, address } = accountOn(to, 5 + index);
    const relay = await startRelay({
      name: `relay-${index}`,
      directory,
      route,
      sourceUrls: [from.rpcUrl],
      destinationUrls: [to.rpcUrl],
      privateKey,
      settings: {
        destination: { finality: CONFIRMATIONS },
        sender: { dailyGasMax: 10 ** 10 },
      },
    });
    context.atEnd(() => relay.process().kill());
    relays.push({ ...relay, payer: address });
  }
  const until: RelayStage["until"] = (what, holds) => {
    context.say(`waiting for ${what}`);
    const check = async (): Promise<boolean> => {
      const dead = [...observers, ...relays].find((one) => one.process().exit() !== null);
      if (dead) throw new Error(`the ${dead.name} has ended: ${await dead.process().logTail()}`);
      return await holds();
    };
    return waitUntil(check, { what, timeoutMs: 300_000, pollMs: 400, signal });
  };
  const source = new SourceChain(from, route.source);
  const guardianKey = accountOn(to, 8).privateKey;
  return { cluster, bridge, guardianKey, source, destination, observers, relays, until };
}

function accountOn({ rpcUrl, accounts }: AnvilServer, index: number) {
  const account = accounts[index];
  assert(account !== undefined, "Anvil has ten accounts");
  return { rpcUrl, ...account };
}
