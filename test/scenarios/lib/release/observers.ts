import assert from "node:assert/strict";
import { join } from "node:path";
import { attemptIdOf, deployBridge, FIRST_ATTEMPT, logHashOf, logKeyOf } from "@quorate/chain-evm";
import { type AnvilServer, startAnvil } from "@quorate/devkit";
import { CURRENT } from "../../../release/lib/releases.ts";
import { SourceChain } from "../bridge/source-chain.ts";
import type { AdditionSteps } from "./addition.ts";
import type { OldCluster } from "./old-cluster.ts";
import { type OldObserver, startOldObserver } from "./old-observer.ts";

/** Deposits in each step. */
const DEPOSITS = { short: 3, full: 25 };

/**
 * Exactly t trustees observe, so each deposit needs every observer, and stays open while one is
 * stopped. The checker finds a wrong hash, a needless attempt and a ban.
 */
export async function observers(drill: OldCluster): Promise<AdditionSteps> {
  const { old, stage } = drill;
  const scene = await startObserving(drill);
  const { all, deposit, until, awaitVotes, awaitConfirmed } = scene;
  const [staying, pausing, upgraded] = all;
  await deposit();
  await awaitConfirmed();
  await pausing.end("stop");
  const voted = await deposit();
  await awaitVotes(upgraded, voted);

  return {
    whileMixed: async () => {
      stage.say(`${upgraded.name} is upgraded with open events, and has voted on half of them`);
      await upgraded.node.stop();
      const unvoted = await deposit();
      await until("events that wait for the node", async () => {
        return (await upgraded.metric("open_events")) === voted.length + unvoted.length;
      });
      await upgraded.end("kill");
      await drill.replace([upgraded.node], old);
      await upgraded.start(CURRENT);
      await awaitVotes(upgraded, [...unvoted, ...(await deposit())]);
      await pausing.start(old);
      await awaitConfirmed();

      stage.say(`${upgraded.name} is rolled back with open events`);
      await pausing.end("stop");
      await awaitVotes(upgraded, await deposit());
      await upgraded.start(old);
      await deposit();
      await pausing.start(CURRENT);
      await awaitConfirmed();
    },
    afterUpgrade: async () => {
      await Promise.all([staying.start(CURRENT), upgraded.start(CURRENT)]);
      await deposit();
      await awaitConfirmed();
      await Promise.all(all.map((observer) => observer.end("stop")));
      const statuses = await stage.under("transaction_status/");
      const observed = statuses.keys().filter((txId) => txId.startsWith("0x"));
      assert.deepEqual(new Set(observed), scene.txIds, "an id belongs to no deposit");
    },
  };
}

async function startObserving(drill: OldCluster) {
  const { stage, cluster, nodes, oldApi } = drill;
  const { context } = stage;
  const anvil = await startAnvil({
    chainId: 31_338,
    logFile: join(context.directory, "source.log"),
    signal: context.signal,
  });
  context.atEnd(() => anvil.stop());
  const bridge = await deployBridge({
    source: walletOn(anvil),
    destination: walletOn(cluster.servers.anvil),
    recorder: cluster.recorder.address,
    clusterId: cluster.clusterId,
    fundsWei: 10n ** 20n,
  });
  const { route } = bridge;
  const source = new SourceChain(anvil, route.source);
  const all: OldObserver[] = [];
  for (const node of nodes.slice(0, cluster.threshold))
    all.push(await startOldObserver(drill, node, route, anvil.rpcUrl));
  const txIds = new Set<string>();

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
    /** Makes final deposits, and tells the checker their hashes. @returns their ids */
    deposit: async (): Promise<string[]> => {
      await source.deposit(context.short ? DEPOSITS.short : DEPOSITS.full);
      return (await bridge.deposits()).slice(txIds.size).map((log) => {
        const txId = attemptIdOf(logKeyOf(route, log), FIRST_ATTEMPT);
        txIds.add(txId);
        stage.load.offer(txId, [], String(BigInt(logHashOf(route, log))));
        return txId;
      });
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
