import { type Charter, unwrap } from "@quorate/core";
import { createMemoryLedgerStore } from "@quorate/ledger";
import { prng, type SeededRandom } from "@quorate/testkit";
import { pick } from "../../../kit/pick.ts";
import { AgreedQuestions } from "../../../kit/questions.ts";
import { startClient } from "./client.ts";
import { enact, successorOf } from "./faults/epoch-change.ts";
import { faultOf } from "./faults/faults.ts";
import type { NodeSeat } from "./node-seat.ts";
import { calmPlan, type Plan } from "./plan.ts";
import { unsettled } from "./settled.ts";
import { LEASE_TTL_SECONDS } from "./submitter-seat.ts";
import type { World } from "./world.ts";

// Long incidents, one after the other. Four of six trustees are in the charter at any time.

const MEMBERS = 4;
const THRESHOLD = 3;
const DEADLINE_MS = 8_000;
const HOUR_MS = 3_600_000;
const PATIENCE_SECONDS = 180;

function membersOf({ nodes, tally }: World): NodeSeat[] {
  return nodes.filter(({ identity }) => tally.config.set.byPeerId.has(identity.peerId));
}

export function newIds({ clock }: World, count: number): string[] {
  return Array.from({ length: count }, (_, i) => `tx-${Math.round(clock.monotonicMs())}-${i}`);
}

/** Some 50 ids a second. Each client asks until it has an answer. */
export async function vote(
  world: World,
  voters: readonly NodeSeat[],
  txIds: readonly string[],
  value = 7n,
) {
  for (const seat of voters)
    for (const [i, txId] of txIds.entries()) {
      const cast = { atMs: 20 * i, node: seat.index, txId, value, mistake: null };
      world.clients.push(startClient(world, seat, cast));
    }
  await world.clock.advance(20 * txIds.length + 500);
}

/** @param awaited names what has yet to happen */
export async function until({ clock, witness }: World, awaited: () => readonly string[]) {
  for (let seconds = 0; witness.findings.length === 0; seconds++) {
    await clock.advance(1_000);
    witness.lookAtTrustees();
    const [open] = awaited();
    if (open === undefined) return;
    if (seconds === PATIENCE_SECONDS) witness.accuse("settles", open);
  }
}

/** Puts a charter of these trustees in force. @returns the one before it */
async function putInForce(world: World, seats: readonly NodeSeat[]) {
  const { set } = await world.etcdServer.readConfig();
  const trustees = seats.map(({ identity }) => identity.trustee);
  const signers = set.trustees.map(({ peerId }) => world.placeOf(peerId));
  await enact(world, unwrap(successorOf(set, { trustees, threshold: THRESHOLD })), signers);
  return set;
}

function lagging(seats: readonly NodeSeat[], before: Charter): string[] {
  const isBehind = ({ service }) => service !== null && service.set.epoch <= before.epoch;
  return seats.filter(isBehind).map(({ name }) => `${name} lacks the charter`);
}

/** Puts a charter of these trustees in force, and waits until the running nodes go by it. */
async function seat(world: World, seats: readonly NodeSeat[]) {
  const before = await putInForce(world, seats);
  await until(world, () => lagging(seats, before));
}

/** A server is away while ids pile up, and the submitters restart meanwhile. */
const awayWithBacklog = (server: "rpc" | "pg") => async (world: World, random: SeededRandom) => {
  const fault = faultOf(server === "rpc" ? "rpc-down" : "pg-cut", 0, 0);
  world.weather.on.add(fault);
  await vote(world, membersOf(world), newIds(world, pick(random, [20, 250])));
  await world.clock.advance(2 * DEADLINE_MS);
  if (random.next() < 0.4) await world.skipDay();
  for (const submitter of world.submitters) submitter.crash(0, "restarted");
  await world.clock.advance(DEADLINE_MS);
  world.weather.on.delete(fault);
};

