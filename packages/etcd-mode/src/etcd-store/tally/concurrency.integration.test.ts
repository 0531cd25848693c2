import { decide, emptySnapshot, type TxId, type VerifiedVote } from "@quorate/core";
import type { TallyStore, TxCommit } from "@quorate/core/ports";
import { prng, type TallyFixture, txIdOf, valueOf, Watched } from "@quorate/testkit";
import { expect, onTestFinished, test, vi } from "vitest";
import { EtcdHosts } from "../client/etcd-hosts.ts";
import { newCluster, storeAt, useEtcd } from "../testing/use-etcd.ts";

const SEVEN = valueOf(7);
const NOW_MS = Date.UTC(2026, 0, 1);
const PATIENT = { requestTimeoutMs: 20_000 };

const { endpoints } = await useEtcd();

/** A new cluster with five writers. */
async function openWriters() {
  const world = await newCluster(endpoints, PATIENT);
  const others = [1, 2, 3, 4].map(() => storeAt(endpoints, world.fixture.clusterId, PATIENT));
  onTestFinished(async () => void (await Promise.all(others.map((store) => store.stop()))));
  await Promise.all(others.map((store) => store.start()));
  return { ...world, stores: [world.store, ...others] };
}

/** Decides and commits a batch of transactions until none of them has anything left to write. */
async function settle(
  store: TallyStore,
  votes: ReadonlyMap<TxId, readonly VerifiedVote[]>,
  { fixture, epochVersion }: { readonly fixture: TallyFixture; readonly epochVersion: bigint },
): Promise<number> {
  const context = { set: fixture.charter, bans: new Map(), verify: fixture.verify };
  let conflicts = 0;
  let open = [...votes.keys()].map((txId) => ({ snapshot: emptySnapshot(txId), version: 0n }));
  while (open.length > 0) {
    const commits: TxCommit[] = [];
    for (const { snapshot, version } of open) {
      const input = { votes: votes.get(snapshot.txId) ?? [], nowMs: NOW_MS, deadlinePassed: false };
      const { writes } = decide(snapshot, input, context);
      if (writes !== null) commits.push({ version, writes });
    }
    if (commits.length === 0) break;
    const outcomes = await store.commit(commits, epochVersion);
    open = outcomes.flatMap((outcome) => (outcome.kind === "conflict" ? [outcome.fresh] : []));
    conflicts += open.length;
  }
  return conflicts;
}

