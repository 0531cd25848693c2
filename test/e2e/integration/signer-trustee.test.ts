import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { createNodeClient } from "@quorate/api";
import { appCommand, startApp, startCluster } from "@quorate/dev/cluster";
import { askRpc, freePort } from "@quorate/dev/servers";
import { testClusterId } from "@quorate/testkit";
import { generatePrivateKey } from "viem/accounts";
import { expect, onTestFinished, test } from "vitest";
import { readQuantity } from "../../scenarios/lib/json-rpc.ts";
import { startSigningService } from "../../scenarios/lib/submitter/remote-signer.ts";
import { newDirectory, quorate, soon, startServers } from "./world.ts";

// The EVM key exists only in a stand-in for Web3Signer. The threshold is all trustees, so no result
// and no charter is complete without its signature.
for (const order of ["etcd", "trustees"])
  test(`order ${order}: a trustee whose EVM key is only in a signer joins, signs results and approves a charter`, {
    tags: order === "trustees" ? ["slow"] : [],
    timeout: 300_000,
  }, async () => {
    const directory = await newDirectory();
    const servers = await startServers(join(directory, "servers"), order === "etcd" ? 1 : 0);
    onTestFinished(() => servers.stop());
    const founders = order === "etcd" ? 1 : 4;
    const cluster = await startCluster({
      servers,
      directory: join(directory, "cluster"),
      clusterId: testClusterId(`signer-${order}`),
      trustees: founders,
      threshold: founders,
      confirmations: 1,
      rules: { deadlineMs: 600_000 },
    });
    onTestFinished(() => cluster.stop());
    let isDown = false;
    const dice = { next: () => (isDown ? 0 : 1), below: () => 1 };
    const signer = await startSigningService(generatePrivateKey(), dice);
    onTestFinished(signer.stop);
    const { rpcUrl } = servers.anvil;
    await askRpc(rpcUrl, "anvil_setBalance", [signer.address, "0xde0b6b3a7640000"]);

    const home = join(directory, "frida");
    const [gossip, port] = [`/ip4/127.0.0.1/tcp/${await freePort()}`, await freePort()];
    const places = ["--out", home, "--like", cluster.nodes[0].configFile, "--rpc", rpcUrl];
    const ports = ["--listen", gossip, "--api-port", String(port)];
    const key = ["--signer", signer.url, "--signer-address", signer.address];
    await quorate(["trustee", "create", "frida", ...places, ...ports, ...key]);
    expect(existsSync(join(home, "evm.key"))).toBe(false);
    const frida = {
      configFile: join(home, "node.json"),
      url: `http://127.0.0.1:${port}`,
      token: readFileSync(join(home, "vote.token"), "utf8").trim(),
    };
    const program = appCommand("@quorate/node");
    const logFile = `${home}.log`;
    const running = await startApp({
      program,
      name: "frida",
      configFile: frida.configFile,
      logFile,
    });
    onTestFinished(() => running.stop());
    const client = createNodeClient(frida);
    const everyone = [...cluster.nodes, frida];

    // The threshold needs every trustee, so that nothing is signed without the remote key.
    const CONSENT = ["--yes", "--unsafe-threshold"];

    /** The first one proposes, and the others approve. The last one pays for the transaction. */
    async function decide([first, ...others], ...words) {
      const file = join(directory, `${words[0]}.json`);
      const by = async ({ configFile }, ...argv) =>
        JSON.parse(await quorate([...argv, "--out", file, "--config", configFile, "--json"]));
      let last = await by(first, "trustee", ...words, ...(words[0] === "rules" ? [] : ["--yes"]));
      for (const node of others) {
        expect(last.inForce).toBe(false);
        last = await by(node, "approve", file, ...CONSENT);
      }
      // The log holds a charter back until its newcomer has caught up.
      const approver = others.at(-1) ?? first;
      if (last.heldBack)
        await soon(
          async () => (await by(approver, "approve", file, ...CONSENT)).inForce,
          90_000,
        ).toBe(true);
      for (const node of everyone)
        await soon(() => createNodeClient(node).status(), 90_000).toMatchObject({
          charter: last.fingerprint,
          ready: true,
        });
    }

    const all = String(everyone.length);
    await decide(
      cluster.nodes,
      "add",
      join(home, "card.json"),
      "--threshold",
      all,
      "--unsafe-threshold",
    );
    expect(await quorate(["doctor", "--config", frida.configFile])).toMatch(/EVM signer +ok/);

    isDown = true;
    await Promise.all(everyone.map((node) => createNodeClient(node).vote("paid", "7")));
    await soon(() => readFileSync(logFile, "utf8"), 90_000).toContain("signing a batch failed");
    expect((await client.transaction("paid")).status).not.toBe("CONFIRMED");
    isDown = false;
    await soon(() => client.transaction("paid"), 90_000).toMatchObject({
      status: "CONFIRMED",
      value: "7",
    });

    const sent = () => readQuantity(rpcUrl, "eth_getTransactionCount", [signer.address, "latest"]);
    const before = await sent();
    await decide(everyone, "rules", "--deadline-ms", "60000");
    expect(await sent()).toBeGreaterThan(before);
  });
