import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createNodeClient, fetchApi } from "@quorate/api";
import { parseClusterId, unwrap } from "@quorate/core";
import { startAnvil, startEtcd, startPostgres, waitUntil } from "@quorate/devkit";
import { type LocalApp, readReadiness, startCluster } from "@quorate/localcluster";
import { afterAll, beforeAll, expect, test } from "vitest";

let directory: string;

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "quorate-late-"));
});
afterAll(() => rm(directory, { recursive: true, force: true }));

/** Until an app says in `/ready` that it waits for this address. */
async function untilWaitingFor(app: LocalApp, address: string): Promise<void> {
  let reasons = "";
  await waitUntil(
    async () => {
      ({ reasons } = await readReadiness(app.url));
      return reasons.startsWith("started: waiting: ") && reasons.includes(address);
    },
    { timeoutMs: 30_000, pollMs: 100, what: `${app.name} to wait for ${address}` },
  ).catch((error: unknown) => expect.fail(`${String(error)}; it says: ${reasons}`));
  const health = await fetch(`${app.url}/health`);
  expect([health.status, await health.json()]).toEqual([
    200,
    expect.objectContaining({ status: "ok" }),
  ]);
}

test("processes that start before their servers wait for each of them, say so, and then work", async () => {
  const chain = { blockTimeSeconds: 1, stateFile: join(directory, "anvil.json") };
  let anvil = await startAnvil(chain);
  const { port } = anvil;
  const etcd = await startEtcd({ dataDir: join(directory, "etcd"), members: 1 });
  const postgres = await startPostgres({ dataDir: join(directory, "postgres") });
  const stopServers = async (): Promise<void> => {
    await Promise.all([anvil.stop(), etcd.stop(), postgres.stop()]);
  };
  const cluster = await startCluster({
    servers: { etcd, postgres, anvil, stop: stopServers },
    directory: join(directory, "cluster"),
    clusterId: unwrap(parseClusterId("late")),
    trustees: 2,
    threshold: 2,
    absent: ["trustee-1", "trustee-2"],
    withSubmitter: false,
  });
  await stopServers();

  const apps = [...cluster.nodes, cluster.submitter];
  const ready = Promise.all(apps.map((app) => app.start()));
  ready.catch(() => {});
  try {
    for (const node of cluster.nodes) await untilWaitingFor(node, etcd.endpoints[0] ?? "");
    await untilWaitingFor(cluster.submitter, `127.0.0.1:${port}`);
    expect((await fetchApi(cluster.nodes[0] ?? expect.fail("no node"), "/v1/status")).status).toBe(
      503,
    );

    anvil = await startAnvil({ ...chain, port });
    await untilWaitingFor(cluster.submitter, `127.0.0.1:${postgres.port}`);
    await postgres.restart();
    await untilWaitingFor(cluster.submitter, etcd.endpoints[0] ?? "");
    await etcd.members[0]?.restart();
    await ready;

    const until = ["CONFIRMED"] as const;
    const clients = cluster.nodes.map((node) => createNodeClient(node));
    await Promise.all(clients.map((client) => client.vote("tx-1", "7")));
    const end = await clients[0]?.transaction("tx-1", { until, timeoutMs: 30_000 });
    expect(end).toMatchObject({ status: "CONFIRMED", value: "7" });
  } finally {
    await cluster.stop();
    await stopServers();
  }
});
