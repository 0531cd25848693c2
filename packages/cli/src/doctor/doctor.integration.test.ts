import { once } from "node:events";
import { chmod } from "node:fs/promises";
import { createServer } from "node:net";
import { join } from "node:path";
import { createNodeClient } from "@quorate/api";
import { parseNodeId, unwrap } from "@quorate/core";
import { askRpc, startAnvil, waitUntil } from "@quorate/devkit";
import { withClusterStore } from "@quorate/localcluster";
import type { Clock, Presence } from "@quorate/ports";
import { systemClock } from "@quorate/telemetry";
import { testCluster } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { startWorld } from "../testing/fixtures.ts";
import { diagnose } from "./diagnose.ts";

const { scratch, servers, cluster } = await startWorld(() => ({
  trustees: 2,
  threshold: 2,
  logLevel: "error",
}));

const file = (name: string): string => join(scratch, "cluster", name);
const node = () => cluster.nodes[0] ?? expect.fail("there is a node");

async function doctor(config: string, set: readonly string[] = [], clock: Clock = systemClock()) {
  const checks = await diagnose({ file: config, set, env: {} }, clock);
  const named = (level: string) => checks.filter((c) => c.level === level).map((c) => c.name);
  const text = (name: string) => {
    const found = checks.find((c) => c.name === name);
    return `${found?.detail} → ${found?.advice}`;
  };
  return { failed: named("fail"), warned: named("warn"), text };
}
const ofNode = (set?: readonly string[], clock?: Clock) => doctor(node().configFile, set, clock);
const ofSubmitter = (set?: readonly string[]) => doctor(cluster.submitter.configFile, set);

