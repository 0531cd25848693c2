import assert from "node:assert/strict";
import { join } from "node:path";
import {
  attemptIdOf,
  type Bridge,
  FIRST_ATTEMPT,
  logHashOf,
  logKeyOf,
  type ObservedLog,
} from "@quorate/bridge/chain";
import { type AnvilServer, startAnvil } from "@quorate/dev/servers";
import { SourceChain } from "../bridge/source-chain.ts";
import type { OldCluster } from "./old-cluster.ts";
import { type Guardian, type OldObserver, startOldObserver } from "./old-observer.ts";

export type ObservedBridge = Awaited<ReturnType<typeof observeBridge>>;

/** Deposits in each step. */
const DEPOSITS = { short: 3, full: 25 };

/** Starts a source chain. @returns it, and the options of a bridge from there to the cluster's chain */
export async function startSource({ stage: { context }, cluster }: OldCluster) {
  const anvil = await startAnvil({
    chainId: 31_338,
    logFile: join(context.directory, "source.log"),
    signal: context.signal,
  });
  context.atEnd(() => anvil.stop());
  const options = {
    source: walletOn(anvil),
    destination: walletOn(cluster.servers.anvil),
    recorder: cluster.recorder.address,
    clusterId: cluster.clusterId,
    fundsWei: 10n ** 20n,
  };
  return { anvil, options };
}

/** Starts the old release's observer beside exactly t nodes. @param guardian for a watch in the first */
export async function observeBridge(
  drill: OldCluster,
  anvil: AnvilServer,
  bridge: Pick<Bridge, "route" | "deposits">,
  guardian?: Guardian,
) {
  const { stage, cluster, nodes, oldApi } = drill;
  const { route } = bridge;
  drill.consumers.push(route.consumer);
  const source = new SourceChain(anvil, route.source);
  const all = await Promise.all(
    nodes
      .slice(0, cluster.threshold)
      .map((node, at) =>
        startOldObserver(drill, node, route, anvil.rpcUrl, at === 0 ? guardian : undefined),
      ),
  );
  const txIds = new Set<string>();

  /** Tells the checker that a log's hash will be recorded. @returns its id */
  const announce = (log: ObservedLog): string => {
    const txId = attemptIdOf(logKeyOf(route, log), FIRST_ATTEMPT);
    txIds.add(txId);
    stage.load.offer(txId, [], String(BigInt(logHashOf(route, log))));
    return txId;
  };
  const until: OldCluster["until"] = (what, holds) =>
    drill.until(what, async () => {
      for (const observer of all) await observer.expectAlive();
      return await holds();
    });
  const awaitEach = async (what: string, ids: Iterable<string>, holds: (view) => boolean) => {
    const client = oldApi.createNodeClient(nodes[0]);
    for (const txId of ids)
      await until(`${what} on ${txId}`, async () => holds(await client.transaction(txId)));
  };
  return {
    all,
    txIds,
    until,
    source,
    announce,
    /** Makes final deposits. @returns their ids */
    deposit: async (
      count = stage.context.short ? DEPOSITS.short : DEPOSITS.full,
      baseWei?: bigint,
    ): Promise<string[]> => {
      await source.deposit(count, baseWei);
      return (await bridge.deposits()).slice(-count).map(announce);
    },
    awaitVotes: ({ name, node }: OldObserver, ids: readonly string[]) =>
      awaitEach(`the vote of ${name}`, ids, (view) =>
        view?.votes.some(({ nodeId }) => nodeId === node.name),
      ),
    /** Also waits until each observer has seen that, without a conflict. */
    awaitConfirmed: async (): Promise<void> => {
      await awaitEach("a confirmation", txIds, (view) => view?.status === "CONFIRMED");
      for (const { name, metric } of all) {
        await until(`${name} to close its events`, async () => (await metric("open_events")) === 0);
        assert.equal(await metric("conflicts_total"), 0, `${name} reports a conflict`);
      }
    },
  };
}

const walletOn = ({ rpcUrl, accounts }: AnvilServer) => ({
  rpcUrl,
  privateKey: accounts.at(-1).privateKey,
});
