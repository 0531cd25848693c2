import { LIMITS } from "@quorate/core";
import { SimClock } from "@quorate/testkit";
import { describe, expect, test } from "vitest";
import { names } from "../../testing/fixtures.ts";
import { Intake } from "./intake.ts";
import { MaySign } from "./may-sign.ts";

const FIRST = 2 * LIMITS.intakeVotesMin.calm;
const SECOND = LIMITS.unsignedWindow.max;

const voteOn = (txId, value = 7n) => ({ txId, value, origin: "client" });

/** An intake whose votes are recorded at once. The test says what the other trustees do. */
function stage({ settleMs = 0, deadlineMs = 30_000, ...more } = {}) {
  const clock = new SimClock();
  const statuses = new Map();
  const recorded = new Set();
  const world = { cast: [], outcome: "RECORDED", undelivered: 0 };
  const intake = new Intake("self", {
    hasSubmitter: async () => true,
    clock,
    metrics: { votesRefusedOverload: { inc: () => {} } },
    view: {
      status: (txId) => statuses.get(txId) ?? null,
      record: () => ({ epoch: 1 }),
      votes: (txId) => new Set(recorded.has(txId) ? ["self"] : []),
    },
    sets: () => new Map([[1, { rules: { settleMs, deadlineMs } }]]),
    journal: { get: () => undefined },
    lone: { isOpen: (txId) => statuses.has(txId) },
    deadlines: { isOpen: (txId) => !txId.startsWith("lone") },
    rules: () => ({ deadlineMs, settleMs }),
    publisher: { cast: async ({ txId }) => (world.cast.push(txId), { kind: world.outcome }) },
    maySign: new MaySign("self", {
      signer: {},
      isOld: () => false,
      isRejoining: () => false,
      expiredVoteOn: () => undefined,
      questions: { isRunning: true, has: () => false },
    }),
    undeliveredResults: () => world.undelivered,
    ...more,
  });
  const become = (status, txIds) => {
    for (const txId of txIds) statuses.set(txId, status);
    intake.onChanges({ changes: txIds.map((txId) => ({ kind: "vote", txId })) }, txIds);
  };
  return Object.assign(world, {
    clock,
    intake,
    recorded,
    open: (txIds) => become("COLLECTING", txIds),
    decide: (txIds) => become("THRESHOLD_REACHED", txIds),
    abort: (txIds) => become("ABORTED_BYZANTINE", txIds),
    park: (txIds) => txIds.map((txId) => intake.park(txId, 7n, true)),
    /** Without the least rate. */
    hasRoom: () => intake.hasRoom(1, true),
  });
}

describe("ids that lack votes", () => {
  test("fill the first window for 30 s, and lone ones do not", async () => {
    const { clock, open, hasRoom } = stage();
    open([...names(FIRST, "lone"), ...names(FIRST - 1)]);
    expect(hasRoom()).toBe(true);
    open(["last"]);
    await clock.advance(29_000);
    expect(hasRoom()).toBe(false);
    await clock.advance(1_001);
    open(names(FIRST));
    expect(hasRoom()).toBe(true);
  });

  test("leave 5 s after a later id is decided, but not for an earlier one or an abort", async () => {
    const { clock, open, decide, abort, hasRoom } = stage();
    for (const txIds of [["earlier"], names(FIRST + 9), ["aborted"], ["later"]]) {
      open(txIds);
      await clock.advance(10);
    }
    // The second is a late vote.
    decide(["earlier"]);
    decide(["earlier"]);
    abort(["aborted"]);
    await clock.advance(5_000);
    decide(["later"]);
    await clock.advance(4_999);
    expect(hasRoom()).toBe(false);
    await clock.advance(1);
    expect(hasRoom()).toBe(true);
  });

  test.each([
    [5_000, 0],
    [60_000, 256],
    [600_000, 4_864],
    [8 * 3_600_000, 10_000],
  ])("under a deadline of %i ms, %i more may wait for late trustees", (deadlineMs, more) => {
    const { open, decide, hasRoom } = stage({ deadlineMs });
    open(names(FIRST + more - 1));
    expect(hasRoom()).toBe(true);
    open(["last"]);
    expect(hasRoom()).toBe(false);
    decide(["tx-0"]);
    expect(hasRoom()).toBe(true);
  });

  test("use up a long deadline's extra room until they end, but not the window", async () => {
    const { clock, open, hasRoom } = stage({ deadlineMs: 600_000 });
    open(names(6_000, "early"));
    await clock.advance(30_001);
    open(names(FIRST - 1));
    expect(hasRoom()).toBe(true);
    open(["last"]);
    expect(hasRoom()).toBe(false);
  });

  test("may be more in a cluster that decides many", () => {
    const { intake, open, decide, hasRoom } = stage({ settleMs: 60_000 });
    decide(names(1_200, "done"));
    open(names(1_199));
    expect([hasRoom(), intake.hasRoom(4)]).toEqual([true, false]);
  });
});

