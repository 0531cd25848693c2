import { makeCharter, unwrap } from "@quorate/core";
import { testCluster } from "@quorate/testkit";
import { describe, expect, test } from "vitest";
import { ExchangeWorld, preVote } from "../../testing/exchange-world.ts";

const DAY_MS = 86_400_000;
const namesOf = (prefix, count) => Array.from({ length: count }, (_, i) => `${prefix}-${i}`);
const many = (prefix, count, value = 1) => namesOf(prefix, count).map((n) => preVote(n, value));
const pendingAt = (seat) => seat.exchange.pending(null, 10_000);

/** Trustees that are online to each other. A message takes 10 ms. */
async function stage(bounds = {}, trustees = 4) {
  const world = new ExchangeWorld(trustees, bounds);
  await world.clock.advance(1_000);
  const sent = [];
  world.onSend = (from, message, bytes) => sent.push({ from, ...message, bytes });
  const [a, b, c, d] = world.seats;
  const preVotesFrom = (seat) => sent.flatMap((m) => (m.from === seat && m.preVotes) || []);
  return { world, a, b, c, d, sent, preVotesFrom, pass: (ms) => world.clock.advance(ms) };
}

/** A message in the seat's present series. */
function changesOf(seat, more) {
  const series = seat.gossip.preVoteLink.startId;
  const numbers = { head: 0, forgotten: 0, after: 0, through: 0, answers: 0 };
  return { kind: "changes", series, isLoaded: true, ...numbers, preVotes: [], ...more };
}

describe("pushes", () => {
  test("an idle node's changes arrive after one network delay each, with all their fields", async () => {
    const { a, b, c, pass } = await stage();
    const more = { attempt: 64, correctedOn: 64, earlyVote: 3n, heldBy: [c.nodeId] };
    const flags = [{}, { isReady: true }, { isConfirmed: true }, { hasGivenUp: true }];
    for (const one of [
      ...flags.map((f) => preVote("q", 7, { ...more, ...f })),
      preVote("q", null),
    ]) {
      a.give([one]);
      await pass(10);
      expect(b.cached(a, "q")).toEqual(one);
      expect(b.heard.at(-1)).toEqual({ nodeId: a.nodeId, preVote: one });
    }
  });

  test("under steady load they are batched, and the author stays online", async () => {
    const { a, b, sent, pass } = await stage();
    const calls = b.presenceCalls;
    for (const name of namesOf("q", 2_000)) {
      a.give([preVote(name, 1)]);
      await pass(5);
    }
    await pass(100);
    expect(pendingAt(b).total).toBe(2_000);
    expect(sent.filter(({ from }) => from === a).length / 3).toBeLessThan(450);
    expect(b.presenceCalls).toBe(calls);
  });

  test("idle traffic is the same with many waiting questions as with none", async () => {
    const { a, sent, pass } = await stage();
    const bytesOfAMinute = async () => {
      sent.length = 0;
      await pass(60_000);
      return sent.reduce((sum, { bytes }) => sum + bytes, 0);
    };
    const before = await bytesOfAMinute();
    a.give(many("q", 3_000));
    await pass(10_000);
    expect(await bytesOfAMinute()).toBe(before);
    expect(before).toBe(4 * 3 * 30 * 41);
  });

  test("the store is read only for the first pre-vote on a name that is not open", async () => {
    const { a, b, c, pass } = await stage();
    b.give([preVote("open", 1)]);
    for (const seat of [a, c]) seat.give([preVote("open", 1), preVote("other", 1)]);
    a.give([preVote("other", 1, { isReady: true })]);
    await pass(100);
    expect(b.storeReads).toBe(2);
  });
});

