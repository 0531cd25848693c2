import { join } from "node:path";
import { createNodeClient } from "@quorate/api";
import { recordKeyOf } from "@quorate/core";
import { startCluster, startMisbehavingPeer } from "@quorate/dev/cluster";
import { createPool } from "@quorate/etcd-mode/postgres-store";
import { memoryLogger } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { readLogs } from "../../scenarios/lib/check/find.ts";
import { newDirectory, quorate, soon, startServers } from "./world.ts";

const HASH = `0x${"Ab".repeat(32)}`;
const VALUES = { hash: HASH, wei: "25000000000000000000", small: "7" };

async function startWide(order) {
  const directory = await newDirectory();
  const path = (...parts) => join(directory, ...parts);
  const servers = await startServers(path("servers"), order === "etcd" ? 1 : 0);
  onTestFinished(() => servers.stop());
  const cluster = await startCluster({
    servers,
    directory: path("cluster"),
    clusterId: "wide",
    trustees: 4,
    threshold: 3,
    valueBits: 256,
    confirmations: 1,
    ledger: { anchorMs: 600_000 },
    rules: { settleMs: 100, deadlineMs: 600_000 },
  });
  onTestFinished(() => cluster.stop());
  return { path, servers, cluster };
}

/** What a backup holds, read from the schema that it is restored into. */
async function restoredValues({ path, servers, cluster }) {
  const config = ["--config", cluster.submitter.configFile];
  await quorate(["backup", ...config, "--out", path("backup")]);
  await quorate(["backup", "verify", path("backup")]);
  await cluster.stop();
  await quorate([
    "restore",
    "--from",
    path("backup"),
    "--postgres",
    servers.postgres.url,
    "--schema",
    "restored",
  ]);
  const pool = createPool({
    url: servers.postgres.url,
    schema: "restored",
    logger: memoryLogger(),
  });
  onTestFinished(() => pool.end());
  const { rows } = await pool.query(
    "SELECT value FROM blockchain_submissions WHERE value IS NOT NULL",
  );
  return new Set(rows.map(({ value }) => value));
}

for (const order of ["etcd", "trustees"])
  test(`256-bit values go the whole way, ordered by ${order}`, {
    tags: order === "etcd" ? [] : ["slow"],
  }, async () => {
    const world = await startWide(order);
    const { path, servers, cluster } = world;
    const { rpcUrl } = servers.anvil;
    const [first, , , last] = cluster.nodes;
    const api = createNodeClient(first);
    const at = ["--node", first.url, "--token-file", path("cluster", first.name, "read.token")];
    const pinned = ["--charter", path("cluster", "charter.json")];
    expect(await api.status()).toMatchObject({ valueBits: 256 });
    await expect(api.vote("hash", `${2n ** 256n}`)).rejects.toMatchObject({
      code: "VALUE_INVALID",
    });

    // Both spellings are one value.
    await Promise.all(
      Object.entries(VALUES).map(async ([txId, given]) => {
        const value = `${BigInt(given)}`;
        await Promise.all(
          cluster.nodes.map((node, i) => createNodeClient(node).vote(txId, i < 2 ? given : value)),
        );
        await soon(() => api.transaction(txId)).toMatchObject({ status: "CONFIRMED", value });
      }),
    );
    const logs = await readLogs({ rpcUrl, contract: cluster.recorder });
    for (const [txId, value] of Object.entries(VALUES))
      expect(logs).toContainEqual(
        expect.objectContaining({ key: recordKeyOf("wide", txId), value: BigInt(value) }),
      );

    const keeper =
      order === "etcd"
        ? [
            "--submitter",
            cluster.submitter.url,
            "--token-file",
            path("cluster", "submitter", "read.token"),
          ]
        : at;
    await quorate(["certificate", "hash", ...keeper, "--out", path("hash.json")]);
    expect(await quorate(["deliver", path("hash.json"), "--config", first.configFile])).toMatch(
      /^0 recorded .* there already/,
    );
    await soon(() => quorate(["audit", "--config", first.configFile, "--rpc", rpcUrl])).toMatch(
      /^PASS.* final.*decided ids +3/s,
    );

    // The journals hold the whole value. This one has the same low 64 bits.
    const other = BigInt(HASH) ^ (1n << 255n);
    await last.kill();
    await last.start();
    await expect(createNodeClient(last).vote("hash", `${other}`)).rejects.toMatchObject({
      code: "ALREADY_VOTED",
    });

    await last.stop();
    const peer = await startMisbehavingPeer(cluster, last.nodeId);
    onTestFinished(() => peer.stop());
    for (const value of [BigInt(HASH), other]) await peer.publish("twice", value);
    const listed = async () =>
      JSON.parse(await quorate(["evidence", "list", ...at, "--json"])).evidence;
    await soon(listed).toMatchObject([{ type: "DOUBLE_VOTING" }]);
    const [{ id }] = await listed();
    await quorate(["evidence", "export", id, ...at, "--out", path("twice.json")]);

    if (order === "etcd")
      expect(await restoredValues(world)).toEqual(new Set(Object.values(VALUES).map(BigInt)));

    await cluster.stop();
    const verdict = await quorate(["evidence", "verify", path("twice.json"), ...pinned]);
    for (const part of ["GOOD, PROOF", BigInt(HASH), other]) expect(verdict).toContain(`${part}`);
  });
