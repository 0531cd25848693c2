import { setTimeout as sleep } from "node:timers/promises";
import { leaderIndex } from "@quorate/dev/servers/testing";
import type { ScenarioContext } from "../scenario.ts";
import type { Driver } from "./driver.ts";
import { type BenchOptions, type Part, rounded, table } from "./part.ts";
import { LATE_SECONDS, type Layout, Rig } from "./rig.ts";

const SIZES = [4, 7];
const DELAYS_MS = [0, 50];
const RATE = 20;
const WARM_LANES = 16;
/** The load around a death, and when in it the leader dies. */
const DEATH = { seconds: 5, atMs: 1_000 } as const;

export const order: Part = {
  name: "order",
  question: "How does the trustees' log compare with etcd, also with delay and when a leader dies?",
  // Eight clusters, each with two measurements and a warm-up.
  rowsMax: 16,
  // Four of them first wait half a minute for their window of unsigned results to lift.
  minutesMax: 20,
  measure: async (context, options) => {
    const rows: Awaited<ReturnType<typeof measureRow>>["row"][] = [];
    const problems: string[] = [];
    // The two sources take turns, so each cluster gets new servers.
    for (const nodes of options.nodes === undefined ? SIZES : [options.nodes])
      for (const delayMs of DELAYS_MS)
        for (const etcdMembers of [3, 0] as const) {
          const measured = await measureRow(context, nodes, { etcdMembers, delayMs }, options);
          context.say(JSON.stringify(measured.row));
          rows.push(measured.row);
          problems.push(...measured.problems);
        }
    return {
      figures: { order: rows },
      lines: [
        ...table(
          rows.map((row) => ({
            nodes: row.nodes,
            "delay ms": row.delayMs,
            order: row.order,
            "decided tx/s": row.decidedPerSecond,
            "CPU %": row.cpuPercent,
            [`p50 ms at ${row.perSecond} tx/s`]: row.p50Ms,
            "p99 ms": row.p99Ms,
            "pause ms": row.pauseMs,
            undecided: row.undecided,
            "reference µs": row.verifyMicros,
          })),
        ),
        "",
        "Decided: the first node's /v1/events shows THRESHOLD_REACHED or a later status.",
        `For tx/s each node has ${options.inFlight} open requests of ${options.batch} votes. CPU is of nodes and etcd then. 100 % is one core.`,
        "The delay is each way, between trustees and from a trustee to etcd. etcd's 3 members have none between them.",
        "Pause: the longest time without a decision, around a SIGKILL of etcd's leader or of one trustee. Trustees lead in turn.",
        "Only the trustees' log keeps a ledger here. Nothing is delivered to the chain.",
        `Undecided: still open ${LATE_SECONDS} s after the last offer. That row's times are lower bounds.`,
      ],
      problems,
    };
  },
};

async function measureRow(
  context: ScenarioContext,
  nodes: number,
  layout: Layout,
  options: BenchOptions,
) {
  const { warm = 8, seconds = 8, rate: perSecond = RATE, batch, inFlight } = options;
  const { delayMs } = layout;
  const rig = await Rig.start(context, nodes, options, layout);
  const { order } = rig.cluster.servers;
  const measure = (what: string, load: (driver: Driver) => Promise<void>) =>
    rig.profiled(`order-${order}-${nodes}-${delayMs}-${what}`, () => rig.run(seconds, load));
  // Each load has half of the warm-up, in its own shape.
  await rig.run(warm / 2, (driver) => driver.saturate(warm / 2, 1, WARM_LANES));
  const paced = await measure("paced", (driver) => driver.pace(seconds, perSecond));
  await rig.run(warm / 2, (driver) => driver.saturate(warm / 2, batch, inFlight));
  const full = await measure("saturated", (driver) => driver.saturate(seconds, batch, inFlight));
  const death = await rig.run(DEATH.seconds, async (driver) => {
    await Promise.all([driver.pace(DEATH.seconds, perSecond), killLeader(rig, driver)]);
  });
  const problems = [...(await rig.stop())];
  if (paced.p50Ms < 2 * delayMs)
    problems.push(`${order} decided in less than a round trip: a link has no delay`);
  const row = {
    order,
    nodes,
    delayMs,
    decidedPerSecond: rounded(full.decidedPerSecond),
    cpuPercent: rounded(full.nodesPercent + full.etcdPercent),
    perSecond,
    p50Ms: rounded(paced.p50Ms),
    p99Ms: rounded(paced.p99Ms),
    pauseMs: rounded(death.longestPauseMs),
    undecided: paced.undecided + full.undecided + death.undecided,
    verifyMicros: full.verifyMicros,
  };
  return { row, problems };
}

async function killLeader({ cluster: { servers, nodes } }: Rig, driver: Driver): Promise<void> {
  await sleep(DEATH.atMs);
  const leader =
    servers.order === "etcd" ? servers.etcd.members[await leaderIndex(servers.etcd)] : nodes.at(-1);
  if (leader === undefined) throw new Error("etcd has no leader");
  driver.abandon(leader.name);
  await leader.kill();
}