describe("a node with parked votes", () => {
  /** Records 500 votes a second in order, each at least `distanceMs` after it was cast. */
  function saturated(distanceMs: number, rules = {}) {
    const queue = { distanceMs, freeAtMs: 0, waitsMs: [] };
    const cast = async ({ txId }) => {
      const nowMs = world.clock.monotonicMs();
      queue.freeAtMs = Math.max(queue.freeAtMs, nowMs) + 2;
      const waitMs = queue.freeAtMs - nowMs + queue.distanceMs;
      await world.clock.sleep(waitMs);
      queue.waitsMs.push(waitMs);
      world.recorded.add(txId);
      world.decide([txId]);
      world.intake.noteSigned([txId]);
      return { kind: "RECORDED" };
    };
    const world = stage({ publisher: { cast }, ...rules });
    let requests = 0;
    /** @returns how long the last ten seconds' votes took to be recorded */
    const run = async (seconds: number) => {
      for (let second = 0; second < seconds; second += 10) {
        queue.waitsMs = [];
        world.park(names(10_000 - world.intake.parkedVotes, `of-${requests++}`));
        await world.clock.advance(10_000);
      }
      return queue.waitsMs;
    };
    return { queue, run };
  }

  test.each([100, 1_200])("keeps its rate and a short queue at a distance of %i ms", async (ms) => {
    const waitsMs = await saturated(ms).run(30);
    expect(waitsMs.length).toBeGreaterThan(0.95 * 5_000);
    expect(Math.max(...waitsMs)).toBeLessThan(ms + 1_250);
  });

  test("regains its rate after the distance has grown", async () => {
    const { queue, run } = saturated(100);
    await run(10);
    queue.distanceMs = 1_200;
    expect((await run(50)).length).toBeGreaterThan(0.95 * 5_000);
  });

  test.each([
    [60_000, 2_750],
    [6_000, 1_250],
  ])("bounds a queue that never empties, under a deadline of %i ms", async (deadlineMs, maxMs) => {
    const waitsMs = await saturated(100, { deadlineMs }).run(150);
    expect(Math.max(...waitsMs)).toBeLessThan(maxMs);
  });
});

describe("while recording takes 2 s", () => {
  /** Each id's deadline starts after 1.5 s. It is decided after 2 s, and signed after 5 s. */
  function distant() {
    const cast = async ({ txId }) => {
      world.cast.push(txId);
      await world.clock.sleep(1_500);
      world.open([txId]);
      await world.clock.sleep(500);
      world.recorded.add(txId);
      world.decide([txId]);
      world.clock.schedule(3_000, () => world.intake.noteSigned([txId]));
      return { kind: "RECORDED" };
    };
    const world = stage({ publisher: { cast } });
    return world;
  }

  test("1,000 ids a second have room from the start", async () => {
    const { clock, intake } = distant();
    for (let request = 0; request < 100; request++) {
      expect(intake.hasRoom(100, true), `request ${request}`).toBe(true);
      for (const txId of names(100, `of-${request}`)) void intake.cast(voteOn(txId), true);
      await clock.advance(100);
    }
  });

  test("the rate of parked votes grows beyond the minimum window's", async () => {
    const { clock, cast, park } = distant();
    park(names(LIMITS.parkedVotes.max));
    await clock.advance(30_000);
    // The minimum window alone would pass one batch in each 2 s.
    expect(cast.length).toBeGreaterThan(2 * 15 * LIMITS.intakeVotesMin.overloaded);
  });
});

test("a queue that has waited for room gets only an overloaded node's minimum", async () => {
  const { clock, intake } = stage({ publisher: { cast: () => new Promise(() => {}) } });
  for (const txId of names(LIMITS.intakeVotesMin.calm)) void intake.cast(voteOn(txId), true);
  expect(intake.roomFor(100)).toBe(0);
  await clock.advance(4_900);
  expect(intake.roomFor(100), "each small portion would cost a frame and a commit").toBe(0);
  await clock.advance(100);
  expect([intake.roomFor(100), intake.problem]).toEqual([5 * LIMITS.idsPerSecondMin, null]);
});

