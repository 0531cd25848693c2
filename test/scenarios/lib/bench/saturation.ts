import { type Part, rounded, table } from "./part.ts";
import { costColumns, Rig } from "./rig.ts";

export const saturation: Part = {
  name: "saturation",
  question: "How many transactions a second does a cluster decide, in large batches?",
  measure: async (context, options) => {
    // The caches fill for half a minute, and V8 optimizes for another minute.
    const { nodes = 5, warm = 90, seconds = 30, batch, inFlight } = options;
    const rig = await Rig.start(context, nodes, options);
    const saturate = (time: number) =>
      rig.run(time, (driver) => driver.saturate(time, batch, inFlight));
    context.say(`warming up for ${warm} s`);
    await saturate(warm);
    context.say(`measuring for ${seconds} s`);
    const run = await rig.profiled(`saturation-${nodes}`, () => saturate(seconds));
    const decidedPerSecond = rounded(run.decidedPerSecond);
    const cpuMsPerVoteAndNode = rounded(run.cpuMsPerVoteAndNode);
    return {
      figures: { saturation: { nodes, decidedPerSecond, cpuMsPerVoteAndNode } },
      lines: [
        ...table([{ nodes, "decided tx/s": decidedPerSecond, ...costColumns(run) }]),
        "",
        `Each node has ${inFlight} open requests of ${batch} votes. 100 % is one core.`,
      ],
      problems: await rig.stop(),
    };
  },
};
