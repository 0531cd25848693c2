import { buildCurrent, buildRelease, PREDECESSOR } from "../../../upgrade/lib/releases.ts";
import { type Part, rounded, table } from "../bench/part.ts";
import { quantile } from "../load/quantile.ts";
import { measureBareSender } from "./bare-sender.ts";
import { RATE } from "./costs.ts";
import {
  IDLE_TO_POOL,
  OVERALL_RATE,
  runWhole,
  type WholeFigures,
  type WholePlan,
} from "./whole-run.ts";

const DELAY_MS = 50;

const nameOf = ({ release, delayMs }: WholePlan): string =>
  delayMs === 0 ? release.version : `${release.version}, ${delayMs} ms`;

/** Each figure's median over the runs. */
function mediansOf(runs: readonly WholeFigures[]): WholeFigures {
  const medianOf = (label: string) =>
    quantile(
      runs.map((run) => run[label]),
      0.5,
    );
  return Object.fromEntries(Object.keys(runs[0]).map((label) => [label, medianOf(label)]));
}

export const whole: Part = {
  name: "whole",
  question:
    "How many results a second get from votes over HTTP into the contract, and at what cost?",
  rowsMax: 18,
  minutesMax: 60,
  measure: async (context, options) => {
    const { nodes = 5, warm = 20, seconds = 30, rounds = 3, alone = false } = options;
    const { delay = true, rate, profile } = options;
    const orders = options.order === undefined ? (["etcd", "trustees"] as const) : [options.order];
    const current = { release: await buildCurrent(), delayMs: 0 };
    const columns = alone
      ? [current]
      : [
          { release: await buildRelease(PREDECESSOR, context.say), delayMs: 0 },
          current,
          ...(delay ? [{ ...current, delayMs: DELAY_MS }] : []),
        ];
    const plans = orders.flatMap((order) =>
      columns.map((column) => ({ order, ...column, nodes, rate, warm, seconds, profile })),
    );
    const runs = plans.map((): WholeFigures[] => []);
    const bareRates: number[] = [];
    const problems: string[] = [];
    // All take turns, because the machine changes its speed within minutes. Every second round
    // runs in reverse, so that a steady drift favours no plan.
    for (let round = 1; round <= rounds; round++) {
      const turns = [...plans.entries()];
      for (const [i, plan] of round % 2 === 0 ? turns.toReversed() : turns) {
        const name = `round ${round}, ${plan.order}, ${nameOf(plan)}`;
        const run = await runWhole(context, plan, `run-${round}-${i + 1}`);
        context.say(`${name}: ${rounded(run.figures[OVERALL_RATE])} ${OVERALL_RATE}`);
        runs[i].push(run.figures);
        problems.push(...run.problems.map((problem) => `${name}: ${problem}`));
      }
      if (!alone) bareRates.push(await measureBareSender(context, nodes));
    }

    const rows = plans.map((plan, i) => ({
      order: plan.order,
      name: nameOf(plan),
      medians: mediansOf(runs[i]),
      rates: runs[i].map((run) => run[RATE]),
    }));
    const tableOf = (order: string): string[] => {
      const own = rows.filter((row) => row.order === order);
      return table(
        Object.keys(own[0].medians).map((label) => ({
          [`order: ${order}`]: label,
          ...Object.fromEntries(own.map(({ name, medians }) => [name, medians[label]])),
        })),
      );
    };
    const comparisonOf = (order: string): string[] => {
      if (alone) return [];
      const [before, now] = rows.filter((row) => row.order === order);
      const times = (label: string) => rounded(now.medians[label] / before.medians[label]);
      return [
        `Beside ${before.name}: ${times(OVERALL_RATE)} times the overall rate, and ${times(IDLE_TO_POOL)} times the idle way to the chain's pool.`,
      ];
    };
    const bareSender = alone ? null : quantile(bareRates, 0.5);
    return {
      figures: { whole: { rows, bareSender } },
      lines: [
        ...orders.flatMap((order) => [...tableOf(order), ...comparisonOf(order), ""]),
        ...(bareSender === null
          ? []
          : [`A bare sender of ready certificates puts ${rounded(bareSender)} ${RATE}.`]),
        `Figures are medians of ${rounds} runs, with ${nodes} nodes and the ledger. Anvil mines a block a second, and finality is two blocks.`,
        "The delay is each way, from a node to its peers and to etcd. Hashes are BLAKE3, SHA-256 and Keccak in core.",
      ],
      problems,
    };
  },
};
