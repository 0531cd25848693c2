import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePort, isEtcdHealthy, locateEtcd, spawnLogged, waitReady } from "@quorate/dev/servers";
import { expect, it, onTestFinished } from "vitest";
import { checkRaftLogs, SNAPSHOT_COUNT } from "./raft-log.ts";

/** Starts a member, and makes 5,100 Raft entries, one at a time. @returns its URL */
async function usedMember(snapshotCount: number): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), "quorate-raft-log-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const url = `http://127.0.0.1:${await freePort()}`;
  const member = await spawnLogged({
    name: "etcd",
    command: (await locateEtcd()).etcd,
    args: [
      `--data-dir=${join(directory, "data")}`,
      `--listen-client-urls=${url}`,
      `--advertise-client-urls=${url}`,
      `--listen-peer-urls=http://127.0.0.1:${await freePort()}`,
      `--snapshot-count=${snapshotCount}`,
    ],
    logFile: join(directory, "etcd.log"),
    env: { ETCD_UNSUPPORTED_ARCH: process.arch },
  });
  onTestFinished(() => member.kill());
  const isReady = (signal: AbortSignal) => isEtcdHealthy(url, signal);
  await waitReady(member, isReady, { name: "etcd", timeoutMs: 60_000 });
  const put = { method: "POST", body: JSON.stringify({ key: btoa("key") }) };
  for (let entries = 0; entries < 5_100; entries++)
    await (await fetch(`${url}/v3/kv/put`, put)).text();
  return url;
}

it("doctor names a member with etcd 3.5's default log, and not a bounded or offline one", async () => {
  const [unbounded, bounded] = await Promise.all([usedMember(100_000), usedMember(SNAPSHOT_COUNT)]);
  const offline = `http://127.0.0.1:${await freePort()}`;
  expect(await checkRaftLogs({ hosts: [bounded, offline] })).toEqual([]);
  expect(await checkRaftLogs({ hosts: [bounded, unbounded] })).toMatchObject([
    {
      level: "warn",
      detail: expect.stringContaining(`the Raft log of ${new URL(unbounded).host} grows`),
      advice: expect.stringContaining("set snapshot-count to 1000"),
    },
  ]);
}, 180_000);
