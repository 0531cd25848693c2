import { decide, emptySnapshot, type VerifiedVote, voteToJson } from "@quorate/core";
import type { TxCommit, VersionedSnapshot } from "@quorate/core/ports";
import { testCluster, testClusterId } from "@quorate/testkit";
import { Etcd3 } from "etcd3";
import { readPrefix } from "../check/etcd-gateway.ts";
import { agreeing, chunksOf, tallyStore, votesOn } from "../cluster/trustees.ts";

const VALUE = 7n;
const VOTES_PER_TX = 5;
/** Nodes of a gossip cluster: each of them gets every vote. */
const WRITERS = 5;

type Work = ReturnType<typeof prepare>;

let clusters = 0;
/** A cluster of its own in etcd, and signed votes for it, which are made beforehand. */
function prepare(transactions: number) {
  const clusterId = testClusterId(`bench-${process.pid}-${clusters++}`);
  const threshold = Math.floor(VOTES_PER_TX / 2) + 1;
  const cluster = testCluster({ trustees: VOTES_PER_TX, threshold, clusterId });
  const names = Array.from({ length: transactions }, (_, i) => `tx-${i}`);
  const votes = votesOn(
    cluster,
    names.map((txId) => ({ txId, value: VALUE })),
  );
  return { clusterId, root: `/quorate/${clusterId}`, cluster, votes, txIds: [...votes.keys()] };
}

/**
 * The naive commit: read the vote, read the counter, write the counter, write the vote, read
 * the counters; each a call of its own, for etcd has no increment. Every writer gets every vote, as every node does.
 */
export async function benchAlgorithmOne(hosts: readonly string[], transactions: number) {
  const work = prepare(transactions);
  const { root, cluster, votes } = work;
  const clients = Array.from({ length: WRITERS }, () => new Etcd3({ hosts: [...hosts] }));
  const receive = async (client: Etcd3, { vote, proof, peerId }: VerifiedVote): Promise<void> => {
    const { txId, nodeId, value } = vote;
    const voteKey = `${root}/votes/${txId}/${nodeId}`;
    if ((await client.get(voteKey).string()) !== null) return;
    const counterKey = `${root}/vote_counts/${txId}/${value}`;
    const count = Number((await client.get(counterKey).string()) ?? "0") + 1;
    await client.put(counterKey).value(String(count));
    await client.put(voteKey).value(JSON.stringify(voteToJson({ vote, proof }, peerId)));
    const counts = await client.getAll().prefix(`${root}/vote_counts/${txId}/`).strings();
    if (Math.max(...Object.values(counts).map(Number)) >= cluster.set.threshold)
      await client.put(`${root}/transaction_status/${txId}`).value("THRESHOLD_REACHED");
  };
  const result = await timed(work, [...votes.values()], 1, async (cast) => {
    await Promise.all(clients.flatMap((client) => cast.map((vote) => receive(client, vote))));
  });
  for (const client of clients) client.close();
  return { ...result, wrongTallies: await wrongTallies(hosts, work) };
}

/**
 * Our way: every writer holds all votes and commits those of the transactions it owns, through `decide` and the store with
 * all guards; then each checks that none is missing.
 */
export async function benchCommitPath(hosts: readonly string[], transactions: number) {
  const work = prepare(transactions);
  const { clusterId, cluster, txIds, votes } = work;
  const stores = Array.from({ length: WRITERS }, () => tallyStore(hosts, clusterId));
  await Promise.all(stores.map((store) => store.start()));
  await stores[0]?.initCluster(cluster.set);
  const epochVersion = (await stores[0]?.readConfig())?.epochVersion ?? 0n;
  const context = agreeing(cluster);
  // The writers take turns, so that all are at work at the same time.
  const turns = chunksOf(txIds, 56 * WRITERS).flatMap((some) =>
    stores.map((store, writer) => ({ store, ids: some.filter((_, i) => i % WRITERS === writer) })),
  );
  const result = await timed(work, turns, 8, async ({ store, ids }) => {
    // A new transaction needs no read first: its empty snapshot is right, or the guard says otherwise.
    let open: readonly VersionedSnapshot[] = ids.map((txId) => ({
      snapshot: emptySnapshot(txId),
      version: 0n,
      revision: 0n,
    }));
    while (open.length > 0) {
      const commits = open.flatMap(({ snapshot, version }): readonly TxCommit[] => {
        const cast = votes.get(snapshot.txId) ?? [];
        const input = { votes: cast, nowMs: Date.now(), deadlinePassed: false };
        const { writes } = decide(snapshot, input, context);
        return writes === null ? [] : [{ version, writes }];
      });
      const outcomes = commits.length === 0 ? [] : await store.commit(commits, epochVersion);
      open = outcomes.flatMap((outcome) => (outcome.kind === "conflict" ? [outcome.fresh] : []));
    }
  });
  await Promise.all(stores.map((store) => store.stop()));
  return { ...result, wrongTallies: await wrongTallies(hosts, work) };
}

/**
 * The raw limit: the same vote documents in bare create-if-absent puts, 120 a Txn (etcd allows 126 here), with no counter,
 * status, ban or epoch.
 */
export async function benchRawPuts(hosts: readonly string[], transactions: number) {
  const work = prepare(transactions);
  // Made beforehand: the raw limit is etcd's and the client library's, not that of writing JSON.
  const documents = [...work.votes.values()].flat().map(({ vote, proof, peerId }) => ({
    key: Buffer.from(`${work.root}/votes/${vote.txId}/${vote.nodeId}`),
    value: Buffer.from(JSON.stringify(voteToJson({ vote, proof }, peerId))),
  }));
  const client = new Etcd3({ hosts: [...hosts] });
  await client.get(work.root);
  const result = await timed(work, chunksOf(documents, 120), 8, async (puts) => {
    const success = puts.map((put) => {
      const { key } = put;
      const compare = [{ key, target: "Create", result: "Equal", create_revision: 0 } as const];
      return { request_txn: { compare, success: [{ request_put: put }] } };
    });
    await client.kv.txn({ success });
  });
  client.close();
  return result;
}

/** Runs the calls of some work, so many at a time. */
async function timed<T>(
  work: Work,
  items: readonly T[],
  limit: number,
  run: (item: T) => Promise<void>,
) {
  const waiting = items.values();
  const [startedMs, before] = [performance.now(), process.cpuUsage()];
  const worker = async (): Promise<void> => {
    for (const item of waiting) await run(item);
  };
  await Promise.all(Array.from({ length: limit }, worker));
  const { user, system } = process.cpuUsage(before);
  const votes = work.txIds.length * VOTES_PER_TX;
  const votesPerSecond = (1_000 * votes) / (performance.now() - startedMs);
  return { votesPerSecond, cpuMicrosPerVote: (user + system) / votes };
}

/** Transactions whose counter is not the number of distinct votes. From the raw keys, with nothing of the store under test. */
async function wrongTallies(hosts: readonly string[], { root, txIds }: Work): Promise<number> {
  const counts = await readPrefix(hosts, `${root}/vote_counts/`);
  const statuses = await readPrefix(hosts, `${root}/transaction_status/`);
  const places = (await readPrefix(hosts, `${root}/votes/`)).keys();
  const distinct = Map.groupBy(places, (place) => place.split("/")[0]);
  return txIds.filter(
    (txId) =>
      distinct.get(txId)?.length !== VOTES_PER_TX ||
      counts.get(`${txId}/${VALUE}`) !== String(VOTES_PER_TX) ||
      statuses.get(txId) !== "THRESHOLD_REACHED",
  ).length;
}
