import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { createNodeClient, fetchApi, type NodeClient } from "@quorate/api";
import { LIMITS, parseNodeId, unwrap } from "@quorate/core";
import { appCommand, readReadiness, startApp } from "@quorate/dev/cluster";
import { freePort } from "@quorate/dev/servers";
import { planJoin, writeCluster } from "@quorate/founding";
import { expect, test } from "vitest";
import { certifiedEntries } from "../../scenarios/lib/check/ledger.ts";
import { jsonRpc } from "../../scenarios/lib/json-rpc.ts";
import { quorate, soon, started, startWorld } from "./world.ts";

/** By number: 1 to 4 from the beginning, 5 comes later. */
type Trustee = 1 | 2 | 3 | 4 | 5;

const FIFTH = unwrap(parseNodeId("trustee-5"));
/** How long a node may take to join. */
const JOIN_MS_MAX = 30_000;

const { cluster, servers, nodeAt, expectOnChain } = await startWorld("changing", {
  trustees: 4,
  threshold: 3,
  // What is opened here before a change must still be open after it, on a slow machine too.
  rules: { deadlineMs: 600_000 },
  ledger: { anchorMs: 3_000 },
});
const home = join(cluster.directory, FIFTH);
let fifth: Awaited<ReturnType<typeof startFifth>>;

/** A node with keys of its own, which no charter has yet. */
async function startFifth() {
  const api = { host: "127.0.0.1", port: await freePort() };
  const listen = `/ip4/127.0.0.1/tcp/${await freePort()}`;
  const addresses = { listen, reachable: listen, api };
  await writeCluster(planJoin({ nodeId: FIFTH, place: cluster.place, addresses }), home);
  const files = { configFile: join(home, "node.json"), logFile: `${home}.log` };
  const running = startApp({ program: appCommand("@quorate/node"), name: FIFTH, ...files });
  const token = (await readFile(join(home, "vote.token"), "utf8")).trim();
  return { ...(await started(running)), url: `http://127.0.0.1:${api.port}`, token };
}

const node = (number: Trustee): NodeClient =>
  createNodeClient(number === 5 ? fifth : nodeAt(number - 1));

async function votes(txId: string, numbers: readonly Trustee[]): Promise<void> {
  for (const number of numbers)
    expect(await node(number).vote(txId, "7")).toMatchObject({ outcome: "RECORDED" });
}

/** Waits for the end and says how it ended: status, epoch, who voted. */
async function end(txId: string): Promise<string> {
  const until = ["CONFIRMED", "ABORTED_BYZANTINE"] as const;
  const tx = await node(2).transaction(txId, { until, timeoutMs: 60_000 });
  const voters = tx?.votes.map((v) => v.nodeId.at(-1)).join("");
  return `${tx?.status} in epoch ${tx?.epoch} by ${voters}`;
}

const knowsEpoch = (number: Trustee, epoch: number) =>
  soon(async () => (await node(number).status()).epoch, JOIN_MS_MAX).toBe(epoch);

/** A command as a trustee gives it in its own directory. */
const by = (number: Trustee, argv: readonly string[], notes?: string[]) =>
  quorate([...argv, "--config", nodeAt(number - 1).configFile], notes);

/** The first proposes, the others approve. @returns what the last one was told */
async function decide(argv: string[], [first, ...others]: [Trustee, ...Trustee[]]) {
  const { fingerprint } = JSON.parse(await by(first, ["trustee", ...argv, "--json", "--yes"]));
  let told = "";
  for (const number of others) told = await by(number, ["approve", fingerprint, "--yes"]);
  return told;
}

test("a new node has no connection and no say until it is admitted", async () => {
  await votes("old", [1]);
  fifth = await startFifth();
  await soon(async () => (await readReadiness(fifth.url)).reasons, JOIN_MS_MAX).toContain(
    "membership",
  );
  const failing = async () => (await node(5).status()).checks.flatMap((c) => (c.ok ? [] : c.name));
  await soon(failing, JOIN_MS_MAX).toSatisfy((names: string[]) =>
    names.every((name) => /^(membership|peers)$/.test(name)),
  );
  const own = await node(5).status();
  expect(own.ready).toBe(false);
  expect(own.checks.find((c) => c.name === "peers")?.detail).toMatch(/^0 other/);
  expect(own.checks.find((c) => c.name === "membership")?.detail).toContain("quorate trustee add");
  await expect(node(5).vote("early", "7")).rejects.toMatchObject({ code: "NOT_A_TRUSTEE" });
  expect(await node(2).transaction("early")).toBeNull();
});