test("a question's vote on another trustee's id counts towards the questions' minimum rate", async () => {
  const { clock, intake, open } = stage({ publisher: { cast: () => new Promise(() => {}) } });
  for (const txId of names(LIMITS.intakeVotesMin.calm)) void intake.cast(voteOn(txId), true);
  await clock.advance(5_000);
  open(["joined:1"]);
  void intake.cast({ ...voteOn("joined:1"), origin: "question" }, true);
  expect(intake.roomFor(100)).toBe(0);
  expect(intake.hasRoom(1), "a plain vote keeps its own minimum").toBe(true);
  await clock.advance(5_000);
  expect(intake.roomFor(100)).toBe(5 * LIMITS.idsPerSecondMin);
});

test("plain votes at their minimum rate leave the questions theirs", async () => {
  const { clock, intake } = stage({ publisher: { cast: () => new Promise(() => {}) } });
  for (const txId of names(LIMITS.intakeVotesMin.calm)) void intake.cast(voteOn(txId), true);
  for (const txId of names(5, "plain")) {
    await clock.advance(1_000);
    void intake.cast(voteOn(txId));
  }
  expect(intake.roomFor(100)).toBe(5 * LIMITS.idsPerSecondMin);
});

test("an ended cast frees its room each time, also after a repeated request", async () => {
  const { intake, hasRoom } = stage();
  for (const round of ["first", "second"]) {
    const txIds = names(LIMITS.intakeVotesMin.calm, round);
    const casts = [...txIds, txIds[0]].map((txId) => intake.cast(voteOn(txId), true));
    expect(hasRoom()).toBe(false);
    await Promise.all(casts);
    expect(intake.hasRoom(txIds.length, true)).toBe(true);
  }
});

test("each refusal is a problem for 5 s, and a request with a parked vote is not refused", async () => {
  const { clock, intake, park } = stage();
  for (const txId of ["first", "second"]) {
    expect(intake.refuses([txId])).toBe(true);
    await clock.advance(4_999);
    expect(intake.problem).not.toBeNull();
    await clock.advance(1);
    expect(intake.problem).toBeNull();
  }
  park(["parked"]);
  expect(intake.refuses(["new", "parked"])).toBe(false);
});

describe("refused votes", () => {
  const { overloaded } = LIMITS.intakeVotesMin;

  /** Its window is three quarters full, and it has refused ten seconds of work. */
  function refusing(rules = {}) {
    const world = stage(rules);
    world.open(names(1.5 * overloaded, "stuck"));
    world.intake.refuses(names(10 * overloaded));
    const idAt = (seconds: number) => `tx-${seconds * overloaded}`;
    return { ...world, idAt, admits: (txId) => world.intake.hasRoom(10, false, [txId]) };
  }

  test("are retried when their turn is near, and a repeat keeps its place", async () => {
    const { intake, idAt } = refusing();
    intake.refuses([idAt(0)]);
    const retries = () => [0, 3, 4, 6, 9].map((at) => intake.retrySeconds([idAt(at)]));
    expect(retries()).toEqual([1, 1, 2, 4, 5]);
    for (const txId of names(3 * overloaded)) await intake.cast(voteOn(txId), true);
    expect(retries().slice(1)).toEqual([1, 1, 1, 4]);
  });

  test.each([{ deadlineMs: 6_000 }, { settleMs: 3_000 }])(
    "are retried each second under %o",
    (rules) => {
      const { intake, idAt } = refusing(rules);
      expect(intake.retrySeconds([idAt(9)])).toBe(1);
    },
  );

  test("get the last room oldest first, but leave no window half empty", () => {
    const { abort, admits, idAt } = refusing();
    expect([idAt(2), idAt(3), "new"].map(admits)).toEqual([true, false, false]);
    abort(names(1, "stuck"));
    expect(admits("new")).toBe(true);
  });

  test("wait for their turn when they are cast, but a queue does not", async () => {
    const { intake, idAt } = refusing();
    expect(intake.roomFor(10)).toBe(10);
    expect(await intake.cast(voteOn(idAt(9)))).toEqual({ kind: "OVERLOADED" });
    expect(await intake.cast(voteOn(idAt(0)))).toEqual({ kind: "RECORDED" });
  });

  test("lose their place if their client does not return", async () => {
    const { clock, intake, idAt } = refusing();
    await clock.advance(7_000);
    intake.refuses([idAt(9)]);
    expect(intake.retrySeconds([idAt(9)])).toBe(5);
    await clock.advance(1_000);
    expect(intake.retrySeconds([idAt(9)])).toBe(1);
  });
});

