import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { createNodeClient } from "@quorate/api";
import { startCluster } from "@quorate/dev/cluster";
import { testClusterId } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { keystoreOf } from "../../../packages/evm/src/testing/keystore.ts";
import { startSigningService } from "../../scenarios/lib/submitter/remote-signer.ts";
import { newDirectory, quorate, soon, startServers } from "./world.ts";

/** Restarts a node without its `evm.key`. `move` gets the key, and returns the setting `evmSigner`. */
async function moveKey(node, move) {
  const at = (name) => join(dirname(node.configFile), name);
  await node.stop();
  const evmSigner = await move(readFileSync(at("evm.key"), "utf8").trim(), at);
  rmSync(at("evm.key"));
  const settings = JSON.parse(readFileSync(node.configFile, "utf8"));
  writeFileSync(node.configFile, JSON.stringify({ ...settings, evmSigner }));
  await node.start();
}

// Keys are opened and used alike in both orders.
for (const order of ["etcd", "trustees"])
  test(`order ${order}: a keystore and a remote signer sign results and a charter`, {
    tags: order === "etcd" ? ["slow"] : [],
  }, async () => {
    const directory = await newDirectory();
    const etcdMembers = order === "etcd" ? 1 : 0;
    const servers = await startServers(join(directory, "servers"), etcdMembers);
    onTestFinished(() => servers.stop());
    const cluster = await startCluster({
      servers,
      directory: join(directory, "cluster"),
      clusterId: testClusterId(`keys-${order}`),
      // Every signature is needed.
      trustees: 4,
      threshold: 4,
      confirmations: 1,
    });
    onTestFinished(() => cluster.stop());
    const [, , withKeystore, withRemote] = cluster.nodes;
    await moveKey(withKeystore, (key, at) => {
      writeFileSync(at("keystore.json"), keystoreOf(key, "secret"), { mode: 0o600 });
      writeFileSync(at("password"), "secret\n", { mode: 0o600 });
      return { kind: "keystore", file: "keystore.json", passwordFile: "password" };
    });
    let losesAnswers = true;
    await moveKey(withRemote, async (key) => {
      const dice = { next: () => (losesAnswers ? 0 : 1), below: () => 1 };
      const { url, address, stop } = await startSigningService(key, dice);
      onTestFinished(stop);
      return { kind: "remote", url, address };
    });

    const client = createNodeClient(withRemote);
    const check = async () =>
      (await client.status()).checks.find(({ name }) => name === "EVM signer");
    await soon(check).toMatchObject({ ok: false, detail: expect.stringContaining("503") });
    await Promise.all(cluster.nodes.map((node) => createNodeClient(node).vote("paid", "7")));
    await soon(() => withRemote.logTail()).toContain("signing a batch failed");
    losesAnswers = false;
    await soon(() => client.transaction("paid"), 90_000).toMatchObject({
      status: "CONFIRMED",
      value: "7",
    });
    expect(await check()).toMatchObject({ ok: true });

    // The last one to approve pays for the transaction, here through its remote signer.
    const by = (node, ...words) => quorate([...words, "--config", node.configFile, "--json"]);
    const [first, ...others] = cluster.nodes;
    const { fingerprint } = JSON.parse(
      await by(
        first,
        "trustee",
        "rules",
        "--deadline-ms",
        "60000",
        "--out",
        join(directory, "proposal.json"),
      ),
    );
    const file = join(directory, "proposal.json");
    for (const node of others) await by(node, "approve", file, "--yes", "--out", file);
    await soon(() => client.status(), 90_000).toMatchObject({ charter: fingerprint });
  });
