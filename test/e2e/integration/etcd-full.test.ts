import { decide, isArchived, type TxId } from "@quorate/core";
import { StoreError } from "@quorate/core/ports";
import { systemClock } from "@quorate/platform/telemetry";
import {
  castVotes,
  MemoryRetentionStore,
  TallyFixture,
  testClusterId,
  txIdOf,
  valueOf,
} from "@quorate/testkit";
import { Etcd3 } from "etcd3";
import { expect, test } from "vitest";
import { startTally } from "./stores.ts";

const QUOTA_BYTES = 3 * 1024 * 1024;
/** What others keep in the same etcd, and nobody here may purge: two thirds of the quota. */
const BALLAST_KEYS = 20;
const BALLAST_BYTES = 100 * 1024;
const BATCH = 50;
const BATCHES_MAX = 20;
const SEVEN = valueOf(7);

const fixture = new TallyFixture(testClusterId("full"), 4);
const set = fixture.charter;
const tally = await startTally(set, fixture.verify, { quotaBytes: QUOTA_BYTES });
const { store, epochVersion } = tally;

/** Transactions that are voted on, claimed and confirmed, in three commits of all of them. */
async function confirmAll(ids: readonly TxId[]): Promise<void> {
  const votes = fixture.votesOn(ids, SEVEN);
  const reads = await Promise.all(ids.map((txId) => store.read(txId)));
  const commits = reads.map(({ snapshot, version }) => {
    const own = votes.get(snapshot.txId) ?? [];
    const input = { votes: own, nowMs: Date.now(), deadlinePassed: false };
    const { writes } = decide(snapshot, input, { set, bans: new Map(), verify: fixture.verify });
    return { version, writes: writes ?? expect.fail("the votes are new") };
  });
  for (const { kind } of await store.commit(commits, epochVersion)) expect(kind).toBe("committed");
  await tally.claimAndConfirm(ids);
}

// What commits write lies in nested Txns, which etcd by itself holds against no quota.
test("a full etcd refuses writes and says why; a collection makes room, keeps every decision, and writes work again", async () => {
  const raw = new Etcd3({ hosts: [...tally.etcd.endpoints] });
  for (let i = 0; i < BALLAST_KEYS; i++)
    await raw.put(`ballast/${i}`).value("x".repeat(BALLAST_BYTES));
  // On a slow machine these puts leave free pages behind, and then not even one batch fits.
  await raw.maintenance.defragment();
  const retention = new MemoryRetentionStore(systemClock());
  const ids: TxId[] = [];
  let refused: unknown = null;
  for (let batch = 0; batch < BATCHES_MAX && refused === null; batch++) {
    const some = Array.from({ length: BATCH }, (_, i) => txIdOf(`tx-${batch}-${i}`));
    try {
      await confirmAll(some);
      for (const txId of some) {
        retention.submit({ txId, confirmedAtMs: Date.now() });
        // Old enough to go early, long before a day is over.
        retention.settle(txId, "CONFIRMED", Date.now() - 600_000);
      }
      ids.push(...some);
    } catch (error) {
      refused = error;
    }
  }
  expect(ids.length).toBeGreaterThan(0);
  expect(refused).toBeInstanceOf(StoreError);
  expect(refused).toMatchObject({ code: "NO_SPACE", retryable: true });
  expect(String(refused)).toContain("storage quota is used up (NOSPACE)");
  const full = await store.storage();
  expect(full.alarms).toEqual(["NOSPACE"]);
  // A submitter must start in this state, although etcd refuses even read-only Txns.
  expect(full.dbSizeBytes).toBeGreaterThan(QUOTA_BYTES);
  const [first = txIdOf("none")] = ids;
  expect((await store.readConfig()).set).toEqual(set);
  expect((await store.read(first)).snapshot.votes.size).toBe(4);
  expect((await store.listStored({ after: null, limit: 10 })).transactions).toHaveLength(10);
  await Promise.all([store.readBans(), store.readPresence(), store.readProposals(), store.asked()]);
  const report = await tally.collect(retention, {
    position: () => store.revision(),
    lineage: async () => ({ ...(await store.lineage()), restarts: 0 }),
    continuity: async () => ({ bookmark: null, rollback: null }),
  });
  expect(report.disarmed).toBeGreaterThan(0);
  expect(report.after.alarms).toEqual([]);
  expect(report.after.dbSizeBytes).toBeLessThan(full.dbSizeBytes);
  await confirmAll([txIdOf("tx-after")]);
  // Since there is not enough to take, all that may go has gone, and each is still known to be decided.
  expect(report).toMatchObject({ earlyVotes: ids.length, earlyRecords: ids.length });
  for (const txId of ids) {
    const { snapshot } = await store.read(txId);
    expect(snapshot).toMatchObject({ status: null, decision: { kind: "SUBMIT", value: SEVEN } });
    expect(isArchived(snapshot)).toBe(true);
  }
  expect(await raw.getAll().prefix("ballast/").count()).toBe(BALLAST_KEYS);
  raw.close();
  const [replayed = txIdOf("none")] = ids;
  const vote = fixture.vote(3, replayed, SEVEN);
  expect(await castVotes(store, set, epochVersion, { txId: replayed, votes: [vote] })).toBeNull();
  expect((await store.read(replayed)).snapshot.votes.size).toBe(0);
}, 90_000);
