import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { createNodeClient } from "@quorate/api";
import { askJson, waitUntil } from "@quorate/devkit";
import { afterAll, beforeAll, expect, test } from "vitest";
import { listen, saidBy, startWorld } from "./testing/fixtures.ts";

// What somebody sees who is woken at night: each outage by its own name, once, in whatever is looked at first.

const EXPIRED = { error: { code: -32_000, message: "Your plan has expired" } };

let isPaid = true;
let anvilUrl = "";

const provider = createServer(async (request, response) => {
  const chunks: Buffer[] = [];
  for await (const chunk of request) chunks.push(chunk);
  if (!isPaid) return void response.writeHead(401).end(JSON.stringify(EXPIRED));
  const answer = await fetch(anvilUrl, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: Buffer.concat(chunks),
  });
  response.end(await answer.text());
});
const rpcUrls = [`http://${await listen(provider)}`];
afterAll(() => provider.close().closeAllConnections());

const { servers, cluster } = await startWorld(({ anvil: { rpcUrl } }) => {
  anvilUrl = rpcUrl;
  const placeOf = (name: string) =>
    name === "submitter" ? { settings: [{ chain: { rpcUrls } }] } : {};
  return { trustees: 2, threshold: 2, placeOf };
});

beforeAll(async () => {
  // A submitter that stands by is ready too. One that has just begun to lead has a reason of its own for a moment.
  await waitUntil(isLeading, { timeoutMs: 40_000, pollMs: 250, what: "a leader" });
});

async function isLeading(): Promise<boolean> {
  const response = await fetch(`${cluster.submitter.url}/metrics`);
  return /^submitter_leader(\{.*\})? 1$/m.test(await response.text());
}

/** The reasons of `/ready`, which names each failing check once. */
async function reasons(): Promise<readonly string[]> {
  const answer = await askJson<{ reasons: string[] }>(`${cluster.submitter.url}/ready`, undefined);
  return answer === null ? ["it does not answer"] : (answer.reasons ?? []);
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
    expect(await saidBy(...words, ...asked)).toMatch(/^submitter +not ready: chain endpoint: /m);
  expect(await saidBy("submissions", "list", "--submitter", cluster.submitter.url)).toContain(
    "the submitter: not ready: chain endpoint: ",
  );
  isPaid = true;
  await untilReasons(null);

  const from = await sizeOf(cluster.submitter);
  await servers.postgres.stop();
  await untilReasons(/^postgres: PostgreSQL at .*ECONNREFUSED[^;]*$/);
  // A node repeats the submitter's last answer for a second.
  await expect
    .poll(() => saidBy("status", ...asked))
    .toMatch(/^submitter +not ready: postgres: PostgreSQL at/m);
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
