import { decideClaim, decideConfirm } from "@quorate/core";
import { txIdOf, votes as frameOf, Watched } from "@quorate/testkit";
import { expect, test } from "vitest";
import { newCluster, useEtcd } from "../testing/use-etcd.ts";

const etcd = await useEtcd();
const idsOf = (count) => Array.from({ length: count }, (_, i) => txIdOf(`tx-${i}`));
const plain = (votes) => votes.map(({ vote, proof }) => ({ vote, proof }));

/** Five trustees each sign one frame on all these ids. */
async function begin(txIds) {
  const cluster = await newCluster(etcd.endpoints);
  const { store, raw, keys, fixture, epochVersion } = cluster;
  const signers = {
    set: fixture.charter,
    verify: fixture.verify,
    nodes: fixture.members.map(({ trustee, signer }) => ({ ...trustee, trustee, signer })),
  };
  const specs = txIds.map((txId) => ({ txId, value: 7 }));
  const all = [0, 1, 2, 3, 4].flatMap((index) => frameOf(signers, index, specs));
  const votes = Map.groupBy(all, ({ vote }) => vote.txId);
  const readAll = (some) => Promise.all(some.map((txId) => store.read(txId)));
  const commitsOn = async (some) =>
    (await readAll(some)).map((base) => fixture.commitOn(base, votes.get(base.snapshot.txId)));
  const step = async (some, writesOf) => {
    const commits = (await readAll(some)).map(({ snapshot, version }) => ({
      version,
      writes: writesOf(snapshot),
    }));
    await store.commit(commits, epochVersion);
  };
  return {
    ...cluster,
    votes,
    commitsOn,
    record: async (some = txIds) => store.commit(await commitsOn(some), epochVersion),
    storedVotes: async (txId) => [...(await store.read(txId)).snapshot.votes.values()],
    proofs: () => raw.getAll().prefix(keys.allProofs).keys(),
    confirm: async (some) => {
      await step(some, (one) => decideClaim(one, fixture.charter, fixture.verify).writes);
      await step(some, (one) =>
        decideConfirm(one, { txHash: `0x${"ab".repeat(32)}`, blockNumber: "1" }),
      );
    },
  };
}

test("votes of one commit share their proofs, and each read gives them back whole", async () => {
  // More than one Txn holds.
  const txIds = idsOf(150);
  const { store, raw, keys, votes, record, storedVotes, proofs } = await begin(txIds);
  const watched = new Watched(store, await store.revision());
  const outcomes = await record();
  expect(new Set(outcomes.map(({ kind }) => kind))).toEqual(new Set(["committed"]));
  const [first] = votes.get(txIds[0]);
  const stored = await raw.get(keys.vote(txIds[0], first.vote.nodeId)).json();
  expect(Object.keys(stored)).toEqual(["value", "timestamp", "signature", "peer_id", "proofs"]);
  expect((await proofs()).length).toBeLessThan(15);

  for (const txId of [txIds[0], txIds[77], txIds[149]]) {
    expect(await storedVotes(txId)).toEqual(plain(votes.get(txId)));
    const revision = Number(await store.revision());
    expect(await store.votesAt(txId, revision)).toEqual(plain(votes.get(txId)));
  }
  const own = txIds.map((txId) => votes.get(txId)[0]);
  expect(await store.readVotesOf(first.vote.nodeId, txIds)).toEqual(plain(own));

  const heard = () => watched.changes.filter(({ kind }) => kind === "vote");
  await watched.until(() => heard().length === 750, "all votes");
  await watched.stop();
  const byId = Map.groupBy(heard(), ({ txId }) => txId);
  for (const txId of txIds)
    expect(byId.get(txId).map(({ vote }) => vote)).toEqual(plain(votes.get(txId)));
  expect(watched.changes.filter(({ kind }) => kind === "unreadable")).toEqual([]);
});

test("before the cluster's upgrade, and for a few votes, each keeps its own proof", async () => {
  const txIds = idsOf(20);
  const { store, raw, keys, record, proofs } = await begin(txIds);
  await record(txIds.slice(0, 2));
  await raw.put(keys.dataVersion).value("2");
  await store.readConfig();
  await record(txIds.slice(2));
  expect(await proofs()).toEqual([]);
  const stored = await raw.getAll().prefix(`${keys.root}votes/`).json();
  expect(Object.values(stored).filter(({ leaf }) => leaf)).toHaveLength(100);
});

test("a commit that comes second leaves no proofs behind", async () => {
  const txIds = idsOf(20);
  const { store, epochVersion, commitsOn, record, proofs } = await begin(txIds);
  const late = await commitsOn(txIds);
  await record();
  const before = await proofs();
  const outcomes = await store.commit(late, epochVersion);
  expect(outcomes.map(({ fresh }) => fresh.snapshot.votes.size)).toEqual(Array(20).fill(5));
  expect([before.length, await proofs()]).toEqual([2, before]);
});

test.each(["purge", "retire", "drop"])("%s removes proofs with their last vote", async (how) => {
  const txIds = idsOf(16);
  const { store, votes, record, confirm, storedVotes, proofs } = await begin(txIds);
  await record();
  if (how !== "drop") await confirm(txIds);
  const throughRevision = await store.revision();
  const remove = {
    purge: (some) => store.purge(some.map((txId) => ({ txId, level: "votes", throughRevision }))),
    retire: (some) => store.retire(some),
    drop: async (some) => {
      for (const txId of some) await store.drop(txId, (await store.read(txId)).version);
    },
  }[how];
  await remove(txIds.toSpliced(5, 1));
  expect(await storedVotes(txIds[5])).toEqual(plain(votes.get(txIds[5])));
  expect(await storedVotes(txIds[4])).toEqual([]);
  await remove([txIds[5]]);
  expect(await proofs()).toEqual([]);
});

test("proofs that no vote names go with later purges, and the others stay", async () => {
  const { store, raw, keys, record, proofs } = await begin(idsOf(16));
  await record();
  const needed = await proofs();
  const value = await raw.get(needed[0]).string();
  for (const digit of "08f") await raw.put(keys.proofs(digit.repeat(24))).value(value);
  for (let i = 0; i < 2; i++) await store.retire([txIdOf("another")]);
  expect(await proofs()).toEqual(needed);
});

test("a vote counts only with proofs of its own revision, as in a watch", async () => {
  const txIds = idsOf(16);
  const { raw, keys, votes, record, storedVotes, proofs } = await begin(txIds);
  await record();
  const key = keys.vote(txIds[0], votes.get(txIds[0])[0].vote.nodeId);
  await raw.put(key).value(await raw.get(key).string());
  expect(await storedVotes(txIds[0])).toHaveLength(4);
  await raw.delete().key((await proofs())[0]);
  expect(await storedVotes(txIds[1])).toEqual([]);
});

test("a watch reports proofs that are deleted before their votes, and no others", async () => {
  const txIds = idsOf(32);
  const { store, raw, keys, record, proofs } = await begin(txIds);
  const watched = new Watched(store, await store.revision());
  await record(txIds.slice(0, 16));
  const [released] = await proofs();
  await raw.delete().prefix(keys.allVotes);
  await raw.delete().key(released);
  await record(txIds.slice(16));
  const [key] = await proofs();
  await raw.delete().key(key);
  const reports = () => watched.changes.filter(({ kind }) => kind === "unreadable");
  await watched.until(() => reports().length > 0, "the report");
  await watched.stop();
  const problem = expect.stringContaining("80 votes need it");
  expect(reports()).toMatchObject([{ key, problem, lostVotes: 80 }]);
});
