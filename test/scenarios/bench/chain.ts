import { median, platform } from "../lib/bench/figures.ts";
import { measureSubmissions } from "../lib/bench/submission-rate.ts";
import type { Scenario } from "../lib/scenario.ts";

/** The criterion: a block holds so many times the results of single transactions. */
const RATIO_MIN = 10;
const WINDOW = 8;
const ROUNDS = 3;
const OFFERED_SECONDS = 8;
/** Ten blocks at full speed for one a transaction; more than eight blocks' at the speed that was seen for many. */
const PATHS = {
  single: { batchMax: 1, windowMax: WINDOW, backlog: 80 },
  batched: { batchMax: 200, windowMax: WINDOW, backlog: 5_000 },
} as const;
/** Half of what the single path can do, and far below what the batched one can. */
const OFFERED = { single: WINDOW / 2, batched: 100 } as const;

export const scenario: Scenario = {
  name: "chain",
  summary:
    "decided values that reach a chain with a block a second, one a transaction and up to 200: many must put ten times as many into a block, and none lost or sent twice",
  short: false,
  play: async (context) => {
    await context.servers({ etcdMembers: 1 });
    const rounds = context.short ? 1 : ROUNDS;
    const runs = { single: [] as Run[], batched: [] as Run[] };
    for (let round = 1; round <= rounds; round++)
      for (const path of ["single", "batched"] as const) {
        const offered = { perSecond: OFFERED[path], seconds: OFFERED_SECONDS };
        const request = { ...PATHS[path], offered: round === rounds ? offered : null };
        const run = await measureSubmissions(context, request);
        runs[path].push(run);
        const rate = run.resultsPerSecond.toFixed(1);
        context.say(`${path}, round ${round}/${rounds}: ${rate} results a second`);
      }
    const single = median(runs.single, ({ resultsPerSecond }) => resultsPerSecond);
    const batched = median(runs.batched, ({ resultsPerSecond }) => resultsPerSecond);
    const ratio = batched.resultsPerSecond / single.resultsPerSecond;
    const perBlock = ({ results, blocks }: Run): number => results / blocks;
    const gain = perBlock(batched) / perBlock(single);
    const wrong = Object.values(runs)
      .flat()
      .reduce((sum, { duplicates, lost }) => sum + duplicates + lost, 0);
    return {
      problems: [
        ...(gain >= RATIO_MIN
          ? []
          : [`batches put only ${gain.toFixed(1)} times as many in a block`]),
        ...(wrong === 0 ? [] : [`${wrong} results were lost or sent twice`]),
      ],
      // The latencies are those of the last round.
      detail: {
        single: { ...single, latency: runs.single.at(-1)?.latency },
        batched: { ...batched, latency: runs.batched.at(-1)?.latency },
        ratio,
        wrong,
        ...(await platform()),
      },
    };
  },
};

type Run = Awaited<ReturnType<typeof measureSubmissions>>;
