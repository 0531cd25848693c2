import { prng, txIdOf } from "@quorate/testkit";
import { startClient } from "./client.ts";
import { drawFaults } from "./faults/faults.ts";
import { certifiedGaps } from "./ledger.ts";
import { calmPlan, type Plan } from "./plan.ts";
import type { World } from "./world.ts";

const STORM_MS = 90_000;
/** By then every process is up again, as the audit needs. */
const CALM_AT_MS = STORM_MS + 15_000;
const WEATHER = /^(node-crash|submitter-|gossip-|pg-|etcd-(slow|request|reply|leader|watch))/;
const STEP_MS = 250;

/** How the processes come back to an etcd that has gone back under its old cluster id. */
export const ROLLBACKS = [
  /** The nodes take votes until etcd is past its old revision. Then the submitters start. */
  "nodes first",
  /**
   * The copy is taken during a delivery, so no vote or decision is lost. A submitter notices the
   * rollback, and is restarted before its ledger can open.
   */
  "submitter first",
  /** No process stops. They stand still until etcd is past its old revision. */
  "nobody stops",
  /** As `nodes first`, and etcd is compacted before the submitters and one node start. */
  "compacted",
  /** As `nodes first`, and one node was offline from before the copy until the end. */
  "a node was offline",
] as const;
export type Rollback = (typeof ROLLBACKS)[number];

export function rollbackPlan(seed: number, rollbacks?: readonly Rollback[]): Plan {
  return calmPlan({
    seed,
    trustees: 4,
    threshold: 3,
    deadlineMs: 60_000,
    stormMs: STORM_MS,
    faults: drawFaults(seed, 16, STORM_MS).filter(({ kind }) => WEATHER.test(kind)),
    rollbacks:
      rollbacks ??
      prng(seed)
        .shuffled([...ROLLBACKS])
        .slice(0, 2),
  });
}

/** Decides ids before and after a copy of etcd's data, goes back to that copy, and decides more. */
export async function playRollbacks(world: World): Promise<void> {
  const { tally, clock, plan } = world;
  const voted = new Set<string>();
  tally.observe(({ changes }) => {
    for (const change of changes)
      if (change.kind === "vote") voted.add(`${change.txId}/${change.vote.vote.nodeId}`);
  });
  for (const [round, how] of (plan.rollbacks ?? []).entries()) {
    world.trace.note(`rollback: ${how}`);
    await decide(world, `kept-${round}`);
    // An etcd that has run for long no longer has its first revisions.
    if (plan.seed % 40 === 9) tally.compact(world.audit.positionNow() ?? 0n);
    const late = world.nodes.at(-1)!;
    if (how === "a node was offline") hold([late]);
    const lost = txIdOf(`lost-${round}`);
    if (how === "submitter first") {
      await cast(world, lost);
      await until(world, `${lost} is claimed`, () => Boolean(tally.transactions.get(lost)?.claim));
    }
    const rollBack = tally.copyData();
    await decide(world, lost);
    await clock.advance(12_000);
    const before = { ...(await countSigns(world)), revision: tally.revision };

    const seats = [...world.nodes, ...world.submitters];
    const processes = seats.flatMap(({ process }) => process ?? []);
    if (how === "nobody stops") for (const process of processes) process.pause();
    else hold(seats);
    // Let the requests that are under way arrive. No connection survives a real rollback.
    await clock.advance(3_000);
    rollBack();
    world.ledger?.rolledBack();
    if (how === "nobody stops") {
      while (tally.revision <= before.revision) tally.publish([]);
      for (const process of processes) process.resume();
    }
    if (how === "submitter first") {
      release(world.submitters);
      await until(world, "history restarts", async () => {
        return (await world.audit.lineage()).restarts > before.restarts;
      });
      hold(world.submitters);
    }
    const isLate = how === "compacted" || how === "a node was offline";
    release(isLate ? world.nodes.slice(0, -1) : world.nodes);
    let count = 0;
    do await cast(world, `new-${round}-${count++}`);
    while (tally.revision <= before.revision + 3n && world.witness.findings.length === 0);
    if (how === "compacted") tally.compact(tally.revision);
    release(seats);
    await decide(world, `after-${round}`);
    await expectSigns(world, before);
  }
  if (plan.faults.length > 0) await clock.advance(Math.max(0, CALM_AT_MS - clock.monotonicMs()));
  await until(world, "history has every vote that etcd ever had", () => {
    const inHistory = world.audit.records().votes.map(({ txId, nodeId }) => `${txId}/${nodeId}`);
    return voted.isSubsetOf(new Set(inHistory));
  });
}

type Signs = Awaited<ReturnType<typeof countSigns>>;

/** What the processes have recorded of rollbacks so far. */
async function countSigns(world: World) {
  const { audit, nodes } = world;
  const gaps = (await certifiedGaps(world)).filter((reason) => reason.includes("went back")).length;
  const { restarts } = await audit.lineage();
  return { restarts, gaps, noticed: nodes.map((seat) => seat.rollbacksNoticed) };
}

async function expectSigns(world: World, before: Signs): Promise<void> {
  const holds = (what: string, test: (now: Signs) => boolean) =>
    until(world, what, async () => test(await countSigns(world)));
  await holds("history restarts once", ({ restarts }) => restarts === before.restarts + 1);
  await holds("every node notices the rollback", ({ noticed }) =>
    noticed.every((count, at) => count > before.noticed[at]!),
  );
  if (world.ledger !== null)
    await holds("one gap is certified", ({ gaps }) => gaps === before.gaps + 1);
}

type Seats = readonly (World["nodes"] | World["submitters"])[number][];

function hold(seats: Seats): void {
  for (const seat of seats) {
    seat.isRetired = true;
    seat.crash(0, "stopped");
  }
}

function release(seats: Seats): void {
  for (const seat of seats.filter(({ isRetired }) => isRetired)) {
    seat.isRetired = false;
    if (seat.process === null) seat.start();
  }
}

async function cast(world: World, txId: string): Promise<void> {
  const clients = world.nodes
    .filter(({ isRetired }) => !isRetired)
    .map((seat) =>
      startClient(world, seat, { atMs: 0, node: seat.index, txId, value: 7n, mistake: null }),
    );
  await until(world, `the votes on ${txId} are answered`, () =>
    clients.every(({ outcome }) => outcome !== null),
  );
}

/** Resolves once the id is confirmed, and history has it. */
async function decide(world: World, txId: string): Promise<void> {
  await cast(world, txId);
  await until(world, `${txId} is confirmed in history`, () => {
    const row = world.audit.records().transactions.find((one) => one.txId === txIdOf(txId));
    return row?.status === "CONFIRMED";
  });
}

async function until(world: World, what: string, holds: () => boolean | Promise<boolean>) {
  const { clock, witness, plan } = world;
  const timeoutMs = plan.faults.length === 0 ? 30_000 : 180_000;
  for (let ms = 0; witness.findings.length === 0 && !(await holds()); ms += STEP_MS) {
    if (ms === timeoutMs) witness.accuse("rollback", `it never happens that ${what}`);
    await clock.advance(STEP_MS);
  }
}
