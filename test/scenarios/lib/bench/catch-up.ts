import { readFileSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import type { LocalNode } from "@quorate/dev/cluster";
import { forksIn, readFile, storedIn } from "../check/log-files.ts";
import { type Cluster, preloading } from "../cluster/cluster.ts";
import type { ScenarioContext } from "../scenario.ts";
import { within } from "../within.ts";
import { type BenchOptions, type Part, rounded, table } from "./part.ts";
import { Rig } from "./rig.ts";
import { cpuMsOf, residentMiBOf } from "./usage.ts";

const VOTES = 100_000;
const GOAL = { seconds: 60, ratio: 1.2 } as const;
/** For recording the votes, and again for fetching them. Longer counts as a stall. */
const SECONDS_MAX = 270;
/** A log that has not grown for so long is at rest. */
const REST_MS = 3_000;

export const catchUp: Part = {
  name: "catch-up",
  question: "How long does a trustee take to fetch 100,000 missed votes, and how many bytes?",
  measure: async (context, options) => {
    const { nodes = 5, batch, inFlight } = options;
    const rig = await Rig.start(context, nodes, options, { etcdMembers: 0, delayMs: 0 });
    const [logs, node] = [rig.cluster.places.logs ?? [], rig.cluster.nodes.at(-1)];
    const [own, others] = [logs.at(-1), logs.slice(0, -1)];
    if (node === undefined || own === undefined) throw new Error("the cluster has no log");
    const figureOf = (query: string, directory = own): number =>
      readFile(directory, "log", (rows) => rows(query)[0]?.["n"] ?? 0);

    const proposed = `SELECT count(*) AS n FROM block WHERE json ->> '$.block.proposer' = '${node.peerId}'`;
    while (figureOf(proposed) === 0) await rig.run(1, (driver) => driver.pace(1, 10));
    await node.stop({ signal: context.signal });
    const had = storedIn(own);
    context.say(`${node.name} is stopped at block ${had}, and the others record ${VOTES} votes`);
    const count = Math.ceil(VOTES / others.length);
    const run = await rig.run(SECONDS_MAX, (driver) => driver.fill(count, batch, inFlight));
    if (run.undecided > 0) throw new Error(`${run.undecided} transactions stay undecided`);
    let height = -1;
    const rests = (): boolean => {
      const before = height;
      height = Math.max(...others.map(storedIn));
      return height === before;
    };
    await within(SECONDS_MAX * 1_000, rests, { pollMs: REST_MS, signal: context.signal });

    context.say(
      `${rounded(run.decidedPerSecond)} tx/s; ${node.name} starts, to reach block ${height}`,
    );
    const hasAll = () => storedIn(own) >= height;
    const back = await restart(context, rig.cluster, node, { ...options, hasAll });
    const problems = [...(await rig.stop())];
    if (!hasAll()) problems.push(`${node.name} has only ${storedIn(own)} of ${height} blocks`);
    problems.push(...forksIn(logs).map((at) => `the nodes have different blocks at height ${at}`));
    const missingBytes = figureOf(
      `SELECT sum(length(json)) AS n FROM block WHERE height > ${had} AND height <= ${height}`,
    );
    const [votes, blocks] = [count * others.length, height - had];
    const ratio = rounded(back.receivedBytes / missingBytes);
    return {
      figures: { catchUp: { nodes, votes, blocks, ...back, missingBytes, ratio } },
      lines: [
        ...table([
          {
            nodes,
            votes,
            blocks,
            seconds: back.seconds,
            "missing MB": missingBytes / 1e6,
            "received MB": back.receivedBytes / 1e6,
            ratio,
            "CPU s": back.cpuSeconds,
            "resident MiB": back.residentMiB,
          },
        ]),
        "",
        `The goal is ${GOAL.seconds} s and a ratio of ${GOAL.ratio} at most. The time runs from the start of the process.`,
        "Received: all TCP payload from peers. Missing: the JSON of the missed blocks, as log.db holds it.",
      ],
      problems,
    };
  },
};

/** Starts a node, and measures until it has all blocks. */
async function restart(
  { directory, signal }: ScenarioContext,
  { servers }: Cluster,
  node: LocalNode,
  { hasAll, profile }: BenchOptions & { readonly hasAll: () => boolean },
) {
  const file = join(directory, "received-bytes");
  const env = preloading(join(import.meta.dirname, "preload-bytes.ts"), {
    BENCH_BYTES_FILE: file,
    BENCH_OTHER_PORTS: [node.url, servers.anvil.rpcUrl].map((url) => new URL(url).port).join(),
  });
  if (profile !== undefined)
    env.NODE_OPTIONS += ` --cpu-prof --cpu-prof-name=catch-up.cpuprofile --cpu-prof-dir=${JSON.stringify(resolve(profile))}`;
  const startedMs = performance.now();
  // It gives up after a minute without readiness. The node goes on, and slowness is no failure.
  node.start({ env, signal }).catch(() => {});
  await within(SECONDS_MAX * 1_000, hasAll, { pollMs: 100, signal });
  const seconds = rounded((performance.now() - startedMs) / 1_000);
  const [cpuSeconds, residentMiB] = [rounded(cpuMsOf(node) / 1_000), rounded(residentMiBOf(node))];
  // Only the next line is sure to count the last block.
  const { size } = statSync(file);
  await within(REST_MS, () => statSync(file).size > size, { pollMs: 20, signal });
  const receivedBytes = Number(readFileSync(file, "utf8").trim().split("\n").at(-1));
  return { seconds, receivedBytes, cpuSeconds, residentMiB };
}
