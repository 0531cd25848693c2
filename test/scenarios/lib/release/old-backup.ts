import assert from "node:assert/strict";
import { cp, rm, truncate } from "node:fs/promises";
import { join } from "node:path";
import { createNodeClient, createSubmitterClient } from "@quorate/api";
import { CURRENT } from "../../../upgrade/lib/releases.ts";
import { DUPLICATE, type LogFound, RECORDED, readLogs } from "../check/find.ts";
import { recordKey } from "../check/judge.ts";
import { executedIn } from "../check/log-files.ts";
import { audit, awaitLedger, OPEN, RESULT } from "./history.ts";
import type { OldCluster } from "./old-cluster.ts";

const KEY_FILES = ["node.key", "evm.key"];

/** The first trustee's offline copy. In the trustees' order the only other backup is a copy of the ledger. */
export async function copyKeys({ nodes, path }: OldCluster): Promise<void> {
  for (const file of KEY_FILES) await cp(path(nodes[0].name, file), path("key-copy", file));
}

/**
 * Restores what was kept under the old release, as the manual says for this order. The cluster must
 * work on, and send nothing again that the chain has got since the backup.
 */
export async function restoreOldBackup(drill: OldCluster): Promise<void> {
  const { stage, cluster, nodes } = drill;
  stage.say(`restoring the backup of ${drill.old.version}`);
  const eventsBefore = (await readLogs(cluster.places)).length;
  await (drill.order === "etcd" ? restoreStores(drill) : restoreNode(drill));

  const clients = nodes.map((node) => createNodeClient(node));
  await Promise.all(clients.map((client) => client.vote("restored", "9")));
  const seen = await clients[0].transaction("restored", {
    until: ["CONFIRMED"],
    timeoutMs: 60_000,
  });
  assert.equal(seen?.status, "CONFIRMED");

  const restored = recordKey(cluster.clusterId, "restored");
  // In the trustees' order a second trustee may send the new result while it is on its way.
  const isTakeover = ({ topic, key }: LogFound) =>
    drill.order === "trustees" && topic === DUPLICATE && key === restored;
  const events = (await readLogs(cluster.places)).slice(eventsBefore);
  assert.deepEqual(
    events
      .filter((event) => !isTakeover(event))
      .map(({ topic, key, value }) => [topic, key, value]),
    [[RECORDED, restored, 9n]],
  );
  assert.equal((await stage.under("banned/")).size, 1, "an honest trustee is banned");
  await awaitLedger(drill, "restored");
  await audit(drill, CURRENT, "--since", drill.path("ledger-copy"));
}

/** A node has lost its blocks, and its key files are damaged. It replays both releases' blocks from its peers. */
async function restoreNode(drill: OldCluster): Promise<void> {
  const { nodes, path, until } = drill;
  const [node] = nodes;
  const blocks = path(node.name, "blocks");
  await node.stop();
  const height = executedIn(blocks);
  await rm(blocks, { recursive: true });
  for (const file of KEY_FILES) await truncate(path(node.name, file));
  await cp(path("key-copy"), path(node.name), { recursive: true });
  await drill.replace([node], CURRENT);
  await until(`${node.name} to replay ${height} blocks`, () => executedIn(blocks) >= height);
  const { run } = drill.cli(CURRENT, node);
  await run("audit", path("ledger-copy"), "--charter", path("charter.json"));
}

async function restoreStores(drill: OldCluster): Promise<void> {
  const { stage, cluster, nodes } = drill;
  await cluster.stop();
  await replaceData(drill);
  const open = (await stage.under("transaction_status/")).get(OPEN[0]);
  assert.equal(open, "COLLECTING", "etcd has not gone back to the backup");
  await drill.replace([...nodes, ...cluster.submitters], CURRENT);

  const submission = await createSubmitterClient(cluster.submitter).submission(RESULT.txId);
  assert.partialDeepStrictEqual(submission, { ...RESULT, state: "FINALIZED" });
  // The restore has lost votes on this id. A node that knows the id from the chain refuses them.
  const votes = nodes.map((node) => createNodeClient(node).vote(OPEN[0], "7", { retryMs: 0 }));
  await Promise.allSettled(votes);
}

async function replaceData({ stage, cluster, cli, path }: OldCluster): Promise<void> {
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
  const identity = ["--etcd-name", member.name, "--etcd-peer-url", member.peerUrl];
  await restore("--etcd-data-dir", dataDir, ...identity);
  await member.restart();
}