describe("catching up", () => {
  test("a node that was away fetches only what it missed, in pages", async () => {
    const { world, a, b, sent, preVotesFrom, pass } = await stage({ pageMax: 10 }, 2);
    a.give(many("early", 100));
    await pass(1_000);
    world.isolate(b);
    a.give(many("missed", 35));
    a.give(many("missed", 35, 2));
    await pass(10_000);
    sent.length = 0;
    world.isolate(b, false);
    await pass(1_000);
    expect(preVotesFrom(a)).toEqual(many("missed", 35, 2));
    expect(sent.filter(({ kind }) => kind === "fetch")).toHaveLength(4);
    expect(pendingAt(b)).toMatchObject({ total: 135, isComplete: true });
  });

  test("a lost push is fetched after the next message", async () => {
    const { world, a, b, pass } = await stage();
    world.fault = () => ({ drop: true });
    a.give([preVote("lost", 1)]);
    world.fault = () => ({ delayMs: 10 });
    a.give([preVote("next", 1)]);
    await pass(30);
    expect(b.cached(a, "lost")).toBeDefined();
  });

  test("a message that was overtaken changes nothing, in this series or from the last", async () => {
    const { world, a, b, pass } = await stage();
    const giveSlowly = (value) => {
      world.fault = () => ({ delayMs: 500 });
      a.give([preVote("q", value)]);
      world.fault = () => ({ delayMs: 10 });
    };
    giveSlowly(1);
    world.isolate(b);
    world.isolate(b, false);
    a.give([preVote("q", 2)]);
    await pass(510);
    expect(b.cached(a, "q").value).toBe(2n);
    giveSlowly(3);
    a.restart();
    a.give([preVote("q", 4)]);
    await pass(501);
    expect(b.cached(a, "q")?.value).toBe(4n);
  });

  test("a new series replaces its author's pre-votes, and nobody else's", async () => {
    const { a, b, c, pass } = await stage();
    for (const seat of [a, c]) seat.give([preVote("kept", 1), preVote("lost", 1)]);
    await pass(100);
    a.questions.delete("lost");
    a.restart();
    await pass(100);
    expect(pendingAt(b).questions).toEqual([
      { name: "kept", trustees: [a.nodeId, c.nodeId] },
      { name: "lost", trustees: [c.nodeId] },
    ]);
  });

  test("a withdrawal that is no longer offered leaves no outdated value behind", async () => {
    const { world, a, b, pass } = await stage({ endedMax: 2 });
    a.give(many("q", 10));
    await pass(100);
    world.isolate(b);
    a.give(namesOf("q", 9).map((name) => preVote(name, null)));
    await pass(70_000);
    world.isolate(b, false);
    await pass(100);
    expect(pendingAt(b).questions).toEqual([{ name: "q-9", trustees: [a.nodeId] }]);
    expect(b.sees(a)).toBe(true);
  });

  test("pre-votes that the store could not take come again, and their author is not blamed", async () => {
    const { a, b, pass } = await stage();
    b.give([preVote("open", 1)]);
    b.isStoreBroken = true;
    a.give([preVote("open", 1), preVote("other", 1)]);
    await pass(180_000);
    expect(b.sees(a)).toBe(false);
    expect(b.problems.check([]).detail).toMatch(/exchanging pre-votes.*the disk has failed/);
    expect(b.exchange.faults().size).toBe(0);
    b.isStoreBroken = false;
    await pass(10_000);
    expect(b.heard.map((one) => one.preVote.name)).toEqual(["open", "other"]);
    expect([b.sees(a), b.problems.check([]).ok]).toEqual([true, true]);
  });
});