test("once admitted it votes and its vote counts", async () => {
  const add = ["add", join(home, "card.json")];
  expect(await by(1, ["trustee", ...add, "--dry-run"])).toContain("a dry run");
  expect(await by(1, ["trustee", ...add, "--dry-run"])).toMatch(/^old +1 +more votes/m);
  const added = await decide(add, [1, 2, 3]);
  expect(added).toMatch(/^changes +\+trustee-5, threshold 3 of 4 → 4 of 5$/m);
  expect(added).toContain("in force since block");
  await soon(async () => (await node(5).status()).ready, JOIN_MS_MAX).toBe(true);
  await knowsEpoch(2, 2);
  await votes("new", [5, 1, 2, 3]);
  expect(await end("new")).toBe("CONFIRMED in epoch 2 by 1235");
});

test("what opened before keeps its trustees and its threshold", async () => {
  await expect(node(5).vote("old", "7")).rejects.toMatchObject({
    code: "NOT_A_TRUSTEE",
    message: expect.stringContaining("old opened in epoch 1"),
  });
  await votes("old", [2]);
  expect((await node(3).transaction("old"))?.status).toBe("COLLECTING");
  await votes("old", [3]);
  expect(await end("old")).toBe("CONFIRMED in epoch 1 by 123");
  await votes("old", [4]);
});

test("a removed trustee is waited for, its vote counts on what was open and on nothing new", async () => {
  await votes("new", [4]);
  await votes("in-flight", [2, 3, 5]);
  await decide(["remove", "trustee-1"], [1, 2, 3, 4]);
  await knowsEpoch(4, 3);
  await knowsEpoch(1, 3);
  await expect(node(1).vote("after", "7")).rejects.toMatchObject({
    code: "NOT_A_TRUSTEE",
    message: expect.stringContaining("epoch 3"),
  });
  const notes: string[] = [];
  const draining = by(2, ["trustee", "drain", "trustee-1"], notes);
  await soon(() => notes.join(), 20_000).toContain("that need trustee-1: 1");
  await votes("in-flight", [1]);
  expect(await end("in-flight")).toBe("CONFIRMED in epoch 2 by 1235");
  expect(await draining).toContain("nothing needs trustee-1 any more");
  const listed = await by(2, ["trustee", "list", "--epochs"]);
  expect(listed).toMatch(/^2 +4 of 5 +\+trustee-5, /m);
  expect(listed).toMatch(/^3 +3 of 4 +-trustee-1, /m);
});

test("the others go on without it, and every value reaches the chain once", async () => {
  await cluster.nodes[0]?.stop();
  await votes("after", [2, 4, 5]);
  expect(await end("after")).toBe("CONFIRMED in epoch 3 by 245");
  await expectOnChain({ old: "7", new: "7", "in-flight": "7", after: "7" });
  expect((await node(2).status()).trustees.filter((t) => t.banned)).toEqual([]);
});

test("the ledger passes through all three charters, for an auditor who knows the first", async () => {
  // The newcomer keeps no copy, so all three others must cosign.
  const trust = [
    "--charter",
    join(cluster.directory, "charter.json"),
    "--rpc",
    servers.anvil.rpcUrl,
  ];
  const finals = async () => (await certifiedEntries(nodeAt(1))).flatMap((e) => e.results ?? []);
  await soon(finals).toHaveLength(4);
  const report = JSON.parse(
    await quorate(["audit", "--config", cluster.submitter.configFile, ...trust, "--json"]),
  );
  expect(report).toMatchObject({ ids: 4, entries: { charter: 3 }, remarks: [] });
});

test("nodes that all come back at other addresses find each other", async () => {
  const nodes = cluster.nodes.slice(1);
  await Promise.all([...nodes, fifth].map((one) => one.stop()));
  // A node is ready only when it is connected with the two others.
  const env = { QUORATE_NETWORK_LISTEN: "/ip4/127.0.0.1/tcp/0" };
  await Promise.all(nodes.map((one) => one.start({ env })));
  const { checks } = await node(2).status();
  expect(checks.find((c) => c.name === "peers")?.detail).toMatch(/^2 other/);
});

test("the submitter refuses a removed trustee's token once its last charter has closed", async () => {
  const { submitter } = cluster;
  const statusFor = async (name: string) => {
    const token = (await readFile(join(cluster.directory, name, "submitter.token"), "utf8")).trim();
    return (await fetchApi({ url: submitter.url, token }, "/v1/status")).status;
  };
  expect(await statusFor("trustee-1")).toBe(200);
  // A start reads the contract at once, and a running submitter only once a minute.
  await submitter.stop();
  await jsonRpc(servers.anvil.rpcUrl, "evm_increaseTime", [LIMITS.charterGraceSeconds + 60]);
  await jsonRpc(servers.anvil.rpcUrl, "anvil_mine", [100]);
  await submitter.start();
  await soon(() => statusFor("trustee-1")).toBe(401);
  expect(await statusFor("trustee-2")).toBe(200);
});
