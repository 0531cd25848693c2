import { RULES_VERSION } from "@quorate/core";
import { prng } from "@quorate/testkit";
import { pick } from "../../../kit/pick.ts";
import { SeatFeed } from "./feed.ts";
import { FORGERIES, forge } from "./forgeries.ts";
import { after } from "./laws.ts";
import { addTwin, LIES, makeLiar, publishForgery } from "./liar.ts";
import { restartLog } from "./operator.ts";
import { playRun, type WorldOptions } from "./world.ts";

// One seed's storm: a cluster, its clients and its faults. Then calm, in which all work must end.

const STORM_MS = 4_000;
const TINY = {
  PAYLOAD_MAX: { votes: 3, parts: 2, confirmed: 1 },
  TALLY_MAX: { ended: 1, lone: 1, cached: 2 },
  LIMITS: { loneTransactionMs: 2_500 },
};
const TINY_SNAPSHOTS = { intervalChars: 4_000, chunkBytes: 4_000, layerBytes: 6_000, kept: 1 };

function restart(seats, stop) {
  for (const seat of seats) seat[stop]();
  return () => seats.forEach((seat) => seat.start());
}

/** Each strikes, and returns what ends it. */
const FAULTS = {
  crash: (_, seat) => restart([seat], "crash"),
  blackout: (world) => restart(world.members, "crash"),
  "crash in a sync": ({ clock }, seat) => {
    let isArmed = true;
    const crash = () => isArmed && seat.crash();
    if (seat.now) after(seat.blocks, "persist", () => clock.schedule(1, crash));
    return () => {
      isArmed = false;
      seat.start();
    };
  },
  "lost state": (_, seat) => restart([seat], "loseState"),
  // More than N − c lost journals stop the log, and a twin leaves one.
  "lost disk": ({ counts }, seat) =>
    restart([seat], counts["lost disks"] || counts.twins ? "crash" : "loseDisk"),
  "slow disk": (_, seat) => {
    seat.syncMs = 200;
    return () => (seat.syncMs = 3);
  },
  pause: (_, { now }) => {
    now?.process.pause();
    return () => now?.process.resume();
  },
  partition: ({ network, seats, random }, seat) => {
    const side = [seat, pick(random, seats)];
    return network.cut((one, other) => side.includes(one) && !side.includes(other));
  },
  "missing link": ({ network, seats, random }, seat) => {
    const far = pick(random, seats);
    return network.cut((one, other) => one === seat && other === far);
  },
  "late gossip": ({ network }, seat) =>
    network.delay((_, to, kind) => (to === seat && kind === "gossip" ? 1_500 : 0)),
  "slow links": ({ network }, seat) => network.delay((from) => (from === seat ? 400 : 0)),
  loss: ({ network, random }) => network.delay(() => (random.next() < 0.15 ? Infinity : 0)),
};

/** Each returns what the next charter changes. */
const CHANGES = {
  rules: ({ charter }) => ({ rules: { ...charter.rules, version: RULES_VERSION, settleMs: 800 } }),
  add: (world) => ({ trustees: [...world.charter.trustees, newcomer(world)] }),
  replace: (world) => {
    const staying = world.random.shuffled(world.charter.trustees).slice(1);
    return { trustees: [...staying, newcomer(world)] };
  },
};

function newcomer(world) {
  const seat = world.addSeat();
  seat.start();
  return seat.identity.trustee;
}

function drawOptions(seed: number): WorldOptions {
  const random = prng(~seed);
  const trustees = random.next() < 0.85 ? 4 : pick(random, [5, 5, 7]);
  return {
    seed,
    trustees,
    threshold: pick(random, { 4: [2, 3, 3, 3], 5: [3, 4], 7: [4, 5] }[trustees]),
    rules: {
      version: pick(random, [1, 2, RULES_VERSION, RULES_VERSION]),
      policy: pick(random, ["strict-abort", "quarantine-and-continue"]),
      deadlineMs: 2_000,
    },
    limits: {
      ...(random.next() < 0.35 && TINY),
      ...(random.next() < 0.5 && { SNAPSHOT_LIMITS: TINY_SNAPSHOTS }),
    },
    anchorMs: seed % 3 === 0 ? 3_000 : undefined,
    // The ledger begins a shard each year.
    startMs: random.next() < 0.1 ? Date.UTC(2030, 0) - STORM_MS / 2 : undefined,
  };
}