describe("presence", () => {
  test("a trustee is online only once it has loaded, and this node has all its pre-votes", async () => {
    const { a, b, pass } = await stage({ pageMax: 10 });
    a.give(many("q", 50));
    a.restart({ loads: false });
    await pass(5_000);
    expect([b.exchange.isConnected(a.nodeId), b.sees(a)]).toEqual([true, false]);
    a.exchange.onLoaded();
    await pass(10);
    expect(b.sees(a)).toBe(true);
    b.restart();
    for (let ms = 0; ms < 200; ms++) {
      await pass(1);
      const { total, isComplete } = pendingAt(b);
      expect(b.sees(a)).toBe(total === 50);
      if (total > 0) expect(isComplete).toBe(total === 50);
    }
    expect(b.sees(a)).toBe(true);
  });

  test("a disconnect makes it offline at once, until it is heard again", async () => {
    const { world, a, b, pass } = await stage({}, 2);
    const calls = b.presenceCalls;
    world.isolate(a);
    expect([b.sees(a), b.exchange.isConnected(a.nodeId)]).toEqual([false, false]);
    await pass(0);
    expect(b.presenceCalls).toBe(calls + 1);
    world.isolate(a, false);
    await pass(9);
    expect(b.sees(a)).toBe(false);
    await pass(1);
    expect([b.sees(a), b.presenceCalls]).toEqual([true, calls + 3]);
  });

  test("a silent trustee goes offline within 8 s, and is not reported", async () => {
    const { world, a, b, pass } = await stage();
    world.fault = () => ({ drop: true });
    await pass(5_000);
    expect(b.sees(a)).toBe(true);
    await pass(3_000);
    expect(b.sees(a)).toBe(false);
    await pass(600_000);
    expect(b.exchange.faults().size).toBe(0);
  });

  test("a trustee that is removed, has a new key or is proven faulty stands for nothing", async () => {
    const { world, a, b, c, d, pass } = await stage({}, 5);
    const e = world.seats[4];
    for (const seat of [a, c, d, e]) seat.give([preVote("q", 1)]);
    await pass(100);
    const [{ trustee }] = testCluster({ trustees: 1, threshold: 1, seed: 2 }).nodes;
    const trustees = [trustee, ...world.set.trustees.slice(1, 4)];
    world.set = unwrap(makeCharter({ ...world.set, trustees }));
    b.view.setBan(c.peerId, { grade: "PROOF" });
    b.view.setBan(d.peerId, { grade: "OPINION" });
    expect([a, c, d, e].map((seat) => b.sees(seat))).toEqual([false, false, true, false]);
    for (const seat of [a, c, d, e]) seat.give([preVote("later", 1)]);
    await pass(2_000);
    expect(pendingAt(b).questions).toEqual([
      { name: "later", trustees: [d.nodeId] },
      { name: "q", trustees: [d.nodeId] },
    ]);
  });
});

describe("results", () => {
  test("a name with a record is neither kept nor offered, and its late value is passed on", async () => {
    const { world, a, b, c, sent, preVotesFrom, pass } = await stage();
    a.give([preVote("q", 1)]);
    await pass(100);
    for (const seat of world.seats) seat.record(["q"], 1);
    c.give([preVote("q", 1)]);
    await pass(100);
    expect(b.heard.at(-1)).toEqual({ nodeId: c.nodeId, preVote: preVote("q", 1) });
    expect([b.exchange.on("q").size, pendingAt(b).total]).toEqual([0, 0]);
    sent.length = 0;
    b.restart();
    await pass(100);
    expect([preVotesFrom(a), preVotesFrom(c)]).toEqual([[], [preVote("q", 1)]]);
  });

  test("equal late values are bounded, and push out no differing one, which is offered for a day", async () => {
    const { world, a, b, pass } = await stage({ endedMax: 5 }, 2);
    for (const seat of world.seats) seat.record(["wrong", ...namesOf("late", 200)], 1);
    a.give([preVote("wrong", 2)]);
    const calls = b.presenceCalls;
    for (const one of many("late", 200)) {
      a.give([one]);
      await pass(100);
    }
    expect([b.heard.length, b.presenceCalls]).toEqual([201, calls]);
    const offered = async () => {
      b.heard.length = 0;
      b.restart();
      await pass(100);
      return b.heard.map((one) => one.preVote.name);
    };
    await pass(2_000);
    expect(await offered()).toHaveLength(1 + 25);
    world.isolate(b);
    await pass(DAY_MS - 60_000);
    world.isolate(b, false);
    expect(await offered()).toEqual(["wrong", ...namesOf("late", 200).slice(-5)]);
    await pass(70_000);
    expect(await offered()).toEqual([]);
  });

  test("a request by name waits for the trustee, and is sent once for each of its starts", async () => {
    const { world, a, b, sent, pass } = await stage();
    const expired = preVote("q", 2, { hasGivenUp: true });
    a.questions.set("q", expired);
    b.give([preVote("q", 1)]);
    const askOften = async () => {
      for (let round = 0; round < 5; round++) {
        for (const name of ["q", "unknown"]) b.exchange.request(a.nodeId, name);
        await pass(100);
      }
    };
    const asked = () => sent.flatMap(({ names }) => names ?? []);
    world.isolate(a);
    await askOften();
    world.isolate(a, false);
    await pass(100);
    expect(b.cached(a, "q")).toEqual(expired);
    await askOften();
    expect(asked()).toEqual(["q", "unknown"]);
    a.restart();
    await askOften();
    expect(asked()).toEqual(["q", "unknown", "q", "unknown"]);
  });

  test("a value that is not published yet, and so may not be durable, is not given out", async () => {
    const { a, b, pass } = await stage();
    a.questions.set("q", preVote("q", 1));
    b.exchange.request(a.nodeId, "q");
    await pass(100);
    expect(b.cached(a, "q")).toBeUndefined();
  });
});

