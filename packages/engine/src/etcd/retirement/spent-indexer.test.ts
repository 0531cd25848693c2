import { recordKeyOf } from "@quorate/core";
import { ChainError } from "@quorate/ports";
import { MemoryChain, memorySpentIndex, SimClock } from "@quorate/testkit";
import { expect, test } from "vitest";
import { CLUSTER } from "../../testing/fixtures.ts";
import { overriding } from "../../shared/util/port-overrides.ts";
import { SpentIndexer } from "./spent-indexer.ts";

const EMPTY = { keys: [], hasDeployment: false };

/** A contract of block 1,500, behind a provider that may spoil each true answer. */
function setUp(provider, overrides = {}) {
  const clock = new SimClock();
  const chain = new MemoryChain({ cluster: CLUSTER }, { clock });
  chain.mine(3_000);
  const endpoints = overriding(chain, {
    ...overrides,
    recordedIn: async (from, to, options) => {
      const { keys } = await chain.recordedIn(from, to, options);
      return provider({ keys, hasDeployment: from <= 1_500n && 1_500n <= to }, from, to);
    },
  });
  const index = memorySpentIndex();
  const indexer = new SpentIndexer({ chain: endpoints, index, clock });
  const step = async (times) => {
    const { number } = await chain.head();
    for (let i = 0; i < times; i++) await indexer.step(number, {}).catch(() => {});
  };
  const indexed = (txId) => index.get(recordKeyOf(CLUSTER.set.clusterId, txId));
  return { clock, chain, indexer, step, indexed };
}

test("one wrongly empty answer leaves no hole in a new index, nor in one that catches up", async () => {
  let answers = 0;
  const { clock, chain, step, indexed } = setUp((read) =>
    read.keys.length > 0 && answers++ === 0 ? EMPTY : read,
  );
  for (const txId of ["before-start", "while-away"]) {
    answers = 0;
    chain.plant(txId, 7n);
    await step(5);
    expect(indexed(txId), txId).toBe(7n);
    await clock.advance(60_000);
  }
});

test("a current index asks once for new blocks without events", async () => {
  const reads = [];
  const { chain, step } = setUp((read) => reads.push(read) && read);
  await step(5);
  reads.length = 0;
  chain.mine(1);
  await step(1);
  expect(reads).toEqual([EMPTY]);
});

test("a deployment that the provider left out for a while is searched for again", async () => {
  let hasRecovered = false;
  const { indexer, step } = setUp((read, from) => {
    hasRecovered ||= from === 0n;
    return hasRecovered ? read : EMPTY;
  });
  await step(10);
  expect(indexer.covers(3_000n)).toBe(true);
});

test("a provider that refuses old logs does not slow the reading of new ones", async () => {
  const { chain, indexer, step, indexed } = setUp((read, from) => {
    if (from < 2_900n) throw new Error("pruned history");
    return read;
  });
  await step(30);
  chain.mine(20);
  chain.plant("new", 8n);
  await step(1);
  expect([indexed("new"), indexer.covers(0n)]).toEqual([8n, false]);
});

test("a busy chain's events are read about once", async () => {
  let events = 0;
  const { chain, step, indexed } = setUp((read) => {
    const keys = read.keys.flatMap((key) => Array(500).fill(key));
    events += keys.length;
    return { ...read, keys };
  });
  await step(5);
  for (let block = 1; block <= 40; block++) {
    chain.plant(`id-${block}`, 7n);
    if (block % 5 === 0) await step(15);
  }
  expect(indexed("id-40")).toBe(7n);
  expect(events).toBeLessThanOrEqual(45 * 500);
});

test("a provider's limit of ten blocks is remembered", async () => {
  let refused = 0;
  const { indexer, step } = setUp((read, from, to) => {
    if (to - from < 10n) return read;
    refused++;
    throw new Error("up to a 10 block range");
  });
  await step(170);
  expect(indexer.covers(3_000n)).toBe(true);
  expect(refused).toBeLessThanOrEqual(12);
});

test("an outage is not remembered as a limit", async () => {
  let failures = 15;
  const { indexer, step } = setUp((read) => {
    if (failures-- > 0) throw new Error("bad gateway");
    return read;
  });
  await step(45);
  expect(indexer.covers(3_000n)).toBe(true);
});

test("a long backfill slows to a step a second, until the index is complete", async () => {
  const { indexer, step } = setUp((read, from, to) => {
    if (to > from) throw new Error("one block at a time");
    return read;
  });
  await step(900);
  expect(indexer.catchUpPauseMs).toBe(50);
  await step(300);
  expect(indexer.catchUpPauseMs).toBe(1_000);
  await step(400);
  expect([indexer.covers(3_000n), indexer.catchUpPauseMs]).toEqual([true, 50]);
});

test.each(["STATE_PRUNED", "RPC_ERROR", "RPC_DISAGREE"] as const)(
  "an index is built although the final block's state is refused with %s",
  async (code) => {
    const refusal = new ChainError(code, "Internal error", { retryable: true });
    const { chain, indexer, step, indexed } = setUp((read) => read, {
      charterInForce: () => Promise.reject(refusal),
    });
    chain.plant("old", 7n);
    await step(10);
    expect([indexed("old"), indexer.covers(3_000n)]).toEqual([7n, true]);
  },
);
