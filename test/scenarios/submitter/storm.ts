import type { Scenario } from "../lib/scenario.ts";
import { FaultMatrix, SHORT_POINTS } from "../lib/submitter/fault-matrix.ts";
import { openStormGround, type SeedReport } from "../lib/submitter/storm.ts";

const FULL = { stormMsMin: 30_000, stormMsMax: 90_000, stillMsMax: 90_000 } as const;
/** Seeds that are added to meet what was not met. */
const EXTRA_SEEDS_MAX = 6;
const SHORT = { stormMsMin: 12_000, stormMsMax: 100_000, stillMsMax: 100_000, newHits: 8 } as const;

export const scenario: Scenario = {
  name: "storm",
  summary:
    "submitters are killed, stopped and deceived at every point, under reorgs, foreign nonces, fee spikes and lying endpoints: every value is on the chain once",
  short: true,
  settings: { seeds: 20, seed: 1, txs: 500 },
  minutesMax: 240,
  play: async (context) => {
    const { short } = context;
    const { seeds = 1, seed: first = 1, txs = 1 } = context.settings;
    const ground = await openStormGround(context, first);
    const matrix = short ? new FaultMatrix(SHORT_POINTS) : new FaultMatrix();
    const reports: SeedReport[] = [];
    if (short) reports.push(await ground.play(first, { ...SHORT, txs: 60, mutant: null }, matrix));
    else
      for (let i = 0; i < seeds + EXTRA_SEEDS_MAX; i++) {
        if (i >= seeds && matrix.missing.length === 0) break;
        const newHits = Math.ceil(matrix.missing.length / Math.max(1, seeds - i));
        const storm = { ...FULL, txs, newHits, mutant: null };
        reports.push(await ground.play(first + i, storm, matrix));
        context.say(`${matrix.missing.length} of ${matrix.total} faults still to be met`);
      }
    const totals: Record<string, number> = {};
    for (const { figures } of reports)
      for (const [name, n] of Object.entries(figures)) totals[name] = (totals[name] ?? 0) + n;
    const met = matrix.total - matrix.missing.length;
    const calm = Object.keys(totals).filter((name) => name.startsWith("weather") && !totals[name]);
    return {
      problems: [
        ...reports.flatMap(({ problems }, i) =>
          problems.map((text) => `seed ${first + i}: ${text}`),
        ),
        ...(short && met < SHORT.newHits ? [`only ${met} faults were met`] : []),
        ...(short ? [] : matrix.missing.map(({ point, mode }) => `not met: ${point} by ${mode}`)),
        ...(short ? [] : calm.map((kind) => `there was no ${kind}`)),
      ],
      detail: {
        seeds: reports.length,
        ...totals,
        faultsMet: `${met} of ${matrix.total}`,
        endpoints: ground.proxies.map(({ counts }) => counts),
      },
    };
  },
};
