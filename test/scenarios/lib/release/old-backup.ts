import assert from "node:assert/strict";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { createNodeClient, createSubmitterClient } from "@quorate/api";
import { CURRENT } from "../../../release/lib/releases.ts";
import { RECORDED, readLogs } from "../check/find.ts";
import { recordKey } from "../check/judge.ts";
import { audit, awaitLedger, OPEN, RESULT } from "./history.ts";
import type { OldCluster } from "./old-cluster.ts";

/**
 * Restores etcd and PostgreSQL from the old release's backup, as the manual says. The cluster must
 * work on, and send nothing again that the chain has got since the backup.
 */
export async function restoreOldBackup(drill: OldCluster): Promise<void> {
  const { stage, cluster, nodes } = drill;
  const { places } = cluster;
  stage.say(`restoring the backup of ${drill.old.version}`);
  const eventsBefore = (await readLogs(places)).length;
  await cluster.stop();
  await restoreStores(drill);
  const open = (await stage.under("transaction_status/")).get(OPEN[0]);
  assert.equal(open, "COLLECTING", "etcd has not gone back to the backup");
  await drill.replace([...nodes, ...cluster.submitters], CURRENT);

  const submission = await createSubmitterClient(cluster.submitter).submission(RESULT.txId);
  assert.partialDeepStrictEqual(submission, { ...RESULT, state: "FINALIZED" });

  const clients = nodes.map((node) => createNodeClient(node));
  // The restore has lost votes on this id. A node that knows the id from the chain refuses them.
  await Promise.allSettled(clients.map((client) => client.vote(OPEN[0], "7", { retryMs: 0 })));
  await Promise.all(clients.map((client) => client.vote("restored", "9")));
  const seen = await clients[0].transaction("restored", {
    until: ["CONFIRMED"],
    timeoutMs: 60_000,
  });
  assert.equal(seen?.status, "CONFIRMED");

  const events = (await readLogs(places)).slice(eventsBefore);
  assert.deepEqual(
    events.map(({ topic, key, value }) => [topic, key, value]),
    [[RECORDED, recordKey(cluster.clusterId, "restored"), 9n]],
  );
  assert.equal((await stage.under("banned/")).size, 1, "an honest trustee is banned");
  await awaitLedger(drill, "restored");
  await audit(drill, CURRENT, "--since", drill.path("ledger-copy"));
}

async function restoreStores({ stage, cluster, cli, path }: OldCluster): Promise<void> {
  const { run } = cli(CURRENT, cluster.submitter);
  const restore = (...flags: readonly string[]) =>
    run("restore", "--from", path("backup"), ...flags);
  await run("backup", "verify", path("backup"));

  const { postgresUrl, schema } = cluster.places;
  await restore("--postgres", postgresUrl, "--schema", schema, "--replace");

  const [member] = cluster.servers.etcd.members;
  const dataDir = join(stage.context.directory, "servers", "etcd", member.name);
  await member.stop();
  await rm(dataDir, { recursive: true });
  await restore(
    "--etcd-data-dir",
    dataDir,
    "--etcd-name",
    member.name,
    "--etcd-peer-url",
    member.peerUrl,
  );
  await member.restart();
}
