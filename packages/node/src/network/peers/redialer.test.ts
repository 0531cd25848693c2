import type { PeerId } from "@quorate/core";
import { memoryLogger, SimClock } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { peerIdFromSeed } from "../identity.ts";
import { Redialer } from "./redialer.ts";
import { seedOf } from "../testing/test-kit.ts";

class ManualClock extends SimClock {
  /** Runs the next timer; gives the time it waited, or null without one. */
  async next(): Promise<number | null> {
    const waitMs = this.untilNextMs;
    await this.advance(waitMs ?? 0);
    return waitMs;
  }
}

const peer = peerIdFromSeed(seedOf(1));

function setUp(dial: () => Promise<unknown> = () => Promise.reject(new Error("down"))) {
  const clock = new ManualClock();
  const dialled: PeerId[] = [];
  const state = { connected: false };
  const redialer = new Redialer({
    firstMs: 100,
    maxMs: 1_000,
    clock,
    // The longest pauses.
    random: () => 1,
    logger: memoryLogger(),
    dial: (one) => {
      dialled.push(one);
      return dial();
    },
    isConnected: () => state.connected,
  });
  redialer.setTargets(new Set([peer]));
  redialer.start();
  return { clock, dialled, state, redialer };
}

describe("re-dialling", () => {
  it("never gives up, with pauses that double up to their limit", async () => {
    const { clock, dialled } = setUp();
    const waits: (number | null)[] = [];
    for (let i = 0; i < 8; i++) waits.push(await clock.next());
    expect(waits).toEqual([0, 200, 400, 800, 1_000, 1_000, 1_000, 1_000]);
    expect(dialled).toHaveLength(8);
  });

  it("runs few dials at once, fresh peers first, and none that has connected meanwhile", async () => {
    const clock = new ManualClock();
    const peers = [1, 2, 3, 4, 5].map((seed) => peerIdFromSeed(seedOf(seed)));
    const [dialled, ends, connected] = [[], [], new Set()];
    const redialer = new Redialer({
      firstMs: 100,
      maxMs: 1_000,
      clock,
      random: () => 0,
      logger: memoryLogger(),
      dial: (one) => (dialled.push(peers.indexOf(one)), new Promise((_, fail) => ends.push(fail))),
      isConnected: (one) => connected.has(one),
      dialsMax: () => 2,
    });
    redialer.setTargets(new Set(peers));
    redialer.start();
    await clock.advance(1_000);
    expect(dialled).toEqual([0, 1]);
    connected.add(peers[2]);
    for (let i = 0; i < 3; i++) {
      ends.shift()(new Error("down"));
      await clock.advance(1_000);
    }
    expect(dialled).toEqual([0, 1, 3, 4, 0]);
  });

  it("begins with a short pause again after a connection that lasted", async () => {
    const { clock, redialer, state } = setUp();
    for (let i = 0; i < 5; i++) await clock.next();
    state.connected = true;
    redialer.onConnect(peer);
    expect(await clock.next()).toBeNull();
    await clock.advance(60_000);
    state.connected = false;
    redialer.onDisconnect(peer);
    expect(await clock.next()).toBe(100);
  });

  it("keeps backing off from a peer that accepts and hangs up at once", async () => {
    const { clock, redialer } = setUp(() => Promise.resolve());
    const waits: (number | null)[] = [];
    for (let i = 0; i < 6; i++) {
      waits.push(await clock.next());
      redialer.onConnect(peer);
      redialer.onDisconnect(peer);
    }
    expect(waits[0]).toBe(0);
    expect(waits.at(-1)).toBe(1_000);
  });

  it("dials at once when it is nudged", async () => {
    const { clock, redialer } = setUp();
    for (let i = 0; i < 5; i++) await clock.next();
    redialer.nudge(peer);
    expect([await clock.next(), await clock.next()]).toEqual([0, 200]);
  });

  it("ends when stopped, and for a peer that is no longer wanted", async () => {
    const one = setUp();
    one.redialer.stop();
    expect(await one.clock.next()).toBeNull();
    const two = setUp();
    two.redialer.setTargets(new Set());
    expect(await two.clock.next()).toBeNull();
  });
});
