// @module-tag sweeps

import { planRestart, writeHalt } from "@quorate/bft-mode/ordering";
import { LIMITS, makeEvidenceFile, restartLog, unwrap, utf8 } from "@quorate/core";
import { txIdOf } from "@quorate/testkit";
import { memoryStorage } from "@quorate/testkit/log";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { encodeRow } from "../../../packages/bft-mode/src/ordering/replicated/state-codec.ts";
import { SNAPSHOT_LIMITS } from "../../../packages/bft-mode/src/ordering/storage/snapshot-format.ts";
import { overriding } from "../../../packages/engine/src/shared/util/port-overrides.ts";
import { openCharterWorld, TERMS } from "./charter-world.ts";

// No trustee lies here. Outages, backlogs and the operator's own steps are enough.

function setLimits(limits: object, values: object) {
  const before = { ...limits };
  Object.assign(limits, values);
  onTestFinished(() => void Object.assign(limits, before));
}

async function begin(options = {}) {
  const world = await openCharterWorld(options);
  const { order, seats, clock, cast, cluster } = world;
  const peerOf = (index: number) => cluster.nodes[index].peerId;
  let ids = 0;
  return {
    ...world,
    peerOf,
    logged: (index: number, text: string) =>
      seats[index].logger.records.filter(({ message }) => message.includes(text)),
    /** Collects what a node sends from now on. */
    sentBy: (index: number) => {
      const sent = [];
      order.links.onSend = (from, message) => from === peerOf(index) && sent.push(message);
      return (kind: string) => sent.filter((message) => message.kind === kind);
    },
    /** Sends a note in a node's name. */
    tell: (from: number, to: number, note: object) =>
      order.links.linkOf(peerOf(from)).send(peerOf(to), utf8(JSON.stringify(note))),
    /** Votes until these nodes have pruned that block. */
    prunePast: async (height: number, among: number[]) => {
      while (among.some((index) => !(order.disks[index].blocks.oldest() > height))) {
        expect(ids).toBeLessThan(100);
        await cast(`id-${ids++}`, 7, [0, 1, 2]);
        await clock.advance(700);
      }
    },
  };
}

describe("repeated requests", () => {
  /** Nodes 0 and 1 hold more votes on overdue ids than one answer to a poll takes. No block can be made. */
  async function stalled() {
    const world = await begin();
    const { seats, clock, stop, finish, cluster } = world;
    const txIds = Array.from({ length: 101 }, (_, i) => txIdOf(`tx-${i}`));
    const castAll = (voters: number[]) =>
      Promise.all(voters.flatMap((index) => txIds.map((id) => seats[index].node.cast(id, 7n))));
    await finish(castAll([2, 3]));
    for (const index of [2, 3]) await stop(index);
    void castAll([0, 1]);
    await clock.advance(1_000);
    await clock.advance(cluster.set.rules.deadlineMs);
    await clock.advance(3_000);
    return world;
  }

  test("polls that make no progress become rare, and the log resumes with a third node", async () => {
    const { clock, sentBy, start, until, seats } = await stalled();
    const sent = sentBy(0);
    await clock.advance(20_000);
    expect(sent("poll").length).toBeGreaterThan(0);
    expect(sent("poll").length).toBeLessThan(15);
    await start(2);
    await until("the id is claimed", () => seats[0].store.tally.tx("tx-100").snapshot.claim === 7n);
  });

  test("a peer that polls every 100 ms, as 0.2.0 does, gets the same cut answer once a second", async () => {
    const { clock, sentBy, tell, heightAt, order } = await stalled();
    order.links.isLost = (_, { kind, isPlanted }) => kind === "poll" && !isPlanted;
    const sent = sentBy(0);
    const marks = { settle: heightAt(0), deadline: heightAt(0) };
    for (let i = 0; i < 30; i++) {
      tell(1, 0, { kind: "poll", marks, isPlanted: true });
      await clock.advance(100);
    }
    expect(sent("waiting").length).toBeOneOf([2, 3, 4]);
  });

  test("a batch that no trustee signs is asked for less and less often", async () => {
    const { seats, clock, sentBy, cluster } = await begin();
    const sent = sentBy(0);
    const items = [{ txId: txIdOf("unknown"), value: 7n }];
    const batch = { kind: "results", charter: cluster.set.fingerprint, items };
    const withdraw = seats[0].ordering.exchange.request(batch, () => {});
    await clock.advance(20_000);
    withdraw();
    // At 0, 1, 3, 7, 11, 15 and 19 s, to three peers.
    expect(sent("ask")).toHaveLength(7 * 3);
  });

  test("a charter goes less and less often to a peer that does not adopt it", async () => {
    const { clock, sentBy, tell, order } = await begin();
    order.links.isLost = (_, { kind, isPlanted }) => kind === "status" && !isPlanted;
    const sent = sentBy(0);
    const status = { epoch: 0, segment: 1, height: 0, hasJournal: true, isHalted: false, lock: [] };
    for (let i = 0; i < 20; i++) {
      tell(3, 0, { kind: "status", ...status, isPlanted: true });
      await clock.advance(2_000);
    }
    // At 0, 2, 4, 8, 16 and 32 s.
    expect(sent("charter")).toHaveLength(6);
  });

  test("a peer whose packets arrive stays online while its notes are held up", async () => {
    const { order, clock, seats, peerOf } = await begin();
    order.links.isLost = (_, { kind }) => kind === "hello";
    await clock.advance(15_000);
    expect(seats[0].store.isOnline(peerOf(1))).toBe(true);
  });
});