describe("quorate doctor, on real parts", () => {
  it("finds nothing wrong with a running node, nor with a running submitter", async () => {
    const healthy = await ofNode();
    expect([healthy.failed, healthy.warned]).toEqual([[], []]);
    expect(healthy.text("ports")).toContain("this process runs and has them");
    expect(healthy.text("peers")).toContain("1 live nodes reached");
    // A leader just elected, and the history of the start, take a moment.
    let found = await ofSubmitter();
    await waitUntil(
      async () => {
        found = await ofSubmitter();
        return found.warned.length + found.failed.length === 0;
      },
      { timeoutMs: 30_000, pollMs: 200, what: "the submitter to be found well" },
    );
    expect(found.text("projector")).toContain("with etcd");
  });

  it("names a key file that others can read", async () => {
    await chmod(file("trustee-1/node.key"), 0o644);
    const found = await ofNode();
    await chmod(file("trustee-1/node.key"), 0o600);
    expect([found.failed, found.warned]).toEqual([["key file"], []]);
    expect(found.text("key file")).toMatch(/permissions 0644.* → chmod 600 /);
  });

  it("names a clock that is 40 s off, by etcd's and another node's", async () => {
    const real = systemClock();
    const clock = { ...real, nowMs: () => real.nowMs() + 40_000 };
    const found = await ofNode([], clock);
    expect([found.failed, found.warned]).toEqual([["clock"], []]);
    expect(found.text("clock")).toMatch(/^(39|40|41) s ahead of the others \(2 asked\)/);
  });

  it("names an etcd that can't be reached, and what could not be checked without it", async () => {
    const found = await ofNode(["etcd.hosts=http://127.0.0.1:9"]);
    expect(found.failed).toEqual(["etcd"]);
    expect(found.text("etcd")).toContain("127.0.0.1:9");
    expect(found.text("config")).toContain("node.json, --set etcd.hosts)");
    expect(found.warned).toEqual([
      "cluster",
      "contract",
      "membership",
      "clock",
      "peers",
      "versions",
    ]);
  });

  it("names what keeps it out of a server that answers, and what to set", async () => {
    const tls = await ofNode([`etcd.hosts=${servers.etcd.endpoints[0]?.replace("http", "https")}`]);
    expect(tls.failed).toEqual(["etcd"]);
    // TLS reports the end of the connection, or TCP does: whichever comes first.
    expect(tls.text("etcd")).toContain("it speaks plain text");
    const { url } = servers.postgres;
    for (const [changed, cause] of [
      [`${url}?sslmode=verify-full`, "it speaks plain text and no TLS"],
      [url.replace(/:[^:@]+@/, ":s3cret@"), "password authentication failed"],
    ] as const) {
      const found = await ofSubmitter([`postgres.url=${changed}`]);
      expect(found.failed).toEqual(["postgres"]);
      expect(found.text("postgres")).toContain(cause);
      expect(found.text("postgres")).not.toContain("s3cret");
    }
  });

  it("names a cluster id that etcd does not hold, and those that it does", async () => {
    const found = await ofNode(["clusterId=another"]);
    expect(found.failed).toEqual(["cluster"]);
    expect(found.text("cluster")).toContain("no cluster called another; it holds test →");
  });

  it("names an RPC endpoint that is on another chain", async () => {
    const other = await startAnvil({
      blockTimeSeconds: 1,
      chainId: 4_242,
      logFile: join(scratch, "other.log"),
    });
    const found = await ofSubmitter([`chain.rpcUrls=${servers.anvil.rpcUrl},${other.rpcUrl}`]);
    await other.stop();
    expect(found.failed).toEqual([`rpc ${new URL(other.rpcUrl).host}`]);
    expect(found.text(found.failed[0] ?? "")).toContain("4242");
  });

  it("names a contract that is not there", async () => {
    const found = await ofSubmitter([`chain.contractAddress=0x${"de".repeat(20)}`]);
    const rpc = `rpc ${new URL(servers.anvil.rpcUrl).host}`;
    expect(found.failed).toEqual(["contract", rpc]);
    expect(found.text(rpc)).toContain("contract");
    expect(found.text("contract")).toContain("chain.contractAddress");
  });

  it("names a first charter and a contract that are another cluster's, for a node too", async () => {
    const charter = await ofNode([`charter=0x${"ab".repeat(32)}`]);
    expect(charter.failed).toEqual(["contract"]);
    expect(charter.text("contract")).toContain("did not begin with charter 0xabab");
    const contract = await ofNode([`chain.contractAddress=0x${"de".repeat(20)}`]);
    expect(contract.failed).toEqual(["contract"]);
    expect(contract.text("contract")).toContain(cluster.recorder.address);
  });

  it("names an account without enough money", async () => {
    const setBalance = (wei: string) =>
      askRpc(servers.anvil.rpcUrl, "anvil_setBalance", [cluster.submitterAddress, wei]);
    await setBalance("0x2540be400");
    const found = await ofSubmitter();
    await setBalance("0x8ac7230489e80000");
    expect(found.failed).toEqual(["balance"]);
    expect(found.text("balance")).toContain("send money to this account");
  });

  it("names a node that runs another release", async () => {
    const over = new AbortController();
    const old = testCluster({ trustees: 1, threshold: 1 }).nodes[0]?.peerId ?? expect.fail();
    await withClusterStore(
      { clusterId: cluster.clusterId, etcdHosts: servers.etcd.endpoints },
      async (store) => {
        const presence: Presence = {
          peerId: old,
          nodeId: unwrap(parseNodeId("trustee-9")),
          // Where another node listens, so that it can be dialled.
          addresses: (await store.readPresence()).flatMap(({ addresses }) => addresses),
          apiUrl: null,
          version: "0.0.9",
          startedAtMs: 1,
        };
        const announced = store.announce(presence, 10, { signal: over.signal });
        const isThere = async (): Promise<boolean> =>
          (await store.readPresence()).some(({ peerId }) => peerId === old);
        await waitUntil(isThere, { timeoutMs: 10_000, pollMs: 100, what: "the old node" });
        const found = await ofNode();
        over.abort();
        await announced.catch(() => {});
        expect([found.failed, found.warned]).toEqual([[], ["versions"]]);
        expect(found.text("versions")).toContain("trustee-9 runs 0.0.9 → bring all to one release");
      },
    );
  });

  it("names a node that is dead, at once and when etcd has dropped it", async () => {
    await node().kill();
    expect((await ofNode()).failed).toEqual(["process"]);
    await expect
      .poll(async () => (await ofNode()).text("process"), { timeout: 60_000 })
      .toContain("does not run");
  });

  it("names a port that another program has", async () => {
    const squatter = createServer().listen(Number(new URL(node().url).port), "127.0.0.1");
    await once(squatter, "listening");
    const found = await ofNode();
    squatter.close();
    expect(found.failed).toEqual(["ports", "process"]);
    expect(found.text("ports")).toMatch(/api.port 127.0.0.1:\d+ is taken by another program/);
    expect((await ofNode()).failed).toEqual(["process"]);
  });

  it("names a projector that stands still", async () => {
    await cluster.submitter.stop();
    await node().start();
    expect((await ofSubmitter()).failed).toEqual([]);
    await createNodeClient(node()).vote("tx-1", "7");
    const found = await ofSubmitter();
    expect(found.failed).toEqual(["projector"]);
    expect(found.text("projector")).toMatch(/stands still at revision \d+.*no submitter leads/);
  });
});