describe("a request whose turn is near", () => {
  /** It decides 100 ids a second, and its window is full. */
  function moving() {
    const world = stage();
    world.decide(names(200, "done"));
    world.open(names(FIRST, "stuck"));
    const turns = new Map();
    const wait = (txIds) => {
      for (const txId of txIds)
        void world.intake.waitForTurn(txId).then((hasCome) => turns.set(txId, hasCome));
    };
    return Object.assign(world, { turns, wait });
  }

  test("is one within two seconds of the front, by the measured rate", async () => {
    const { clock, intake } = moving();
    intake.refuses(names(999));
    const areNear = () => ["tx-0", "tx-199", "tx-200"].map((txId) => intake.isTurnNear([txId]));
    expect(areNear()).toEqual([true, true, false]);
    await clock.advance(15_000);
    expect(areNear()).toEqual([false, false, false]);
  });

  test("does not wait behind parked votes, or for a full backlog", () => {
    const [parking, backlogged] = [moving(), moving()];
    parking.park(["parked"]);
    backlogged.undelivered = LIMITS.undeliveredResultsMax;
    for (const { intake } of [parking, backlogged]) expect(intake.isTurnNear(["a"])).toBe(false);
  });

  test("gets room in the order of the first refusals, and is not overtaken", async () => {
    const { clock, intake, abort, turns, wait } = moving();
    intake.refuses(names(200));
    wait(names(200).toReversed());
    abort(names(FIRST - 2 * LIMITS.intakeVotesMin.overloaded + 150, "stuck"));
    expect(intake.hasRoom(10, false, ["tx-0"])).toBe(false);
    await clock.advance(100);
    expect([...turns]).toEqual(names(150).map((txId) => [txId, true]));
  });

  test("passes at once if its id is open, or when another trustee opens it", async () => {
    const { clock, intake, turns, wait } = moving();
    wait(["stuck-0", "a", "b"]);
    intake.onOpened("b");
    await clock.advance(0);
    expect(Object.fromEntries(turns)).toEqual({ "stuck-0": true, b: true });
  });

  test("waits 3 s at most, or until the node stops, and nothing is cast", async () => {
    const { clock, intake, cast, turns, wait } = moving();
    wait(["a"]);
    await clock.advance(2_900);
    wait(["b"]);
    expect([turns.size, intake.problem]).toEqual([0, expect.stringContaining("delays votes")]);
    await clock.advance(100);
    expect(Object.fromEntries(turns)).toEqual({ a: false });
    intake.stop();
    await clock.advance(0);
    expect([turns.get("b"), cast]).toEqual([false, []]);
  });
});

test.each([
  [30_000, [1, 12, 24]],
  [15_000, [1, 12, 12]],
  [5_000, [1, 10, 10]],
])(
  "under a deadline of %i ms, a lasting overload sets the retries",
  async (deadlineMs, retries) => {
    const world = stage({ deadlineMs });
    world.undelivered = LIMITS.undeliveredResultsMax;
    world.decide(["first"]);
    const txIds = names(9_000, "parked");
    world.park(txIds);
    for (let second = 0; second < 5; second++) {
      await world.clock.advance(1_000);
      world.decide(names(200, `at-${second}`));
    }
    expect(world.park([txIds[99], txIds[1_899], txIds.at(-1)])).toEqual(retries);
  },
);

