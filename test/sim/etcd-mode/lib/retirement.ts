import { unwrap } from "@quorate/core";
import { prng, txIdOf } from "@quorate/testkit";
import { isChainTroubleSeed } from "../../../kit/chain-troubles.ts";
import { isIdlingSeed } from "../../../kit/idling.ts";
import { isOverloadSeed } from "../../../kit/overload.ts";
import { overloadPlan } from "./overload.ts";
import { badDayPlan } from "./bad-day.ts";
import { chainTroublePlan } from "./chain-trouble.ts";
import { startClient } from "./client.ts";
import { enact, successorOf } from "./faults/epoch-change.ts";
import { drawFaults, faultOf } from "./faults/faults.ts";
import { NodeSeat } from "./node-seat.ts";
import { calmPlan, drawPlan, type Plan } from "./plan.ts";
import { rollbackPlan } from "./rollback.ts";
import { isStorageSeed, storagePlan } from "./storage.ts";
import type { World } from "./world.ts";

const VOTERS = [0, 1, 2];
const LATE = 3;
const NEWCOMER = 4;
const PAID = 7n;
const OTHER = 8n;
const STORM_MS = 120_000;
/** Faults of the chain are played by the story: beside a restored etcd they are beyond what is promised. */
const WEATHER = /^(node-crash|submitter-|gossip-|pg-|etcd-(slow|request|reply|leader|watch))/;

/** What may befall a cluster after its results have left etcd. */
export const MISHAPS = ["late-vote", "lost-journal", "newcomer", "restored-etcd"] as const;
export type Mishap = (typeof MISHAPS)[number];

/** Three trustees decide some ids and split on one. The fourth is silent, and the fifth joins later. */
export function retirementPlan(seed: number, mishaps: readonly Mishap[] = MISHAPS): Plan {
  const random = prng(seed);
  const casts = Array.from({ length: 8 }, (_, i) => i).flatMap((i) =>
    VOTERS.map((node) => ({
      atMs: 15_000 + 1_000 * i + random.below(3_000),
      node,
      txId: `tx-${i}`,
      value: i === 0 ? BigInt(node) : PAID,
      mistake: null,
    })),
  );
  return calmPlan({
    seed,
    trustees: 5,
    threshold: 3,
    deadlineMs: 6_000,
    casts,
    stormMs: STORM_MS,
    faults: drawFaults(seed, 30, STORM_MS).filter(({ kind }) => WEATHER.test(kind)),
    mishaps: random.shuffled([...mishaps]),
  });
}

/**
 * Every tenth seed of `npm run sim -- etcd` plays retirement, and one in twenty each a bad day, an overload,
 * rollbacks, and a trouble with etcd's storage.
 */
export function planOf(seed: number): Plan {
  return { ...mixedPlan(seed), idles: isIdlingSeed(seed) };
}

function mixedPlan(seed: number): Plan {
  if (seed % 10 === 0) return retirementPlan(seed);
  if (seed % 20 === 9) return rollbackPlan(seed);
  if (isOverloadSeed(seed)) return overloadPlan(seed);
  if (isChainTroubleSeed(seed)) return chainTroublePlan(seed);
  if (isStorageSeed(seed)) return storagePlan(seed);
  return seed % 20 === 15 ? badDayPlan(seed) : drawPlan(seed);
}

/** Lets results leave etcd. After each mishap, every node is asked to vote on them again. */
export async function playRetirement(world: World): Promise<void> {
  const { clock, witness, tally } = world;
  const random = world.stream("retirement");
  const retired = watchRetired(world);
  world.nodes[NEWCOMER]!.retire();
  await seatTrustees(world, NEWCOMER);
  await clock.advance(14_000);
  // Half of the late voters have no chain meanwhile, so that their index falls behind.
  const { cutFrom } = world.nodes[LATE]!;
  if (random.next() < 0.5) cutFrom.add("rpc");
  await clock.advance(random.below(14_000));
  // Most snapshots hold an id that awaits its claim.
  const awaitsClaim = () =>
    [...tally.transactions.values()].some(({ status }) => status === "THRESHOLD_REACHED");
  for (let step = 0; step < 50 && !awaitsClaim(); step++) await clock.advance(100);
  const restore = snapshotEtcd(world);
  await until(world, "every vote is answered", () => world.clients.every(({ outcome }) => outcome));
  await until(world, "only aborts are left in etcd", () => holdsOnlyAborts(world));
  // The weather may have aborted every id, and the mishaps need a retired one.
  for (let more = 0; retired.size === 0 && more < 10; more++) {
    for (const node of VOTERS) vote(world, world.nodes[node], `tx-more-${more}`, PAID);
    await clock.advance(10_000);
    await until(world, "only aborts are left in etcd", () => holdsOnlyAborts(world));
  }

  for (const mishap of world.plan.mishaps ?? []) {
    world.trace.note(`mishap: ${mishap}`);
    // A restart makes it forget that it saw the results leave.
    if (mishap === "late-vote") world.nodes[LATE]!.crash(0, "restarted");
    if (mishap === "lost-journal") reseat(world, random.below(VOTERS.length), random.next() < 0.5);
    if (mishap === "newcomer") {
      await seatTrustees(world, NEWCOMER + 1);
      await until(world, "the newcomer is a member", () => tally.config?.set.epoch === 3);
      reseat(world, NEWCOMER, false);
    }
    if (mishap === "restored-etcd") {
      cutFrom.clear();
      world.isSweepHeld = true;
      restore();
    }
    const asked = world.nodes.filter(({ index }) => index !== LATE || /late|restored/.test(mishap));
    for (const seat of asked)
      for (const txId of retired) vote(world, seat, txId, random.next() < 0.7 ? OTHER : PAID);
    await clock.advance(15_000);
    checkJournals(world, retired);
  }

  cutFrom.clear();
  await clock.advance(Math.max(15_000, STORM_MS - clock.monotonicMs()));
  checkJournals(world, retired);
  world.isSweepHeld = false;
  await until(world, "reopened ids are swept away", () =>
    [...retired].every((txId) => !tally.transactions.has(txIdOf(txId))),
  );
  await voteDuringOutage(world);
  if (retired.size === 0) witness.accuse("retired", "no result has left etcd");
}

