import { recordKeyOf } from "@quorate/core";
import { ChainError } from "@quorate/core/ports";
import { MemoryChain, memorySpentIndex, SimClock } from "@quorate/testkit";
import { expect, onTestFinished, test, vi } from "vitest";
import { overriding } from "../../../../engine/src/shared/util/port-overrides.ts";
import { CLUSTER, DAY_MS, quietly } from "../../../../engine/src/testing/fixtures.ts";
import { followerOf } from "../../../../engine/src/testing/follower.ts";
import { SpentKeys } from "./spent-keys.ts";

/** A chain on which "old" is recorded in block 1. Its endpoints serve 100 blocks of logs at once. */
function setUp() {
  const clock = new SimClock();
  const state = { mark: 1n, fault: null, logsFrom: 0n, omits: false, asked: 0, skewMs: 0 };
  const chain = new MemoryChain({ cluster: CLUSTER, fault: () => state.fault }, { clock });
  chain.plant("old", 7n);
  chain.mine(500);
  const index = memorySpentIndex();
  const endpoints = overriding(chain, {
    recordedIn: async (from, to, options) => {
      expect(options.agreed).toBe(true);
      if (to - from >= 100n) throw new ChainError("RPC_ERROR", "too wide", { retryable: true });
      const read = await chain.recordedIn(
        from < state.logsFrom ? state.logsFrom : from,
        to,
        options,
      );
      // Some providers cut a long answer without saying so.
      return { ...read, keys: read.keys.slice(0, state.omits ? 0 : 1_000) };
    },
    recordsOf: (...call) => {
      state.asked++;
      return chain.recordsOf(...call);
    },
  });
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  async function start(forMs = 10_000) {
    const parts = {
      chain: endpoints,
      clock: overriding(clock, { nowMs: () => clock.nowMs() + state.skewMs }),
      ...quietly(clock),
    };
    const follower = followerOf(() => keys, { kind: "confirmations", blocks: 2 }, parts);
    const keys = new SpentKeys(
      { clusterId: CLUSTER.set.clusterId },
      { ...parts, follower, index, mark: { readRetiredThrough: async () => state.mark } },
    );
    for (const part of [keys, follower]) void part.run(stop);
    await clock.advance(forMs);
    return keys;
  }
  return { clock, state, chain, index, start };
}

async function answer(keys, txId, mustAsk = false) {
  const { spent, unknown } = await keys.lookUp([txId], { mustAsk });
  return spent.get(txId) ?? (unknown.has(txId) ? "unknown" : "free");
}

test("an idle index polls every 20 s, and always answers alone", async () => {
  const { clock, state, chain, start } = setUp();
  const keys = await start();
  const polls = vi.spyOn(chain, "finalizedHead");
  for (let seconds = 0; seconds < 60; seconds++) {
    await clock.advance(1_000);
    expect(await answer(keys, "new")).toBe("free");
  }
  expect([polls.mock.calls.length, state.asked]).toEqual([3, 0]);
});

test("the index reads back to the deployment, follows final blocks only, and then answers alone", async () => {
  const { clock, state, chain, start } = setUp();
  const keys = await start();
  chain.plant("new", 8n);
  await clock.advance(20_000);
  expect([await answer(keys, "old"), await answer(keys, "new")]).toEqual([7n, "free"]);
  chain.mine(2);
  await clock.advance(20_000);
  expect([await answer(keys, "new"), state.asked, keys.problem()]).toEqual([8n, 0, null]);
});

test.each([1n, null])(
  "an index that is being built asks the contract, with the mark at %s",
  async (mark) => {
    const { state, start } = setUp();
    state.mark = mark;
    const keys = await start(1);
    expect(keys.get("old")).toBeUndefined();
    expect([await answer(keys, "old"), await answer(keys, "new")]).toEqual([7n, "free"]);
  },
);

