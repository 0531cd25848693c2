import { createNodeClient } from "@quorate/api";
import { metricOf } from "../lib/cluster/metrics.ts";
import type { Scenario } from "../lib/scenario.ts";
import { LOAD, underLoad } from "../lib/under-load.ts";

export const scenario: Scenario = {
  name: "slow-restart",
  summary:
    "a node is down over many deadlines: it is shown as absent, and is back with its next vote",
  short: false,
  settings: LOAD,
  play: (context) =>
    underLoad(context, { protocol: { deadlineMs: 10_000 } }, async (scene) => {
      const [watcher, slow] = [scene.node("trustee-1"), scene.node("trustee-5")];
      const since = async (): Promise<string | undefined> => {
        const { trustees } = await createNodeClient(watcher).status();
        return trustees.find(({ nodeId }) => nodeId === slow.name)?.absence?.since;
      };
      const gauge = (): Promise<number> =>
        metricOf(watcher, "trustee_absent_since_timestamp_seconds", { node: slow.name });
      scene.late.add(slow.name).add(watcher.name);
      await slow.stop();
      await scene.comes(async () => (await gauge()) > 0, "the absence");
      const first = await since();
      scene.figures["absent since"] = first;
      await watcher.stop();
      await watcher.start();
      // Neighbouring transactions may be judged out of order.
      const isSame = async () => Math.abs((await gauge()) - Date.parse(first ?? "") / 1_000) < 3;
      await scene.comes(isSame, "the same beginning after a restart of trustee-1");
      await slow.start();
      await scene.allVote([slow], { untilMs: performance.now() }, "after its return");
      await scene.comes(
        async () => !(await since()) && (await gauge()) === 0,
        "the absence to end",
      );
    }),
};
