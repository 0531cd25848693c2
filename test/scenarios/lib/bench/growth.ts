import { createVoteSigner, verifyEd25519 } from "@quorate/platform/crypto";
import { createLogger } from "@quorate/platform/telemetry";
import {
  MemoryNetwork,
  MemoryTallyStore,
  SharedTally,
  SimClock,
  testCluster,
  txIdOf,
  valueOf,
} from "@quorate/testkit";
import { etcdMode, SimCluster } from "@quorate/testkit/cluster";
import { type Part, rounded, table, thresholdOf } from "./part.ts";

const SIZES = [5, 10, 20, 40];
/** Virtual seconds times nodes. A small cluster gets more time, for it needs less CPU. */
const NODE_SECONDS = 40;
/** Virtual time for the start, and for the last votes. */
const SETTLE_MS = 3_000;
const STEP_MS = 50;
const FINALITY = { kind: "confirmations", blocks: 2 } as const;
const GROWTHS = ["constant", "linear", "quadratic", "cubic"];

export const growth: Part = {
  name: "growth",
  question: "How does the cost of a transaction grow with the number of nodes?",
  measure: async ({ say, signal }, { nodes: largest = 40, rate = 50, seconds }) => {
    const sizes = [...SIZES.filter((size) => size < largest), largest];
    say("warming up");
    await costWith(5, rate, NODE_SECONDS / 5, signal);
    const rows = [];
    for (const nodes of sizes) {
      const time = seconds ?? NODE_SECONDS / nodes;
      say(`${nodes} nodes, ${rate} tx/s for ${rounded(time)} s of virtual time`);
      rows.push(await costWith(nodes, rate, time, signal));
    }
    // Up to ten nodes, fewer frames hide the growth.
    const exponent = exponentOf(rows.slice(-3).map(({ nodes, cpuMsPerTx }) => [nodes, cpuMsPerTx]));
    const name = GROWTHS[Math.round(exponent)] ?? "unknown";
    return {
      figures: { growth: { name, exponent: rounded(exponent), rows } },
      lines: [
        ...table(
          rows.map((row) => ({
            nodes: row.nodes,
            "CPU ms a tx, all nodes": row.cpuMsPerTx,
            "CPU ms a vote and node": row.cpuMsPerVoteAndNode,
            "frames received a tx": row.framesPerTx,
            "store revisions a tx": row.revisionsPerTx,
            "votes not recorded": row.unrecorded,
          })),
        ),
        "",
        `The growth is ${name}: the CPU time of a transaction goes with N^${exponent.toFixed(1)}.`,
        `All nodes run in one process under virtual time, with real signatures, at ${rate} single tx/s.`,
        "Gossip and store are in memory and forward nothing: libp2p, etcd and HTTP are not counted.",
      ],
      problems: rows
        .filter(({ unrecorded }) => unrecorded > 0)
        .map(({ nodes, unrecorded }) => `${nodes} nodes left ${unrecorded} votes unrecorded`),
    };
  },
};

/** The k of y = c·x^k that fits the points best, by least squares of their logarithms. NaN of one point. */
export function exponentOf(points: readonly (readonly [x: number, y: number])[]): number {
  return slopeOf(points.map(([x, y]) => [Math.log(x), Math.log(y)]));
}

/** The slope of the line that fits the points best, by least squares. NaN of one point. */
export function slopeOf(points: readonly (readonly [x: number, y: number])[]): number {
  const mean = (of: (point: (typeof points)[number]) => number): number =>
    points.reduce((total, point) => total + of(point), 0) / points.length;
  const meanX = mean(([x]) => x);
  return mean(([x, y]) => (x - meanX) * y) / mean(([x]) => (x - meanX) ** 2);
}

async function costWith(size: number, perSecond: number, seconds: number, signal: AbortSignal) {
  const { clock, nodes, counts } = await clusterInMemory(size);
  const transactions = Math.ceil(seconds * perSecond);
  const [before, countsBefore] = [process.cpuUsage(), { ...counts }];
  let unrecorded = transactions * size;
  for (let i = 0; i < transactions; i++) {
    signal.throwIfAborted();
    for (const node of nodes)
      void node.cast(txIdOf(`tx-${i}`), valueOf(7)).then(({ kind }) => {
        if (kind === "RECORDED") unrecorded--;
      });
    await clock.advance(1_000 / perSecond);
  }
  for (let ms = 0; ms < SETTLE_MS; ms += STEP_MS) {
    if (unrecorded === 0) break;
    await clock.advance(STEP_MS);
  }
  const { user, system } = process.cpuUsage(before);
  const cpuMsPerTx = (user + system) / 1_000 / transactions;
  const cost = {
    nodes: size,
    cpuMsPerTx: rounded(cpuMsPerTx),
    cpuMsPerVoteAndNode: rounded(cpuMsPerTx / size ** 2),
    framesPerTx: rounded((counts.frames - countsBefore.frames) / transactions),
    revisionsPerTx: rounded((counts.revisions - countsBefore.revisions) / transactions),
    unrecorded,
  };
  await Promise.all([...nodes.map((node) => node.stop()), clock.advance(SETTLE_MS)]);
  return cost;
}

/** The engine's own nodes, started, on the adapters in memory. */
async function clusterInMemory(trustees: number) {
  const threshold = thresholdOf(trustees);
  const keys = testCluster({ trustees, threshold, signerOf: createVoteSigner });
  const clock = new SimClock();
  const counts = { frames: 0, revisions: 0 };
  const tally = new SharedTally({ clock });
  tally.observe(() => void counts.revisions++);
  await new MemoryTallyStore(tally, { clock }).initCluster(keys.set);
  const cluster = new SimCluster({
    mode: etcdMode,
    keys: { ...keys, verify: verifyEd25519 },
    // The interval is that of `packages/node/src/compose.ts`.
    settings: { finality: FINALITY, frameIntervalMs: 50 },
    clock,
    gossipNetwork: new MemoryNetwork({ clock }, { onVerdict: () => void counts.frames++ }),
  });
  const logger = createLogger({ level: "error", pretty: false, destination: "stderr" });
  const onFatal = (error: unknown) => logger.error("A node of the bench failed", { error });
  const nodes = keys.nodes.map((identity) => {
    const store = new MemoryTallyStore(tally, { clock });
    return cluster.assemble(identity, { store }, { logger, onFatal }).node;
  });
  await Promise.all([...nodes.map((node) => node.start()), clock.advance(SETTLE_MS)]);
  return { clock, nodes, counts };
}