test("endpoints that have dropped old logs never complete the index, and are named", async () => {
  const { state, start } = setUp();
  state.logsFrom = 50n;
  const keys = await start(60_000);
  expect(await answer(keys, "old")).toBe(7n);
  expect(keys.problem()).toMatch(/dropped old logs/);
  state.fault = { fail: true };
  expect(await answer(keys, "new")).toBe("unknown");
});

test("a current index outlasts an outage and a restart, until the mark passes it or it is a week old", async () => {
  const { state, start } = setUp();
  await start();
  state.fault = { fail: true };
  state.skewMs = 6 * DAY_MS;
  const keys = await start();
  expect([await answer(keys, "old"), await answer(keys, "new")]).toEqual([7n, "free"]);
  state.skewMs = 8 * DAY_MS;
  expect(await answer(keys, "new")).toBe("unknown");
  state.skewMs = 6 * DAY_MS;
  state.mark = null;
  expect(await answer(keys, "new")).toBe("free");
  state.mark = 600n;
  expect(await answer(keys, "new")).toBe("unknown");
});

test("before the first retirement a hanging chain delays one lookup, and refuses none", async () => {
  const { clock, state, start } = setUp();
  Object.assign(state, { mark: null, fault: { delayMs: DAY_MS } });
  const keys = await start();
  const first = answer(keys, "new");
  await clock.advance(3_000);
  expect([await first, await answer(keys, "next"), keys.problem()]).toEqual(["free", "free", null]);
});

test("endpoints that have not reached the mark call no id free", async () => {
  const { state, start } = setUp();
  state.mark = 600n;
  expect(await answer(await start(), "new")).toBe("unknown");
});

test("an omitted event is found by a node that must ask, and stored by one that sees the result leave", async () => {
  const { clock, state, start } = setUp();
  state.omits = true;
  expect(await answer(await start(), "old", true)).toBe(7n);
  const keys = await start();
  expect(keys.get("old")).toBeUndefined();
  keys.noteRemoved("old");
  expect(await answer(keys, "old")).toBe(7n);
  await clock.advance(6_000);
  expect((await start()).get("old")).toBe(7n);
});

test.for(["older", "newer"])(
  "an answer on %s blocks that is cut leaves no hole",
  async (blocks) => {
    const { clock, chain, start } = setUp();
    const running = blocks === "newer" ? await start() : null;
    const ids = Array.from({ length: 1_200 }, (_, i) => `id-${i}`);
    const recordedIn = chain.recordedIn.bind(chain);
    const block = (await chain.head()).number + 1n;
    const planted = ids.map((id) => ({ key: recordKeyOf(CLUSTER.set.clusterId, id), value: 8n }));
    chain.recordedIn = async (from, to, options) => {
      const read = await recordedIn(from, to, options);
      const more = planted.filter(
        (_, i) => from <= block + BigInt(i % 3) && block + BigInt(i % 3) <= to,
      );
      return { ...read, keys: [...read.keys, ...more] };
    };
    chain.mine(10);
    const keys = running ?? (await start());
    await clock.advance(60_000);
    expect(ids.filter((id) => keys.get(id) !== 8n)).toHaveLength(0);
  },
);

test("once the index is found damaged, only the contract shows that an id is free", async () => {
  const { state, index, start } = setUp();
  const keys = await start();
  expect([keys.isKnownFree("new"), keys.problem()]).toEqual([true, null]);
  vi.spyOn(index, "get").mockImplementation(() => {
    throw new Error("a key is damaged");
  });
  expect(keys.isKnownFree("old")).toBe(false);
  expect([await answer(keys, "old"), await answer(keys, "new")]).toEqual([7n, "free"]);
  expect(keys.problem()).toContain("a key is damaged");
  state.fault = { fail: true };
  expect(await answer(keys, "newer")).toBe("unknown");
});

test("the keys of an older release get their checksums in the background", async () => {
  const { index, start } = setUp();
  const steps = vi.spyOn(index, "addChecksums").mockReturnValueOnce(true);
  await start();
  expect(steps).toHaveBeenCalledTimes(2);
});
