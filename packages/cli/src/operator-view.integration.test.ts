import { mkdtemp, readFile, rm } from "node:fs/promises";
import { createServer, type Server } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createNodeClient } from "@quorate/api";
import { parseClusterId, unwrap } from "@quorate/core";
import { waitUntil } from "@quorate/devkit";
import {
  type LocalCluster,
  type LocalServers,
  startCluster,
  startLocalServers,
} from "@quorate/localcluster";
import { afterAll, beforeAll, expect, test } from "vitest";
import { run } from "./program.ts";
import { recordingTerminal } from "./testing/test-terminal.ts";

// What somebody sees who is woken at night: each outage by its own name, once, in whatever is looked at first.

const EXPIRED = { error: { code: -32_000, message: "Your plan has expired" } };

let scratch: string;
let servers: LocalServers;
let cluster: LocalCluster;
let provider: Server;
let isPaid = true;

beforeAll(async () => {
  scratch = await mkdtemp(join(tmpdir(), "quorate-night-"));
  servers = await startLocalServers({ directory: join(scratch, "servers"), etcdMembers: 1 });
  provider = createServer(async (request, response) => {
    const chunks: Buffer[] = [];
    for await (const chunk of request) chunks.push(chunk);
    if (!isPaid) return void response.writeHead(401).end(JSON.stringify(EXPIRED));
    const answer = await fetch(servers.anvil.rpcUrl, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: Buffer.concat(chunks),
    });
    response.end(await answer.text());
  });
  await new Promise<void>((resolve) => void provider.listen(0, "127.0.0.1", resolve));
  const address = provider.address();
  const rpcUrl = `http://127.0.0.1:${typeof address === "object" ? address?.port : 0}`;
  cluster = await startCluster({
    servers,
    directory: join(scratch, "cluster"),
    clusterId: unwrap(parseClusterId("night")),
    trustees: 2,
    threshold: 2,
    placeOf: (name) =>
      name === "submitter" ? { settings: [{ chain: { rpcUrls: [rpcUrl] } }] } : {},
  });
  process.env["QUORATE_CLUSTER_DIR"] = cluster.directory;
  // A submitter that stands by is ready too. One that has just begun to lead has a reason of its own for a moment.
  await waitUntil(isLeading, { timeoutMs: 40_000, pollMs: 250, what: "a leader" });
});
afterAll(async () => {
  await cluster?.stop();
  provider?.closeAllConnections();
  provider?.close();
  await servers?.stop();
  await rm(scratch, { recursive: true, force: true });
});

async function quorate(...argv: readonly string[]): Promise<string> {
  const terminal = recordingTerminal();
  await run(argv, terminal);
  return `${terminal.stdout()}\n${terminal.stderr()}`;
}

async function isLeading(): Promise<boolean> {
  const response = await fetch(`${cluster.submitter.url}/metrics`);
  return /^submitter_leader(\{.*\})? 1$/m.test(await response.text());
}

/** The reasons of `/ready`, which names each failing check once. */
async function reasons(): Promise<readonly string[]> {
  const response = await fetch(`${cluster.submitter.url}/ready`);
  const answer: unknown = await response.json();
  const told: unknown =
    typeof answer === "object" && answer !== null ? Reflect.get(answer, "reasons") : null;
  return Array.isArray(told) ? told.map(String) : [];
}

async function untilReasons(pattern: RegExp | null): Promise<void> {
  let told: readonly string[] = [];
  const isSo = async (): Promise<boolean> => {
    told = await reasons();
    return pattern === null ? told.length === 0 : told.length === 1 && pattern.test(told[0] ?? "");
  };
  await waitUntil(isSo, { timeoutMs: 40_000, pollMs: 250, what: "the reasons" }).catch(() =>
    expect.fail(`it says: ${told.join(" | ")}`),
  );
}

/** Lines about trouble since `from`, in a process's log. */
async function trouble({ logFile }: { logFile: string }, from: number): Promise<readonly string[]> {
  const text = (await readFile(logFile, "utf8")).slice(from);
  return text.split("\n").filter((line) => /"level":"(warn|error)"/.test(line));
}

const sizeOf = async ({ logFile }: { logFile: string }): Promise<number> =>
  (await readFile(logFile, "utf8")).length;

test("a provider that refuses, and then a PostgreSQL that is away, are each told once and by name", async () => {
  const [first = expect.fail("no node")] = cluster.nodes;
  const asked = ["--node", first.url];
  await untilReasons(null);
  isPaid = false;
  for (const node of cluster.nodes) await createNodeClient(node).vote("tx-1", "7");
  await untilReasons(
    /^chain endpoint: .*HTTP 401\): Your plan has expired: ask the provider, or add another endpoint$/,
  );
  for (const words of [["status"], ["tx", "tx-1"]])
    expect(await quorate(...words, ...asked)).toMatch(/^submitter +not ready: chain endpoint: /m);
  expect(await quorate("submissions", "list", "--submitter", cluster.submitter.url)).toContain(
    "the submitter: not ready: chain endpoint: ",
  );
  isPaid = true;
  await untilReasons(null);

  const from = await sizeOf(cluster.submitter);
  await servers.postgres.stop();
  await untilReasons(/^postgres: PostgreSQL at .*ECONNREFUSED[^;]*$/);
  expect(await quorate("status", ...asked)).toMatch(
    /^submitter +not ready: postgres: PostgreSQL at/m,
  );
  const headers = { authorization: `Bearer ${cluster.submitter.token}` };
  const status = await fetch(`${cluster.submitter.url}/v1/status`, { headers });
  expect(await status.json()).toMatchObject({ counts: null });
  // Longer than many jobs need to fail several times.
  await new Promise((resolve) => setTimeout(resolve, 15_000));
  const lines = await trouble(cluster.submitter, from);
  expect(lines.length, lines.join("\n")).toBeLessThanOrEqual(3);
});

test("a node without etcd does not fill its log", async () => {
  const [node = expect.fail("no node")] = cluster.nodes;
  const from = await sizeOf(node);
  await servers.etcd.stop();
  await new Promise((resolve) => setTimeout(resolve, 20_000));
  const lines = await trouble(node, from);
  expect(lines.length, lines.join("\n")).toBeLessThanOrEqual(6);
});
