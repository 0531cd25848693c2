import { sum } from "../bench/usage.ts";
import type { CpuMs, Totals } from "./meters.ts";

/** The meters at one moment. */
export interface Mark {
  readonly atMs: number;
  /** Results on the chain. */
  readonly ids: number;
  readonly cpuMs: CpuMs;
  readonly work: Totals;
}

export const RATE = "results on the chain a second";
export const LIMIT = "calculated: results a second with a core for each process";

/** What the results between two marks have cost, by label. */
export function costsBetween(from: Mark, to: Mark): Totals {
  const [ids, ms] = [to.ids - from.ids, to.atMs - from.atMs];
  const nodes = Object.values(growth(from.cpuMs.nodes, to.cpuMs.nodes));
  const servers = growth(from.cpuMs.servers, to.cpuMs.servers);
  const others = { ...servers, ...growth(from.cpuMs.around, to.cpuMs.around) };
  const kinds = { nodes: sum(nodes), ...others };
  const busiestNode = Math.max(...nodes);
  const processes = { "busiest node": busiestNode, "idlest node": Math.min(...nodes), ...others };
  return {
    [RATE]: (1_000 * ids) / ms,
    [LIMIT]: (1_000 * ids) / Math.max(busiestNode, ...Object.values(servers)),
    ...labelled("CPU ms an id", { all: sum(Object.values(kinds)), ...kinds }, ids),
    ...labelled("% of a core", processes, ms / 100),
    ...labelled("an id", growth(from.work, to.work), ids),
  };
}

const growth = (before: Totals, after: Totals): Totals =>
  Object.fromEntries(Object.keys(after).map((key) => [key, after[key] - before[key]]));

const labelled = (label: string, totals: Totals, divisor: number): Totals =>
  Object.fromEntries(
    Object.entries(totals).map(([key, total]) => [`${label}: ${key}`, total / divisor]),
  );
