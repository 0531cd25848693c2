import {
  DATA_VERSIONS,
  decide,
  emptySnapshot,
  LIMITS,
  type TxWrites,
  voteToJson,
} from "@quorate/core";
import { TallyFixture, testCluster, testClusterId, txIdOf, valueOf, votes } from "@quorate/testkit";
import type { ITxnRequest } from "etcd3";
import { expect, test } from "vitest";
import { keysOf } from "../layout/keys.ts";
import { writeVote } from "../layout/vote-value.ts";
import { planCommit, planTxns } from "./commit-plan.ts";

const CLUSTER = testClusterId("plan");
const KEYS = keysOf(CLUSTER);
const NOW_MS = Date.UTC(2026, 0, 1);
const BAN = {
  peerId: "peer",
  nodeId: "n",
  reason: "MINORITY_VOTE",
  grade: "OPINION",
  bannedAtMs: NOW_MS,
  evidence: { type: "SILENT_FAILURE", nodeId: "n", openedAtMs: 0, deadlineAtMs: 0, voted: [] },
};

const idsOf = ({ commits }) => commits.map(({ txId }) => txId);
const firstValueOf = ({ success }) => String(success[0].request_put.value);
const opsOf = ({ commits, proofs }) =>
  etcdOps({ success: [...commits.map(({ request }) => ({ request_txn: request })), ...proofs] });

/** Writes as decided on a new transaction with this many votes, on one value or each on its own. */
function writesOf(name: string, size: number, distinct: boolean): TxWrites {
  const fixture = new TallyFixture(CLUSTER, size);
  const txId = txIdOf(name);
  const cast = fixture.members.map((_, i) => fixture.vote(i, txId, valueOf(distinct ? i : 7)));
  return fixture.commitOn({ snapshot: emptySnapshot(txId), version: 0n }, cast).writes;
}

/** etcd's own rule: a Txn's longest list and that of its longest path of children (checkTxnRequest). */
function etcdOps(request: ITxnRequest): number {
  const { compare = [], success = [], failure = [] } = request;
  const own = Math.max(compare.length, success.length, failure.length);
  const children = [...success, ...failure].flatMap(({ request_txn }) =>
    request_txn === undefined ? [] : [etcdOps(request_txn)],
  );
  return own + Math.max(0, ...children);
}

test.each([
  [1, false],
  [5, false],
  [30, false],
  [60, true],
  [100, false],
  [100, true],
])("a commit of %i votes (distinct: %s) counts what etcd counts, and fits", (size, distinct) => {
  const commit = planCommit(KEYS, { version: 0n, writes: writesOf("tx", size, distinct) });
  expect(commit.ops).toBe(etcdOps(commit.request));
  expect(1 + commit.ops).toBeLessThanOrEqual(LIMITS.etcdTxnOpsMax);
});

test("batches fill etcd's limit and never pass it, whatever the mix of sizes", () => {
  const writes = [1, 5, 30, 100, 2, 3].map((size) => writesOf("tx", size, false));
  const commits = Array.from({ length: 400 }, (_, index) => {
    const one = writes[index % 7 === 0 ? index % writes.length : 1] ?? expect.fail("no writes");
    return { version: 0n, writes: { ...one, txId: txIdOf(`tx-${index}`) } };
  });
  const txns = planTxns({ keys: KEYS }, commits, "own");
  expect(txns.flatMap(idsOf)).toEqual(commits.map((one) => one.writes.txId));
  for (const txn of txns) expect(opsOf(txn)).toBeLessThanOrEqual(LIMITS.etcdTxnOpsMax);
  const small = commits.filter((one) => one.writes.newVotes.length <= 5);
  expect(planTxns({ keys: KEYS }, small, "own")[0]?.commits.length).toBeGreaterThan(100);
});

test("a large committee's votes fill their Txns, and each is in the Txn of its proofs", () => {
  const cluster = testCluster({ trustees: 50, threshold: 34 });
  const specs = Array.from({ length: 64 }, (_, i) => ({ txId: `tx-${i}`, value: 7 }));
  const all = cluster.nodes.flatMap((_, node) => votes(cluster, node, specs));
  const context = { set: cluster.set, bans: new Map(), verify: cluster.verify };
  const commits = [...Map.groupBy(all, ({ vote }) => vote.txId)].map(([txId, own]) => {
    const input = { votes: own, nowMs: NOW_MS, deadlinePassed: false };
    return { version: 0n, writes: decide(emptySnapshot(txId), input, context).writes };
  });
  // This commit needs a Txn of its own, which divides the ids that would share proofs.
  commits[20].writes = { ...commits[20].writes, bans: [BAN] };
  const txns = planTxns({ keys: KEYS, dataVersion: DATA_VERSIONS.newest }, commits, "shared");
  expect(txns.map((txn) => txn.commits.length)).toEqual([1, 47, 16]);
  for (const txn of txns) {
    const shared = txn.commits.filter(({ request }) => /"proofs"/.test(firstValueOf(request)));
    expect(txn.proofs.flatMap(({ txIds }) => txIds)).toEqual(idsOf({ commits: shared }));
    expect(opsOf(txn)).toBeLessThanOrEqual(LIMITS.etcdTxnOpsMax);
  }
  expect(txns[2].proofs).toHaveLength(1);
});

test("a commit that bans goes alone", () => {
  const crime: TxWrites = writesOf("tx", 5, false);
  const commits = [crime, { ...crime, bans: [BAN] }, crime].map((writes, index) => ({
    version: 0n,
    writes: { ...writes, txId: txIdOf(`tx-${index}`) },
  }));
  expect(planTxns({ keys: KEYS }, commits, "own").map(idsOf)).toEqual([["tx-1"], ["tx-0", "tx-2"]]);
});

test("a stored vote is the text of core's format", () => {
  for (const vote of writesOf("tx", 5, true).newVotes)
    expect(writeVote(vote, vote.peerId)).toBe(JSON.stringify(voteToJson(vote, vote.peerId)));
});

test("a commit that convicts dissenters of a hundred trustees fits a request, with all their evidence", () => {
  const fixture = new TallyFixture(CLUSTER, 100);
  // The longest id there is, and each vote with a place in the largest frame.
  const txId = txIdOf("t".repeat(LIMITS.txIdCharsMax));
  const path = Buffer.alloc(8 * 32).toString("base64");
  const cast = fixture.members.map((_, i) => {
    const vote = fixture.vote(i, txId, valueOf(i < 33 ? 8n : LIMITS.valueMax));
    return { ...vote, proof: { ...vote.proof, path } };
  });
  const { writes, more } = decide(
    emptySnapshot(txId),
    { votes: cast, nowMs: NOW_MS, deadlinePassed: false },
    { set: fixture.charter, bans: new Map(), verify: fixture.verify },
  );
  if (writes === null) throw new Error("votes on a new transaction change it");
  expect(more).toBe(true);
  expect(writes.bans.length).toBeGreaterThan(0);
  const { sizeBytes } = planCommit(KEYS, { version: 0n, writes });
  expect(sizeBytes).toBeLessThan(1.5 * 1024 * 1024);
});