export const INCIDENTS = {
  /** Half of the trustees are away for two deadlines, in the middle of work. */
  async outage(world: World, random: SeededRandom) {
    const members = random.shuffled(membersOf(world));
    const txIds = newIds(world, pick(random, [20, 250]));
    const voting = vote(world, members, txIds);
    world.clock.schedule(random.below(20 * txIds.length), () => {
      for (const away of members.slice(0, 2)) away.crash(2 * DEADLINE_MS, "an outage");
    });
    await voting;
    if (random.next() >= 0.3) return;
    // Or for a day. Their restart must wait, or they would run through all of it.
    for (const away of members.slice(0, 2)) away.retire();
    await world.skipDay();
    for (const away of members.slice(0, 2)) {
      away.isRetired = false;
      away.start();
    }
  },

  /**
   * Ids time out, and then get the vote that they lacked. Two or three trustees see all these votes
   * at once, because they restart or their watch lags. They can't tell that the last one was late.
   */
  async "late votes"(world: World, random: SeededRandom) {
    const members = random.shuffled(membersOf(world));
    const [latecomer, ...others] = members;
    const absent = others.slice(0, pick(random, [2, 3, 3]));
    const lagging = absent.filter(() => random.next() < 0.4);
    const restarting = absent.filter((one) => !lagging.includes(one));
    const txIds = newIds(world, pick(random, [2, 20]));
    for (const { cutFrom } of lagging) cutFrom.add("etcd");
    await vote(world, others.slice(0, THRESHOLD - 1), txIds);
    await world.clock.advance(DEADLINE_MS / 2);
    for (const one of restarting) one.crash(2 * DEADLINE_MS, "an outage");
    await world.clock.advance(1.5 * DEADLINE_MS);
    await vote(world, [latecomer], txIds);
    if (random.next() < 0.5) latecomer.crash(0, "restarted");
    for (const { cutFrom } of lagging) cutFrom.delete("etcd");
  },

  /** Two backends ask questions, and a deadline passes. Nodes restart, and the others ask. */
  async questions(world: World, random: SeededRandom) {
    const members = random.shuffled(membersOf(world));
    const running = (seats: readonly NodeSeat[]) => seats.flatMap(({ trustee }) => trustee ?? []);
    const questions = new AgreedQuestions(newIds(world, 1)[0]!);
    // An abort may not be final until the previous charter has expired.
    await world.skipDay();
    await until(world, () => unsettled(world));
    questions.ask(running(members.slice(0, THRESHOLD - 1)));
    await world.clock.advance(DEADLINE_MS + random.below(2_000));
    for (const one of members.filter(() => random.next() < 0.6)) one.crash(0, "restarted");
    await until(world, () => unsettled(world));
    questions.ask(running(members.slice(THRESHOLD - 1)));
    await until(world, () => questions.unanswered(running(members)));
  },

  "chain outage": awayWithBacklog("rpc"),
  "database outage": awayWithBacklog("pg"),

  /** A trustee dissents while the nodes take a charter. The next charter ends its ban. */
  async "new charter"(world: World, random: SeededRandom) {
    const members = random.shuffled(membersOf(world));
    const [dissenter, ...others] = members;
    const before = await putInForce(world, members);
    await world.clock.advance(random.below(8_000));
    const disputed = newIds(world, 1);
    await vote(world, [dissenter], disputed, 8n);
    await vote(world, others, disputed);
    await until(world, () => [...lagging(members, before), ...unsettled(world)]);
    // The ban ends while some of these are open.
    const voting = vote(world, others, newIds(world, 3));
    await Promise.all([voting, putInForce(world, members)]);
    await world.clock.advance(2 * DEADLINE_MS);
  },

  /** A trustee votes on ids before all others, and is banned while they are lone. Then the ban ends. */
  async "votes in advance"(world: World, random: SeededRandom) {
    const members = random.shuffled(membersOf(world));
    const [early, ...others] = members;
    if (world.plan.rulesVersion < 3) return;
    // This ends an earlier incident's ban.
    await seat(world, members);
    const [disputed, ...txIds] = newIds(world, 5);
    await vote(world, [early], [disputed, ...txIds], 8n);
    await vote(world, others, [disputed]);
    await until(world, () => unsettled(world));
    for (const some of [txIds.slice(0, 2), txIds.slice(2)]) {
      for (const one of [...others, ...world.submitters])
        if (random.next() < 0.4) one.crash(0, "restarted");
      await vote(world, others, some);
      await until(world, () => some.filter((txId) => !world.witness.onChain.has(txId)));
      await seat(world, members);
    }
  },

  /** The day of grace ends before a result is delivered. The t signers that have stayed sign it again. */
  async "stranded claims"(world: World, random: SeededRandom) {
    const before = random.shuffled(membersOf(world));
    const newcomer = world.nodes.find((one) => !before.includes(one))!;
    const fault = faultOf("rpc-down", 0, 0);
    world.weather.on.add(fault);
    await vote(world, before, newIds(world, 1));
    await world.clock.advance(DEADLINE_MS);
    const members = [...before.slice(0, THRESHOLD), newcomer];
    const stranded = await putInForce(world, members);
    await world.skipDay();
    world.weather.on.delete(fault);
    await until(world, () => lagging(members, stranded));
  },

  /** A trustee comes back after the others have gone on, perhaps a day later. */
  async return(world: World, random: SeededRandom) {
    const [away, ...others] = random.shuffled(membersOf(world));
    away.retire();
    await vote(world, others, newIds(world, pick(random, [3, 60])));
    await world.clock.advance(2 * DEADLINE_MS);
    if (random.next() < 0.5) await world.skipDay();
    // Its copy of the ledger is lost, and it fetches a new one.
    if (random.next() < 0.5) away.ledger = createMemoryLedgerStore();
    away.isRetired = false;
    away.start();
  },

  /** A trustee misses several charters, each with results. It must start with the newest. */
  async "several charters"(world: World, random: SeededRandom) {
    const [away, ...others] = random.shuffled(membersOf(world));
    away.retire();
    for (let left = 3 + random.below(2); left > 0; left--) {
      await seat(world, [away, ...others]);
      const txIds = newIds(world, 2);
      await vote(world, others, txIds);
      await until(world, () => txIds.filter((txId) => !world.witness.onChain.has(txId)));
      await world.clock.advance(2 * DEADLINE_MS);
    }
    away.isRetired = false;
    away.start();
    await until(world, () => (away.service === null ? [`${away.name} does not start`] : []));
    const epoch = away.service?.set.epoch;
    if (epoch !== world.tally.config.set.epoch)
      world.witness.accuse("settles", `${away.name} starts with the old charter ${epoch}`);
  },

  /** Two charters follow each other while some ids are lone, and others have a deadline. */
  async "two charters"(world: World, random: SeededRandom) {
    const before = random.shuffled(membersOf(world));
    const newcomer = world.nodes.find((one) => !before.includes(one))!;
    const members = pick(random, [before, [...before.slice(0, THRESHOLD), newcomer]]);
    const txIds = newIds(world, 4);
    await vote(world, members.slice(0, 1), txIds);
    await vote(world, members.slice(1, 2), txIds.slice(2));
    await seat(world, members);
    await seat(world, members);
    await vote(world, members.slice(1), txIds);
  },

  /**
   * Two trustees sign a result, and its charter expires before the others return. The two sign it
   * again under the next charter, and the others can sign only its abort.
   */
  async "split signatures"(world: World, random: SeededRandom) {
    const members = random.shuffled(membersOf(world));
    const away = members.slice(THRESHOLD - 1);
    const txIds = newIds(world, 2);
    for (const submitter of world.submitters) submitter.crash(DEADLINE_MS / 2, "an outage");
    await vote(world, members, txIds);
    for (const one of away) one.retire();
    await world.clock.advance(2 * DEADLINE_MS);
    await seat(world, members);
    await world.skipDay();
    // The charter has expired once a final block is late enough.
    await world.clock.advance(2 * DEADLINE_MS);
    for (const one of away) {
      one.isRetired = false;
      one.start();
    }
    // The submitter notices the expiry within a minute, and aborts the claim an hour later.
    await world.clock.advance(70_000);
    for (const submitter of world.submitters) submitter.aheadMs += HOUR_MS;
    await until(world, () => unsettled(world));
    await world.clock.advance(2 * DEADLINE_MS);
    // The manual's remedy: once the next charter has expired too, the two sign the abort.
    await seat(world, members);
    await world.skipDay();
  },

  /**
   * A vote is just late, but in time for the leader, which has seen the first votes with a delay. The
   * leader is paused before it reopens the id, and wakes when its successor has stored the abort.
   */
  async "paused leader"(world: World, random: SeededRandom) {
    const { clock, submitters } = world;
    const failoverMs = 2 * LEASE_TTL_SECONDS * 1_000;
    const leader = submitters.find(({ service }) => service?.leading)!;
    const [latecomer, ...others] = random.shuffled(membersOf(world));
    const txIds = newIds(world, 1);
    leader.pausesBeforeReopening = true;
    leader.process?.pause();
    clock.schedule(2_000, () => leader.process?.resume());
    await vote(world, others.slice(0, THRESHOLD - 1), txIds);
    await clock.advance(DEADLINE_MS + 500);
    await vote(world, [latecomer], txIds);
    // So the trustees have yet to sign the abort when the leader wakes.
    for (const one of others) one.crash(failoverMs, "an outage");
    await clock.advance(failoverMs - 1_000);
    leader.pausesBeforeReopening = false;
    leader.process?.resume();
  },

  /** The contract takes a charter whose two newcomers do not run, while ids are open. */
  async "late newcomers"(world: World, random: SeededRandom) {
    const before = random.shuffled(membersOf(world));
    const newcomers = world.nodes.filter((one) => !before.includes(one));
    for (const newcomer of newcomers) newcomer.retire();
    const txIds = newIds(world, pick(random, [1, 12]));
    await vote(world, before.slice(0, 1), txIds);
    await seat(world, [...before.slice(0, 2), ...newcomers]);
    await vote(world, before.slice(1), txIds);
    // All of the previous charter's trustees run, and the contract takes their signatures.
    const unpaid = () => txIds.filter((txId) => !world.witness.onChain.has(txId));
    await until(world, () =>
      unpaid().map((txId) => `${txId} is not paid while its charter counts`),
    );
    if (random.next() < 0.5) await world.skipDay();
    for (const newcomer of newcomers) {
      newcomer.isRetired = false;
      newcomer.start();
    }
  },
};

