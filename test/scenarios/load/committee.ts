import { onStage } from "../lib/on-stage.ts";
import type { Scenario } from "../lib/scenario.ts";
import { LONG_DEADLINE } from "../lib/under-load.ts";

const CONFIRM_MS = 300_000;

export const scenario: Scenario = {
  name: "committee",
  summary: "19 real nodes with t = 13 confirm 100 ids",
  short: false,
  settings: { nodes: 19, threshold: 13, ids: 100 },
  minutesMax: 15,
  play: (context) => {
    const { nodes: trustees, threshold, ids } = context.settings;
    const options = { trustees, threshold, protocol: LONG_DEADLINE, stepsDirectory: null };
    return onStage(context, options, async (stage) => {
      const names = stage.honest.map(({ name }) => name);
      for (let i = 0; i < ids; i++) stage.load.offer(`id-${i}`, names);
      const areConfirmed = () => stage.countBetween("confirmed", 0) === ids;
      await stage.comes(areConfirmed, `${ids} confirmed ids`, { timeoutMs: CONFIRM_MS });
    });
  },
};
