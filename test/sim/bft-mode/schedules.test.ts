import { planRestart, readSurvey, writeHalt } from "@quorate/bft-mode/ordering";
import { utf8 } from "@quorate/core";
import { expect, test } from "vitest";
import { after } from "./lib/laws.ts";
import { makeLiar, partsOf } from "./lib/liar.ts";
import { MISTAKES } from "./lib/mistakes.ts";
import { inWorld } from "./lib/world.ts";

// Orders of events that a random run seldom finds. The laws watch them too.

const DAY = { LIMITS: { loneTransactionMs: 10_000 } };
const ABORTED = { kind: "ABORT", reason: "MINORITY_VOTE" };
const txAt = (seat, txId = "a") => seat.tally.tx(txId).snapshot;

function schedule(name, options, play) {
  test(name, async () => {
    const { laws } = await inWorld(options, (world) => play(world, world.seats, world.clock));
    expect(laws.broken).toEqual([]);
  });
}

schedule("a proven offender is linked only while the log needs it", {}, async (world, seats) => {
  const [first, , forgetful, offender] = seats;
  const isLinked = () => first.now.link.isConnected(offender.peerId);
  offender.isHonest = false;
  await world.start();
  for (const value of [7, 8]) first.now.mempool.offer(world.voteOf(offender, "a", value));
  await world.clock.advance(10_000);
  expect(isLinked()).toBe(false);
  forgetful.loseDisk();
  forgetful.start();
  await world.settle(30_000);
  await world.clock.advance(3_000);
  expect([forgetful.now.log.mayVote, isLinked()]).toEqual([true, false]);
});

schedule(
  "a split after a change of the threshold is not final too early",
  {},
  async (world, seats) => {
    await world.start();
    world.putInForce(await world.approve({ threshold: 4 }));
    await world.settle();
    for (const [index, seat] of seats.entries()) world.cast(seat, "a", index);
    await world.clock.advance(10_000);
    await world.settle();
    expect(txAt(seats[0]).status).toBe("ABORTED_BYZANTINE");
  },
);

schedule("the last founder rejoins through its configured peers", {}, async (world, seats) => {
  const [founder, ...leavers] = seats;
  const staying = [founder, world.addSeat(), world.addSeat(), world.addSeat()];
  await world.start();
  const trustees = staying.map(({ identity }) => identity.trustee);
  world.putInForce(await world.approve({ trustees }));
  await world.settle();
  for (const seat of leavers) seat.crash();
  founder.loseDisk();
  founder.start();
  await world.settle(30_000);
  expect([founder.tally.charter.epoch, founder.now.log.mayVote]).toEqual([2, true]);
});

/**
 * The third seat misses the first one's vote. The two that have it get no block through.
 * @param lost the kinds of their messages that are lost
 */
async function missVote(world, value, earlierVoters, lost = ["proposal"]) {
  const [voter, hearer, deaf, liar] = world.seats;
  const endLies = makeLiar(world, liar, ["hurry"]);
  await world.start();
  for (const index of earlierVoters) world.cast(world.seats[index], "a", 7);
  for (let ms = 0; ms < 5_000 && txAt(deaf).votes.size < earlierVoters.length; ms += 10)
    await world.clock.advance(10);
  const heal = world.network.delay((from, to, kind) => {
    const isLost = kind === "gossip" ? to === deaf : lost.includes(kind);
    return isLost && (from === voter || from === hearer) ? Infinity : 0;
  });
  world.cast(voter, "a", value);
  await world.clock.advance(15_000);
  const { decision } = txAt(deaf);
  heal();
  endLies();
  await world.settle(10_000);
  return decision;
}

schedule("a proposer that missed dissent does not end the settle window", {}, async (world) => {
  expect(await missVote(world, 8, [1, 2, 3])).toEqual(ABORTED);
});

schedule("a proposer that missed a vote does not end the deadline", {}, async (world) => {
  expect(await missVote(world, 7, [1, 2])).toEqual({ kind: "SUBMIT", value: 7n });
});

// The two that have the vote withhold their reports, and forward it to the leaders.
const SIGNED = { rules: { version: 3 } };

schedule("a leader that omits dissent lacks the reports for a claim", SIGNED, async (world) => {
  expect(await missVote(world, 8, [1, 2, 3])).toEqual(ABORTED);
});

