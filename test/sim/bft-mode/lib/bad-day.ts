import { quorumSizeOf } from "@quorate/bft-mode/consensus";
import { LIMITS, RULES_VERSION } from "@quorate/core";
import { prng } from "@quorate/testkit";
import { pick } from "../../../kit/pick.ts";
import { AgreedQuestions } from "../../../kit/questions.ts";
import { forge, forgeSnapshot } from "./forgeries.ts";
import {
  awaitExpiry,
  HOUR_MS,
  mustMoveBlocks,
  restartLog,
  returnAfterRestart,
} from "./operator.ts";
import { BLOCKS } from "./seat.ts";
import { playRun, type WorldOptions } from "./world.ts";

// One seed's bad day: a few long incidents, one after the other, with an operator who follows the manual.

const DEADLINE_MS = 5_000;
/** Longer than the day of grace, and than the day for which a node keeps an id's votes. */
const DAYS_MS = LIMITS.charterGraceSeconds * 1_000 + HOUR_MS;
const SMALL_SNAPSHOTS = { intervalChars: 6_000, chunkBytes: 16_000, kept: 1 };
/** These leave no second statement of the liar's with its peers, so its own node stays able to sign. */
const HARMLESS_TO_THE_LIAR = ["certificate", "snapshot", "recall", "survey"];

const runningOf = (seats) => seats.filter(({ now }) => now !== null);
const without = (seats, ...others) => seats.filter((seat) => !others.includes(seat));
/** N − c + 1: without so many the log stops. */
const blockingOf = ({ length }) => length - quorumSizeOf(length) + 1;

/** As long as an observer's. */
function newIds(world, count: number) {
  const from = world.counts.ids ?? 0;
  world.count("ids", count);
  return Array.from({ length: count }, (_, i) => `0x${String(from + i).padStart(64, "a")}:1`);
}

/** Some 70 ids a second. */
async function vote(world, voters, txIds) {
  for (const [index, txId] of txIds.entries()) {
    for (const seat of voters) world.cast(seat, txId, 7);
    if (index % 2 === 1) await world.clock.advance(30);
  }
  await world.clock.advance(300);
}

/** Work goes on until the present block is pruned, if this world's log prunes so soon. */
async function outrun(world, seats) {
  const { height } = seats[0].tally.head;
  const isPruned = () => seats.every(({ blocks }) => !(blocks.oldest() <= height + 1));
  for (let turn = 0; turn < 8 && (turn === 0 || !isPruned()); turn++) {
    await vote(world, seats, newIds(world, 3));
    await world.clock.advance(700);
  }
}

/** The dissenter is first, on a healthy network. So no value may be claimed without its vote. */
async function dissent(world, dissenter, others) {
  if (dissenter.tally.head.bans.size > 0) return;
  const [txId] = newIds(world, 1);
  world.note(`${dissenter.name} dissents on ${txId}`);
  world.laws.expectVote(txId, dissenter);
  world.cast(dissenter, txId, 8);
  await vote(world, others, [txId]);
}

/** Half of the time one of these seats forges what it can. @returns ends that */
function drawForger(world, seats) {
  if (world.random.next() < 0.5) return () => {};
  return forge(world, pick(world.random, seats), HARMLESS_TO_THE_LIAR);
}

/** Draws the next charter's trustees. The newcomers do not run yet. */
function drawTrustees(world, replaced: number) {
  const staying = world.random.shuffled(world.members).slice(replaced);
  const newcomers = Array.from({ length: replaced }, () => world.addSeat());
  const trustees = [...staying, ...newcomers].map(({ identity }) => identity.trustee);
  return { staying, newcomers, trustees };
}

/** `trustee drain` has returned, so the leavers stop their nodes. */
async function drain(world) {
  await world.settle();
  for (const seat of without(world.seats, ...world.members)) seat.crash();
}

/** Some trustees vote, two charters follow each other, and then the other trustees vote. */
async function twoCharters(world, earlyVoters: number) {
  if (world.charter.rules.version < 2) return;
  const seats = world.random.shuffled(world.members);
  const isBanned = ({ tally, peerId }) => tally.head.bans.has(peerId);
  const early = seats.filter((seat) => !isBanned(seat)).slice(0, earlyVoters);
  const txIds = newIds(world, 2);
  await vote(world, early, txIds);
  for (let left = 2; left > 0; left--) {
    world.putInForce(await world.approve({}));
    await world.until(() => seats.map((seat) => world.laws.whyUnready(seat)).find(Boolean) ?? null);
  }
  await vote(world, without(seats, ...early), txIds);
}

