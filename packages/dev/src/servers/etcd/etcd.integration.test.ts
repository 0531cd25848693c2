import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { expect, test } from "vitest";
import { leaderIndex } from "../testing/etcd-leader.ts";
import { squat, useScratch } from "../testing/scratch.ts";
import { waitUntil } from "../wait-until.ts";
import { startEtcd } from "./start-etcd.ts";

const at = useScratch();

async function call(endpoint: string, path: string, body: unknown): Promise<unknown> {
  const response = await fetch(`${endpoint}/v3/${path}`, {
    method: "POST",
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(10_000),
  });
  if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  return response.json();
}

const put = (endpoint: string, key: string, value: string): Promise<unknown> =>
  call(endpoint, "kv/put", { key: btoa(key), value: btoa(value) });

async function get(endpoint: string, key: string): Promise<string | null> {
  const answer = await call(endpoint, "kv/range", { key: btoa(key) });
  const stored = /"value":"([^"]*)"/.exec(JSON.stringify(answer))?.[1];
  return stored === undefined ? null : atob(stored);
}

test("a single etcd keeps what was written over kill and restart, on the same address", async () => {
  const cluster = await startEtcd({ dataDir: at(), members: 1 });
  const [endpoint] = cluster.endpoints;
  const [member] = cluster.members;
  await put(endpoint!, "a", "1");
  const firstPid = member!.pid;
  await member!.kill();
  await expect(get(endpoint!, "a")).rejects.toThrow();
  await member!.restart();
  expect(member!.pid).not.toBe(firstPid);
  expect(await get(endpoint!, "a")).toBe("1");
});

test("three members go on without their killed leader, and it catches up after its restart", async () => {
  const cluster = await startEtcd({ dataDir: at(), members: 3 });
  const leader = await leaderIndex(cluster);
  await cluster.members[leader]!.kill();
  const successor = await leaderIndex(cluster);
  expect(successor).not.toBe(leader);
  await put(cluster.endpoints[successor]!, "written", "meanwhile");
  await cluster.members[leader]!.restart();
  expect(await get(cluster.endpoints[leader]!, "written")).toBe("meanwhile");
});

test("a paused leader is replaced, and steps down when it wakes", { tags: "slow" }, async () => {
  const cluster = await startEtcd({ dataDir: at(), members: 3 });
  const leader = await leaderIndex(cluster);
  await cluster.members[leader]!.pause();
  const successor = await leaderIndex(cluster);
  expect(successor).not.toBe(leader);
  await cluster.members[leader]!.resume();
  expect(await leaderIndex(cluster)).toBe(successor);
});

test("a member can come back before there is a majority", async () => {
  const cluster = await startEtcd({ dataDir: at(), members: 3 });
  for (const member of cluster.members) await member.kill();
  for (const member of cluster.members) await member.restart();
  await put(cluster.endpoints[0]!, "a", "1");
  expect(await get(cluster.endpoints[2]!, "a")).toBe("1");
});

test("a cluster started again in its directory is the same cluster", async () => {
  const first = await startEtcd({ dataDir: at(), members: 3 });
  await put(first.endpoints[0]!, "a", "1");
  await first.stop();
  await expect(startEtcd({ dataDir: at(), members: 1 })).rejects.toThrow("etcd cluster of 3");
  const second = await startEtcd({ dataDir: at(), members: 3 });
  expect(second.endpoints).toEqual(first.endpoints);
  expect(await get(second.endpoints[1]!, "a")).toBe("1");
});

test("a single etcd moves to new ports and keeps its data when its old port is taken", async () => {
  const first = await startEtcd({ dataDir: at(), members: 1 });
  await put(first.endpoints[0]!, "a", "1");
  await first.stop();
  await squat(Number(new URL(first.endpoints[0]!).port));
  const second = await startEtcd({ dataDir: at(), members: 1 });
  expect(second.endpoints).not.toEqual(first.endpoints);
  expect(await get(second.endpoints[0]!, "a")).toBe("1");
});

test("etcd keeps its production limits: 128 operations in a transaction, durable writes", async () => {
  const cluster = await startEtcd({ dataDir: at(), members: 1, quotaBytes: 64 * 1024 * 1024 });
  const transaction = (operations: number): Promise<unknown> =>
    call(cluster.endpoints[0]!, "kv/txn", {
      success: Array.from({ length: operations }, (_, index) => ({
        requestPut: { key: btoa(`k${index}`), value: btoa("v") },
      })),
    });
  await expect(transaction(129)).rejects.toThrow(/too many operations/);
  await transaction(128);
  if (process.platform === "linux") {
    const commandLine = await readFile(`/proc/${cluster.members[0]!.pid}/cmdline`, "utf8");
    expect(commandLine).toContain(`--quota-backend-bytes\0${64 * 1024 * 1024}`);
    expect(commandLine).toContain(["--snapshot-count", "1000", ""].join("\0"));
    expect(commandLine).not.toContain("no-fsync");
  }
});

test("an aborted start leaves no process behind", async () => {
  const caller = new AbortController();
  const start = startEtcd({ dataDir: at(), members: 3, signal: caller.signal });
  const rejected = expect(start).rejects.toThrow("changed my mind");
  const launched = at("etcd-3.log");
  await waitUntil(() => existsSync(launched), { timeoutMs: 10_000, what: "the third member" });
  caller.abort(new Error("changed my mind"));
  await rejected;
  const { members } = JSON.parse(await readFile(at("cluster.json"), "utf8"));
  expect(members).toHaveLength(3);
  for (const { peerUrl } of members) await expect(fetch(`${peerUrl}/version`)).rejects.toThrow();
});