schedule("a leader that omits a vote lacks the reports for a timeout", SIGNED, async (world) => {
  expect(await missVote(world, 7, [1, 2])).toEqual({ kind: "SUBMIT", value: 7n });
});

schedule("an id waits while a vote on it reaches no leader", SIGNED, async (world) => {
  expect(await missVote(world, 8, [1, 2, 3], ["proposal", "waiting"])).toBeNull();
});

schedule("a lost report is sent again", SIGNED, async (world, seats) => {
  const [cutOff, ...others] = seats;
  await world.start();
  others[0].crash();
  // This trustee gets no block through, so its report must travel in another leader's.
  let isLosing = true;
  world.network.delay((from, _, kind) => {
    const isLost = kind === "proposal" || (kind === "reports" && isLosing);
    return from === cutOff && isLost ? Infinity : 0;
  });
  for (const seat of [cutOff, ...others.slice(1)]) world.cast(seat, "a", 7);
  await world.clock.advance(8_000);
  expect(txAt(cutOff).status).toBe("THRESHOLD_REACHED");
  isLosing = false;
  await world.clock.advance(12_000);
  expect(txAt(cutOff).claim).toBe(7n);
});

schedule("a trustee that never reports holds no timer back", SIGNED, async (world, seats) => {
  makeLiar(world, seats[3], ["hold"]);
  await world.start();
  for (const seat of seats.slice(0, 3)) world.cast(seat, "a", 7);
  await world.clock.advance(2_000);
  expect(txAt(seats[0]).claim).toBe(7n);
});

schedule(
  "a trustee that restarts often holds no deadline back",
  { rules: { version: 3, deadlineMs: 20_000 } },
  async (world, [first, second, restarting, offline]) => {
    await world.start();
    offline.crash();
    for (const seat of [first, second]) world.cast(seat, "a", 7);
    for (let round = 0; round < 3; round++) {
      await world.clock.advance(12_000);
      restarting.crash();
      restarting.start();
    }
    expect(txAt(first).decision).toEqual({ kind: "ABORT", reason: "SILENT_FAILURE" });
  },
);

// Only an overload notices the others.
const SCHEDULED = Object.entries(MISTAKES).filter(([, one]) => !one.overload);
for (const [name, { law, plant, rulesVersion = 1 }] of SCHEDULED)
  test(`the laws notice the mistake ${name}`, async () => {
    const options = { mistake: plant, rules: { version: rulesVersion } };
    // A forwarded vote would make up for a mistake in the signed reports.
    const lost = rulesVersion >= 3 ? ["proposal", "waiting"] : undefined;
    const { laws } = await inWorld(options, (world) => missVote(world, 7, [1, 2], lost));
    expect(laws.broken[0]?.split(":")[0]).toBe(law);
  });

schedule("an answer to a poll brings no forged vote, and opens no id", {}, async (world, seats) => {
  const [first, , , liar] = seats;
  await world.start();
  world.cast(first, "a", 7);
  await world.settle();
  const [genuine] = partsOf([world.voteOf(liar, "a", 7)]);
  const votersAfter = async (parts, txId) => {
    const note = { kind: "waiting", marks: { settle: 9, deadline: 9 }, parts };
    liar.now.link.send(first.peerId, utf8(JSON.stringify(note)));
    await world.clock.advance(2_000);
    return txAt(first, txId).votes.size;
  };
  expect(await votersAfter([{ ...genuine, values: ["8"] }], "a")).toBe(1);
  expect(await votersAfter([{ ...genuine, epoch: 5 }], "a")).toBe(1);
  expect(await votersAfter(partsOf([world.voteOf(liar, "b", 7)]), "b")).toBe(0);
  expect(await votersAfter([genuine], "a")).toBe(2);
});

schedule(
  "an answer covers only the blocks whose waiting votes fit it",
  {},
  async (world, seats) => {
    const [asked, second, late, asker] = seats;
    const groups = [["a"], Array.from({ length: 100 }, (_, i) => `b${i}`)];
    const offer = (voters, txIds) => {
      for (const txId of txIds)
        for (const voter of voters) asked.now.mempool.offer(world.voteOf(voter, txId, 7));
    };
    await world.start();
    for (const txIds of groups) {
      offer([asked, second], txIds);
      await world.clock.advance(1_400);
    }
    world.network.delay((_from, _to, kind) => (kind === "poll" ? 0 : Infinity));
    offer([late, asker], groups.flat());
    const sent = [];
    after(asked.now.link, "send", (_, _to, data) => sent.push(JSON.parse(Buffer.from(data))));
    const poll = { kind: "poll", marks: { settle: 99, deadline: 99 } };
    asker.now.link.send(asked.peerId, utf8(JSON.stringify(poll)));
    await world.clock.advance(50);
    const { marks, parts } = sent.find(({ kind }) => kind === "waiting");
    const { tally } = asked;
    expect(marks).toEqual({
      settle: tally.head.height,
      deadline: tally.tx("b0").clocks.deadline - 1,
    });
    expect(parts.length).toBe(200);
  },
);

