import { renewCharter, unwrap } from "@quorate/core";
import { signedCharter, txIdOf, vote, votes } from "@quorate/testkit";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { payloadLimitsOf } from "../replicated/payload.ts";
import { TALLY_MAX } from "../replicated/tally-state.ts";
import { clusterOf, DOMAIN, openBench } from "../testing/bench.ts";

const BLOCK_MAX = payloadLimitsOf({ version: 1 });

test("a backlog of confirmations costs a block's worth of reads, and each awaited one is proposed in turn", async () => {
  const { mempool, tally } = (await openBench(clusterOf({ trustees: 4, threshold: 3 }))).at(0);
  const backlog = Array.from({ length: 20 * BLOCK_MAX.confirmed }, (_, i) => `tx-${i}`);
  const even = backlog.filter((_, i) => i % 2 === 0);
  const awaited = new Set(even);
  const asked = vi.spyOn(tally, "awaitsWordOf").mockImplementation((_, txId) => awaited.has(txId));

  const proposed = [];
  for (mempool.attest(backlog); mempool.hasWork(); mempool.attest([])) {
    expect(asked.mock.calls.length).toBeLessThanOrEqual(3 * BLOCK_MAX.confirmed);
    asked.mockClear();
    const { confirmed } = JSON.parse(mempool.payload());
    proposed.push(...confirmed);
    for (const txId of confirmed) awaited.delete(txId);
  }
  expect(proposed).toEqual(even);
});

describe("work is urgent", () => {
  const cluster = clusterOf({ trustees: 4, threshold: 3 });
  const idsUpTo = (length: number) => Array.from({ length }, (_, i) => txIdOf(`tx-${i}`));

  test("once the votes fill a block", async () => {
    const { at, hear } = await openBench(cluster);
    const specs = idsUpTo(BLOCK_MAX.votes / 8).map((txId) => ({ txId, value: 1 }));
    const frames = [0, 1, 2, 3].flatMap((index) =>
      ["a", "b"].map((tag) =>
        votes(
          cluster,
          index,
          specs.map((spec) => ({ ...spec, txId: spec.txId + tag })),
        ),
      ),
    );
    const all = frames.flat();
    hear(all.slice(1), [0]);
    expect(at(0).mempool.isUrgent()).toBe(false);
    hear(all, [0]);
    expect(at(0).mempool.isUrgent()).toBe(true);
  });

  test("once the confirmations fill a block", async () => {
    const { mempool, tally } = (await openBench(cluster)).at(0);
    vi.spyOn(tally, "awaitsWordOf").mockReturnValue(true);
    mempool.attest(idsUpTo(BLOCK_MAX.confirmed - 1));
    expect(mempool.isUrgent()).toBe(false);
    mempool.attest(idsUpTo(BLOCK_MAX.confirmed));
    expect(mempool.isUrgent()).toBe(true);
  });

  test("once a vote has missed a block", async () => {
    const { at, hear, clock } = await openBench(cluster);
    hear([vote(cluster, 1, "slow", 1)]);
    await clock.advance(199);
    expect(at(0).mempool.isUrgent()).toBe(false);
    await clock.advance(1);
    expect(at(0).mempool.isUrgent()).toBe(true);
  });

  test("while a double vote waits", async () => {
    const { at, hear, run } = await openBench(cluster);
    hear([vote(cluster, 1, "twice", 1)]);
    run();
    hear([vote(cluster, 1, "twice", 2)]);
    expect(at(0).mempool.isUrgent()).toBe(true);
    run();
    expect(at(0).mempool.isUrgent()).toBe(false);
  });
});

/** The last trustee's votes on 50 ids wait at node 0, and no other node has them. */
async function withBacklog() {
  const cluster = clusterOf({ trustees: 5, threshold: 4 });
  const bench = await openBench(cluster);
  const specs = Array.from({ length: 50 }, (_, i) => ({ txId: `waiting-${i}`, value: 1 }));
  bench.hear(votes(cluster, 4, specs), [0]);
  /** Node 1 proposes a block with these trustees' votes on one other id. */
  const order = (values: Record<number, number>): void => {
    for (const [index, value] of Object.entries(values))
      bench.hear([vote(cluster, Number(index), "other", value)]);
    bench.finalize(bench.propose(1));
  };
  return { ...bench.at(0), order };
}

test("a block costs no review of the waiting votes on other ids", async () => {
  const { mempool, tally, order } = await withBacklog();
  const asked = vi.spyOn(tally, "standingOf");
  order({ 0: 1, 1: 1 });
  expect(asked.mock.calls.length).toBeLessThan(10);
  expect(mempool.pendingVotes).toBe(50);
});

test("a ban refuses its trustee's waiting votes on all ids", async () => {
  const { mempool, order } = await withBacklog();
  order({ 0: 1, 1: 1, 2: 1, 3: 1, 4: 2 });
  expect(mempool.pendingVotes).toBe(0);
});

test("a full quota holds back its trustee's waiting votes on all new ids", async () => {
  const { lone } = TALLY_MAX;
  Object.assign(TALLY_MAX, { lone: 1 });
  onTestFinished(() => void Object.assign(TALLY_MAX, { lone }));
  const { mempool, order } = await withBacklog();
  order({ 4: 1 });
  expect(mempool.pendingVotes).toBe(0);
});

/** Node 0 has a waiting vote of this trustee. No other node has it, and the log adopts a new charter. */
async function withStaleVote(voter: number, isNodeBehind: () => boolean) {
  const cluster = clusterOf({ trustees: 4, threshold: 3 });
  const bench = await openBench(Object.assign(cluster, { isNodeBehind }));
  bench.hear([vote(cluster, voter, "stale", 1)], [0]);
  const charter = unwrap(renewCharter(cluster.set, { validUntilSeconds: 1 }));
  for (const index of [1, 2]) {
    bench.at(index).mempool.attest([], signedCharter(cluster, charter, DOMAIN));
    bench.finalize(bench.propose(index));
  }
  expect(bench.at(0).tally.charter.epoch).toBe(2);
  return bench.at(0).mempool;
}

test("a new charter refuses the waiting votes that would open an id under the old one", async () => {
  expect((await withStaleVote(3, () => true)).pendingVotes).toBe(0);
});

test("a node's own stale vote waits until the node has seen the log's charter", async () => {
  const isNodeBehind = vi.fn(() => true);
  const mempool = await withStaleVote(0, isNodeBehind);
  expect(mempool.pendingVotes).toBe(1);
  isNodeBehind.mockReturnValue(false);
  mempool.onCharters();
  expect(mempool.pendingVotes).toBe(0);
});