describe("the cache", () => {
  const SMALL = { namesMax: 90, otherNamesMin: 30 };

  test("pending has the names that were never asked here, on which another trustee waits", async () => {
    const { a, b, c, pass } = await stage();
    b.give([preVote("open", 1), preVote("ended-early", null), preVote("ended-late", 1)]);
    a.give(["open", "ended-early", "ended-late", "b", "a", "B", "asked"].map((n) => preVote(n, 1)));
    c.give([preVote("a", 2), preVote("b", null), preVote("c", 1, { hasGivenUp: true })]);
    await pass(100);
    b.give([preVote("asked", 1), preVote("ended-late", null)]);
    expect(b.exchange.pending("B", 1)).toEqual({
      questions: [{ name: "a", trustees: [a.nodeId, c.nodeId] }],
      total: 3,
      isComplete: true,
    });
    expect(b.exchange.pending("a", 9).questions).toEqual([{ name: "b", trustees: [a.nodeId] }]);
  });

  test("a flood displaces nothing within another trustee's share, whichever came first", async () => {
    const { a, b, c, d, pass } = await stage(SMALL);
    // The flooder has the honest names too, so that evicting its own could take them along.
    d.give(many("a", 30));
    await pass(100);
    a.give(many("a", 30));
    await pass(100);
    d.give(many("flood", 1_000));
    await pass(1_000);
    c.give(many("c", 29));
    d.give(many("more", 1_000));
    await pass(1_000);
    const { questions, total, isComplete } = pendingAt(b);
    const countOf = ({ nodeId }) => questions.filter((q) => q.trustees.includes(nodeId)).length;
    expect([countOf(a), countOf(c), total, isComplete]).toEqual([30, 29, 90, false]);
    expect([...b.exchange.faults()]).toEqual([[d.nodeId, expect.stringMatching("more values")]]);
  });

  test("a question that the backend asks gets the pre-votes that had no room", async () => {
    const { a, b, c, pass } = await stage(SMALL);
    for (const seat of [a, c]) seat.give(many("q", 1_000));
    await pass(1_000);
    b.give(many("q", 1_000));
    await pass(1_000);
    expect(namesOf("q", 1_000).filter((name) => b.exchange.on(name).size !== 2)).toEqual([]);
  });

  test("so does a question that a starting node loads late", async () => {
    const { a, b, pass } = await stage(SMALL);
    a.give(many("q", 200));
    b.restart({ loads: false });
    await pass(1_000);
    b.questions.set("q-199", preVote("q-199", 1));
    b.exchange.publish([preVote("q-199", 1)]);
    await pass(100);
    expect(b.cached(a, "q-199")).toBeDefined();
  });

  test("it makes room for open questions, and is complete again once there is room", async () => {
    const { world, a, b, pass } = await stage(SMALL);
    a.give(many("q", 80));
    await pass(100);
    b.give(many("own", 100));
    await pass(2_000);
    expect(pendingAt(b)).toMatchObject({ total: 30, isComplete: false });
    const calls = b.presenceCalls;
    for (const seat of world.seats) seat.record(namesOf("own", 100), 1);
    await pass(3_000);
    expect(pendingAt(b)).toMatchObject({ total: 80, isComplete: true });
    expect([b.exchange.faults().size, b.presenceCalls]).toEqual([0, calls]);
  });

  test("the pre-votes on questions that have ended here count against the bound", async () => {
    const { a, b, pass } = await stage(SMALL);
    for (const seat of [b, a]) seat.give(many("q", 500));
    await pass(1_000);
    b.give(namesOf("q", 500).map((name) => preVote(name, null)));
    expect(namesOf("q", 500).filter((name) => b.cached(a, name))).toHaveLength(90);
  });
});