export type Incident = keyof typeof INCIDENTS;

/** @param incidents default: up to three, drawn from the seed */
export function badDayPlan(seed: number, incidents?: readonly Incident[]): Plan {
  const random = prng(seed);
  const names = Object.keys(INCIDENTS) as Incident[];
  return calmPlan({
    seed,
    trustees: MEMBERS + 2,
    threshold: THRESHOLD + 1,
    deadlineMs: DEADLINE_MS,
    stormMs: 0,
    incidents: incidents ?? Array.from({ length: 1 + random.below(3) }, () => pick(random, names)),
  });
}

/** After each incident everything must settle, and at the end the cluster must take new work. */
export async function playBadDay(world: World): Promise<void> {
  const random = world.stream("bad day");
  const settle = () => until(world, () => unsettled(world));
  await seat(world, world.nodes.slice(0, MEMBERS));
  for (const name of world.plan.incidents ?? []) {
    await settle();
    if (world.witness.findings.length > 0) return;
    world.trace.note(`incident: ${name}`);
    await INCIDENTS[name](world, random);
  }
  await settle();
  const txIds = newIds(world, 1);
  await vote(world, membersOf(world), txIds);
  await until(world, () => txIds.filter((txId) => !world.witness.onChain.has(txId)));
  await settle();
}
