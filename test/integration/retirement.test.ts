import { readdir, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { createNodeClient } from "@quorate/api";
import { expect, test } from "vitest";
import { quorate, soon, startWorld } from "./world.ts";

const retention = { intervalMs: 1_000, earlyAfterMs: 5_000, votesMs: 8_000, recordsMs: 8_000 };
const world = await startWorld("retiring", {
  trustees: 3,
  threshold: 2,
  rules: { deadlineMs: 2_000 },
  placeOf: (name) => (name === "submitter" ? { settings: [{ retention }] } : {}),
});
const clientAt = (index: number) => createNodeClient(world.nodeAt(index));
const keysOf = async (txId: string) =>
  [...(await world.inEtcd("")).keys()].filter((key) => key.split("/").includes(txId));
const ARCHIVED = { code: "TX_ARCHIVED", httpStatus: 410 };

async function expectRetired(index: number): Promise<void> {
  for (const value of ["8", "7"])
    await expect(clientAt(index).vote("paid", value)).rejects.toMatchObject(ARCHIVED);
  const message = expect.stringContaining("the contract holds 7");
  await expect(clientAt(index).transaction("paid")).rejects.toMatchObject({ ...ARCHIVED, message });
}

test("a result leaves etcd with its silence, history keeps that, and an abort stays", async () => {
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

test("a voter and a late trustee refuse the id, and tell its value", async () => {
  for (const index of [0, 2]) await expectRetired(index);
});

test("so does a trustee that has lost its vote journal and its index", async () => {
  const node = world.nodeAt(1);
  await node.stop();
  const directory = dirname(node.configFile);
  const files = (await readdir(directory)).filter((name) => name.startsWith("votes.journal"));
  expect(files).toContain("votes.journal.spent");
  for (const name of files) await rm(join(directory, name));
  await node.start();
  await expectRetired(1);
  await world.settle("next", "9", "in turn");
  await world.expectOnChain({ paid: "7", next: "9" });
  expect([await keysOf("paid"), (await world.inEtcd("banned/")).size]).toEqual([[], 0]);
});

test("a backup with a retired result verifies", async () => {
  const backup = join(world.directory, "backup");
  await quorate(["backup", "--config", world.cluster.submitter.configFile, "--out", backup]);
  expect(JSON.parse(await quorate(["backup", "verify", backup, "--json"])).ok).toBe(true);
});