describe("a faulty trustee", () => {
  const FAULTS = {
    "has sent a malformed message (its version is unknown)": (d, b) => d.forge(b, Uint8Array.of(9)),
    "keeps changing its value for flipped": (d, _, round) => d.give([preVote("flipped", round)]),
    "keeps changing its value for late": (d, _, round) => d.give([preVote("late", round)]),
    "keeps starting its pre-votes anew": (d, b, round) =>
      d.forge(b, changesOf(d, { series: 1_000 + round })),
    "floods this node with messages": (d, b, round) => {
      if (round < 99) return;
      const { series } = changesOf(b);
      const names = namesOf("n".repeat(120), 1_000);
      for (let id = 1; id <= 180; id++) d.forge(b, { kind: "lookUp", series, id, names });
    },
  };

  test.each(Object.entries(FAULTS))(
    "that %s is reported for ten minutes, and stops no other",
    async (fault, commit) => {
      const { world, a, b, d, pass } = await stage();
      world.onSend = null;
      for (const seat of world.seats) seat.record(["late"], 1);
      const calls = b.presenceCalls;
      for (let round = 0; round < 100; round++) {
        commit(d, b, round);
        await pass(100);
      }
      a.give([preVote("q", 1)]);
      await pass(10);
      expect([b.sees(a), b.cached(a, "q")]).toEqual([true, preVote("q", 1)]);
      expect(b.presenceCalls - calls).toBeLessThan(50);
      await pass(590_000);
      expect([...b.exchange.faults()]).toEqual([[d.nodeId, fault]]);
      await pass(70_000);
      expect([b.exchange.faults().size, b.sees(d)]).toEqual([0, true]);
    },
  );

  test("that announces changes and never sends them is offline, and reported", async () => {
    const { b, d, sent, pass } = await stage();
    const heartbeat = changesOf(d, { head: 5, after: 5, through: 5 });
    for (let second = 1; second <= 130; second++) {
      d.forge(b, heartbeat);
      await pass(1_000);
      if (second >= 4) expect(b.sees(d)).toBe(false);
    }
    expect(b.exchange.faults().get(d.nodeId)).toMatch("has not sent all its pre-votes");
    expect(sent.filter(({ kind }) => kind === "fetch").length).toBeLessThan(30);
  });

  test("is not suspected for a large correction, or a catch-up of many questions", async () => {
    const { a, b, pass } = await stage({}, 2);
    const prefix = "n".repeat(115);
    for (const value of [1, 2]) a.give(many(prefix, 10_000, value));
    await pass(1_000);
    a.give(many(prefix, 10_000, 3));
    await pass(1_000);
    a.restart();
    await pass(1_000);
    expect([a, b].map(({ exchange }) => exchange.faults().size)).toEqual([0, 0]);
    expect(b.cached(a, `${prefix}-9999`).value).toBe(3n);
  });
});