test(
  "five writers racing over 10,000 transactions lose no vote, count none twice, and agree on every status",
  { tags: "slow" },
  async () => {
    const seed = 20_260_101;
    const dice = prng(seed);
    const random = (): number => dice.next();
    const shuffled = <T>(items: readonly T[]): T[] =>
      items
        .map((item) => ({ item, at: random() }))
        .sort((a, b) => a.at - b.at)
        .map(({ item }) => item);
    const world = await openWriters();
    const { stores, fixture, keys, raw } = world;
    const startRevision = await world.store.revision();
    const ids = Array.from({ length: 10_000 }, (_, i) => txIdOf(`tx-${i}`));
    const signed = fixture.votesOn(ids, SEVEN);
    // How many trustees voted on each: two stay below the threshold of three.
    const voters = new Map(ids.map((txId) => [txId, 2 + Math.floor(random() * 3)]));
    let conflicts = 0;
    await Promise.all(
      stores.map(async (store) => {
        // Each writer has its own order, its own batches, and some votes twice.
        const own = shuffled(ids);
        for (let at = 0; at < own.length; at += 100) {
          const batch = new Map<TxId, readonly VerifiedVote[]>();
          for (const txId of own.slice(at, at + 100)) {
            const votes = (signed.get(txId) ?? []).slice(0, voters.get(txId));
            const doubled = random() < 0.2 ? [...votes, ...votes.slice(0, 2)] : votes;
            batch.set(txId, shuffled(doubled));
          }
          conflicts += await settle(store, batch, world);
        }
      }),
    );
    // The whole history at once, 1,000 revisions a response and in fragments: whole, in order, once.
    const [end, watched] = [await world.store.revision(), new Watched(world.store, startRevision)];
    await expect.poll(() => watched.sets.at(-1)?.revision, { timeout: 60_000 }).toBe(end);
    await watched.stop();
    const revisions = [startRevision, ...watched.sets.map(({ revision }) => revision)];
    expect(revisions.every((revision, at) => revision > (revisions[at - 1] ?? -1n))).toBe(true);
    const seen = watched.changes.flatMap((c) =>
      c.kind === "vote" ? [`${c.txId}/${c.vote.vote.nodeId}`] : [],
    );
    const expectedVotes = [...voters.values()].reduce((sum, count) => sum + count, 0);
    expect([seen.length, new Set(seen).size]).toEqual([expectedVotes, expectedVotes]);
    // Judged from the raw keys, with nothing of the store.
    const [counts, votes, statuses] = await Promise.all([
      raw.getAll().prefix(`${keys.root}vote_counts/`).strings(),
      raw.getAll().prefix(`${keys.root}votes/`).keys(),
      raw.getAll().prefix(`${keys.root}transaction_status/`).strings(),
    ]);
    const perTx = Map.groupBy(votes, (key) => key.slice(keys.root.length).split("/")[1]);
    const wrong = ids.filter((txId) => {
      const expected = voters.get(txId) ?? 0;
      const status = expected >= 3 ? "THRESHOLD_REACHED" : "COLLECTING";
      return (
        perTx.get(txId)?.length !== expected ||
        counts[`${keys.root}vote_counts/${txId}/7`] !== String(expected) ||
        statuses[`${keys.root}transaction_status/${txId}`] !== status
      );
    });
    expect(wrong, `seed ${seed}`).toEqual([]);
    expect(Object.keys(counts)).toHaveLength(ids.length);
    // Without contention this would have tested nothing.
    expect(conflicts).toBeGreaterThan(1_000);
    // 40 s on two idle cores; servers of other test files may run beside it.
  },
  300_000,
);

test("one vote delivered to five writers in the same instant counts once, 300 of 300", async () => {
  const world = await openWriters();
  const { stores, fixture, keys, raw } = world;
  const ids = Array.from({ length: 300 }, (_, i) => txIdOf(`tx-${i}`));
  const signed = fixture.votesOn(ids, SEVEN);
  for (const txId of ids) {
    const vote = new Map([[txId, (signed.get(txId) ?? []).slice(0, 1)]]);
    await Promise.all(stores.map((store) => settle(store, vote, world)));
    const read = await world.store.read(txId);
    expect([read.snapshot.votes.size, read.snapshot.status]).toEqual([1, "COLLECTING"]);
  }
  const prefix = `${keys.root}vote_counts/`;
  const counts = Object.values(await raw.getAll().prefix(prefix).strings());
  expect(counts).toEqual(ids.map(() => "1"));
});

test("reads that are asked for together share Txns, and one caller's abort ends no other's", async () => {
  const { store, cast } = await newCluster(endpoints, PATIENT);
  await cast("tx-30");
  const txn = vi.spyOn(EtcdHosts.prototype, "txn");
  onTestFinished(() => txn.mockRestore());
  const txIds = Array.from({ length: 42 }, (_, i) => txIdOf(`tx-${i}`));
  const read = await Promise.all(txIds.map((txId) => store.read(txId)));
  expect(txn).toHaveBeenCalledTimes(2);
  expect(read.map(({ snapshot }) => [snapshot.txId, snapshot.votes.size])).toEqual(
    txIds.map((txId, i) => [txId, i === 30 ? 1 : 0]),
  );
  const both = [{ signal: AbortSignal.abort() }, {}].map((one) => store.read(txIdOf("a"), one));
  const ends = await Promise.allSettled(both);
  expect(ends.map(({ status }) => status)).toEqual(["rejected", "fulfilled"]);
});