describe("results that wait for signatures", () => {
  test("count once they have settled, and a later signature ends their wait", async () => {
    const { clock, intake, decide, hasRoom } = stage({ settleMs: 600_000 });
    decide([...names(SECOND), "later"]);
    await clock.advance(599_000);
    expect(hasRoom()).toBe(true);
    await clock.advance(1_000);
    expect(hasRoom()).toBe(false);
    intake.noteSigned(["later"]);
    expect(hasRoom()).toBe(true);
  });

  test.each([
    [200, 15],
    [5, 10],
    [1, 29],
  ])("stay few when %i are signed every %i s", async (batch, everySeconds) => {
    const { clock, intake, decide } = stage();
    const waiting = [];
    for (let second = 1; second <= 600; second++) {
      await clock.advance(1_000);
      const txIds = names(100, `at-${second}`);
      if (intake.hasRoom(txIds.length)) {
        await Promise.all(txIds.map((txId) => intake.cast(voteOn(txId), true)));
        decide(txIds);
        waiting.push(...txIds);
      } else intake.refuses(txIds);
      if (second % everySeconds === 0) intake.noteSigned(waiting.splice(0, batch));
    }
    expect(waiting.length).toBeLessThan(SECOND + 600 * LIMITS.idsPerSecondMin + 100);
  });

  test("hold nothing up after 30 s of silence, and afterwards each signature makes room for one", async () => {
    const { clock, intake, decide, hasRoom } = stage();
    decide(names(3 * SECOND, "pile"));
    await clock.advance(29_000);
    expect(hasRoom()).toBe(false);
    await clock.advance(1_000);
    expect(hasRoom()).toBe(true);
    intake.noteSigned(["pile-0"]);
    decide(names(SECOND));
    expect(hasRoom()).toBe(false);
    intake.noteSigned(["pile-1"]);
    expect(hasRoom()).toBe(true);
  });

  test.each([
    ["none runs", async () => false, true],
    ["one runs", async () => true, false],
    ["etcd can't say", () => Promise.reject(new Error("away")), false],
  ])("hold nothing up without a submitter: %s", async (_, hasSubmitter, isLifted) => {
    const { clock, decide, hasRoom } = stage({ hasSubmitter });
    decide(names(SECOND));
    await clock.advance(1_000);
    decide(["more"]);
    await clock.advance(1);
    expect(hasRoom()).toBe(isLifted);
  });
});

describe("parked votes", () => {
  function full() {
    const world = stage();
    world.open(names(FIRST, "stuck"));
    return world;
  }

  test("are cast oldest first, two a second without room, and a repeat keeps its place", async () => {
    const { clock, cast, park, decide } = full();
    park([...names(99), "tx-0"]);
    await clock.advance(2_000);
    expect(cast).toEqual(names(4));
    decide(["tx-3"]);
    await clock.advance(5_100);
    expect(cast).toEqual(names(99));
  });

  test("wait for the room of half a batch, so that they share their frames", async () => {
    const { clock, cast, park, open, abort } = stage();
    const stuck = names(2 * LIMITS.intakeVotesMin.overloaded, "stuck");
    open(stuck);
    park(names(999));
    abort(stuck.slice(0, 128));
    await clock.advance(200);
    expect(cast).toEqual([]);
    abort(stuck.slice(0, 129));
    await clock.advance(100);
    expect(cast).toEqual(names(129));
  });

  test("are not overtaken by a new vote when room becomes free", async () => {
    const { clock, intake, cast, park, abort, hasRoom } = full();
    park(["parked"]);
    abort(names(FIRST, "stuck"));
    expect(hasRoom()).toBe(false);
    expect(await intake.cast(voteOn("new"))).toEqual({ kind: "OVERLOADED" });
    await clock.advance(100);
    await intake.cast(voteOn("new"));
    expect(cast).toEqual(["parked", "new"]);
  });

  test("never exceed their limit, and a full queue still takes a repeat", () => {
    const { intake, park } = full();
    const { max, guessedSecondsMax } = LIMITS.parkedVotes;
    park(names(max));
    expect(park(["surplus", `tx-${max - 1}`])).toEqual([null, guessedSecondsMax]);
    expect(intake.parkedVotes).toBe(max);
  });

  test("are retried when it is their turn, however many wait behind them", () => {
    const { intake, park } = full();
    const { overloaded } = LIMITS.intakeVotesMin;
    const txIds = names(9 * overloaded);
    park(txIds);
    const some = [txIds[0], txIds[3 * overloaded - 1], txIds.at(-1)];
    expect(park(some)).toEqual([1, 3, 9]);
    for (const txId of txIds.slice(1, overloaded + 1)) intake.onOpened(txId);
    expect(park(some)).toEqual([1, 2, 8]);
  });

  test("are cast at once when another trustee opens their id", () => {
    const { intake, cast, park, open } = full();
    park(names(9));
    intake.onOpened("tx-8");
    open(["tx-7", "other"]);
    expect(cast).toEqual(["tx-8", "tx-7"]);
  });

  test("get no least rate of their own while another trustee opens the oldest at that rate", async () => {
    const { clock, intake, cast, park } = full();
    park(names(9));
    for (const txId of names(4)) {
      await clock.advance(450);
      intake.onOpened(txId);
    }
    expect(cast).toEqual(names(4));
    await clock.advance(450);
    expect(cast).toEqual(names(4));
  });

  test("leave a request that can't wait its own two ids a second", async () => {
    const { clock, intake, park } = full();
    park(names(99));
    await clock.advance(1_000);
    expect([intake.hasRoom(2), intake.hasRoom(3)]).toEqual([true, false]);
  });

  test("wait while the chain's backlog is full, and expire unless they are repeated", async () => {
    const world = full();
    const { clock, intake, cast, park } = world;
    world.undelivered = LIMITS.undeliveredResultsMax;
    park(["forgotten", "repeated"]);
    await clock.advance(59_000);
    park(["repeated"]);
    await clock.advance(1_000);
    intake.onOpened("forgotten");
    expect(cast).toEqual([]);
    world.undelivered = 0;
    await clock.advance(2_000);
    expect([cast, intake.parkedVotes]).toEqual([["repeated"], 0]);
  });

  test("are drained again each time that the queue fills anew", async () => {
    const { clock, intake, cast, park } = full();
    for (const txId of ["first", "second", "second"]) {
      await clock.advance(2_000);
      // A vote that was recorded is not remembered as failed, so it has to wait again.
      expect(park([txId])).toEqual([1]);
      await clock.advance(400);
      expect(cast).toEqual([]);
      await clock.advance(100);
      expect([cast.splice(0), intake.parkedVotes]).toEqual([[txId], 0]);
    }
  });

  test("that have failed are not parked again, so that their client learns why", async () => {
    const world = full();
    world.outcome = "ARCHIVED";
    world.park(names(9));
    await world.clock.advance(500);
    expect(world.park(["tx-0"])).toEqual([null]);
    expect(await world.intake.cast(voteOn("tx-0"), false)).toEqual({ kind: "ARCHIVED" });
    // Only that one retry passes the queue.
    expect(await world.intake.cast(voteOn("tx-0"), false)).toEqual({ kind: "OVERLOADED" });
  });

  test("are not signed by a node that must not vote any more, or has stopped", async () => {
    let objection = null;
    const { clock, intake, cast, park } = stage({ maySign: { objectionTo: () => objection } });
    park(["rejoining"]);
    objection = { kind: "REJOINING" };
    await clock.advance(1_000);
    objection = null;
    park(["stopped"]);
    intake.stop();
    expect(park(["stopped"])).toEqual([null]);
    await clock.advance(1_000);
    expect(cast).toEqual([]);
  });
});

