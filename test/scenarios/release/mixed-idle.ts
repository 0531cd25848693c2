import { CURRENT, PREDECESSOR } from "../../upgrade/lib/releases.ts";
import { startOldCluster } from "../lib/release/old-cluster.ts";
import { expectAllOnline, OFFLINE_AFTER_MS, shownOffline } from "../lib/release/presence.ts";
import type { Scenario } from "../lib/scenario.ts";

// Under load every block shows who is online, so only an idle cluster tests the heartbeats.

export const scenario: Scenario = {
  name: "mixed-idle",
  summary: `an idle cluster in BFT mode is half ${PREDECESSOR.version}: no running trustee is shown as offline, and both releases notice a frozen node and its return`,
  short: false,
  async play(context) {
    const drill = await startOldCluster(context, "trustees", PREDECESSOR);
    const { stage, nodes, until } = drill;
    const detail = {};
    for (const node of nodes.slice(0, 2)) await drill.replace([node], CURRENT);
    await stage.vote("before");
    await stage.reached("before", "confirmed");
    await expectAllOnline(drill, 3 * OFFLINE_AFTER_MS);

    for (const frozen of [nodes[0], nodes[3]]) {
      const others = nodes.filter((node) => node !== frozen);
      const expected = others.map(({ name }) => `${name} shows ${frozen.name} as offline`).join();
      const frozenMs = performance.now();
      await frozen.pause();
      const isNoticed = async () => (await shownOffline(drill, others)).join() === expected;
      await until(`${frozen.name} offline`, isNoticed).finally(() => frozen.resume());
      detail[`ms until ${frozen.name} is shown as offline`] = Math.round(
        performance.now() - frozenMs,
      );
      await expectAllOnline(drill, OFFLINE_AFTER_MS);
    }
    await stage.vote("after");
    await stage.reached("after", "confirmed");
    return { problems: stage.problems, detail };
  },
};
