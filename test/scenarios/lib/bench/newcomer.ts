import { cpSync, readFileSync, rmSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { createNodeClient } from "@quorate/api";
import type { LocalNode } from "@quorate/dev/cluster";
import { forksIn, readFile } from "../check/log-files.ts";
import { type Cluster, withChain } from "../cluster/cluster.ts";
import { LIMITED_HEAP, watchPeakMemory } from "../cluster/peak-memory.ts";
import type { ScenarioContext } from "../scenario.ts";
import { startPrunedChain } from "../soak/pruned-chain.ts";
import { within } from "../within.ts";
import { MADE_VALUE, madeId, makeLog, recordMadeResults } from "./made-log.ts";
import { type BenchOptions, type Part, rounded, table, thresholdOf } from "./part.ts";
import { cpuMsOf } from "./usage.ts";

const VOTES = 1_000_000;
const GOAL_RATIO = 0.2;
const JOIN_MS_MAX = 1_800_000;
/** Each state of the chain is a copy of all records, so it has few. */
const CHAIN = { blockMs: 3_000, statesMax: 8 };

/** Lets the same peers serve a full replay: their pruning then deletes nothing. */
const KEEP_BLOCKS = "CREATE TRIGGER keep BEFORE DELETE ON block BEGIN SELECT RAISE(IGNORE); END";
/** The peers then prune as usual. A log too short for that lacks its first block all the same. */
const PRUNE_BLOCKS = "DROP TRIGGER keep; DELETE FROM block WHERE height = 1";

export const newcomer: Part = {
  name: "newcomer",
  question:
    "How soon does a trustee without data take part in a long log, by replay and by snapshot?",
  minutesMax: 60,
  measure: async (context, options) => {
    const { nodes = 5, votes: wanted = VOTES } = options;
    const ids = Math.ceil(wanted / nodes);
    const anvil = await startPrunedChain(context, CHAIN);
    const cluster = await context.cluster({
      servers: withChain(await context.servers({ etcdMembers: 0 }), anvil),
      trustees: nodes,
      threshold: thresholdOf(nodes),
      absent: "all",
      submitters: 0,
      protocol: { version: 2 },
      nodeSettings: { consensus: { delivers: false } },
      stepsDirectory: null,
    });
    const logs = cluster.places.logs ?? [];
    const [node, peers] = [cluster.nodes[nodes - 1], cluster.nodes.slice(0, -1)];
    const [own, peerLogs] = [logs[nodes - 1], logs.slice(0, -1)];

    context.say(`making a log of ${ids * nodes} votes`);
    const blocks = await makeLog(cluster, logs[0], ids, context);
    const madeMB = storedMB(logs[0]);
    await recordMadeResults(cluster, ids);
    execute(logs[0], KEEP_BLOCKS);
    for (const other of peerLogs.slice(1)) cpSync(logs[0], other, { recursive: true });
    await Promise.all(peers.map((peer) => peer.start({ signal: context.signal })));

    // It has signed the made blocks, so it must rejoin, as after a lost disk.
    rmSync(own, { recursive: true });
    const empty = join(context.directory, "without-data");
    cpSync(dirname(own), empty, { recursive: true });
    const problems: string[] = [];
    const joinBy = async (way: "replay" | "snapshot") => {
      context.say(`${node.name} joins by ${way}`);
      rmSync(dirname(own), { recursive: true });
      cpSync(empty, dirname(own), { recursive: true });
      const figures = await takePart(context, cluster, node, way, options);
      if (!(await knowsResults(node, [madeId(0), madeId(ids - 1)], context.signal)))
        problems.push(`after the ${way}, ${node.name} does not report the old results`);
      await node.stop({ signal: context.signal });
      const hasInstalled = readFileSync(node.logFile, "utf8").includes("a snapshot is installed");
      if (hasInstalled !== (way === "snapshot"))
        problems.push(`${node.name} has not joined by ${way}`);
      const confirmed = countIn(own, "state", "count(*) FROM tx WHERE status = 'CONFIRMED'");
      if (confirmed !== ids) problems.push(`the ${way} gives ${confirmed} of ${ids} results`);
      return { ...figures, stateMB: rounded(statSync(join(own, "state.db")).size / 1e6) };
    };

    const replay = await joinBy("replay");
    for (const log of peerLogs) execute(log, PRUNE_BLOCKS);
    const snapshot = await joinBy("snapshot");
    const keptMB = Math.max(...peerLogs.map(storedMB));
    problems.push(...forksIn(logs).map((at) => `the nodes have different blocks at height ${at}`));
    for (const app of cluster.deaths) problems.push(`${app.name} died: ${await app.logTail()}`);

    const ratio = rounded(snapshot.seconds / replay.seconds);
    const cpuRatio = rounded(snapshot.cpuSeconds / replay.cpuSeconds);
    const size = { nodes, votes: ids * nodes, blocks, madeMB, keptMB };
    const rows = Object.entries({ replay, snapshot }).map(([way, one]) => ({
      way,
      seconds: one.seconds,
      "CPU s": one.cpuSeconds,
      "peak MiB": one.peakMiB,
      "state.db MB": one.stateMB,
    }));
    return {
      figures: { newcomer: { ...size, replay, snapshot, ratio, cpuRatio } },
      lines: [
        ...table(rows),
        "",
        `${nodes} trustees, ${size.votes} votes, ${blocks} blocks. A peer stores ${keptMB} of their ${madeMB} MB.`,
        `The snapshot takes ${ratio} of the replay's time, and ${cpuRatio} of its CPU. The goal is ${GOAL_RATIO} at most.`,
        "The time runs from the start of the process until a new vote of its own is recorded.",
        "The newcomer has the heap of a process under the shipped memory limit, and is killed beyond that limit.",
      ],
      problems,
    };
  },
};

/** Starts the node, and measures until the log has recorded its vote on a new id. */
async function takePart(
  { signal }: ScenarioContext,
  { deaths }: Cluster,
  node: LocalNode,
  way: string,
  { profile }: BenchOptions,
) {
  const profiling = (directory: string) => ({
    NODE_OPTIONS: `${LIMITED_HEAP.NODE_OPTIONS} --cpu-prof --cpu-prof-name=${way}.cpuprofile --cpu-prof-dir=${JSON.stringify(resolve(directory))}`,
  });
  const client = createNodeClient(node);
  const hasVoted = (): Promise<boolean> =>
    client.vote(`after-${way}`, "7", { retryMs: 0, signal }).then(
      ({ outcome }) => outcome === "RECORDED",
      () => false,
    );
  const endWatch = watchPeakMemory({ nodes: [node], submitters: [] }, { enforce: true });
  const startedMs = performance.now();
  // It gives up after a minute without readiness. The node goes on, and slowness is no failure.
  const env = profile === undefined ? LIMITED_HEAP : profiling(profile);
  node.start({ env, signal }).catch(() => {});
  const isOver = async (): Promise<boolean> => deaths.includes(node) || (await hasVoted());
  if (!(await within(JOIN_MS_MAX, isOver, { pollMs: 200, signal })) || deaths.includes(node))
    throw new Error(`${node.name} does not take part: ${await node.logTail()}`);
  return {
    seconds: rounded((performance.now() - startedMs) / 1_000),
    cpuSeconds: rounded(cpuMsOf(node) / 1_000),
    peakMiB: endWatch()[0]?.peakMiB ?? Number.NaN,
  };
}

/** A node reports CONFIRMED only when it has the votes, and has read the value in the contract. */
function knowsResults(node: LocalNode, txIds: readonly string[], signal: AbortSignal) {
  const client = createNodeClient(node);
  const knowsAll = async (): Promise<boolean> => {
    const views = await Promise.all(txIds.map((txId) => client.transaction(txId)));
    return views.every((view) => view?.status === "CONFIRMED" && view.value === `${MADE_VALUE}`);
  };
  return within(60_000, knowsAll, { pollMs: 500, signal });
}

const countIn = (directory: string, file: "log" | "state", what: string): number =>
  readFile(directory, file, (rows) => Number(Object.values(rows(`SELECT ${what}`)[0])[0]));

const storedMB = (directory: string): number =>
  rounded(countIn(directory, "log", "sum(length(json)) FROM block") / 1e6);

function execute(directory: string, sql: string): void {
  using db = new DatabaseSync(join(directory, "log.db"), { timeout: 5_000 });
  db.exec(sql);
}
