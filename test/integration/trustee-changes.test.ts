import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { createNodeClient, type NodeClient, type NodeStatus } from "@quorate/api";
import { run, type Terminal } from "@quorate/cli";
import { parseNodeId, unwrap } from "@quorate/core";
import { freePort, type LoggedProcess, waitUntil } from "@quorate/devkit";
import { appCommand, planJoin, readReadiness, startApp, writeCluster } from "@quorate/localcluster";
import { expect, test } from "vitest";
import { recordedOnChain } from "./chain-probe.ts";
import { startWorld } from "./world.ts";

/** By number: 1 to 4 from the beginning, 5 comes later. */
type Trustee = 1 | 2 | 3 | 4 | 5;

const FIFTH = unwrap(parseNodeId("trustee-5"));
/** What the specification allows a node that joins. [spec §16.1] */
const JOIN_MS_MAX = 30_000;

const { directory, servers, cluster } = await startWorld("changing", {
  trustees: 4,
  threshold: 3,
  // What is opened here before a change must still be open after it, on a slow machine too.
  rules: { deadlineMs: 600_000 },
});
const home = join(directory, "cluster", FIFTH);
let fifth: LoggedProcess & { readonly url: string; readonly token: string };

/** A node with keys of its own, which no charter has yet. */
async function startFifth(): Promise<typeof fifth> {
  const api = { host: "127.0.0.1", port: await freePort() };
  const listen = `/ip4/127.0.0.1/tcp/${await freePort()}`;
  const addresses = { listen, reachable: listen, api };
  await writeCluster(planJoin({ nodeId: FIFTH, place: cluster.place, addresses }), home);
  const files = { configFile: join(home, "node.json"), logFile: `${home}.log` };
  const running = await startApp({ program: appCommand("@quorate/node"), name: FIFTH, ...files });
  const token = (await readFile(join(home, "vote.token"), "utf8")).trim();
  return { ...running, url: `http://127.0.0.1:${api.port}`, token };
}

function node(number: Trustee): NodeClient {
  const app = number === 5 ? fifth : cluster.nodes[number - 1];
  return createNodeClient(app ?? expect.fail("no such node"));
}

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

async function statusUntil(
  number: Trustee,
  holds: (status: NodeStatus) => boolean,
  what: string,
): Promise<NodeStatus> {
  let status = await node(number).status();
  await waitUntil(
    async () => {
      status = await node(number).status();
      return holds(status);
    },
    { timeoutMs: JOIN_MS_MAX, what, pollMs: 100 },
  );
  return status;
}

