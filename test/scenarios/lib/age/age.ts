import { join } from "node:path";
import { startLocalServers } from "@quorate/dev/cluster";
import { type BenchOptions, type Part, rounded, table, thresholdOf } from "../bench/part.ts";
import type { ScenarioContext } from "../scenario.ts";
import { type AgeFigures, AgeProbe } from "./age-probe.ts";
import { AgedStores } from "./aged-stores.ts";

interface Row extends AgeFigures {
  readonly ids: number;
  readonly state: "empty" | "retired" | "in etcd";
}

const GOAL = { times: 2, ms: 100 };

/** `isWait`: a user waits for it, so any time below `GOAL.ms` will do. */
const FIGURES: readonly { key: keyof AgeFigures; label: string; isWait?: true }[] = [
  { key: "nodeStartMs", label: "node: start to a recorded vote, ms", isWait: true },
  { key: "submitterStartMs", label: "submitter: start to leading, ms", isWait: true },
  { key: "failoverMs", label: "failover, ms", isWait: true },
  { key: "statusMs", label: "quorate status, ms", isWait: true },
  { key: "pageMs", label: "slowest request of the page, ms", isWait: true },
  { key: "collectionMsPerId", label: "collection, ms a removed id" },
  { key: "cpuMsPerId", label: "CPU, ms an id" },
  { key: "nodeMiB", label: "largest node, MiB" },
  { key: "submitterMiB", label: "submitter, MiB" },
];

const nameOf = ({ ids, state }: Pick<Row, "ids" | "state">): string =>
  ids === 0 ? state : `${ids.toLocaleString("en")} ${state}`;

export const age: Part = {
  name: "age",
  question: "Does a cluster with a million finished ids work like a new one?",
  minutesMax: 30,
  measure: async (context, options) => {
    const rows: Row[] = [];
    for (const ids of new Set([0, ...(options.ids ?? [100_000, 1_000_000])]))
      rows.push(...(await measureAt(ids, context, options)));
    const missed = missedGoals(rows);
    const cells = FIGURES.map(({ key, label }) => ({
      "finished ids": label,
      ...Object.fromEntries(rows.map((row) => [nameOf(row), row[key]])),
    }));
    return {
      figures: { age: { rows, missed } },
      lines: [
        ...table(cells),
        "",
        `The goal is at most ${GOAL.times} times the empty cluster's figure, or a wait under ${GOAL.ms} ms.`,
        ...(missed.length === 0
          ? ["Every figure meets it."]
          : missed.map((text) => `Missed: ${text}`)),
        "CPU: nodes, submitter, etcd and PostgreSQL. All is measured soon after a start, beside the sweep.",
      ],
    };
  },
};

function missedGoals([empty, ...aged]: readonly Row[]): string[] {
  return aged.flatMap((row) =>
    FIGURES.flatMap(({ key, label, isWait }) => {
      const times = row[key] / empty[key];
      if (times <= GOAL.times || (isWait && row[key] < GOAL.ms)) return [];
      return `"${label}" is ${rounded(times)} times as high with ${nameOf(row)}`;
    }),
  );
}

/** Each size gets servers of its own. */
async function measureAt(
  ids: number,
  context: ScenarioContext,
  options: BenchOptions,
): Promise<Row[]> {
  const { nodes = 3, beforeUpgrade = false } = options;
  const { signal, say } = context;
  const directory = join(context.directory, `servers-${ids}`);
  const servers = await startLocalServers({ directory, etcdMembers: 1, signal });
  context.atEnd(() => servers.stop());
  const cluster = await context.cluster({
    servers,
    trustees: nodes,
    threshold: thresholdOf(nodes),
    submitters: 2,
    // A slow decision must show as slow, and not as an abort.
    protocol: { deadlineMs: 600_000 },
    ledger: false,
    stepsDirectory: null,
  });
  const stores = new AgedStores(cluster);
  const probe = new AgeProbe(cluster, stores, signal);
  const rows: Row[] = [];
  const measure = async (state: Row["state"]): Promise<void> => {
    say(`measuring: ${nameOf({ ids, state })}`);
    rows.push({ ids, state, ...(await probe.measure()) });
    for (const app of cluster.deaths) throw new Error(`${app.name} died: ${await app.logTail()}`);
  };
  try {
    const [modelId] = await probe.confirmIds(1);
    const model = await stores.readModel(modelId);
    await cluster.stop();
    if (beforeUpgrade) await stores.lowerDataVersion();
    if (ids === 0) await measure("empty");
    else {
      say(`writing ${ids} ids to PostgreSQL and the nodes' files`);
      await stores.addRetired(ids);
      if (!beforeUpgrade) await measure("retired");
      say(`writing ${ids} ids to etcd`);
      await stores.putInEtcd(ids, model, signal);
      await measure("in etcd");
    }
  } finally {
    await stores.close();
  }
  await servers.stop();
  return rows;
}