/** Up to f trustees lie, or run twice. @returns what ends each */
function corrupt(world) {
  const { random, seats } = world;
  const faulty = random.shuffled(seats).slice(0, Math.floor((seats.length - 1) / 3));
  return faulty.flatMap((seat) => {
    const lies = ["hurry", ...random.shuffled(Object.keys(LIES)).slice(0, random.below(4))];
    const draw = random.next();
    if (draw < 0.15)
      world.clock.schedule(random.below(STORM_MS - 1_000), () => publishForgery(world, seat));
    const forgeries = random.shuffled(Object.keys(FORGERIES)).slice(0, random.below(4));
    if (draw < 0.5) return [makeLiar(world, seat, lies), forge(world, seat, forgeries)];
    return draw < 0.7 ? addTwin(world, seat) : [];
  });
}

/** Only one honest trustee dissents, since f + 1 must stay unbanned to end a clock. */
function scheduleVotes(world) {
  const { random, clock, seats, first } = world;
  const dissenter = pick(random, world.members);
  for (let id = 2 + random.below(2); id > 0; id--) {
    const txId = `id-${id}`;
    const atMs = random.below(STORM_MS - 1_500);
    const hasDissent = random.next() < 0.3;
    const voters = random.shuffled(seats.filter((seat) => !hasDissent || seat !== dissenter));
    const count = pick(random, [1, 2, first.threshold, first.threshold, seats.length]);
    for (const seat of hasDissent ? voters : voters.slice(0, count)) {
      const value = seat.isTwin ? pick(random, [7, 9]) : 7;
      clock.schedule(atMs + random.below(15), () => world.cast(seat, txId, value));
    }
    if (hasDissent) clock.schedule(atMs + random.below(900), () => world.cast(dissenter, txId, 8));
  }
}

function scheduleFaults(world) {
  const { random, clock } = world;
  for (let left = random.below(4); left > 0; left--) {
    const name = pick(random, Object.keys(FAULTS));
    const seat = pick(random, world.members);
    const atMs = random.below(STORM_MS - 500);
    clock.schedule(atMs, () => {
      world.note(`fault: ${name} at ${seat.name}`);
      clock.schedule(random.below(STORM_MS - atMs), FAULTS[name](world, seat));
    });
  }
}

/** The worst network for a clock: one honest trustee hears no gossip, and only it and the liars can lead. */
function deafen(world) {
  const deaf = pick(world.random, world.members);
  const { network, laws, clock } = world;
  const hasClock = () =>
    deaf.now && laws.txIds.values().some((txId) => deaf.tally.tx(txId).clocks.settle);
  const heal = network.delay((from, to, kind) => {
    if (kind === "gossip") return to === deaf ? Infinity : 0;
    return kind === "proposal" && from.isHonest && from !== deaf && hasClock() ? Infinity : 0;
  });
  clock.schedule(2 * STORM_MS, heal);
}

async function changeCharter(world) {
  const { random, clock } = world;
  const signed = await world.approve(pick(random, Object.values(CHANGES))(world));
  clock.schedule(random.below(1_500), () => world.putInForce(signed));
}

/** Two trustees lose their blocks in the middle of work. The operators restart the log by charter. */
async function loseLog(world) {
  const { random, clock, members, charter } = world;
  for (const seat of members.slice(0, charter.threshold)) world.cast(seat, "interrupted", 7);
  await clock.advance(random.below(150));
  restart(random.shuffled(members).slice(0, 2), "loseBlocks")();
  await restartLog(world, members);
}

/** A node comes back with an empty disk, perhaps after its peers have pruned their blocks. */
function rejoin(world) {
  restart([pick(world.random, world.members)], "loseDisk")();
}

/** A process freezes with open connections. The others must notice that, and later its return. */
async function freeze(world) {
  const frozen = pick(world.random, world.members);
  frozen.now.process.pause();
  await world.clock.advance(13_000);
  for (const { name, now } of world.members)
    if (now !== frozen.now && now.log.store.isOnline(frozen.peerId))
      world.laws.accuse("truth", `${name} shows the frozen ${frozen.name} as online`);
  frozen.now.process.resume();
  world.count("freezes");
}

export function runStorm(seed: number, options: WorldOptions = {}) {
  return playRun({ ...drawOptions(seed), ...options }, async (world) => {
    const ends = corrupt(world);
    if (!options.mistake) for (const seat of world.seats) seat.feed = new SeatFeed(world, seat);
    await world.start();
    scheduleVotes(world);
    scheduleFaults(world);
    if (ends.length > 0 && world.random.next() < 0.25) deafen(world);
    if (world.random.next() < 0.25) await changeCharter(world);
    await world.clock.advance(STORM_MS);
    world.note("the storm is over");
    for (const end of ends) end();
    await world.settle();
    if (ends.length > 0 || world.laws.broken.length > 0) return;
    const draw = world.random.next();
    if (draw < 0.3) await (draw < 0.15 ? loseLog(world) : rejoin(world));
    else if (draw < 0.6) await freeze(world);
  });
}