interface Said {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** The command line, in this process, as a trustee gives it in its own directory. */
async function quorate(
  number: Trustee,
  argv: readonly string[],
  onNote: (text: string) => void = () => {},
): Promise<Said> {
  const [stdout, stderr]: [string[], string[]] = [[], []];
  const plain = (text: string): string => text;
  const style = { bold: plain, dim: plain, good: plain, bad: plain, warn: plain };
  const terminal: Terminal = {
    data: (text) => void stdout.push(text),
    note: (text) => {
      stderr.push(text);
      onNote(text);
    },
    confirm: async () => true,
    style,
    dataStyle: style,
  };
  const config = join(directory, "cluster", `trustee-${number}`, "node.json");
  const code = await run([...argv, "--config", config], terminal);
  return { code, stdout: stdout.join("\n"), stderr: stderr.join("\n") };
}

/** The first proposes, the others approve. @returns what the last one was told */
async function decide(
  argv: readonly string[],
  [first, ...others]: readonly [Trustee, ...Trustee[]],
): Promise<Said> {
  const proposed = await quorate(first, ["trustee", ...argv, "--json"]);
  expect(proposed.code, proposed.stderr).toBe(0);
  const { fingerprint } = JSON.parse(proposed.stdout);
  let last = proposed;
  for (const number of others) last = await quorate(number, ["approve", fingerprint]);
  expect(last.code, last.stderr).toBe(0);
  return last;
}

test("a new node has no connection and no say until it is admitted", async () => {
  await votes("old", [1]);
  fifth = await startFifth();
  const hasStarted = async () => (await readReadiness(fifth.url)).reasons.includes("membership");
  await waitUntil(hasStarted, { timeoutMs: JOIN_MS_MAX, what: "trustee-5 to start", pollMs: 100 });
  const own = await statusUntil(
    5,
    (s) => s.checks.every((c) => c.ok || c.name === "membership" || c.name === "peers"),
    "trustee-5 to have everything but membership and peers",
  );
  expect(own.ready).toBe(false);
  expect(own.checks.find((c) => c.name === "peers")?.detail).toMatch(/^0 other/);
  expect(own.checks.find((c) => c.name === "membership")?.detail).toContain("quorate trustee add");
  await expect(node(5).vote("early", "7")).rejects.toMatchObject({ code: "NOT_A_TRUSTEE" });
  expect(await node(2).transaction("early")).toBeNull();
});

test("once admitted it votes and its vote counts", async () => {
  const add = ["add", join(home, "card.json")];
  const tried = await quorate(1, ["trustee", ...add, "--dry-run"]);
  expect([tried.code, tried.stdout]).toEqual([0, expect.stringContaining("a dry run")]);
  const added = await decide(add, [1, 2, 3]);
  expect(added.stdout).toMatch(/^changes +\+trustee-5, threshold 3 of 4 → 3 of 5$/m);
  expect(added.stdout).toContain("in force since block");
  await statusUntil(5, (s) => s.ready, "trustee-5 to be ready");
  await statusUntil(2, (s) => s.epoch === 2, "trustee-2 to know of epoch 2");
  await votes("new", [5, 1, 2]);
  expect(await end("new")).toBe("CONFIRMED in epoch 2 by 125");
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
  await votes("new", [3, 4]);
  await votes("in-flight", [2, 5]);
  await decide(["remove", "trustee-1"], [2, 3, 4]);
  await statusUntil(4, (s) => s.epoch === 3, "trustee-4 to know of epoch 3");
  await statusUntil(1, (s) => s.epoch === 3, "trustee-1 to know of epoch 3");
  await expect(node(1).vote("after", "7")).rejects.toMatchObject({
    code: "NOT_A_TRUSTEE",
    message: expect.stringContaining("epoch 3"),
  });
  const notes: string[] = [];
  const draining = quorate(2, ["trustee", "drain", "trustee-1"], (text) => void notes.push(text));
  await waitUntil(() => notes.some((text) => text.includes("that need trustee-1: 1")), {
    timeoutMs: 20_000,
    what: "the open transaction to be waited for",
  });
  await votes("in-flight", [1]);
  expect(await end("in-flight")).toBe("CONFIRMED in epoch 2 by 125");
  const drained = await draining;
  expect(drained.code, drained.stderr).toBe(0);
  expect(drained.stdout).toContain("nothing needs trustee-1 any more");
  const listed = await quorate(2, ["trustee", "list", "--epochs"]);
  expect(listed.stdout).toMatch(/^2 +3 of 5 +\+trustee-5, /m);
  expect(listed.stdout).toMatch(/^3 +3 of 4 +-trustee-1, /m);
});

test("the others go on without it, and every value reaches the chain once", async () => {
  await cluster.nodes[0]?.stop();
  await votes("after", [2, 4, 5]);
  expect(await end("after")).toBe("CONFIRMED in epoch 3 by 245");
  const all = ["old", "new", "in-flight", "after"];
  const { values, unexpected } = await recordedOnChain(servers, cluster, all);
  expect(Object.fromEntries(values)).toEqual(Object.fromEntries(all.map((id) => [id, [7n]])));
  expect(unexpected).toBe(0);
  expect((await node(2).status()).trustees.filter((t) => t.banned)).toEqual([]);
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
