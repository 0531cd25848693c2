import { rm } from "node:fs/promises";
import { join } from "node:path";
import { createNodeClient } from "@quorate/api";
import { expect, onTestFinished, test, vi } from "vitest";
import { quorate, soon, startWorld } from "./world.ts";

// What is voted on again after a restore must not be cut off by a slow machine.
const rules = { deadlineMs: 600_000 };
const world = await startWorld("restored", { trustees: 2, threshold: 2, rules });
const { directory, servers, cluster, database, expectOnChain } = world;
/** Taken when only the first transactions were there. */
const backup = join(directory, "backup");
/** All that was ever voted on, with its value. */
const voted: Record<string, string> = {};

test("a backup of a running cluster verifies", async () => {
  await vote("a-1", "a-2", "a-3");
  await allOnChain();
  await projected("a-3");
  await quorate(["backup", "--config", cluster.submitter.configFile, "--out", backup]);
  expect(JSON.parse(await quorate(["backup", "verify", backup, "--json"])).ok).toBe(true);
  await vote("b-1", "b-2", "b-3");
  await allOnChain();
});

test("a restore of etcd fails on a machine without its tool, and prints the command", async () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv("PATH", "").stubEnv("QUORATE_ETCDCTL", "").stubEnv("QUORATE_ETCD", directory);
  const restoring = quorate(["restore", "--from", backup, "--etcd-data-dir", join(directory, "x")]);
  await expect(restoring).rejects.toThrow(/NOT restored.*etcdutl snapshot restore.*expected 1 /s);
});

/** All trustees vote; the value is new for each id, and the same each time that id is voted on. */
async function vote(...txIds: readonly string[]): Promise<void> {
  for (const txId of txIds) {
    const value = (voted[txId] ??= String(Object.keys(voted).length + 1));
    for (const node of cluster.nodes) await createNodeClient(node).vote(txId, value);
  }
}

const allOnChain = () => soon(() => expectOnChain(voted), 60_000).toBeUndefined();
const count = async (from: string) => (await database.query(`SELECT 1 FROM ${from}`)).rowCount;

/** Waits until history calls them confirmed. */
async function projected(...txIds: readonly string[]): Promise<void> {
  for (const id of txIds)
    await soon(() =>
      count(`transaction_history WHERE tx_id = '${id}' AND status = 'CONFIRMED'`),
    ).toBe(1);
}

async function restoreDatabase(): Promise<void> {
  const to = ["--postgres", servers.postgres.url, "--replace", "--cluster-id", cluster.clusterId];
  await quorate(["restore", "--from", backup, ...to]);
}

/** As an operator does it: the member's directory anew, out of the snapshot. */
async function restoreEtcd(): Promise<void> {
  const member = servers.etcd.members[0] ?? expect.fail("there is an etcd");
  const { name, peerUrl } = member;
  await member.stop();
  const dataDir = join(directory, "servers", "etcd", name);
  await rm(dataDir, { recursive: true });
  const of = ["--etcd-data-dir", dataDir, "--etcd-name", name, "--etcd-peer-url", peerUrl];
  const said = JSON.parse(await quorate(["restore", "--from", backup, ...of, "--json"]));
  expect(said.etcd).toMatchObject({ restored: name, commands: [] });
  await member.restart();
}

test("a restored dump of yesterday sends nothing again, and goes on without an operator", async () => {
  await cluster.submitter.stop();
  // Decided while it is away, so that the restored submitter finds work at once.
  await vote("c-1");
  await restoreDatabase();
  await cluster.submitter.start();
  await vote("c-2");
  await allOnChain();
  // What was decided after the backup is in history again, out of etcd.
  await projected("c-2", "b-3");
  // The database has found in the contract what it had lost.
  await soon(() => count("submission WHERE state = 'FINALIZED'")).toBe(Object.keys(voted).length);
});

test("an etcd restored from an older snapshot leads to no second record, and history goes on", async () => {
  await cluster.stop();
  await restoreEtcd();
  expect([...(await world.inEtcd("decisions/")).keys()]).toEqual(["a-1", "a-2", "a-3"]);
  await Promise.all([cluster.submitter, ...cluster.nodes].map((app) => app.start()));
  // Its votes are lost, and its trustees give the same ones again.
  await vote("b-1", "e-1");
  await allOnChain();
  const wait = { until: ["CONFIRMED"], timeoutMs: 30_000 } as const;
  for (const txId of ["b-1", "e-1"])
    expect((await createNodeClient(world.nodeAt(0)).transaction(txId, wait))?.status).toBe(
      "CONFIRMED",
    );
  // The last three are known to history alone now.
  await projected("e-1", "b-2", "b-3", "c-2");
  const { rows } = await database.query("SELECT reason FROM history_restart ORDER BY id DESC");
  expect(rows[0]?.reason).toContain("it is the cluster ");
  expect(await count("history_contradiction")).toBe(0);
  await world.blocksPass(8n);
  await expectOnChain(voted);
});

test("both restored lead to no second record either", async () => {
  await cluster.stop();
  await restoreEtcd();
  await restoreDatabase();
  await Promise.all(cluster.nodes.map((app) => app.start()));
  // Recorded long ago, and known neither to etcd nor to the database.
  await vote("b-2", "f-1");
  await cluster.submitter.start();
  await allOnChain();
  await projected("b-2", "f-1");
  await expectOnChain(voted);
});
