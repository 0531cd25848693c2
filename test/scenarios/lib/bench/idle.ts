import { setTimeout as sleep } from "node:timers/promises";
import { sampleYardstick } from "../machine.ts";
import { type Part, rounded, table } from "./part.ts";
import { Rig } from "./rig.ts";
import { cpuMsOf, residentMiBOf, sum } from "./usage.ts";

export const idle: Part = {
  name: "idle",
  question: "What does a node cost to start, and while no vote comes?",
  measure: async (context, options) => {
    // V8 tidies up for half a minute after the start.
    const { nodes: count = 5, warm = 45, seconds = 30 } = options;
    const { signal } = context;
    const rig = await Rig.start(context, count, options);
    const { nodes } = rig.cluster;
    const togetherSeconds = nodes.map((node) => cpuMsOf(node) / 1_000);
    const startSeconds: number[] = [];
    const endYardstick = sampleYardstick();
    for (const node of nodes) {
      await node.stop({ signal });
      await node.start({ signal });
      startSeconds.push(cpuMsOf(node) / 1_000);
    }
    const verifyMicros = endYardstick();
    context.say(`letting the nodes settle for ${warm} s`);
    await sleep(warm * 1_000, null, { signal });
    context.say(`measuring for ${seconds} s`);
    const { percents, residentMiBs } = await rig.profiled(`idle-${count}`, async () => {
      const [startedMs, before] = [performance.now(), nodes.map(cpuMsOf)];
      await sleep(seconds * 1_000, null, { signal });
      const wallMs = performance.now() - startedMs;
      return {
        percents: nodes.map((node, i) => (100 * (cpuMsOf(node) - (before[i] ?? 0))) / wallMs),
        residentMiBs: nodes.map(residentMiBOf),
      };
    });
    const highest = (each: readonly number[]): number => rounded(Math.max(...each));
    const row = (name: string, of: typeof highest) => ({
      [`of ${count} nodes`]: name,
      "CPU s until ready": of(startSeconds),
      "reference µs": verifyMicros,
      "if all start together": of(togetherSeconds),
      "idle % of a core": of(percents),
      "resident MiB": of(residentMiBs),
    });
    return {
      figures: {
        idle: { corePercent: highest(percents), residentMiB: highest(residentMiBs) },
        start: { cpuSeconds: highest(startSeconds) },
      },
      lines: [...table([row("mean", (each) => sum(each) / count), row("highest", highest)]), ""],
      problems: await rig.stop(),
    };
  },
};
