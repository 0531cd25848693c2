import { doubleVotingEvidence, signReceipt, toBase64 } from "@quorate/core";
import { createAuditLog } from "@quorate/etcd-mode/postgres-store";
import { castVotes, nodeAt, type TestNode, testCluster, txIdOf, vote } from "@quorate/testkit";
import type { Pool } from "pg";
import { expect, test } from "vitest";
import { withProjectorFaultPoints } from "../../kit/hooks/faults/faulty-ports.ts";
import { startDatabase, startTally } from "./stores.ts";
import { soon } from "./world.ts";

// crash-points.test.ts kills a whole submitter at the same points.
const POINTS = ["projector.append.before", "projector.append.after"] as const;
const ROUNDS = [...POINTS, ...POINTS.toReversed()];
const NOW_MS = Date.UTC(2026, 0, 1);

// Three trustees have a part in each round, and four always vote.
const cluster = testCluster({ trustees: 4 + 3 * ROUNDS.length, threshold: 4 });
const { store, epochVersion, claimAndConfirm, project } = await startTally(
  cluster.set,
  cluster.verify,
);
const openSchema = await startDatabase();

/** One of everything that history keeps: votes to a confirmation, a proof, silences, a forged ban, receipts. */
async function makeHistory(round: number): Promise<void> {
  const [proven, silent, refuser] = [4 + 3 * round, 5 + 3 * round, 6 + 3 * round];
  const [good, txId] = [txIdOf(`good-${round}`), txIdOf(`tx-${round}`)];
  const atMs = NOW_MS + round * 1_000;
  const votes = [0, 1, 2, 3, silent].map((i) => vote(cluster, i, good, 7));
  await castVotes(store, cluster.set, epochVersion, { txId: good, votes });
  const double = doubleVotingEvidence(
    vote(cluster, proven, txId, 7),
    vote(cluster, proven, txId, 8),
  );
  const observed = { openedAtMs: NOW_MS, deadlineAtMs: NOW_MS + 1, voted: [] };
  const silence = {
    type: "SILENT_FAILURE",
    nodeId: nodeAt(cluster, silent).nodeId,
    ...observed,
  } as const;
  for (const [index, grade, evidence, reason] of [
    [proven, "PROOF", double, "DOUBLE_VOTING"],
    [silent, "OPINION", silence, "MINORITY_VOTE"],
  ] as const) {
    const { peerId, nodeId } = nodeAt(cluster, index);
    const who = { peerId, nodeId, grade, evidence };
    await store.recordViolation({
      violation: { ...who, txId, type: evidence.type, detectedAtMs: atMs },
      ban: { ...who, reason, bannedAtMs: atMs },
    });
  }
  await store.recordReceipts(
    [0, 1, 2].map((n) => receipt(nodeAt(cluster, refuser), round * 3 + n)),
  );
  // The silent one has voted on it too, and so makes up for a hundredth of its penalty.
  await claimAndConfirm([good]);
}

function receipt({ nodeId, peerId, signer }: TestNode, sequence: number) {
  const issuer = {
    clusterId: cluster.set.clusterId,
    nodeId,
    peerId,
    sequence,
    runStartedAtMs: NOW_MS,
  };
  const times = { issuedAtMs: NOW_MS + sequence, firstAtMs: NOW_MS, lastAtMs: NOW_MS };
  const what = { reason: "quota", count: 1, messageHash: toBase64(new Uint8Array(32)) } as const;
  const whose = { txId: null, voter: null, author: null, forwarder: null };
  return signReceipt({ ...issuer, ...times, ...what, ...whose }, (bytes) => signer.sign(bytes));
}

/** Runs a new projector until it is at the tally's present revision, or dies at a point. @returns why it ended */
async function projectInto(pool: Pool, dieAt = ""): Promise<unknown> {
  const life = new AbortController();
  const audit = withProjectorFaultPoints(createAuditLog(pool), (point) => {
    if (point === dieAt) life.abort("died");
    life.signal.throwIfAborted();
  });
  const running = project(audit, life.signal);
  const until = await store.revision();
  await soon(
    async () => life.signal.aborted || (!dieAt && (await audit.position()) === until),
    20_000,
  ).toBe(true);
  life.abort("done");
  await running;
  return life.signal.reason;
}

const TABLES: Readonly<Record<string, string>> = {
  position: "SELECT revision::text FROM projector_position",
  votes: "SELECT tx_id, node_id, revision::text FROM vote_history ORDER BY 1, 2",
  violations: `SELECT tx_id, peer_id, violation_type, evidence_json, verified, revision::text
    FROM byzantine_violations ORDER BY id`,
  bans: "SELECT peer_id, reason, grade, evidence_json, revision::text FROM banned_peers ORDER BY 1",
  receipts: "SELECT receipt, revision::text FROM discard_receipts ORDER BY id",
  transactions: `SELECT tx_id, status, record, revision::text, decided_revision::text
    FROM transaction_history ORDER BY 1`,
  reputations: "SELECT * FROM node_reputation ORDER BY peer_id",
};

async function dump(pool: Pool) {
  const tables = Object.entries(TABLES).map(
    async ([name, text]) => [name, (await pool.query(text)).rows] as const,
  );
  return Object.fromEntries(await Promise.all(tables));
}

test("a projector that dies before and after its commits leaves everything in history once, as one that never died", async () => {
  const [dying, living] = [await openSchema("dying"), await openSchema("living")];
  for (const [round, point] of ROUNDS.entries()) {
    await makeHistory(round);
    const before = await dump(dying);
    expect(await projectInto(dying, point)).toBe("died");
    const after = await dump(dying);
    // Before the append it left nothing; after it, all of that batch.
    if (point === "projector.append.before") expect(after).toEqual(before);
    else expect(after["position"]).not.toEqual(before["position"]);
  }
  for (const pool of [dying, living]) await projectInto(pool);
  const tables = await dump(dying);
  expect(tables).toEqual(await dump(living));
  const rounds = ROUNDS.length;
  const counts = Object.entries(tables).map(([name, rows]) => [name, rows.length]);
  expect(Object.fromEntries(counts)).toEqual({
    position: 1,
    votes: 5 * rounds,
    violations: 2 * rounds,
    bans: rounds,
    receipts: 3 * rounds,
    transactions: rounds,
    reputations: 4 + 2 * rounds,
  });
  const penalties = tables["reputations"]
    ?.map((row) => Number(row.penalty))
    .filter((one) => one > 0);
  // One silence, and one decided transaction.
  expect(penalties).toEqual(ROUNDS.map(() => 0.1 * 0.99));
});