export const INCIDENTS = {
  /** Too many trustees go away in the middle of work. The least that make a quorum come back first. */
  async outage(world) {
    const seats = world.random.shuffled(world.members);
    const away = seats.slice(0, blockingOf(seats));
    const txIds = newIds(world, pick(world.random, [20, 130, 130, 260]));
    await vote(world, away, txIds);
    for (const seat of away) seat.crash();
    await vote(world, runningOf(seats), txIds);
    await world.clock.advance(2 * DEADLINE_MS);
    if (world.random.next() < 0.3) await world.skip(DAYS_MS);
    away[0].start();
    await world.until(() => world.laws.undecided(seats.at(-1)), 60_000);
    for (const seat of away) seat.start();
  },

  /** Ids time out, and then get the vote that they lacked. Some trustees restart or lag meanwhile. */
  async "late votes"(world) {
    const { random, clock, network } = world;
    const [latecomer, ...others] = random.shuffled(world.members);
    const [lagging, ...restarting] = random.shuffled(others).slice(0, 1 + random.below(3));
    const txIds = newIds(world, pick(random, [2, 20]));
    await vote(world, others.slice(0, world.charter.threshold - 1), txIds);
    const heal = network.cut((one, other) => one === lagging && other !== lagging);
    await clock.advance(DEADLINE_MS + random.below(2_000));
    for (const seat of restarting) seat.crash();
    await vote(world, [latecomer], txIds);
    await clock.advance(DEADLINE_MS);
    for (const seat of restarting) seat.start();
    await clock.advance(DEADLINE_MS);
    heal();
  },

  /** Two backends ask questions, and a deadline passes. Nodes restart, and the others ask. */
  async questions(world) {
    const { random, clock } = world;
    const seats = random.shuffled(world.members);
    const running = (some) => some.flatMap(({ trustee }) => trustee ?? []);
    const questions = new AgreedQuestions(`q${world.counts.incidents}`);
    // An abort may not be final until the previous charter has expired.
    if (world.charter !== world.first) await world.skip(DAYS_MS);
    questions.ask(running(seats.slice(0, 2)));
    await clock.advance(DEADLINE_MS + random.below(2_000));
    for (const seat of seats.filter(() => random.next() < 0.6)) seat.crash();
    for (const seat of seats) seat.start();
    await world.settle();
    questions.ask(running(seats.slice(2)));
    await world.until(() => questions.unanswered(running(seats))[0] ?? null);
  },

  /** Results pile up while no endpoint answers, and some nodes restart meanwhile. */
  async "chain outage"(world) {
    world.isChainAway = true;
    await vote(world, world.members, newIds(world, pick(world.random, [10, 60, 200])));
    await world.clock.advance(2_000);
    const restarted = world.members.filter(() => world.random.next() < 0.4);
    for (const seat of restarted) seat.crash();
    await world.skip(pick(world.random, [60_000, HOUR_MS, DAYS_MS]));
    for (const seat of restarted) seat.start();
    await world.clock.advance(3_000);
    world.isChainAway = false;
  },

  /** The nodes see a charter at different moments, and the first to see it dissents. */
  async "new charter"(world) {
    const before = world.members;
    const { staying, newcomers, trustees } = drawTrustees(world, world.random.below(2));
    for (const seat of newcomers) seat.start();
    const rules = { ...world.charter.rules, version: RULES_VERSION };
    const signed = await world.approve({ trustees, rules });
    await world.clock.advance(world.random.below(8_000));
    world.putInForce(signed);
    const hasSeen = ({ now }) => now.node.set.epoch === signed.charter.epoch;
    await world.until(() => (staying.some(hasSeen) ? null : "no node sees the charter"));
    const dissenter = staying.find(hasSeen) ?? staying[0];
    await dissent(world, dissenter, without(before, dissenter));
    await drain(world);
  },

  /** A trustee misses several charters, each with results, and then returns. */
  async "several charters"(world) {
    const [away, ...others] = world.random.shuffled(world.members);
    // The others must be able to decide without it.
    if (away.tally.head.bans.size > 0) return;
    away.crash();
    for (let left = 2 + world.random.below(2); left > 0; left--) {
      world.putInForce(await world.approve({}));
      const isBehind = ({ tally }) => tally.charter.epoch < world.charter.epoch;
      await world.until(() => (others.some(isBehind) ? "the log lacks the charter" : null));
      await vote(world, others, newIds(world, 2));
      await world.clock.advance(2 * DEADLINE_MS);
      await world.until(() => world.laws.unpaid(others[0]));
    }
    away.start();
  },

  /** The ids have a deadline when their charter expires. */
  async "two charters"(world) {
    await twoCharters(world, world.members.length - world.charter.threshold + 1);
    // The log claims their results, which no trustee may sign any more.
    await awaitExpiry(world, 2);
  },

  /** The ids have one vote when their charter expires. Before rules version 3 they wait a day. */
  async "two charters and lone ids"(world) {
    if (world.charter.rules.version >= 3) await twoCharters(world, 1);
  },

  /** A trustee votes on ids before all others, and is banned while they are lone. */
  async "votes in advance"(world) {
    const [early, ...others] = world.random.shuffled(world.members);
    const { tally } = others[0];
    if (tally.charter.rules.version < 3 || tally.head.bans.size > 0) return;
    const txIds = newIds(world, 4);
    for (const [index, txId] of txIds.entries()) world.cast(early, txId, 7 + (index % 2));
    await world.clock.advance(1_000);
    await dissent(world, early, others);
    await world.until(() => (tally.head.bans.size > 0 ? null : `${early.name} is not banned`));
    await vote(world, others, txIds.slice(0, 2));
    // The next charter ends the ban.
    world.putInForce(await world.approve({}));
    await world.until(() => (tally.head.bans.size > 0 ? "the ban has not ended" : null));
    await vote(world, others, txIds.slice(2));
    await world.until(() => {
      const open = txIds.find((txId) => tally.tx(txId).snapshot.status !== "CONFIRMED");
      return open === undefined ? null : `${open} is ${tally.tx(open).snapshot.status}`;
    });
    const judged = txIds.find((txId) => tally.tx(txId).snapshot.record.offenders.length > 0);
    if (judged !== undefined) world.laws.accuse("truth", `an excluded vote counts on ${judged}`);
    world.count("exclusions", txIds.length);
  },

  /** The contract takes a charter whose newcomers do not run, while ids are open. */
  async "late newcomers"(world) {
    const { clock, laws, members: before } = world;
    await outrun(world, before);
    const txIds = newIds(world, pick(world.random, [1, 12]));
    const unbanned = before.filter(({ tally, peerId }) => !tally.head.bans.has(peerId));
    await vote(world, unbanned.slice(0, 1), txIds);
    const { newcomers, trustees } = drawTrustees(
      world,
      pick(world.random, [1, 2, before.length - 1]),
    );
    world.putInForce(await world.approve({ trustees }));
    const isUnseen = ({ now }) => now.node.set.epoch < world.charter.epoch;
    await world.until(() => (before.some(isUnseen) ? "a node does not see the charter" : null));
    await vote(world, unbanned.slice(1), txIds);
    await clock.advance(2_000);
    // All of the previous charter's trustees run, and the contract takes their signatures.
    await world.until(() => laws.unpaid(before[0]), 60_000);
    await clock.advance(3_000);
    if (world.random.next() < 0.5) await world.skip(DAYS_MS);
    await clock.advance(5_000);
    const maySkip = before[0].tally.charter.rules.version > 1 && newcomers.length > 1;
    if (maySkip && world.random.next() < 0.25)
      world.putInForce(await world.approve({ trustees: before.map((s) => s.identity.trustee) }));
    else for (const seat of newcomers) seat.start();
    await drain(world);
  },

  /** The day of grace ends before a result is delivered. It expires unless t of its signers have stayed. */
  async "stranded claims"(world) {
    if (world.charter.rules.version < 2) return;
    const { newcomers, trustees } = drawTrustees(world, pick(world.random, [1, 2]));
    const voters = world.members;
    const signed = await world.approve({ trustees });
    world.isChainAway = true;
    await vote(world, voters, newIds(world, 1));
    await world.clock.advance(2_000);
    world.putInForce(signed);
    await world.skip(DAYS_MS);
    world.isChainAway = false;
    for (const seat of newcomers) seat.start();
    await world.clock.advance(10_000);
    await awaitExpiry(world, 1);
    await drain(world);
  },

  /** Too many trustees lose their blocks. One may be away with the newest ones, and one with old ones. */
  async restart(world) {
    const { random, clock, laws } = world;
    const [absent, stale, ...others] = random.shuffled(world.members);
    if (random.next() < 0.3) stale.crash();
    await outrun(world, runningOf(world.members));
    for (const txId of newIds(world, 1))
      for (const seat of world.members) world.cast(seat, txId, 7);
    await clock.advance(random.below(200));
    if (random.next() < 0.7) absent.crash();
    const candidates = runningOf([...others, stale]);
    for (const seat of candidates.slice(
      0,
      pick(world.random, [blockingOf(world.members), Infinity]),
    ))
      seat.loseBlocks();
    for (const seat of [stale, ...others]) seat.start();
    const running = runningOf(world.members);
    const endLies = drawForger(world, running);
    // The forger may have the only blocks, and then the restart waits for it.
    clock.schedule(20_000, endLies);
    await clock.advance(4_000);
    absent.mayHaveDroppedBlocks = (await restartLog(world, running)) && absent.now === null;
    endLies();
    await world.until(() => running.map((seat) => laws.whyUnready(seat)).find(Boolean) ?? null);
    await vote(world, running, newIds(world, 2));
    await returnAfterRestart(world, absent);
  },

  /** The one trustee that has stayed gets the leavers' keys. One newcomer is away, and the others lose their blocks. */
  async "former keys"(world) {
    if (world.charter.rules.version < 2) return;
    const { random, clock, members: former } = world;
    const { newcomers, trustees, staying } = drawTrustees(world, former.length - 1);
    for (const seat of newcomers) seat.start();
    world.putInForce(await world.approve({ trustees }));
    await drain(world);
    await world.skip(DAYS_MS);
    await outrun(world, world.members);
    await world.settle();
    const [liar] = staying;
    const [away, ...victims] = random.shuffled(newcomers);
    away.crash();
    for (const seat of victims) seat.loseBlocks();
    const endLies = forgeSnapshot(world, liar, without(former, liar));
    for (const seat of victims) seat.start();
    await clock.advance(10_000);
    endLies();
    away.start();
    await clock.advance(4_000);
    await restartLog(world, world.members);
  },

  /** A charter ends a ban while an id is open, on which the banned trustee could not vote. */
  async "ended ban"(world) {
    const [dissenter, ...others] = world.random.shuffled(world.members);
    await dissent(world, dissenter, others);
    await world.settle();
    const signed = await world.approve({});
    world.putInForce(signed);
    // Some of these open just before the log takes the charter.
    for (let ids = 0; ids < 20 && others[0].tally.charter.epoch < signed.charter.epoch; ids++)
      await vote(world, others, newIds(world, 1));
  },

  /** A trustee dissents and stays silent. A day later the votes are archived. */
  async "old opinions"(world) {
    const [absent, ...others] = world.random.shuffled(world.members);
    await vote(world, others, newIds(world, pick(world.random, [2, 40])));
    await dissent(world, absent, others);
    await world.settle();
    await world.skip(DAYS_MS);
  },

  /** A bug changes one node's state. It must notice that, and stay out until it has a new state. */
  async divergence(world) {
    if (world.charter.rules.version < 2) return;
    const [seat, ...others] = world.random.shuffled(world.members);
    seat.mayHaveDroppedBlocks = true;
    seat.tally.head.lone.set(seat.peerId, 5);
    for (let turn = 0; turn < 3; turn++) await vote(world, others, newIds(world, 1));
    const unnoticed = () => (mustMoveBlocks(seat) ? null : `${seat.name} has diverged unnoticed`);
    // A snapshot may replace the wrong head first. The laws then compare this node like any other.
    const isReplaced = () => seat.tally.head.lone.get(seat.peerId) !== 5 && unnoticed() !== null;
    await world.until(() => (isReplaced() ? null : unnoticed()));
    if (isReplaced()) {
      seat.mayHaveDroppedBlocks = false;
      return;
    }
    await seat.stop();
    seat.start();
    await world.until(unnoticed);
    seat.loseBlocks();
    seat.mayHaveDroppedBlocks = false;
    seat.start();
  },

  /** A trustee has only one of its two databases. It must refuse to start, and say what to do. */
  async "half a folder"(world) {
    const [seat] = world.random.shuffled(world.members);
    await outrun(world, world.members);
    await world.settle();
    const { height } = seat.tally.head;
    const damages = {
      "state.db": seat.blocks.oldest() > 1,
      "log.db": height > seat.now.log.snapshotHeight,
    };
    const lost = pick(world.random, Object.keys(damages));
    if (!damages[lost]) return;
    await seat.stop();
    seat.disk.erase(BLOCKS + lost);
    const refusal = await seat.startOnDamage();
    if (!/remove .* the node rejoins/.test(refusal))
      world.laws.accuse("truth", `${seat.name} starts without ${lost}: ${refusal}`);
    seat.loseBlocks();
    seat.start();
  },

  /** A trustee comes back after the others have gone on, with one of these disks. */
  async return(world) {
    const [seat, ...others] = world.random.shuffled(world.members);
    const backup = seat.disk.copy();
    const disks = {
      "its disk": () => {},
      "no blocks": () => seat.loseBlocks(),
      "a backup of its blocks": () => seat.disk.restore(backup, BLOCKS),
      "a backup of its whole disk": () => seat.disk.restore(backup),
      "a copy of a peer's blocks": () => seat.disk.restore(others[0].disk.copy(), BLOCKS),
    };
    await vote(world, world.members, newIds(world, 3));
    await world.settle();
    if (world.random.next() < 0.5) seat.crash();
    else await seat.stop();
    await outrun(world, others);
    if (world.random.next() < 0.3) await world.skip(DAYS_MS);
    const name = pick(world.random, Object.keys(disks));
    world.note(`${seat.name} returns with ${name}`);
    disks[name]();
    const endLies = drawForger(world, others);
    seat.start();
    await world.clock.advance(5_000);
    endLies();
  },
};

