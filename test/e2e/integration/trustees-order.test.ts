import { copyFileSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { createNodeClient } from "@quorate/api";
import { utf8 } from "@quorate/core";
import { appCommand, type LocalNode, startApp, startCluster } from "@quorate/dev/cluster";
import { freePort } from "@quorate/dev/servers";
import { createGossip } from "@quorate/node/network";
import { readSeed } from "@quorate/platform/settings";
import { systemClock } from "@quorate/platform/telemetry";
import { memoryLogger, testClusterId } from "@quorate/testkit";
import { expect, test } from "vitest";
import { forksIn } from "../../scenarios/lib/check/log-files.ts";
import { newDirectory, quorate, soon, started, startServers } from "./world.ts";

// Four nodes and Anvil, and nothing else.
const directory = await newDirectory();
const servers = await started(startServers(join(directory, "servers"), 0));
const home = (name: string, ...file: string[]) => join(directory, "cluster", name, ...file);
const cluster = await started(
  startCluster({
    servers,
    directory: home(""),
    clusterId: testClusterId("trustees-order"),
    trustees: 4,
    threshold: 3,
    confirmations: 1,
    rules: { settleMs: 100, deadlineMs: 600_000 },
    placeOf: (name) => ({
      settings: [{ consensus: { turnMs: 2_000, delivers: name !== "trustee-1" } }],
    }),
  }),
);
const [first, second, third, last] = cluster.nodes as [LocalNode, LocalNode, LocalNode, LocalNode];
type Voter = Pick<LocalNode, "url" | "token">;
let frida: Voter;
const vote = (txId: string, nodes: readonly Voter[]) =>
  Promise.all(nodes.map((node) => createNodeClient(node).vote(txId, "7")));
const statusAt = async (node: Voter, txId: string) =>
  (await createNodeClient(node).transaction(txId))?.status;
const by = ({ configFile }: LocalNode, ...words: string[]) =>
  quorate([...words, "--config", configFile]);

test("the next trustee delivers what the first one does not, and any trustee gets a certificate", async () => {
  await vote("a", cluster.nodes);
  await soon(() => statusAt(first, "a")).toBe("CONFIRMED");
  const [file, token] = [join(directory, "a.json"), home(last.name, "read.token")];
  await quorate(["certificate", "a", "--node", last.url, "--token-file", token, "--out", file]);
  expect(await by(last, "deliver", file)).toMatch(/^0 recorded .* 1 were there already/);
});

test("a trustee that has lost its disk catches up and rejoins, and knows its old vote", async () => {
  await last.kill();
  for (const file of ["blocks", "votes.journal"])
    rmSync(home(last.name, file), { recursive: true });
  await vote("b", [first, second, third]);
  await last.start();
  await expect(createNodeClient(last).vote("a", "8")).rejects.toMatchObject({
    code: "ALREADY_VOTED",
  });
  expect(readFileSync(last.logFile, "utf8")).toContain("rejoins before it signs");
  // Now the log needs it.
  await third.kill();
  await vote("c", [first, second, last]);
  await soon(() => statusAt(last, "c")).toBe("CONFIRMED");
});

test("with two of four away the node says so, and after all were killed the waiting vote counts", async () => {
  await second.kill();
  const causes = async () =>
    (await createNodeClient(first).problems()).problems.map(({ cause }) => cause).join();
  await soon(causes).toContain(
    "3 trustees are needed, and only 2 connected. Missing: trustee-2, trustee-3",
  );
  const voting = vote("d", [first, last]);
  await Promise.all([first.kill(), last.kill()]);
  await Promise.all(cluster.nodes.map((node) => node.start()));
  await Promise.all([voting, vote("d", [second])]);
  await soon(() => statusAt(third, "d")).toBe("CONFIRMED");
});

test("a newcomer is admitted by the usual commands, replays the log, and serves a ledger that passes", async () => {
  const [port, apiPort] = [await freePort(), await freePort()];
  const place = ["--address", `/ip4/127.0.0.1/tcp/${port}`, "--api-port", `${apiPort}`];
  await quorate([
    "trustee",
    "create",
    "frida",
    "--out",
    home("frida"),
    "--like",
    first.configFile,
    "--rpc",
    servers.anvil.rpcUrl,
    ...place,
  ]);
  copyFileSync(home("charter.json"), home("frida", "charter.json"));
  await by(first, "trustee", "add", home("frida", "card.json"), "--yes");
  const proposals = async (node: LocalNode) =>
    JSON.parse(await by(node, "proposals", "--json")).proposals;
  for (const [i, node] of [second, third].entries()) {
    await soon(async () => (await proposals(node))[0]?.missing.length).toBe(3 - i);
    await by(node, "approve", (await proposals(node))[0].fingerprint, "--yes");
  }
  const configFile = home("frida", "node.json");
  await started(
    startApp({
      program: appCommand("@quorate/node"),
      name: "frida",
      configFile,
      logFile: home("frida.log"),
    }),
  );
  frida = {
    url: `http://127.0.0.1:${apiPort}`,
    token: readFileSync(home("frida", "vote.token"), "utf8").trim(),
  };
  await soon(async () => (await createNodeClient(frida).status()).ready, 60_000).toBe(true);
  // Five need four, so the log needs the newcomer.
  await last.stop();
  await vote("e", [first, second, third, frida]);
  await soon(() => statusAt(frida, "e")).toBe("CONFIRMED");
  const audit = [
    "audit",
    frida.url,
    `--token-file=${home("frida", "read.token")}`,
    "--charter",
    home("charter.json"),
    "--rpc",
    servers.anvil.rpcUrl,
    "--json",
  ];
  await soon(async () => JSON.parse(await quorate(audit))).toMatchObject({
    verdict: "PASS",
    ids: 5,
    entries: { charter: 2 },
  });
  expect(
    forksIn(
      ["frida", ...cluster.nodes.map(({ name }) => name)].map((name) => home(name, "blocks")),
    ),
  ).toEqual([]);
});

test("a trustee that knows a later charter than its log starts, and says how little may fail", async () => {
  rmSync(home(last.name, "blocks"), { recursive: true });
  await last.start();
  const client = createNodeClient(last);
  expect(await client.status()).toMatchObject({ epoch: 2, faultBounds: { liveness: 1 } });
  await third.stop();
  await soon(async () => (await client.problems()).problems.map(({ cause }) => cause)).toContain(
    "no node may fail: the log needs all 4",
  );
});

/** A message with each of its values changed in turn, to another one of the same type and to some of other types. */
function spoiled(json: unknown): unknown[] {
  if (typeof json === "number") return [0, json + 1, Number.MAX_SAFE_INTEGER, -1];
  if (typeof json === "string") return ["", json.slice(1), json.split("").reverse().join(""), null];
  if (typeof json !== "object" || json === null) return [{}];
  return Object.entries(json).flatMap(([key, value]) =>
    [undefined, ...spoiled(value)].map((one) =>
      Object.assign(structuredClone(json), { [key]: one }),
    ),
  );
}

test("a trustee that sends back spoiled copies of all that it hears stops nobody", async () => {
  const config = JSON.parse(readFileSync(third.configFile, "utf8"));
  const privateKeySeed = readSeed(home(third.name, config.keyFile));
  const liar = createGossip(
    { clusterId: config.clusterId, privateKeySeed, listen: [] },
    { logger: memoryLogger(), clock: systemClock() },
  );
  const targets = [first, second];
  const kinds = new Set<string>();
  liar.link.listen(
    async (from, data) => {
      const json = JSON.parse(Buffer.from(data).toString());
      if (kinds.has(json.kind)) return 0;
      kinds.add(json.kind);
      const own = JSON.parse(JSON.stringify(json).replaceAll(from, third.peerId));
      const texts = [own, ...spoiled(own)].map((one) => JSON.stringify(one));
      for (const { peerId } of targets)
        for (const text of [...texts, "{", "null"]) liar.link.send(peerId, utf8(text));
      return 0;
    },
    () => {},
  );
  liar.link.setPeers(targets.map(({ peerId }) => peerId));
  for (const { peerId, address } of targets) liar.setAddresses(peerId, [address]);
  liar.setValidator(() => "IGNORE");
  await started(liar.start().then(() => liar));
  await soon(() => targets.every(({ peerId }) => liar.link.isConnected(peerId))).toBe(true);
  await soon(() => kinds.has("hello")).toBe(true);
  // Its streams are open now, so nothing more is dropped.
  kinds.clear();
  for (const txId of ["f", "g"]) {
    await vote(txId, [first, second, last, frida]);
    await soon(() => statusAt(first, txId)).toBe("CONFIRMED");
  }
  expect([...kinds]).toEqual(
    expect.arrayContaining(["proposal", "statement", "ask", "checkpoint"]),
  );
  expect(targets.filter(({ running }) => !running)).toEqual([]);
});
