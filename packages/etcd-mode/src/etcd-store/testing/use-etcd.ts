import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ClusterId } from "@quorate/core";
import type { TallyStore } from "@quorate/core/ports";
import { startEtcd } from "@quorate/dev/servers";
import {
  castVotes,
  memoryLogger,
  realClock,
  TallyFixture,
  testClusterId,
  txIdOf,
  valueOf,
  Watched,
} from "@quorate/testkit";
import { Etcd3 } from "etcd3";
import { afterAll, onTestFinished } from "vitest";
import { createEtcdTallyStore, type EtcdTallyStoreOptions } from "../etcd-tally-store.ts";
import { keysOf } from "../layout/keys.ts";

/** Starts an etcd for all tests of a file. */
export async function useEtcd(members: 1 | 3 = 1, options = {}) {
  const dataDir = await mkdtemp(join(tmpdir(), "quorate-etcd-"));
  const cluster = await startEtcd({ dataDir, members, ...options });
  afterAll(async () => {
    await cluster.stop();
    await rm(dataDir, { recursive: true, force: true });
  });
  return { ...cluster, dataDir };
}

/** A store that is not started. */
export function storeAt(
  hosts: readonly string[],
  clusterId: ClusterId,
  options: Partial<EtcdTallyStoreOptions> = {},
  logger = memoryLogger(),
) {
  const settings = { hosts, clusterId, requestTimeoutMs: 5_000, dialTimeoutMs: 10_000, ...options };
  return createEtcdTallyStore(settings, { clock: realClock, logger });
}

let clusters = 0;

/** A new cluster of five trustees for this test, with a started store and a raw client. */
export async function newCluster(
  hosts: readonly string[],
  options?: Partial<EtcdTallyStoreOptions>,
) {
  const clusterId = testClusterId(`cluster-${clusters++}`);
  const fixture = new TallyFixture(clusterId, 5);
  const logger = memoryLogger();
  const store = storeAt(hosts, clusterId, options, logger);
  const raw = new Etcd3({ hosts: [...hosts] });
  onTestFinished(async () => {
    raw.close();
    await store.stop();
  });
  await store.start();
  await store.initCluster(fixture.charter);
  const { epochVersion } = await store.readConfig();
  const cast = (txId: string) => castFirstVote(store, fixture, txId, epochVersion);
  return {
    store,
    raw,
    fixture,
    epochVersion,
    cast,
    keys: keysOf(clusterId),
    lines: logger.records,
  };
}

/** Records the first trustee's vote for 7. @param epochVersion by default the present one */
export async function castFirstVote(
  store: TallyStore,
  fixture: TallyFixture,
  name: string,
  epochVersion?: bigint,
) {
  const input = { txId: txIdOf(name), votes: [fixture.vote(0, txIdOf(name), valueOf(7))] };
  const version = epochVersion ?? (await store.readConfig()).epochVersion;
  return await castVotes(store, fixture.charter, version, input);
}

/** The first changes after a revision, once there are so many. */
export async function changesAfter(store: TallyStore, after: bigint, count: number) {
  const watched = new Watched(store, after);
  await watched.until(({ changes }) => changes.length >= count, `${count} changes`);
  await watched.stop();
  return watched.changes;
}