function drawOptions(seed: number): WorldOptions {
  const random = prng(~seed);
  return {
    seed,
    trustees: pick(random, [4, 4, 4, 5]),
    threshold: 3,
    batchMax: 100,
    // With one endpoint, a node never signs the abort of a result that it has signed.
    endpoints: 2,
    anchorMs: seed % 8 === 0 ? 10_000 : undefined,
    rules: {
      version: pick(random, [1, RULES_VERSION, RULES_VERSION, RULES_VERSION]),
      policy: pick(random, ["strict-abort", "quarantine-and-continue"]),
      deadlineMs: DEADLINE_MS,
    },
    limits: {
      TALLY_MAX: { cached: 1_000 },
      ...(random.next() < 0.8 && { SNAPSHOT_LIMITS: SMALL_SNAPSHOTS }),
    },
  };
}

/** @param options.incident only that one happens */
export function runBadDay(seed: number, { incident, ...options } = {}) {
  return playRun({ ...drawOptions(seed), ...options }, async (world) => {
    const { random, clock, seats, laws } = world;
    // So the nodes look at the contract at different moments.
    for (const seat of seats) {
      seat.start();
      await clock.advance(random.below(1_000));
    }
    await world.settle();
    if (random.next() < 0.4) await dissent(world, seats[0], seats.slice(1));
    await vote(world, seats, newIds(world, 2));
    const count = incident === undefined ? 1 + random.below(3) : 1;
    for (let left = count; left > 0; left--) {
      await world.settle();
      if (laws.broken.length > 0) return;
      const name = incident ?? pick(world.random, Object.keys(INCIDENTS));
      world.note(`incident: ${name}`);
      world.count("incidents");
      await INCIDENTS[name](world);
    }
    // The cluster must take new work too.
    await world.settle();
    await vote(world, world.members, newIds(world, 1));
  });
}
