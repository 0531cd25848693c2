import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { createNodeClient } from "@quorate/api";
import { run } from "@quorate/cli";
import { batchIdOf, recordKeyOf, signingDigest } from "@quorate/core";
import { startCluster } from "@quorate/dev/cluster";
import { createCertificateSigner } from "@quorate/evm";
import { testClusterId } from "@quorate/testkit";
import { expect, test } from "vitest";
import { encodeDelivery } from "../../../packages/evm/src/recorder/recorder-codec.ts";
import { metricOf } from "../../scenarios/lib/cluster/metrics.ts";
import { jsonRpc } from "../../scenarios/lib/json-rpc.ts";
import { quorate, soon, started, startServers, startWorld } from "./world.ts";

const alone = { trustees: 1, threshold: 1, confirmations: 1, rules: { settleMs: 0 } };
const world = await startWorld("forged", { ...alone, ledger: { anchorMs: 3_600_000 } });
const servers = await started(startServers(join(world.directory, "chain"), 0));
const ordering = await started(
  startCluster({
    ...alone,
    servers,
    directory: join(world.directory, "ordering"),
    clusterId: testClusterId("forged-log"),
    valueBits: 256,
    rules: { settleMs: 0, version: 2 },
  }),
);

const problemsAt = async (node) => (await createNodeClient(node).problems()).problems;

/** Signs a record with the trustee's key, past its node. */
async function forge({ set, nodes, recorder }, rpcUrl, value) {
  const privateKey = readFileSync(join(dirname(nodes[0].configFile), "evm.key"), "utf8").trim();
  const batch = { kind: "results", charter: set.fingerprint, items: [{ txId: "forged", value }] };
  const domain = { chainId: set.chainId, contract: recorder.address };
  const digest = signingDigest(batchIdOf(batch, set.clusterId), domain);
  const signatures = [createCertificateSigner({ privateKey }).sign(digest)];
  const data = encodeDelivery({ certificate: { batch, signatures }, charter: set });
  const from = (await jsonRpc(rpcUrl, "eth_accounts", [])).at(-1);
  const call = { from, to: recorder.address, data };
  return String(await jsonRpc(rpcUrl, "eth_sendTransaction", [call]));
}

async function audit({ configFile }, rpcUrl) {
  const data = [];
  const style = { bold: String, dim: String, good: String, bad: String, warn: String };
  const terminal = { data: (text) => data.push(text), note: () => {}, style, dataStyle: style };
  return {
    code: await run(["audit", "--config", configFile, "--rpc", rpcUrl], terminal),
    said: data.join(""),
  };
}

test.each([
  ["etcd", world.cluster, world.servers.anvil.rpcUrl, 42n],
  ["the trustees' order", ordering, servers.anvil.rpcUrl, 2n ** 200n],
])(
  "with %s a node and the audit name a forged record",
  async (_order, cluster, rpcUrl, value) => {
    const [node] = cluster.nodes;
    const client = createNodeClient(node);
    const verdict = async () =>
      (await client.status()).checks.find(({ name }) => name === "records").detail;
    await expect(client.vote("honest", "7")).resolves.toBeDefined();
    await soon(async () => (await client.transaction("honest")).status).toBe("CONFIRMED");
    await soon(verdict).toMatch(/^a decision explains each/);

    await node.stop();
    const txHash = await forge(cluster, rpcUrl, value);
    const key = recordKeyOf(cluster.clusterId, "forged");
    await node.start();
    const cause = expect.stringMatching(`${key}.*${txHash}\\)$`);
    const alarm = expect.objectContaining({
      alert: "UnexplainedRecord",
      severity: "critical",
      cause,
    });
    await soon(() => problemsAt(node), 90_000).toContainEqual(alarm);
    expect(await metricOf(node, "records_unexplained")).toBe(1);
    await soon(async () => (await client.status()).ready).toBe(true);

    await jsonRpc(rpcUrl, "evm_increaseTime", [16 * 60]);
    await jsonRpc(rpcUrl, "evm_mine", []);
    const signer = `signed by trustee-1 \\(${cluster.set.signers[0]}\\)`;
    const said = expect.stringMatching(new RegExp(`^FAIL.*${key} of ${txHash}, ${signer}`, "i"));
    await soon(() => audit(node, rpcUrl), 60_000).toEqual({ code: 1, said });

    const config = ["--config", node.configFile, "--json"];
    const { records } = JSON.parse(await quorate(["records", "list", ...config]));
    expect(records).toMatchObject([{ state: "unexplained", key, value: String(value), txHash }]);
    const acknowledge = async (block) =>
      JSON.parse(await quorate(["records", "acknowledge", "--through", `${block}`, ...config]));
    expect(await acknowledge(records[0].block - 1)).toEqual({ acknowledged: 0, left: 1 });
    expect(await acknowledge(records[0].block)).toEqual({ acknowledged: 1, left: 0 });
    await soon(() => problemsAt(node)).not.toContainEqual(alarm);
  },
  300_000,
);

test("proofs that are deleted from etcd are a problem that names their key", async () => {
  const node = world.nodeAt(0);
  const votes = Array.from({ length: 8 }, (_, i) => ({ txId: `shared-${i}`, value: "7" }));
  await createNodeClient(node).voteBatch(votes);
  const [name] = (await world.inEtcd("proofs/")).keys();
  const key = `/quorate/forged/proofs/${name}`;
  const body = JSON.stringify({ key: Buffer.from(key).toString("base64") });
  await fetch(`${world.servers.etcd.endpoints[0]}/v3/kv/deleterange`, { method: "POST", body });
  await soon(() => problemsAt(node)).toContainEqual(
    expect.objectContaining({ alert: "StoreTampered", cause: expect.stringContaining(key) }),
  );
  expect(await metricOf(node, "proofs_deleted_total")).toBe(1);
});
