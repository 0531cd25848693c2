import type { Scenario } from "../lib/scenario.ts";
import { LOAD, underLoad } from "../lib/under-load.ts";

/** Steps 3 and 4 of docs/OPERATIONS.md#upgrade. The release stays the same. */
export const scenario: Scenario = {
  name: "upgrade",
  summary: "each node is restarted in turn, then all submitters: every vote counts",
  short: false,
  settings: LOAD,
  play: (context) =>
    underLoad(context, { protocol: { deadlineMs: 10_000 } }, async (scene) => {
      const { nodes, submitters } = scene.cluster;
      for (const { name } of nodes) scene.late.add(name);
      for (const group of [...nodes.map((node) => [node]), submitters]) {
        await Promise.all(group.map((app) => app.stop()));
        await Promise.all(group.map((app) => app.start()));
      }
      await scene.recovered("upgrade", performance.now(), "confirmed");
      await scene.allVote(nodes, { untilMs: performance.now() }, "after the upgrade");
    }),
};
