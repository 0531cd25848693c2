import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createNodeClient } from "@quorate/api";
import { run } from "@quorate/cli";
import { recordKeyOf } from "@quorate/core";
import {
  type LocalNode,
  type StartClusterParameters,
  startCluster,
  startLocalServers,
} from "@quorate/dev/cluster";
import { createPool, schemaOf } from "@quorate/etcd-mode/postgres-store";
import { memoryLogger, testClusterId, txIdOf } from "@quorate/testkit";
import { expect } from "vitest";
import { undo, undoAll } from "../../kit/undo.ts";
import { readPrefix } from "../../scenarios/lib/check/etcd-gateway.ts";
import { RECORDED, readLogs } from "../../scenarios/lib/check/find.ts";
import { readQuantity } from "../../scenarios/lib/json-rpc.ts";

// A test file starts what it needs at its top level. All of it ends after the file's last test.

/** A file that fails at its top level runs no hook. */
export async function started<T extends { stop(): Promise<void> }>(starting: Promise<T>) {
  try {
    const running = await starting;
    undo.push(() => running.stop());
    return running;
  } catch (error) {
    await undoAll();
    throw error;
  }
}

export async function newDirectory(): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), "quorate-integration-"));
  undo.push(() => rm(directory, { recursive: true, force: true }));
  return directory;
}

export function openPool(url: string, schema: string) {
  const pool = createPool({ url, schema, logger: memoryLogger() });
  undo.push(() => pool.end());
  return pool;
}

/** Servers with four blocks a second, for a test that judges no timing. Their caller stops them. */
export const startServers = (directory: string, etcdMembers: 0 | 1 | 3) =>
  startLocalServers({ directory, etcdMembers, blockTimeSeconds: 0.25 });

/** Expects something to come about, on a slow machine too. */
export const soon = <T>(read: () => T | Promise<T>, timeout = 30_000) =>
  expect.poll(read, { timeout, interval: 100 });

/** A cluster of real processes on servers of its own. What it stored is read past our own clients. */
export async function startWorld(
  name: string,
  parameters: Omit<StartClusterParameters, "servers" | "directory" | "clusterId">,
  etcdMembers: 1 | 3 = 1,
) {
  const directory = await newDirectory();
  const servers = await started(startServers(join(directory, "servers"), etcdMembers));
  const clusterId = testClusterId(name);
  const place = { servers, directory: join(directory, "cluster"), clusterId };
  const cluster = await started(startCluster({ ...place, ...parameters }));
  const { rpcUrl } = servers.anvil;
  const nodeAt = (index: number) => cluster.nodes[index] ?? expect.fail(`no node ${index}`);
  return {
    directory,
    servers,
    cluster,
    /** In the submitter's schema. */
    database: openPool(servers.postgres.url, schemaOf(clusterId)),
    nodeAt,
    /** The values of the cluster's keys, by what follows the prefix. */
    inEtcd: (prefix: string) => readPrefix(servers.etcd.endpoints, `/quorate/${name}/${prefix}`),
    /** The nodes that run vote. Waits until the first one calls it confirmed. */
    settle: async (
      txId: string,
      value: string,
      how: "at once" | "in turn" = "at once",
    ): Promise<void> => {
      const running = cluster.nodes.filter((node) => node.running);
      const vote = (node: LocalNode) => createNodeClient(node).vote(txId, value);
      if (how === "at once") await Promise.all(running.map(vote));
      else for (const node of running) await vote(node);
      const wait = { until: ["CONFIRMED"], timeoutMs: 30_000 } as const;
      const found = await createNodeClient(nodeAt(0)).transaction(txId, wait);
      expect(found).toMatchObject({ status: "CONFIRMED", value });
    },
    /** The contract has recorded each of these values once, and has refused or recorded nothing else. */
    expectOnChain: async (values: Readonly<Record<string, string>>): Promise<void> => {
      const logs = await readLogs({ rpcUrl, contract: cluster.recorder });
      const wanted = Object.entries(values).map(
        ([txId, value]) => `${RECORDED} ${recordKeyOf(clusterId, txIdOf(txId))} ${value}`,
      );
      const found = logs.map(({ topic, key, value }) => `${topic} ${key} ${value}`);
      expect(found.toSorted()).toEqual(wanted.toSorted());
    },
    blocksPass: async (count: bigint): Promise<void> => {
      const height = () => readQuantity(rpcUrl, "eth_blockNumber", []);
      const until = (await height()) + count;
      await soon(height).toBeGreaterThanOrEqual(until);
    },
  };
}

/** The command line, in this process. It must end with 0. @returns its standard output */
export async function quorate(argv: readonly string[], notes: string[] = []): Promise<string> {
  const data: string[] = [];
  const style = { bold: String, dim: String, good: String, bad: String, warn: String };
  const code = await run(argv, {
    data: (text) => void data.push(text),
    note: (text) => void notes.push(text),
    confirm: async () => true,
    style,
    dataStyle: style,
  });
  expect(code, notes.join("\n")).toBe(0);
  return data.join("\n");
}