describe("the trustee that a restart with loss has left out", () => {
  const REST = [0, 1, 2, 3];

  /** The fifth node is away with the only copy of the newest blocks. @param stale keeps older ones */
  async function restartWithoutFifth(stale: number | null) {
    setLimits(SNAPSHOT_LIMITS, { intervalChars: 10_000, kept: 2 });
    const world = await begin({ founders: 5 });
    const { order, clock, cast, start, stop, heightAt, statusAt, cluster } = world;
    await cast("before", 7);
    if (stale !== null) await stop(stale);
    await world.prunePast(heightAt(0) + 15, [4]);
    for (const index of [4, ...REST]) if (index !== stale) await stop(index);
    for (const index of REST) {
      if (index !== stale) order.disks[index] = memoryStorage(clock, { isNew: false });
      await start(index);
    }
    for (const index of REST) writeHalt(order.disks[index].blocks, 1);
    await clock.advance(10_000);
    const { restart } = planRestart(statusAt(0), cluster.set);
    await world.enact(unwrap(restartLog(cluster.set, restart, TERMS)));
    await world.working(2, REST);
    await cast("after", 7, REST);
    return world;
  }

  test.each([
    ["empty disks", null],
    ["an older snapshot", 3],
  ])("harms no node that restarted from %s, and serves nothing", async (_, stale) => {
    const world = await restartWithoutFifth(stale);
    const { order, start, clock, seats, logged, epochAt, cast, checkAt, tell, peerOf } = world;
    // It serves its branch until it hears of the restart. A node of 0.2.0 never stops.
    order.links.isLost = (to, { kind }) => to === peerOf(4) && kind === "charter";
    await start(4);
    await clock.advance(15_000);
    expect(REST.map((i) => [seats[i].ordering.hasDiverged, epochAt(i)])).toEqual(
      REST.map(() => [false, 2]),
    );
    expect(logged(0, "a restart has dropped")).not.toEqual([]);
    expect(await cast("later", 7, REST)).toEqual(REST.map(() => "RECORDED"));

    order.links.isLost = () => false;
    await world.until("it knows", () => checkAt(4).detail.includes("has dropped blocks"));
    const sent = world.sentBy(4);
    const { root } = seats[4].store.state.snapshots.list().at(-1);
    tell(0, 4, { kind: "getChunk", name: root });
    tell(0, 4, { kind: "fetch", height: world.heightAt(4) });
    tell(0, 4, { kind: "poll", marks: { settle: 1, deadline: 1 } });
    await clock.advance(3_000);
    expect(sent("snapshots").flatMap(({ snapshots }) => snapshots)).toEqual([]);
    expect(new Set(sent("chunk").map(({ data }) => data))).toEqual(new Set([null]));
    expect([sent("finals"), sent("waiting")]).toEqual([[], []]);
  });
});

describe("undelivered results", () => {
  test("are read in pages at a start, and hold no listener each", async () => {
    const { cast, order, stop, start, seats, clock } = await begin();
    await cast("paid", 7);
    await stop(3);
    const { state } = order.disks[3];
    const claimed = state.withoutVotes(txIdOf("paid"));
    state.db.begin();
    for (let i = 0; i < 2_500; i++) {
      const tx = { ...claimed, snapshot: { ...claimed.snapshot, txId: txIdOf(`old-${i}`) } };
      state.putRow(tx, encodeRow(tx));
    }
    state.db.commit();
    const listeners = new Map();
    for (const [method, step] of [
      ["addEventListener", 1],
      ["removeEventListener", -1],
    ]) {
      const real = Reflect.get(EventTarget.prototype, method);
      const spy = vi.spyOn(EventTarget.prototype, method);
      onTestFinished(() => spy.mockRestore());
      spy.mockImplementation(function (...call) {
        const [now, most] = listeners.get(this) ?? [0, 0];
        listeners.set(this, [now + step, Math.max(most, now + step)]);
        return real.apply(this, call);
      });
    }
    await start(3);
    await clock.advance(500);
    expect(seats[3].ordering.status().undelivered).toBe(2_501);
    expect(Math.max(...listeners.values().map(([, most]) => most))).toBeLessThan(200);
  });
});

