import { join } from "node:path";
import {
  type Charter,
  DEFAULT_RETENTION,
  decideClaim,
  decideConfirm,
  type TxId,
  type Verify,
} from "@quorate/core";
import type { AuditLog, RetentionStore } from "@quorate/core/ports";
import { Problems } from "@quorate/core/runtime";
import { startEtcd, startPostgres } from "@quorate/dev/servers";
import { submitterMetrics } from "@quorate/engine";
import { createEtcdTallyStore } from "@quorate/etcd-mode/etcd-store";
import { migrate } from "@quorate/etcd-mode/postgres-store";
import { GarbageCollector, Projector } from "@quorate/etcd-mode/submitter";
import { systemClock } from "@quorate/platform/telemetry";
import { memoryLogger, memoryMetrics, testClusterId } from "@quorate/testkit";
import { expect } from "vitest";
import { newDirectory, openPool, started } from "./world.ts";

const clock = systemClock();
const logger = memoryLogger();

export function openStore(hosts: readonly string[], name: string, quotaBytes?: number) {
  const timeouts = { requestTimeoutMs: 10_000, dialTimeoutMs: 10_000 };
  const options = { hosts, clusterId: testClusterId(name), ...timeouts, quotaBytes };
  const store = createEtcdTallyStore(options, { clock, logger });
  return started(store.start().then(() => store));
}

/** @returns what makes a schema, and connects to it */
export async function startDatabase() {
  const { url } = await started(startPostgres({ dataDir: join(await newDirectory(), "postgres") }));
  return (schema: string) => migrate({ url, schema, logger }).then(() => openPool(url, schema));
}

/** An etcd that holds this charter, without any node, and the submitter's parts that work on it. */
export async function startTally(
  charter: Charter,
  verify: Verify,
  quota: { readonly quotaBytes?: number } = {},
) {
  const etcd = await started(startEtcd({ dataDir: await newDirectory(), members: 1, ...quota }));
  const store = await openStore(etcd.endpoints, charter.clusterId, quota.quotaBytes);
  await store.initCluster(charter);
  const { epochVersion } = await store.readConfig();
  const shared = { store, verify, clock, logger };
  return {
    etcd,
    store,
    epochVersion,
    /** For transactions that have reached the threshold: one commit claims all, one confirms all. */
    claimAndConfirm: async (ids: readonly TxId[]): Promise<void> => {
      const chain = { txHash: `0x${"11".repeat(32)}`, blockNumber: "5" };
      for (const step of ["claim", "confirm"]) {
        const reads = await Promise.all(ids.map((txId) => store.read(txId)));
        const commits = reads.map(({ snapshot, version }) => {
          const claim = step === "claim" ? decideClaim(snapshot, charter, verify) : null;
          const writes = claim?.kind === "claim" ? claim.writes : decideConfirm(snapshot, chain);
          return { version, writes: writes ?? expect.fail(`nothing to ${step}`) };
        });
        for (const { kind } of await store.commit(commits, epochVersion))
          expect(kind).toBe("committed");
      }
    },
    /** Runs a projector until the signal ends it. */
    project: async (audit: AuditLog, signal: AbortSignal): Promise<void> => {
      const own = { problems: new Problems(shared), metrics: submitterMetrics(memoryMetrics()) };
      await new Projector({ ...shared, ...own, audit }).run({ signal }).catch((error: unknown) => {
        if (!signal.aborted) throw error;
      });
    },
    /** One collection, which compacts all that history has. */
    collect: (
      retention: RetentionStore,
      audit: Pick<AuditLog, "position" | "lineage">,
      rules = {},
    ) =>
      new GarbageCollector(
        {
          retention: { ...DEFAULT_RETENTION, compactionMarginRevisions: 0, ...rules },
          candidate: "test",
          leaseTtlSeconds: 5,
          watchIntervalMs: 1_000,
        },
        {
          ...shared,
          charters: { readConfig: () => store.readConfig(), closedAt: () => null },
          election: store,
          retention,
          audit,
          metrics: memoryMetrics(),
          random: { next: () => 0 },
        },
      ).runOnce(),
  };
}
