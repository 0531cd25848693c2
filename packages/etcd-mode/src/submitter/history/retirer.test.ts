import {
  MemoryChain,
  MemoryRetentionStore,
  MemoryTallyStore,
  memoryLogger,
  SharedTally,
  SimClock,
} from "@quorate/testkit";
import { expect, test } from "vitest";
import { CLUSTER } from "../../../../engine/src/testing/fixtures.ts";
import { Retirer } from "./retirer.ts";

async function setUp() {
  const clock = new SimClock();
  const shared = new SharedTally({ clock });
  const store = new MemoryTallyStore(shared, { clock });
  await store.initCluster(CLUSTER.set);
  const chain = new MemoryChain({ cluster: CLUSTER }, { clock });
  const retention = new MemoryRetentionStore(clock);
  const retirer = new Retirer(
    { finality: { kind: "confirmations", blocks: 2 } },
    { store, charters: store, retention, chain, logger: memoryLogger() },
  );
  /** A result with the value 7, as etcd and PostgreSQL have it after a purge. */
  async function purged(txId, { onChain = 7n, level = "all" } = {}) {
    if (onChain !== null) chain.plant(txId, onChain);
    shared.tombstones.set(txId, { kind: "SUBMIT", value: 7n });
    retention.submit({ txId, confirmedAtMs: 0, value: 7n, blockNumber: chain.tip.number });
    retention.settle(txId, "CONFIRMED", 0);
    await retention.notePurged([txId], level);
  }
  return { shared, chain, retention, retirer, purged, left: () => [...shared.tombstones.keys()] };
}

test("only a purged result that the contract holds for good leaves, and the mark rises first", async () => {
  const { shared, chain, retirer, purged, left } = await setUp();
  await purged("paid");
  await purged("unpaid", { onChain: null });
  await purged("other-value", { onChain: 8n });
  await purged("young", { level: "votes" });
  chain.mine(2);
  await purged("not-final");
  shared.tombstones.set("aborted", { kind: "ABORT", reason: "SPLIT_VOTE" });
  const marks = [];
  shared.observe(({ changes }) => changes.length > 0 && marks.push(shared.retiredThrough));
  expect(await retirer.retire(left(), {})).toBe(1);
  expect(left()).toEqual(["unpaid", "other-value", "young", "not-final", "aborted"]);
  expect(marks).toEqual([1n]);
});

test("nothing leaves before the upgrade, and a sweep then finds what was purged earlier", async () => {
  const { shared, chain, retirer, purged, left } = await setUp();
  shared.config = { ...shared.config, dataVersion: 2 };
  for (let i = 0; i < 600; i++) await purged(`tx-${i}`);
  chain.mine(2);
  expect([await retirer.retire(left(), {}), await retirer.sweep({})]).toEqual([0, 0]);
  expect([shared.retiredThrough, await retirer.purgedAmong(left(), {})]).toEqual([null, new Set()]);
  shared.config = { ...shared.config, dataVersion: 3 };
  expect([await retirer.sweep({}), left(), shared.retiredThrough]).toEqual([600, [], 600n]);
});

test("a mark beyond the chain's end is corrected, unless the endpoints are behind the database", async () => {
  const { shared, chain, retention, retirer } = await setUp();
  shared.retiredThrough = 1_000_000n;
  retention.submit({ txId: "a", confirmedAtMs: 0, blockNumber: 9n });
  await retirer.sweep({});
  expect(shared.retiredThrough).toBe(1_000_000n);
  chain.mine(9);
  await retirer.sweep({});
  expect(shared.retiredThrough).toBe(9n);
  chain.mine();
  await retirer.sweep({});
  expect(shared.retiredThrough).toBe(9n);
});

test("an idle open id is dropped if the contract holds it, though PostgreSQL has never heard of it", async () => {
  const { shared, chain, retirer } = await setUp();
  for (const txId of ["lone", "paid"]) {
    const empty = { votes: new Map(), violations: new Map(), claim: null, decision: null };
    shared.transactions.set(txId, {
      ...empty,
      status: "COLLECTING",
      record: {},
      created: 1n,
      version: 1n,
    });
    shared.openIndex.add(txId);
  }
  chain.plant("paid", 7n);
  chain.mine(2);
  expect([await retirer.sweep({}), await retirer.sweep({})]).toEqual([0, 1]);
  expect([...shared.transactions.keys()]).toEqual(["lone"]);
});

test("a scan pauses at a page with nothing to remove, and begins again only when asked", async () => {
  const { shared, chain, retirer, purged } = await setUp();
  for (let i = 0; i < 500; i++) shared.tombstones.set(`abort-${i}`, { kind: "ABORT" });
  await purged("first");
  chain.mine(2);
  expect(await retirer.sweep({})).toBe(0);
  retirer.beginPass();
  expect(await retirer.sweep({})).toBe(1);
  await purged("second");
  chain.mine(2);
  expect([await retirer.sweep({}), await retirer.sweep({})]).toEqual([0, 0]);
  retirer.beginPass();
  expect([await retirer.sweep({}), await retirer.sweep({})]).toEqual([0, 1]);
});

test("the mark is the highest block of a removed result, and never falls", async () => {
  const { shared, chain, retirer, purged } = await setUp();
  for (const txId of ["a", "b", "c", "d"]) await purged(txId);
  chain.mine(2);
  expect(await retirer.purgedAmong(["b", "unknown"], {})).toEqual(new Set(["b"]));
  expect([await retirer.retire(["b", "c"], {}), shared.retiredThrough]).toEqual([2, 3n]);
  expect([await retirer.retire(["a"], {}), shared.retiredThrough]).toEqual([1, 3n]);
  await retirer.sweep({});
  expect(shared.retiredThrough).toBe(4n);
});
