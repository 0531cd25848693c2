import { spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import {
  doubleVotingEvidence,
  type PeerId,
  type Receipt,
  signReceipt,
  toBase64,
} from "@quorate/core";
import { migrate } from "@quorate/store-postgres";
import {
  castVotes,
  memoryLogger,
  nodeAt,
  type TestNode,
  testCluster,
  txIdOf,
  vote,
} from "@quorate/testkit";
import { Client } from "pg";
import { expect, test } from "vitest";
import { claimAndConfirm, startDatabase, startTally } from "./world.ts";

const CLUSTER = "crashes";
const POINTS = ["projector.append.before", "projector.append.after"] as const;
const ROUNDS = [...POINTS, ...POINTS.toReversed()];
const PROGRAM = fileURLToPath(new URL("./projector-process.ts", import.meta.url));
const NOW_MS = Date.UTC(2026, 0, 1);

// Three trustees have a part in each round, and four always vote.
const cluster = testCluster({
  trustees: 4 + 3 * ROUNDS.length,
  threshold: 4,
  clusterId: CLUSTER,
});
const { etcd, store } = await startTally(cluster.set);
const postgres = await startDatabase();

/** One of everything that history keeps: votes to a confirmation, a proof, silences, a forged ban, receipts. */
async function makeHistory(round: number): Promise<void> {
  const at = (i: number): TestNode => nodeAt(cluster, i + 3 * round);
  const [proven, silent, refuser] = [at(4), at(5), at(6)];
  const txId = `tx-${round}`;
  const detectedAtMs = NOW_MS + round * 1_000;
  const votes = [0, 1, 2, 3, 5 + 3 * round].map((i) => vote(cluster, i, `good-${round}`, 7));
  const { epochVersion } = await store.readConfig();
  await castVotes(store, cluster.set, epochVersion, { txId: txIdOf(`good-${round}`), votes });
  await recordDoubleVote(proven, 4 + 3 * round, txId, detectedAtMs);
  await recordSilence(silent, txId, detectedAtMs);
  const { peerId } = refuser;
  await store.recordReceipts([0, 1, 2].map((n) => receipt(refuser, round * 3 + n, peerId)));
  // The silent one has voted on it too, and so makes up for a hundredth of its penalty.
  await claimAndConfirm(store, [txIdOf(`good-${round}`)], cluster.verify);
}

async function recordDoubleVote(
  { peerId, nodeId }: TestNode,
  index: number,
  txId: string,
  detectedAtMs: number,
): Promise<void> {
  const evidence = doubleVotingEvidence(
    vote(cluster, index, txId, 7),
    vote(cluster, index, txId, 8),
  );
  const who = { peerId, nodeId, grade: "PROOF", evidence } as const;
  await store.recordViolation({
    violation: { ...who, txId: txIdOf(txId), type: "DOUBLE_VOTING", detectedAtMs },
    ban: { ...who, reason: "DOUBLE_VOTING", bannedAtMs: detectedAtMs },
  });
}

async function recordSilence(
  { peerId, nodeId }: TestNode,
  txId: string,
  detectedAtMs: number,
): Promise<void> {
  const observed = { openedAtMs: NOW_MS, deadlineAtMs: NOW_MS + 1, voted: [] };
  const evidence = { type: "SILENT_FAILURE", nodeId, ...observed } as const;
  const who = { peerId, nodeId, grade: "OPINION", evidence } as const;
  await store.recordViolation({
    violation: { ...who, txId: txIdOf(txId), type: "SILENT_FAILURE", detectedAtMs },
    ban: { ...who, reason: "MINORITY_VOTE", bannedAtMs: detectedAtMs },
  });
}

function receipt({ nodeId, signer }: TestNode, sequence: number, peerId: PeerId): Receipt {
  return signReceipt(
    {
      clusterId: cluster.set.clusterId,
      nodeId,
      peerId,
      sequence,
      runStartedAtMs: NOW_MS,
      issuedAtMs: NOW_MS + sequence,
      reason: "quota",
      count: 1,
      firstAtMs: NOW_MS,
      lastAtMs: NOW_MS,
      messageHash: toBase64(new Uint8Array(32)),
      txId: null,
      voter: null,
      author: null,
      forwarder: null,
    },
    (message) => signer.sign(message),
  );
}

/** Runs a projector until it is at the tally's present revision, or until it dies. @returns how it ended */
async function project(schema: string, dieAt = ""): Promise<string> {
  const [endpoint = ""] = etcd.endpoints;
  const until = (await store.revision()).toString();
  const args = [endpoint, CLUSTER, postgres.url, schema, until, dieAt];
  const child = spawn(process.execPath, ["--conditions=@quorate/source", PROGRAM, ...args], {
    stdio: ["ignore", "inherit", "inherit"],
    timeout: 30_000,
    killSignal: "SIGTERM",
  });
  const [code, signal] = (await once(child, "exit")) as [number | null, string | null];
  return signal ?? `code ${String(code)}`;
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

async function dump(schema: string): Promise<Readonly<Record<string, readonly unknown[]>>> {
  const client = new Client({ connectionString: postgres.url });
  await client.connect();
  try {
    await client.query(`SET search_path TO ${schema}`);
    const tables: Record<string, readonly unknown[]> = {};
    for (const [name, text] of Object.entries(TABLES))
      tables[name] = (await client.query(text)).rows;
    return tables;
  } finally {
    await client.end();
  }
}

test("a projector killed before and after its commits leaves everything in history once, as one that never died", async () => {
  for (const schema of ["dying", "living"])
    await migrate({ url: postgres.url, schema, logger: memoryLogger() });
  for (const [round, point] of ROUNDS.entries()) {
    await makeHistory(round);
    const before = await dump("dying");
    expect(await project("dying", point)).toBe("SIGKILL");
    const after = await dump("dying");
    // Before the append it left nothing; after it, all of that batch.
    if (point === "projector.append.before") expect(after).toEqual(before);
    else expect(after["position"]).not.toEqual(before["position"]);
  }
  expect(await project("dying")).toBe("code 0");
  expect(await project("living")).toBe("code 0");
  const dying = await dump("dying");
  expect(dying).toEqual(await dump("living"));
  const rounds = ROUNDS.length;
  const counts = Object.fromEntries(
    Object.entries(dying).map(([name, rows]) => [name, rows.length]),
  );
  expect(counts).toEqual({
    position: 1,
    votes: 5 * rounds,
    violations: 2 * rounds,
    bans: rounds,
    receipts: 3 * rounds,
    transactions: rounds,
    reputations: 4 + 2 * rounds,
  });
  const penalties = (dying["reputations"] ?? [])
    .map((row) => Number(Reflect.get(Object(row), "penalty")))
    .filter((penalty) => penalty > 0);
  // One silence, and one decided transaction.
  expect(penalties).toEqual(ROUNDS.map(() => 0.1 * 0.99));
});
