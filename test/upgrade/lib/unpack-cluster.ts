// Prepares the files of a release's stopped cluster for today's programs.

import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { unwrap } from "@quorate/core";
import { type LocalServers, managedApp, startLocalServers } from "@quorate/dev/cluster";
import { freePort } from "@quorate/dev/servers";
import { loadCharter } from "@quorate/platform/files";
import { scratchFile } from "@quorate/testkit";
import { Etcd3 } from "etcd3";
import { onTestFinished } from "vitest";
import { deployOnAnvil } from "../../../packages/dev/src/cluster/chain-setup.ts";
import type { Order } from "../../scenarios/lib/release/old-cluster.ts";
import { jsonOf } from "./file-readers.ts";
import { fixturesOf } from "./fixtures.ts";
import { CURRENT, commandLine, type Tag } from "./releases.ts";

const HOST = "127.0.0.1";
const CENTURY_MS = String(36_500 * 86_400_000);
/** The fixtures get older, and the submitter would soon remove their finished ids. */
const KEEP_ALL = {
  QUORATE_RETENTION_VOTES_MS: CENTURY_MS,
  QUORATE_RETENTION_RECORDS_MS: CENTURY_MS,
  QUORATE_RETENTION_SUBMISSIONS_MS: CENTURY_MS,
};

/**
 * Unpacks a cluster's files, and gives it servers and ports of its own. A fixture has the files of
 * one node and the submitter. It has no chain, so the recorder is deployed again, without records.
 */
export async function unpackCluster(tag: Tag, order: Order) {
  const root = scratchFile("fixture");
  mkdirSync(root);
  execFileSync("tar", ["-xzf", fixturesOf(tag).data, "-C", root, `./${order}`]);
  const directory = join(root, order);
  const servers = await startLocalServers({
    directory: join(root, "servers"),
    etcdMembers: order === "etcd" ? 1 : 0,
  });
  onTestFinished(() => servers.stop());
  const { charter } = unwrap(loadCharter(join(directory, "charter.json")));
  await deployOnAnvil(servers.anvil, charter, []);

  const appOf = async (program: "@quorate/node" | "@quorate/submitter", name: string) => {
    const placeOf = () => (name === "submitter" ? { env: KEEP_ALL } : {});
    const app = managedApp({ directory, placeOf }, program, name, {
      host: HOST,
      port: await freePort(),
    });
    onTestFinished(() => app.kill());
    return app;
  };
  const node = await appOf("@quorate/node", "trustee-1");
  const submitter = order === "etcd" ? await appOf("@quorate/submitter", "submitter") : null;
  const apps = submitter === null ? [node] : [node, submitter];
  const ports = new Map(apps.map((app) => [jsonOf(app.configFile).api.port, portOf(app.url)]));
  const { chain, etcd, postgres } = jsonOf(apps.at(-1).configFile);
  ports.set(portOf(chain.rpcUrls[0]), servers.anvil.port);
  if (order === "etcd") {
    ports.set(portOf(etcd.hosts[0]), portOf(servers.etcd.endpoints[0]));
    ports.set(portOf(postgres.url), portOf(servers.postgres.url));
    await restoreStores(root, servers, postgres.schema);
  } else forgetPeerAddresses(join(directory, node.name, "blocks", "log.db"));
  for (const { configFile } of apps) await movePorts(configFile, ports);
  return { directory, node, submitter };
}

const portOf = (url: string): number => Number(new URL(url).port);

/** A port in a URL, in a multiaddr, or as a setting. */
const PORT = /(?<=127\.0\.0\.1:|\/tcp\/|"port": )\d+/g;

/** Changes nothing but the ports. One that `ports` lacks gets a free one. */
async function movePorts(configFile: string, ports: Map<number, number>): Promise<void> {
  const text = readFileSync(configFile, "utf8");
  for (const port of text.match(PORT).map(Number))
    if (!ports.has(port)) ports.set(port, await freePort());
  writeFileSync(
    configFile,
    text.replaceAll(PORT, (port) => String(ports.get(Number(port)))),
  );
}

/** Another program may have the ports of the fixture's peers, so the node must not dial them. */
function forgetPeerAddresses(logFile: string): void {
  using log = new DatabaseSync(logFile);
  log.exec("DELETE FROM note WHERE kind = 'address'");
}

/** The backup is the fixture's only copy of the servers' data that keeps etcd's revisions. */
async function restoreStores(root: string, servers: LocalServers, schema: string): Promise<void> {
  const { run } = commandLine(CURRENT, root);
  const [member] = servers.etcd.members;
  const dataDir = join(root, "servers", "etcd", member.name);
  await member.stop();
  rmSync(dataDir, { recursive: true });
  const postgres = ["--postgres", servers.postgres.url, "--schema", schema];
  const identity = ["--etcd-name", member.name, "--etcd-peer-url", member.peerUrl];
  const etcd = ["--etcd-data-dir", dataDir, ...identity];
  await run("restore", "--from", "etcd/backup", ...postgres, ...etcd);
  await member.restart();

  // A stopped process leaves neither its address nor its locks.
  const client = new Etcd3({ hosts: [...servers.etcd.endpoints] });
  try {
    const { kvs } = await client.getAll().exec();
    for (const { key, lease } of kvs) if (lease !== "0") await client.delete().key(key);
  } finally {
    client.close();
  }
}
