import { LIMITS } from "@quorate/core";
import { SimClock, testCluster } from "@quorate/testkit";
import { expect, test } from "vitest";
import { DueResults, SHARE } from "../../packages/engine/src/delivery/due-results.ts";
import { Turns } from "../../packages/ordering/src/delivery/turns.ts";

const { set } = testCluster({ trustees: 4, threshold: 3 });
const TURN_MS = 30_000;
const BLOCK_MS = 10_000;
const BACKLOG = 10 * SHARE.least;

/** Four trustees' turns over one contract. In each block, each trustee sends one batch of its queue. */
function begin() {
  const clock = new SimClock();
  const contract = new Set();
  const offline = new Set();
  const store = {
    tally: { charter: set, peek: () => ({ snapshot: { claim: 7n, record: null } }) },
    isOnline: (peer) => !offline.has(peer),
    roster: { canDeliver: () => true },
  };
  const trustees = set.trustees.map(({ peerId: self }) => {
    const outcomes = new Turns({ self, clock, store, isDone: () => false, turnMs: TURN_MS });
    const queue = [];
    const due = new DueResults(null, {
      clusterId: set.clusterId,
      outcomes,
      chain: { recordsOf: async (txIds) => txIds.map((txId) => (contract.has(txId) ? {} : null)) },
      submissions: { enqueue: async () => {} },
      onQueued: (txIds) => queue.push(...txIds),
    });
    return { self, outcomes, queue, due, sent: 0, sends: (_txId) => true };
  });
  let decided = 0;
  return {
    contract,
    offline,
    trustees,
    decide: (count: number) => {
      for (const end = decided + count; decided < end; decided++)
        for (const { outcomes } of trustees) outcomes.add("results", `tx-${decided}`);
    },
    block: async ({ isMined = true } = {}) => {
      await clock.advance(BLOCK_MS);
      for (const { due } of trustees) await due.queue({});
      if (!isMined) return;
      const batches = trustees.map((trustee) => {
        const batch = trustee.queue.splice(0, LIMITS.chainBatchMax).filter(trustee.sends);
        if (batch.some((txId) => !contract.has(txId))) trustee.sent += batch.length;
        return batch;
      });
      for (const txId of batches.flat()) contract.add(txId);
    },
  };
}

const BLOCKS_NEEDED = BACKLOG / LIMITS.chainBatchMax;

test("no trustee steps in while the first one works off a backlog", async () => {
  const { decide, block, trustees, contract } = begin();
  decide(BACKLOG);
  for (let i = 0; i < BLOCKS_NEEDED; i++) await block();
  expect(contract.size).toBe(BACKLOG);
  expect(trustees.map(({ sent }) => sent)).toEqual([BACKLOG, 0, 0, 0]);
});

test("after a halt of the chain, each further trustee pays for one share at most", async () => {
  const { decide, block, trustees, contract } = begin();
  for (let i = 0; i < BLOCKS_NEEDED; i++) {
    decide(LIMITS.chainBatchMax);
    await block({ isMined: false });
  }
  for (let i = 0; i < BLOCKS_NEEDED; i++) await block();
  expect(contract.size).toBe(BACKLOG);
  expect(trustees.map(({ sent }) => sent)).toEqual([BACKLOG, ...Array(3).fill(SHARE.least)]);
});

test("the next trustees deliver a backlog that the first one leaves", async () => {
  const { decide, block, trustees, contract } = begin();
  trustees[0].sends = () => false;
  decide(BACKLOG);
  for (let i = 0; i < 2 * BLOCKS_NEEDED; i++) await block();
  expect(contract.size).toBe(BACKLOG);
});

test("a first trustee can't leave a result out by delivering later ones", async () => {
  const { decide, block, trustees, contract } = begin();
  trustees[0].sends = (txId) => txId !== "tx-500";
  decide(BACKLOG);
  for (let i = 0; i < (3 * TURN_MS) / BLOCK_MS; i++) await block();
  expect(contract.has("tx-500")).toBe(true);
});

test("turns begin anew when enough trustees have returned", async () => {
  const { decide, block, trustees, offline } = begin();
  for (const { self } of trustees.slice(2)) offline.add(self);
  decide(1);
  for (let i = 0; i < 20; i++) await block();
  offline.clear();
  await block();
  expect(trustees.map(({ sent }) => sent)).toEqual([1, 0, 0, 0]);
});
