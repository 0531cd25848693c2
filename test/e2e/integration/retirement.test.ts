import { readdir, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { createNodeClient } from "@quorate/api";
import { schemaOf } from "@quorate/etcd-mode/postgres-store";
import { expect, test } from "vitest";
import { auditAt, certifiedEntries } from "../../scenarios/lib/check/ledger.ts";
import { quorate, soon, startWorld } from "./world.ts";

const retention = { intervalMs: 1_000, earlyAfterMs: 5_000, votesMs: 8_000, recordsMs: 8_000 };
const world = await startWorld("retiring", {
  trustees: 3,
  threshold: 2,
  rules: { deadlineMs: 2_000 },
  ledger: { anchorMs: 3_600_000 },
  placeOf: (name) => (name === "submitter" ? { settings: [{ retention }] } : {}),
});
const clientAt = (index: number) => createNodeClient(world.nodeAt(index));
const keysOf = async (txId: string) =>
  [...(await world.inEtcd("")).keys()].filter((key) => key.split("/").includes(txId));
const earlyBackup = join(world.directory, "early-backup");
const ARCHIVED = { code: "TX_ARCHIVED", httpStatus: 410 };

async function expectRetired(index: number): Promise<void> {
  const outvoted = { code: "OUTVOTED", message: expect.stringContaining("decided with 7") };
  await expect(clientAt(index).vote("paid", "8")).rejects.toMatchObject(outvoted);
  await expect(clientAt(index).vote("paid", "7")).rejects.toMatchObject(ARCHIVED);
  const message = expect.stringContaining("the contract holds 7");
  await expect(clientAt(index).transaction("paid")).rejects.toMatchObject({ ...ARCHIVED, message });
}

async function loseJournalAndIndex(node): Promise<void> {
  const directory = dirname(node.configFile);
  const files = (await readdir(directory)).filter((name) => name.startsWith("votes.journal"));
  expect(files).toContain("votes.journal.spent");
  for (const name of files) await rm(join(directory, name), { recursive: true });
}

test("a result leaves etcd with its silence, history keeps that, and an abort stays", async () => {
  await clientAt(0).vote("paid", "7");
  await quorate(["backup", "--config", world.cluster.submitter.configFile, "--out", earlyBackup]);
  for (const index of [0, 1]) {
    await clientAt(index).vote("paid", "7");
    await clientAt(index).vote("split", String(index));
  }
  await soon(() => keysOf("paid"), 60_000).toEqual([]);
  await soon(() => keysOf("split")).not.toContain("transaction_status/split");
  expect(await keysOf("split")).toContain("decisions/split");
  const { rows } = await world.database.query(
    "SELECT violation_type AS type FROM byzantine_violations WHERE tx_id = 'paid'",
  );
  expect(rows).toEqual([{ type: "SILENT_FAILURE" }]);
}, 120_000);

test("a retired silence still answers on the node's routes, and each silence is listed once", async () => {
  const client = clientAt(0);
  const { evidence, next } = await client.evidence();
  const paid = evidence.filter(({ txId }) => txId === "paid");
  expect([paid, next]).toMatchObject([[{ nodeId: "trustee-3", type: "SILENT_FAILURE" }], null]);
  const ids = (list) => list.map(({ id }) => id).toSorted();
  expect(ids(evidence)).toEqual(ids((await client.evidence({ source: "history" })).evidence));
  expect((await client.evidence({ tx: "paid" })).evidence).toEqual(paid);
  expect(await client.evidenceOf(paid[0].id)).toMatchObject({
    ...paid[0],
    evidence: { voted: ["trustee-1", "trustee-2"] },
  });
  await expect(client.evidenceOf(paid[0].id.replace("paid", "never"))).rejects.toMatchObject({
    code: "EVIDENCE_UNKNOWN",
  });
});

test("a voter and a late trustee refuse the id, and tell its value", async () => {
  for (const index of [0, 2]) await expectRetired(index);
});

test("so does a trustee that has lost its vote journal and its index", async () => {
  const node = world.nodeAt(1);
  await node.stop();
  await loseJournalAndIndex(node);
  await node.start();
  await expectRetired(1);
  await world.settle("next", "9", "in turn");
  await world.expectOnChain({ paid: "7", next: "9" });
  expect([await keysOf("paid"), (await world.inEtcd("banned/")).size]).toEqual([[], 0]);
});

test("a vote that shares its proof has the same proof of its own in SQL and from the client", async () => {
  // Three owners commit them, so at least one has enough votes to share a proof.
  const txIds = Array.from({ length: 12 }, (_, i) => `batch-${i}`);
  await clientAt(0).voteBatch(txIds.map((txId) => ({ txId, value: "3" })));
  const stored = async () =>
    (
      await world.database.query(`SELECT tx_id, proof, vote_proof(tx_id, node_id) AS vote
        FROM vote_history WHERE tx_id LIKE 'batch-%'`)
    ).rows;
  await soon(stored).toHaveLength(txIds.length);
  const rows = await stored();
  expect(rows.some(({ proof }) => proof.path === undefined)).toBe(true);
  for (const { tx_id: txId, vote } of rows)
    expect(await clientAt(0).votes(txId)).toEqual({ votes: [{ nodeId: "trustee-1", vote }] });
  expect(await clientAt(0).votes("never")).toEqual({ votes: [] });
});

test("a backup with a retired result verifies", async () => {
  const backup = join(world.directory, "backup");
  await quorate(["backup", "--config", world.cluster.submitter.configFile, "--out", backup]);
  expect(JSON.parse(await quorate(["backup", "verify", backup, "--json"])).ok).toBe(true);
});

test("a restore of both stores reopens the id, and the ledger keeps its one outcome", async () => {
  const { cluster, servers } = world;
  const processes = [cluster.submitter, ...cluster.nodes];
  await Promise.all(processes.map((one) => one.stop()));
  const restore = (...flags) => quorate(["restore", "--from", earlyBackup, ...flags]);
  const schema = schemaOf(cluster.clusterId);
  await restore("--postgres", servers.postgres.url, "--schema", schema, "--replace");
  const [member] = servers.etcd.members;
  const dataDir = join(world.directory, "servers", "etcd", member.name);
  await member.stop();
  await rm(dataDir, { recursive: true });
  const identity = ["--etcd-name", member.name, "--etcd-peer-url", member.peerUrl];
  await restore("--etcd-data-dir", dataDir, ...identity);
  await member.restart();
  expect(await keysOf("paid")).toContain("transaction_status/paid");
  await loseJournalAndIndex(world.nodeAt(1));
  await Promise.all(processes.map((one) => one.start()));

  for (const index of [0, 1, 2])
    await expect(clientAt(index).vote("paid", "8")).rejects.toMatchObject({
      code: expect.stringMatching(/OUTVOTED|ALREADY_VOTED/),
    });
  await world.settle("restored", "5", "in turn");
  await world.expectOnChain({ paid: "7", next: "9", restored: "5" });
  expect((await world.inEtcd("banned/")).size).toBe(0);

  const decisionsOn = async (txId) =>
    (await certifiedEntries(cluster.submitter))
      .flatMap((entry) => entry.decisions ?? [])
      .filter((decision) => decision.txId === txId);
  await soon(() => decisionsOn("restored"), 60_000).toHaveLength(1);
  expect(await decisionsOn("paid")).toMatchObject([{ value: "7" }]);
  expect((await auditAt(cluster.submitter)).report).toMatchObject({ verdict: "PASS" });
});