/** Tells PostgreSQL's stand-in what is settled, and accuses each decision on a retired id. */
function watchRetired({ tally, retention, witness, clock }: World): ReadonlySet<string> {
  const retired = new Set<string>();
  tally.observe(({ changes }) => {
    for (const change of changes) {
      if (change.kind === "record" && change.record.chain !== null) {
        const { txId, record } = change;
        const blockNumber = BigInt(change.record.chain.blockNumber);
        retention.submit({ txId, confirmedAtMs: clock.nowMs(), value: record.value!, blockNumber });
        retention.settle(txId, "CONFIRMED", clock.nowMs());
      }
      if (change.kind === "ban" && change.ban !== null)
        witness.accuse("honest", `${change.ban.nodeId} is banned for ${change.ban.reason}`);
      if (change.kind !== "decision") continue;
      if (change.decision === null && retention.purgedOf(change.txId) === "all")
        retired.add(change.txId);
      else if (retired.has(change.txId))
        witness.accuse("retired", `${change.txId} is decided again: ${change.decision?.kind}`);
    }
  });
  return retired;
}

/** Such a vote is evidence for a ban, whether or not etcd records it. */
function checkJournals({ nodes, witness }: World, retired: ReadonlySet<string>): void {
  witness.lookAtTrustees();
  for (const { disk, name } of nodes)
    for (const txId of retired)
      if (disk.votes.get(txIdOf(txId))?.value === OTHER)
        witness.accuse("retired", `${name} has signed another value for ${txId}`);
}

function holdsOnlyAborts({ tally }: World): boolean {
  const isAborted = [...tally.transactions.values()].every(
    ({ status }) => status === "ABORTED_BYZANTINE",
  );
  return isAborted && tally.tombstones.size === 0 && tally.strayViolations.size === 0;
}

async function voteDuringOutage(world: World): Promise<void> {
  await world.clock.advance(10_000);
  const outage = faultOf("rpc-down", 0, 0);
  world.weather.on.add(outage);
  await world.clock.advance(30_000);
  const running = world.nodes.filter(({ isRetired }) => !isRetired);
  const clients = running.map((seat) => vote(world, seat, "during-outage", PAID));
  await until(world, "votes are recorded while the chain is away", () =>
    clients.every(({ outcome }) => outcome === "RECORDED"),
  );
  // A new disk's copy of the ledger needs the chain, and is audited next.
  world.weather.on.delete(outage);
}

const vote = (world: World, seat: NodeSeat, txId: string, value: bigint) =>
  startClient(world, seat, { atMs: 0, node: seat.index, txId, value, mistake: null });

async function until({ clock, witness }: World, what: string, holds: () => boolean): Promise<void> {
  for (let seconds = 0; !holds() && witness.findings.length === 0; seconds++) {
    if (seconds === 180) witness.accuse("retired", `it never happens that ${what}`);
    await clock.advance(1_000);
  }
}

/** Puts a charter of the first so many trustees in force. */
async function seatTrustees(world: World, count: number): Promise<void> {
  const { set } = await world.etcdServer.readConfig();
  const trustees = world.keys.set.trustees.slice(0, count);
  await enact(world, unwrap(successorOf(set, { trustees })));
}

/** Starts a trustee on an empty disk. @param knowsOfLoss whether a file is left that tells of an earlier run */
function reseat(world: World, index: number, knowsOfLoss: boolean): void {
  const before = world.nodes[index]!;
  before.retire();
  const seat = new NodeSeat(world, before.identity, index);
  seat.run = before.run;
  if (knowsOfLoss) seat.disk.votes.noteGaps();
  world.nodes = world.nodes.with(index, seat);
  seat.start();
}

/** @returns restores the ids and the mark as they are now, while every process is down */
function snapshotEtcd(world: World): () => void {
  const { tally } = world;
  const { tombstones, strayViolations, openIndex, retiredThrough } = tally;
  const saved = structuredClone({ tombstones, strayViolations, openIndex, retiredThrough });
  const transactions = new Map(
    [...tally.transactions].map(([txId, tx]) => [
      txId,
      { ...tx, votes: new Map(tx.votes), violations: new Map(tx.violations) },
    ]),
  );
  return () => {
    for (const seat of [...world.nodes, ...world.submitters]) seat.crash(0, "etcd is restored");
    Object.assign(tally, saved, { transactions });
  };
}
