import type { Scenario } from "../lib/scenario.ts";
import { LOAD, underLoad } from "../lib/under-load.ts";

const DEADLINE_MS = 10_000;

export const scenario: Scenario = {
  name: "overload",
  summary: "ten times the load, and one node runs a tenth of the time: all its votes count",
  short: false,
  settings: LOAD,
  play: (context) =>
    underLoad(context, { protocol: { deadlineMs: DEADLINE_MS } }, async (scene) => {
      const slow = scene.node("trustee-5");
      scene.late.add(slow.name);
      const { rate } = { ...LOAD, ...context.settings };
      for (let second = 0; second < (1.5 * DEADLINE_MS) / 1_000; second++) {
        for (let i = 0; i < 9 * rate; i++) scene.load.offer(`more-${second}-${i}`);
        await slow.pause();
        await scene.rest(900).finally(() => slow.resume());
        await scene.rest(100);
      }
      await scene.allVote([slow], { untilMs: performance.now() }, "under ten times the load");
    }),
};
