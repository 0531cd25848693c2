import { LAST_TWO, TWO_MAY_FAIL } from "../lib/cluster/cluster.ts";
import type { Scenario } from "../lib/scenario.ts";
import { LOAD, underLoad } from "../lib/under-load.ts";

const DOWN_MS = 6_000;

/** N = 5 and t = 3: two may be absent. */
export const scenario: Scenario = {
  name: "node-crash",
  summary:
    "2 of 5 nodes (t = 3) are killed: the 3 decide on; the 2 come back and vote on what they missed",
  short: true,
  settings: LOAD,
  play: (context) =>
    underLoad(context, TWO_MAY_FAIL, async (scene) => {
      const victims = LAST_TWO.map((name) => scene.node(name));
      const killedMs = performance.now();
      await Promise.all(victims.map((node) => node.kill()));
      scene.say("two nodes are killed");
      await scene.recovered("kill", killedMs);
      await scene.watch(DOWN_MS);
      const upMs = performance.now();
      const decided = scene.countBetween("decided", killedMs, upMs);
      scene.figures["while down"] = { decided, longestGapMs: scene.longestGap(killedMs, upMs) };
      scene.expect(decided > 0, "nothing was decided while 2 were down");
      await Promise.all(victims.map((node) => node.start()));
      const untilMs = performance.now();
      await scene.watch(2_000);
      await scene.allVote(victims, { untilMs }, "after they came back");
    }),
};
