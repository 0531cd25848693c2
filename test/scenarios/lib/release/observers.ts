import assert from "node:assert/strict";
import { deployBridge } from "@quorate/bridge/chain";
import { CURRENT } from "../../../upgrade/lib/releases.ts";
import type { AdditionSteps } from "./addition.ts";
import { type ObservedBridge, observeBridge, startSource } from "./observed-bridge.ts";
import type { OldCluster } from "./old-cluster.ts";

/** The observers of a consumer that is no guard. */
export async function observers(drill: OldCluster): Promise<AdditionSteps> {
  const { anvil, options } = await startSource(drill);
  const scene = await observeBridge(drill, anvil, await deployBridge(options));
  return await upgradeObservers(drill, scene);
}

/**
 * Exactly t trustees observe, so each deposit needs every observer, and stays open while one is
 * stopped. The checker finds a wrong hash, a needless attempt and a ban.
 */
export async function upgradeObservers(
  drill: OldCluster,
  scene: ObservedBridge,
): Promise<AdditionSteps & { readonly resume: () => Promise<void> }> {
  const { old, stage } = drill;
  const { all, deposit, until, awaitVotes, awaitConfirmed } = scene;
  const [staying, pausing, upgraded] = all;
  await deposit();
  await awaitConfirmed();
  await pausing.end("stop");
  const voted = await deposit();
  await awaitVotes(upgraded, voted);

  return {
    /** In place of `whileMixed`: only the stopped observer is upgraded, and ends the open events. */
    resume: async () => {
      await pausing.start(CURRENT);
      await awaitConfirmed();
    },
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
