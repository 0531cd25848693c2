import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Charter, decideClaim, decideConfirm, type TxId, type Verify } from "@quorate/core";
import { startEtcd, startPostgres } from "@quorate/devkit";
import {
  readEtcdPrefix,
  type StartClusterParameters,
  startCluster,
  startLocalServers,
} from "@quorate/localcluster";
import type { TallyStore } from "@quorate/ports";
import { createEtcdTallyStore } from "@quorate/store-etcd";
import { systemClock } from "@quorate/telemetry";
import { memoryLogger, testClusterId } from "@quorate/testkit";
import { Pool } from "pg";
import { afterAll, expect } from "vitest";

// A test file starts what it needs at its top level. All of it ends after the file's last test.
const undo: (() => Promise<unknown>)[] = [];
async function end(): Promise<void> {
  for (const step of undo.splice(0).toReversed()) await step();
}
afterAll(end);

/** A file that fails at its top level runs no hook. */
async function started<T extends { stop(): Promise<void> }>(starting: Promise<T>): Promise<T> {
  try {
    const running = await starting;
    undo.push(() => running.stop());
    return running;
  } catch (error) {
    await end();
    throw error;
  }
}

async function newDirectory(): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), "quorate-integration-"));
  undo.push(() => rm(directory, { recursive: true, force: true }));
  return directory;
}

/** A cluster of real processes on servers of its own. */
export async function startWorld(
  name: string,
  parameters: Omit<StartClusterParameters, "servers" | "directory" | "clusterId">,
) {
  const directory = await newDirectory();
  const servers = await started(
    startLocalServers({ directory: join(directory, "servers"), etcdMembers: 1 }),
  );
  const place = { servers, directory: join(directory, "cluster"), clusterId: testClusterId(name) };
  const cluster = await started(startCluster({ ...place, ...parameters }));
  const database = new Pool({ connectionString: servers.postgres.url, max: 2 });
  undo.push(() => database.end());
  return {
    directory,
    servers,
    cluster,
    database,
    nodeAt: (index: number) => cluster.nodes[index] ?? expect.fail(`no node ${index}`),
    /** The cluster's keys with this prefix, read past our own client. */
    inEtcd: (prefix: string) =>
      readEtcdPrefix(servers.etcd.endpoints[0] ?? "", `/quorate/${name}/${prefix}`),
  };
}

export function openStore(hosts: readonly string[], name: string, quotaBytes?: number) {
  const timeouts = { requestTimeoutMs: 10_000, dialTimeoutMs: 10_000 };
  const store = createEtcdTallyStore(
    { hosts, clusterId: testClusterId(name), ...timeouts, quotaBytes },
    { clock: systemClock(), logger: memoryLogger() },
  );
  return started(store.start().then(() => store));
}

/** An etcd that holds this charter, without any node. */
export async function startTally(charter: Charter, quota: { readonly quotaBytes?: number } = {}) {
  const etcd = await started(startEtcd({ dataDir: await newDirectory(), members: 1, ...quota }));
  const store = await openStore(etcd.endpoints, charter.clusterId, quota.quotaBytes);
  await store.initCluster(charter);
  return { etcd, store };
}

export async function startDatabase() {
  return started(startPostgres({ dataDir: join(await newDirectory(), "postgres") }));
}

/** Does the submitter's part for transactions that have reached the threshold: one commit claims all, one confirms all. */
export async function claimAndConfirm(store: TallyStore, ids: readonly TxId[], verify: Verify) {
  const { set, epochVersion } = await store.readConfig();
  const chain = { txHash: `0x${"11".repeat(32)}`, blockNumber: "5" };
  for (const step of ["claim", "confirm"]) {
    const reads = await Promise.all(ids.map((txId) => store.read(txId)));
    const commits = reads.map(({ snapshot, version }) => {
      const claim = step === "claim" ? decideClaim(snapshot, set, verify) : null;
      const writes = claim?.kind === "claim" ? claim.writes : decideConfirm(snapshot, chain);
      return { version, writes: writes ?? expect.fail(`nothing to ${step}`) };
    });
    for (const { kind } of await store.commit(commits, epochVersion))
      expect(kind).toBe("committed");
  }
}