describe("a change of charter", () => {
  test("loses no dissent of the node that sees it first", async () => {
    const shown = {};
    const ahead = (real) =>
      overriding(real, {
        charterInForce: async (...call) => ({ ...(await real.charterInForce(...call)), ...shown }),
      });
    const { cluster, successor, approve, chain, clock, seats, until, cast, agreed, finish } =
      await begin({ chainOf: (real, index) => (index === 3 ? ahead(real) : real) });
    const next = successor(cluster.set, [0, 1, 2, 3]);
    chain.mine(2);
    Object.assign(shown, { epoch: 2, fingerprint: next.fingerprint });
    await approve(next, [0, 1, 2]);
    await until("one node sees the charter", () => seats[3].node.set.epoch === 2);
    const dissent = seats[3].node.cast(txIdOf("a"), 8n);
    await cast("a", 7, [0, 1, 2]);
    await clock.advance(2_000);
    chain.putInForce(next);
    chain.mine(2);
    await finish(dissent);
    expect((await agreed("a")).decision).toEqual({ kind: "ABORT", reason: "MINORITY_VOTE" });
  });

  test("lets three newcomers of four join a pruned log after the day of grace", async () => {
    setLimits(SNAPSHOT_LIMITS, { intervalChars: 6_000, kept: 2 });
    const { cluster, successor, enact, prunePast, start, clock, chain, working, heightAt } =
      await begin();
    await prunePast(1, [0, 1, 2, 3]);
    await enact(successor(cluster.set, [0, 4, 5, 6]));
    clock.jump(LIMITS.charterGraceSeconds * 1_000 + 60_000);
    chain.mine(3);
    await clock.advance(5_000);
    // The missing one may have blocks under the new charter, so former trustees' word is not enough.
    await start(4);
    await clock.advance(10_000);
    expect(heightAt(4)).toBe(0);
    for (const index of [5, 6]) await start(index);
    await working(2, [0, 4, 5, 6]);
  });
});

test("a node that has started from a snapshot exports the same evidence as its peers", async () => {
  setLimits(SNAPSHOT_LIMITS, { intervalChars: 6_000, kept: 2 });
  const { cluster, cast, stop, start, clock, order, seats, working, prunePast } = await begin();
  await cast("a", 8, [3]);
  await cast("a", 7, [0, 1, 2]);
  await prunePast(8, [0, 2, 3]);
  await stop(1);
  order.disks[1] = memoryStorage(clock, { isNew: false });
  await start(1);
  await working(1, [1]);
  const evidenceAt = async (index: number) => {
    const { store, config } = seats[index].node;
    const { peerId: exporter, signer } = cluster.nodes[index];
    const [violation] = await store.readViolations("a");
    const known = { sets: config.sets, tally: await store.read("a"), exportedAtMs: 0 };
    const input = { violation, clusterId: config.set.clusterId, exporter, ...known };
    const file = makeEvidenceFile(input, (bytes) => signer.sign(bytes), cluster.verify);
    return JSON.stringify(JSON.parse(unwrap(file)).evidence);
  };
  expect(await evidenceAt(1)).toBe(await evidenceAt(0));
});

describe("a node that may be a copy", () => {
  test("signs no block in its first seconds, in which the original would answer", async () => {
    const { cast, stop, start, sentBy, clock, seats, until } = await begin();
    await cast("before", 7);
    await stop(3);
    const sent = sentBy(3);
    await start(3);
    void seats[0].node.cast(txIdOf("a"), 7n);
    await clock.advance(2_000);
    expect([sent("statement"), sent("proposal")]).toEqual([[], []]);
    await stop(2);
    void seats[0].node.cast(txIdOf("b"), 7n);
    await until("it signs", () => seats[0].store.tally.tx("b").snapshot.status !== null);
  });

  test("signs no result while it rejoins from an older journal, and reports stale journals", async () => {
    const world = await begin();
    const { cast, stop, start, order, clock, seats, sentBy, cluster, working, peerOf } = world;
    await cast("paid", 7);
    const older = order.disks[3].blocks.loadJournal();
    await cast("since", 7);
    await stop(3);
    order.disks[3].blocks.note("journal", "", older);
    // No block comes, so it can't end its rejoin.
    order.links.isLost = (to, { kind }) => to === peerOf(3) && /proposal|finals/.test(kind);
    await start(3);
    const sent = sentBy(3);
    const items = [{ txId: txIdOf("paid"), value: 7n }];
    const batch = { kind: "results", charter: cluster.set.fingerprint, items };
    const ask = () => seats[0].ordering.exchange.request(batch, () => {});
    ask();
    await clock.advance(3_000);
    expect([sent("answer").length, world.staleProofs.splice(0).length]).toEqual([0, 1]);
    order.links.isLost = () => false;
    await working(1, [3]);
    ask();
    await clock.advance(1_000);
    expect(sent("answer")).not.toEqual([]);
  });
});

test("leaders whose own blocks are invalid say so, and still order votes", async () => {
  const { cast, seats, logged } = await begin();
  for (const { recorder } of seats)
    recorder.nextConfirmations = () => ({ confirmed: ["unclaimed"] });
  expect(await cast("a", 7)).toEqual(seats.map(() => "RECORDED"));
  expect(seats.flatMap((_, index) => logged(index, "own block is invalid"))).not.toEqual([]);
});