test("a vote counts as accepted until the last request for its id has ended", async () => {
  const ends = [];
  const cast = () => new Promise((resolve) => ends.push(() => resolve({ kind: "QUOTA" })));
  const { intake } = stage({ publisher: { cast } });
  for (let round = 0; round < 2; round++) {
    const requests = [intake.cast(voteOn("a"), true), intake.cast(voteOn("a"), true)];
    for (const request of requests) {
      expect(intake.isUnderWay("a")).toBe(true);
      ends.shift()();
      await request;
    }
    expect(intake.isUnderWay("a")).toBe(false);
  }
});

test("it knows whether a vote on a later attempt is parked or being cast", async () => {
  const { intake } = stage({ publisher: { cast: async () => ({ kind: "QUOTA" }) } });
  for (const [id, isLater] of [
    ["a:1", false],
    ["a:65", false],
    ["a:2", true],
  ] as const) {
    const request = intake.cast(voteOn(id), true);
    expect(intake.hasLaterIds).toBe(isLater);
    await request;
    expect(intake.hasLaterIds).toBe(false);
  }
  intake.park(voteOn("b:30").txId, voteOn("b:30").value, true);
  expect(intake.hasLaterIds).toBe(true);
});

test("a parked vote is replaced by no other value, parked or cast", async () => {
  const { intake, park, cast } = stage();
  park(["a"]);
  expect(intake.park("a", 8n, true)).toBeNull();
  expect(await intake.cast(voteOn("a", 8n), true)).toEqual({ kind: "ALREADY_VOTED", value: 7n });
  expect(cast).toEqual([]);
});

test.for([true, false])("a stopped node leaves its journal alone; room: %s", async (hasRoom) => {
  const world = stage({ journal: { get: () => expect.fail("the journal is closed") } });
  world.outcome = "STOPPED";
  world.intake.stop();
  expect(world.intake.refuses(["late"])).toBe(false);
  expect(await world.intake.cast(voteOn("late"), hasRoom)).toEqual({ kind: "STOPPED" });
});
