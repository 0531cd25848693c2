import { renewCharter, unwrap } from "@quorate/core";
import { signedCharter, txIdOf, vote } from "@quorate/testkit";
import { describe, expect, test } from "vitest";
import { doubleOffence } from "../../../packages/engine/src/testing/fixtures.ts";
import { CLUSTER, etcdOrder, openWorld, RULES, trusteesOrder } from "./world.ts";

const HONEST = [0, 1, 2];
const LAST = CLUSTER.nodes[3];
const failing = ({ ordering }) => ordering.checks().filter(({ ok, advisory }) => !ok && !advisory);

describe.each([
  ["etcd", etcdOrder],
  ["the trustees' log", trusteesOrder],
])("Ordering by %s", (_, makeOrder) => {
  test("a vote is pending until the tally has it, and counts once however often it comes", async () => {
    const { seats, finish, agreed, clock } = await openWorld(makeOrder);
    const { recorder, store } = seats[0];
    const one = vote(CLUSTER, 1, "a", 7);
    const recording = recorder.record(one);
    const readAtOnce = recording.then(() => store.read(txIdOf("a")));
    expect(recorder.offer(one)).toBe(true);
    expect([recorder.pendingVotes, recorder.isPending("a")]).toEqual([1, true]);
    expect(await finish(recording)).toEqual({ kind: "RECORDED" });
    expect((await readAtOnce).snapshot.votes.size).toBe(1);
    expect([recorder.pendingVotes, recorder.isPending("a")]).toEqual([0, false]);
    expect(await finish(seats[2].recorder.record(one))).toEqual({ kind: "RECORDED" });
    await clock.advance(500);
    expect((await agreed("a")).votes.size).toBe(1);
  });

  test("t equal votes reach the threshold, and every node is told each once, in one order", async () => {
    const { seats, cast, agreed } = await openWorld(makeOrder);
    await cast("a", 7, [1, 2]);
    expect((await agreed("a")).status).toBe("COLLECTING");
    await cast("a", 7, [0]);
    expect(await agreed("a")).toMatchObject({ status: "THRESHOLD_REACHED", record: { value: 7n } });
    const told = seats.map(({ changes }) =>
      changes.filter(({ kind }) => kind === "vote").map(({ peerId }) => peerId),
    );
    expect(told[0]).toHaveLength(3);
    for (const voters of told) expect(voters).toEqual(told[0]);
  });

  test("dissent within the settle window aborts the id and bans the dissenter", async () => {
    const { seats, cast, agreed } = await openWorld(makeOrder);
    await cast("a", 7, HONEST);
    await cast("a", 8, [3]);
    expect((await agreed("a")).decision).toEqual({ kind: "ABORT", reason: "MINORITY_VOTE" });
    for (const { node } of seats) expect([...node.view.bans]).toEqual([[LAST.peerId, "OPINION"]]);
  });

  test("one node counts a threshold, also if the id is aborted before its claim", async () => {
    const { seats, cast } = await openWorld(makeOrder);
    await cast("a", 7, HONEST);
    await cast("a", 8, [3]);
    const sum = (...series) => seats.reduce((n, { metrics }) => n + metrics.value(...series), 0);
    expect(sum("threshold_reached_total")).toBe(1);
    expect(sum("transactions_aborted_byzantine_total", { reason: "MINORITY_VOTE" })).toBe(1);
  });

  test("a double vote that one node has heard bans everywhere, and later votes are refused", async () => {
    const { seats, finish, clock } = await openWorld(makeOrder);
    for (const value of [7, 8]) seats[0].recorder.offer(vote(CLUSTER, 3, "a", value));
    await clock.advance(3_000);
    for (const i of HONEST) expect([...seats[i].node.view.bans]).toEqual([[LAST.peerId, "PROOF"]]);
    expect(await finish(seats[1].recorder.record(vote(CLUSTER, 3, "b", 7)))).toEqual({
      kind: "BANNED",
    });
  });

  test("reported evidence is recorded once", async () => {
    const { seats, finish, clock } = await openWorld(makeOrder);
    const offence = doubleOffence(CLUSTER, 3, "a");
    expect(await finish(seats[0].store.recordViolation(offence))).toBe(true);
    await clock.advance(100);
    expect(await finish(seats[1].store.recordViolation(offence))).toBe(false);
    expect(await seats[2].store.readViolations("a")).toMatchObject([{ peerId: LAST.peerId }]);
  });

  test("an id without t votes ends after its deadline, and a lone one stays", async () => {
    const { cast, agreed, clock } = await openWorld(makeOrder);
    await cast("lone", 7, [0]);
    await cast("a", 7, [0, 1]);
    await clock.advance(RULES.deadlineMs - 1_000);
    expect((await agreed("a")).status).toBe("COLLECTING");
    await clock.advance(3_000);
    expect((await agreed("a")).status).toBe("ABORTED_BYZANTINE");
    expect((await agreed("lone")).status).toBe("COLLECTING");
  });

  test("new ids open under the charter that the contract has put in force", async () => {
    const { seats, cast, agreed, clock, chain } = await openWorld(makeOrder);
    const next = unwrap(renewCharter(CLUSTER.set, { validUntilSeconds: 2_000_000_000 }));
    await seats[0].store.propose(next);
    for (const [index, { certifier }] of CLUSTER.nodes.entries()) {
      const [signature] = signedCharter(CLUSTER, next, chain.domain, [index]).signatures;
      await seats[0].store.approve(next.fingerprint, certifier.address, signature);
    }
    chain.putInForce(next);
    chain.mine(2);
    await clock.advance(20_000);
    expect(await cast("a", 7, [1])).toEqual(["RECORDED"]);
    expect((await agreed("a")).record.epoch).toBe(2);
  });

  test("work goes on without one node, which has all of it after its restart", async () => {
    const { seats, cast, agreed, clock, start, stop } = await openWorld(makeOrder);
    await cast("before", 7);
    await stop(3);
    expect(await cast("a", 7, HONEST)).toEqual(["RECORDED", "RECORDED", "RECORDED"]);
    await start(3);
    await clock.advance(10_000);
    expect((await agreed("before")).votes.size).toBe(4);
    expect((await agreed("a")).votes.size).toBe(3);
    expect(seats[3].ordering.mayVote).toBe(true);
    expect(seats[0].node.view.presence.size).toBe(4);
  });

  test("drain waits for the pending votes", async () => {
    const { seats, finish } = await openWorld(makeOrder);
    const { recorder } = seats[0];
    recorder.offer(vote(CLUSTER, 1, "a", 7));
    expect(await finish(recorder.drain().then(() => recorder.pendingVotes))).toBe(0);
  });

  test("a node that is cut off says so, and keeps its votes until it stops", async () => {
    const { seats, order, clock } = await openWorld(makeOrder);
    const { recorder } = seats[0];
    expect(failing(seats[0])).toEqual([]);
    order.cutOff(0);
    const recording = recorder.record(vote(CLUSTER, 1, "a", 7));
    await clock.advance(8_000);
    expect(seats.map((seat) => failing(seat).length)).toEqual([1, 0, 0, 0]);
    expect(recorder.pendingVotes).toBe(1);
    recorder.stop();
    expect(await recording).toEqual({ kind: "STOPPED" });
    expect(recorder.offer(vote(CLUSTER, 1, "b", 7))).toBe(false);
  });
});