schedule(
  "dissent beyond the quota of lone ids counts once others open the id",
  { limits: { TALLY_MAX: { lone: 1 } } },
  async (world, [victim, ...others]) => {
    await world.start();
    world.cast(victim, "lone", 7);
    await world.settle();
    const outcome = world.cast(victim, "a", 8);
    await world.settle();
    expect(outcome.kind).toBe("QUOTA");
    const votes = others.map((seat) => world.voteOf(seat, "a", 7));
    for (const { now } of world.seats) for (const vote of votes) now.mempool.offer(vote);
    await world.settle();
    expect(txAt(victim).decision).toEqual(ABORTED);
  },
);

schedule("restarts do not reset an id's day", { limits: DAY }, async (world, seats, clock) => {
  await world.start();
  world.cast(seats[0], "a", 7);
  const statuses = [];
  for (let run = 0; run < 3; run++) {
    await clock.advance(4_500);
    statuses.push(txAt(seats[0]).status);
    // An idle log syncs nothing, and the kernel writes its pages within seconds.
    for (const seat of seats) seat.blocks.sync();
    for (const seat of seats) seat.crash();
    for (const seat of seats) seat.start();
  }
  expect(statuses).toEqual(["COLLECTING", "COLLECTING", null]);
});

schedule(
  "a node with a lost disk signs no second value on an expired lone id",
  { limits: DAY, rules: { version: 2 } },
  async (world, [seat], clock) => {
    await world.start();
    world.cast(seat, "a", 7);
    await clock.advance(12_000);
    expect(txAt(seat).status).toBe(null);
    seat.loseDisk();
    seat.start();
    await world.settle();
    const outcomes = [world.cast(seat, "a", 8), world.cast(seat, "a", 7)];
    await world.settle();
    expect(outcomes).toEqual([{ kind: "ALREADY_VOTED", value: 7n }, { kind: "RECORDED" }]);
  },
);

schedule(
  "a restart without any block keeps what the contract and the journals hold",
  { rules: { version: 2 } },
  async (world, seats, clock) => {
    const [dissenter, ...majority] = seats;
    const castAll = (voters, txId, value) => voters.map((seat) => world.cast(seat, txId, value));
    await world.start();
    castAll(seats, "paid", 7);
    castAll(majority, "aborted", 7);
    world.cast(dissenter, "aborted", 8);
    await world.settle();
    await clock.advance(5_000);
    const records = await world.chain.recordsOf(["paid", "aborted"], "latest");
    expect(records).toMatchObject([{ value: 7n }, null]);
    expect(world.laws.broken).toEqual([]);

    for (const seat of seats) seat.loseBlocks();
    // The heights begin again.
    world.laws.dropAbove(0);
    for (const seat of seats) seat.start();
    for (const { blocks } of seats) writeHalt(blocks, 1);
    await clock.advance(10_000);
    const plan = planRestart(readSurvey(dissenter.blocks), world.charter);
    expect(plan).toMatchObject({ restart: { height: 0 }, missing: [], mayLoseBlocks: true });
    world.putInForce(await world.approve({ restart: plan.restart }));
    await world.settle();

    const other = world.cast(dissenter, "paid", 8);
    await clock.advance(1_000);
    expect(other).toEqual({ kind: "ALREADY_VOTED", value: 7n });
    castAll(seats, "paid", 7);
    castAll(majority, "aborted", 7);
    await clock.advance(20_000);
    expect(txAt(dissenter, "paid").status).toBe("CONFIRMED");
    expect(await world.chain.recordsOf(["paid", "aborted"], "latest")).toEqual(records);
    for (const { now } of seats)
      expect(now.node.results.standingOf(txAt(dissenter, "aborted"))).toMatchObject({
        status: "ABORTED_BYZANTINE",
        final: true,
      });
  },
);
