import { type Part, rounded, table } from "./part.ts";
import { costColumns, LATE_SECONDS, Rig, type Run } from "./rig.ts";

const SIZES = [5, 10];
const RATES = [20, 50, 100];
/** The warm-up is a closed loop of single votes, so that it can't overrun a cold cluster. */
const WARM_LANES = 16;

export const rates: Part = {
  name: "rates",
  question: "How long does a decision take, at a fixed rate of single votes?",
  measure: async (context, options) => {
    const { warm = 15, seconds = 15 } = options;
    const rows: (Run & { readonly nodes: number; readonly perSecond: number })[] = [];
    const problems: string[] = [];
    for (const nodes of options.nodes === undefined ? SIZES : [options.nodes]) {
      const rig = await Rig.start(context, nodes, options);
      context.say(`warming up for ${warm} s`);
      await rig.run(warm, (driver) => driver.saturate(warm, 1, WARM_LANES));
      // The rates rise: the backlog of a collapse can only meet a load that is higher still.
      for (const perSecond of options.rate === undefined ? RATES : [options.rate]) {
        context.say(`${nodes} nodes, ${perSecond} tx/s for ${seconds} s`);
        const run = await rig.profiled(`rates-${nodes}-${perSecond}`, () =>
          rig.run(seconds, (driver) => driver.pace(seconds, perSecond)),
        );
        context.say(`p99 ${rounded(run.p99Ms)} ms, ${run.undecided} undecided`);
        rows.push({ nodes, perSecond, ...run });
      }
      problems.push(...(await rig.stop()));
    }
    return {
      figures: {
        rates: rows.map(({ nodes, perSecond, p50Ms, p99Ms, undecided }) => {
          return { nodes, perSecond, p50Ms: rounded(p50Ms), p99Ms: rounded(p99Ms), undecided };
        }),
      },
      lines: [
        ...table(
          rows.map((row) => ({
            nodes: row.nodes,
            "tx/s": row.perSecond,
            "p50 ms": row.p50Ms,
            "p99 ms": row.p99Ms,
            ...costColumns(row),
          })),
        ),
        "",
        "Latency runs from when the votes were due until etcd reports the decision. 100 % is one core.",
        `Undecided: still open ${LATE_SECONDS} s after the last offer. That row's latencies are lower bounds.`,
      ],
      problems,
    };
  },
};
