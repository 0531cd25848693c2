import { request } from "node:http";
import { ApiError, createNodeClient } from "@quorate/api";
import type { LocalNode } from "@quorate/dev/cluster";
import { type ProcessExit, waitUntil } from "@quorate/dev/servers";
import { leaderIndex } from "@quorate/dev/servers/testing";
import { expect, test } from "vitest";
import { startWorld } from "./world.ts";

const TRANSACTIONS = 60;
const WAVE = 6;

const exits = new Map<string, ProcessExit>();
const { servers, cluster, nodeAt, inEtcd, expectOnChain } = await startWorld(
  "faults",
  {
    trustees: 5,
    threshold: 4,
    // On a slow machine a killed node is away for longer than the usual 30 s, and would be recorded as silent.
    rules: { deadlineMs: 300_000 },
    onDeath: (app, exit) => void exits.set(app.name, exit),
  },
  3,
);
/** Of all tests so far. */
const txIds: string[] = [];
/** `txId/nodeId` of each vote that its node called RECORDED. */
const recorded = new Set<string>();

/** One vote, once. @returns whether the node said that it is recorded. */
async function voteOnce(node: LocalNode, txId: string): Promise<boolean> {
  try {
    await createNodeClient(node).vote(txId, "7", { retryMs: 0 });
    recorded.add(`${txId}/${node.nodeId}`);
    return true;
  } catch (error) {
    // A dead node, or one that can't do it now; anything else is a finding.
    if (error instanceof ApiError && error.retryable) return false;
    throw error;
  }
}

/** As a client should: the same vote again until it is recorded. */
const voteUntilRecorded = (node: LocalNode, txId: string) =>
  waitUntil(() => voteOnce(node, txId), {
    timeoutMs: 40_000,
    what: `a vote on ${txId}`,
    pollMs: 200,
  });

/** All nodes vote in waves. The crash comes while the votes of the fifth are under way. */
async function voteThrough(vote: typeof voteOnce | typeof voteUntilRecorded, crash: () => unknown) {
  for (let wave = 0; wave < TRANSACTIONS / WAVE; wave++) {
    const ids = Array.from({ length: WAVE }, (_, i) => `tx-${txIds.length + i}`);
    txIds.push(...ids);
    const votes = ids.flatMap((txId) => cluster.nodes.map((node) => vote(node, txId)));
    await Promise.all([...votes, wave === 4 && crash()]);
  }
}

/** All is confirmed at this node and on the chain once, and no recorded vote is lost. @returns the votes in etcd */
async function expectAllThere(node: LocalNode): Promise<number> {
  // Each wait must end with the confirmation: the signal aborts it long before its own time is over.
  const signal = AbortSignal.timeout(30_000);
  const wait = { until: ["CONFIRMED"], timeoutMs: 60_000, signal } as const;
  const ends = await Promise.all(txIds.map((id) => createNodeClient(node).transaction(id, wait)));
  expect(ends).toMatchObject(
    txIds.map((txId) => ({ txId, status: "CONFIRMED", value: "7", violations: [] })),
  );
  const stored = await inEtcd("votes/");
  expect([...recorded].filter((vote) => !stored.has(vote))).toEqual([]);
  await expectOnChain(Object.fromEntries(txIds.map((txId) => [txId, "7"])));
  return stored.size;
}

test("a node that is killed in the middle loses no vote that was answered for, and comes back", async () => {
  const victim = nodeAt(4);
  await voteThrough(voteOnce, () => victim.kill());
  expect(victim.running).toBe(false);
  expect(recorded.size).toBeGreaterThanOrEqual(4 * TRANSACTIONS);
  await expectAllThere(nodeAt(0));
  // It votes again as if nothing had happened, and that makes no double vote.
  await victim.start();
  await Promise.all(txIds.map((txId) => voteUntilRecorded(victim, txId)));
  expect(await expectAllThere(victim)).toBe(5 * txIds.length);
});

test("etcd's leader that is killed in the middle loses no vote", async () => {
  const leader = servers.etcd.members[await leaderIndex(servers.etcd)] ?? expect.fail("no leader");
  await voteThrough(voteUntilRecorded, () => leader.kill());
  expect([recorded.size, await expectAllThere(nodeAt(0))]).toEqual([
    5 * txIds.length,
    5 * txIds.length,
  ]);
  await leader.restart();
});

type Answer = number | string;

/** A vote on a connection of its own. @returns the HTTP status, or why there was none. */
function postVote({ url, token }: LocalNode, txId: string): Promise<Answer> {
  const headers = { "content-type": "application/json", authorization: `Bearer ${token}` };
  return new Promise((resolve) => {
    request(`${url}/v1/votes`, { method: "POST", agent: false, headers }, (response) => {
      response.resume().once("end", () => resolve(response.statusCode ?? 0));
      response.once("error", (error) => resolve(error.message));
    })
      .once("error", (error) => resolve("code" in error ? String(error.code) : error.message))
      .end(JSON.stringify({ txId, value: "7" }));
  });
}

test("on SIGTERM a node under load answers or refuses every request, and ends with 0 within 30 s", async () => {
  const node = nodeAt(0);
  // Others' votes come in all the while, so that there is always something to drain.
  const load = cluster.nodes.slice(1).map(async (other) => {
    for (let i = 0; node.running; i++) await postVote(other, `load-${i}`);
  });
  const answers = Array.from({ length: 200 }, (_, i) => postVote(node, `drain-${i}`));
  await Promise.race(answers);
  process.kill(node.pid ?? expect.fail("it runs"), "SIGTERM");
  // These come while it stops: refused with an answer, or not let in at all.
  const late: Promise<Answer>[] = [];
  const hasEnded = (): boolean => {
    if (!exits.has(node.name)) late.push(postVote(node, `late-${late.length}`));
    return exits.has(node.name);
  };
  await waitUntil(hasEnded, { timeoutMs: 30_000, what: "the node to end" });
  expect(exits.get(node.name)).toMatchObject({ code: 0 });
  const early = await Promise.all(answers);
  expect([200, 503]).toEqual(expect.arrayContaining(early));
  expect(early).toContain(200);
  // The last of these come while the port closes: they were never taken in.
  const allowed = [200, 503, "ECONNREFUSED", "ECONNRESET"];
  expect(allowed).toEqual(expect.arrayContaining(await Promise.all(late)));
  // What it said is recorded, is.
  const stored = await inEtcd("votes/drain-");
  expect(early.filter((status, i) => status === 200 && !stored.has(`${i}/trustee-1`))).toEqual([]);
  await Promise.all(load);
});
