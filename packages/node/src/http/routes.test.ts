import { NODE_API, parseArchivedOutcome } from "@quorate/api";
import { decideClaim, decideConfirm, LIMITS } from "@quorate/core";
import { createApiToken, createOpsServer } from "@quorate/platform/http";
import { createMetrics } from "@quorate/platform/telemetry";
import * as kit from "@quorate/testkit";
import { etcdMode, SimCluster } from "@quorate/testkit/cluster";
import { expect, onTestFinished, test, vi } from "vitest";
import { testTally } from "../testing/test-server.ts";
import { addRoutes } from "./routes.ts";

const cluster = kit.testCluster({ trustees: 3, threshold: 2 });
const OVERLOADED = { error: { code: "OVERLOADED", receipt: { reason: "overloaded" } } };

/** A node in memory with its routes. Its clock stands still. */
async function startNode() {
  const { clock, store, etcd, epochVersion } = await testTally(cluster.set);
  const own = kit.nodeAt(cluster, 0);
  const chain = { finalizedDepth: 1 };
  const { node } = new SimCluster({ mode: etcdMode, keys: cluster, clock, chain }).assemble(own, {
    store,
  });
  await node.start();
  onTestFinished(async () => {
    await Promise.all([node.stop({ signal: AbortSignal.abort() }), clock.advance(20_000)]);
  });
  const { token, entry } = createApiToken("test", "vote");
  const logger = kit.memoryLogger();
  const listen = { host: "127.0.0.1", port: 0, version: "0", metrics: createMetrics(), logger };
  const { app } = createOpsServer({ ...listen, checks: () => [], tokens: () => [entry] });
  const self = { ...own, clusterId: cluster.set.clusterId, version: "0" };
  addRoutes(app, { ...self, node, store, clock, verify: cluster.verify });
  await app.ready();
  const ask = async (url: string, payload?: object, more = {}) => {
    const headers = { authorization: `Bearer ${token}`, ...more };
    const method = payload === undefined ? "GET" : "POST";
    const response = await app.inject({ method, url, headers, ...(payload && { payload }) });
    kit.assertDocumented(NODE_API, method, url, response);
    return [response.statusCode, response.headers["retry-after"], response.json()];
  };
  /** The other two trustees vote. */
  const others = async (id: string, values: readonly number[], nowMs = clock.nowMs()) => {
    const votes = values.map((value, i) => kit.vote(cluster, i + 1, id, value));
    await kit.castVotes(store, cluster.set, epochVersion, { txId: kit.txIdOf(id), votes, nowMs });
    await clock.advance(10);
  };
  /** Commits what the submitter makes of the id's snapshot. */
  const submit = async (id: string, writesOf) => {
    const { snapshot, version, revision } = await store.read(kit.txIdOf(id));
    const commit = { version, writes: writesOf(snapshot), votesSeen: revision, bansSeen: revision };
    await store.commit([commit], epochVersion);
    await clock.advance(10);
  };
  /** The other two trustees vote 7, and that result is claimed. */
  const decide = async (id: string) => {
    await others(id, [7, 7]);
    await submit(id, (snapshot) => decideClaim(snapshot, cluster.set, cluster.verify).writes);
  };
  return { clock, node, etcd, store, ask, others, submit, decide };
}

/** All the votes that it has taken wait. */
async function fullNode(room = 0) {
  const world = await startNode();
  for (let i = 0; i < LIMITS.intakeVotesMin.calm - room; i++)
    void world.node.cast(kit.txIdOf(`taken-${i}`), kit.valueOf(7));
  return world;
}

const batchOf = (...txIds: string[]) => ({ votes: txIds.map((txId) => ({ txId, value: "7" })) });

test("a vote with an unknown field is refused and not cast, alone or in a batch", async () => {
  const { clock, node, ask } = await startNode();
  const cast = vi.spyOn(node, "cast");
  const odd = { txId: "a", value: "7", uri: "ipfs://terms" };
  const message = expect.stringContaining('unknown field "uri"');
  const error = { code: "BODY_INVALID", message };
  expect(await ask("/v1/votes", odd)).toMatchObject([
    400,
    undefined,
    { error: { ...error, receipt: { reason: "malformed" } } },
  ]);
  expect(await ask("/v1/votes/batch", { ...batchOf("b"), park: true })).toMatchObject([
    400,
    undefined,
    { error: { code: "BODY_INVALID", message: "the body must have votes, and no other field" } },
  ]);
  expect(cast).not.toHaveBeenCalled();
  const mixed = ask("/v1/votes/batch", { votes: [odd, ...batchOf("b").votes] });
  await vi.waitUntil(() => cast.mock.calls.length > 0);
  await clock.advance(1_000);
  const results = [{ httpStatus: 400, error }, { outcome: "RECORDED" }];
  expect(await mixed).toMatchObject([200, undefined, { results }]);
  expect(cast.mock.calls.map(([txId]) => txId)).toEqual(["b"]);
});

test("an overloaded node refuses a vote, or a whole batch of new ids, with 503 and Retry-After", async () => {
  const { ask } = await fullNode();
  expect(await ask("/v1/votes", { txId: "a", value: "7" })).toMatchObject([503, "1", OVERLOADED]);
  expect(await ask("/v1/votes/batch", batchOf("a", "b"))).toMatchObject([503, "1", OVERLOADED]);
});

test("a vote that an overloaded node has taken is not refused with the rest of its batch", async () => {
  const { clock, node, ask } = await fullNode();
  const answer = ask("/v1/votes/batch", batchOf("a", "taken-0"));
  await vi.waitUntil(() => node.receipts.recent().length > 0);
  await clock.advance(1_000);
  const results = [{ httpStatus: 503, ...OVERLOADED }, { outcome: "RECORDED" }];
  expect(await answer).toMatchObject([200, "1", { results }]);
  expect(await ask("/v1/votes/batch", batchOf("taken-1"))).toMatchObject([200, undefined, {}]);
});

test("a nearly full node takes all new ids of a batch, or none", async () => {
  const refusing = await fullNode(2);
  const four = await refusing.ask("/v1/votes/batch", batchOf("a", "b", "c", "d"));
  expect(four).toMatchObject([503, "1", OVERLOADED]);
  const { clock, node, ask } = await fullNode(2);
  const cast = vi.spyOn(node, "cast");
  const three = ask("/v1/votes/batch", batchOf("a", "b", "c"));
  await vi.waitUntil(() => cast.mock.calls.length === 3);
  await clock.advance(1_000);
  const results = Array(3).fill({ outcome: "RECORDED" });
  expect(await three).toMatchObject([200, undefined, { results }]);
});

test("a full node that is making progress lets a request wait for its turn", async () => {
  const { clock, node, ask, decide } = await startNode();
  for (const id of ["x", "y", "z"]) await decide(id);
  for (let i = 0; i < LIMITS.intakeVotesMin.calm; i++)
    void node.cast(kit.txIdOf(`taken-${i}`), kit.valueOf(7));
  const waiting = vi.spyOn(node.intake, "waitForTurn");
  const answer = ask("/v1/votes/batch", batchOf("a", "b"));
  await vi.waitUntil(() => waiting.mock.calls.length === 2);
  const far = await ask("/v1/votes/batch", batchOf("c", "d", "e"));
  expect(far).toMatchObject([503, "1", OVERLOADED]);
  await clock.advance(3_000);
  const results = Array(2).fill({ outcome: "RECORDED" });
  expect(await answer).toMatchObject([200, undefined, { results }]);
});

test("on request a full node parks votes, refuses a second value, and casts them later", async () => {
  const { clock, ask } = await fullNode();
  const prefer = { prefer: "wait=5, Respond-Async" };
  const parked = { outcome: "PENDING", parked: true, status: null };
  const vote = (txId, value, more) => ask("/v1/votes", { txId, value }, more);
  expect(await vote("a", "7", prefer)).toMatchObject([202, "1", parked]);
  const batch = { votes: [...batchOf("b").votes, { txId: "c", value: "x" }] };
  expect(await ask("/v1/votes/batch", batch, prefer)).toMatchObject([
    200,
    "1",
    { results: [{ httpStatus: 202, ...parked }, { error: { code: "VALUE_INVALID" } }] },
  ]);
  expect(await vote("a", "8", prefer)).toMatchObject(refused(409, "ALREADY_VOTED"));
  // OVERLOADED would say that it is not cast.
  expect(await vote("a", "7")).toMatchObject([202, "1", parked]);
  expect(await vote("d", "7", { prefer: "x-respond-async" })).toMatchObject([503, "1", OVERLOADED]);
  await clock.advance(2_000);
  expect(await vote("a", "7", prefer)).toMatchObject([200, undefined, { outcome: "RECORDED" }]);
});

test("a full queue refuses a batch at once, with one receipt", async () => {
  const { node, ask } = await fullNode();
  for (let i = 0; i < LIMITS.parkedVotes.max; i++) node.parking.park(`parked-${i}`, 7n, true);
  const send = (...ids) => ask("/v1/votes/batch", batchOf(...ids), { prefer: "respond-async" });
  expect(await send("a", "b")).toMatchObject([503, "1", OVERLOADED]);
  expect(await send("parked-0")).toMatchObject([200, "1", { results: [{ parked: true }] }]);
  expect((await send("parked-9999", "parked-0")).slice(0, 2)).toEqual([200, "10"]);
});

test("a refused batch is told to wait longer if many were refused before it", async () => {
  const { node, ask } = await fullNode();
  node.intake.refuses(Array.from({ length: 5_000 }, (_, i) => `refused-${i}`));
  expect(await ask("/v1/votes/batch", batchOf("a", "b"))).toMatchObject([503, "5", OVERLOADED]);
  const again = await ask("/v1/votes/batch", batchOf("a", "refused-0"));
  expect(again).toMatchObject([503, "1", OVERLOADED]);
});

const refused = (status: number, code: string) => [status, undefined, { error: { code } }];
const told = (status: string) => [200, undefined, { status }];

test("a vote on an aborted transaction is recorded, and answered with TX_ABORTED", async () => {
  const { clock, node, ask, others } = await startNode();
  await others("a", [7, 8]);
  const answer = ask("/v1/votes", { txId: "a", value: "9" });
  await vi.waitUntil(() =>
    clock.advance(100).then(() => node.view.votes(kit.txIdOf("a")).size === 3),
  );
  expect(await answer).toMatchObject(refused(409, "TX_ABORTED"));
  node.view.forget(kit.txIdOf("a"));
  const error = { code: "TX_ABORTED", message: expect.stringContaining("(SPLIT_VOTE)") };
  expect(await ask("/v1/votes/batch", { votes: [{ txId: "a", value: "9" }] })).toMatchObject([
    200,
    undefined,
    { results: [{ httpStatus: 409, error }] },
  ]);
});

test("a late vote for another value is answered with OUTVOTED, and one for the result is not", async () => {
  const { clock, node, ask, decide } = await startNode();
  for (const id of ["same", "other"]) await decide(id);
  const votes = [
    { txId: "same", value: "7" },
    { txId: "other", value: "8" },
  ];
  let answer;
  void ask("/v1/votes/batch", { votes }).then((one) => (answer = one));
  await vi.waitUntil(() => clock.advance(100).then(() => answer));
  const message = expect.stringMatching(/decided with 7, .* 8, which is recorded as dissent/);
  expect(answer[2].results).toMatchObject([
    { httpStatus: 200, status: "SUBMITTED" },
    { httpStatus: 409, error: { code: "OUTVOTED", message } },
  ]);
  node.view.forget(kit.txIdOf("other"));
  expect(await ask("/v1/votes", votes[1])).toMatchObject(refused(409, "OUTVOTED"));
});

test("on an archived id, another value is refused with OUTVOTED, and the result with TX_ARCHIVED", async () => {
  const { clock, store, ask, submit, decide } = await startNode();
  await decide("a");
  await submit("a", (snapshot) => decideConfirm(snapshot, { txHash: "0x11", blockNumber: "1" }));
  const request = {
    txId: kit.txIdOf("a"),
    level: "votes",
    throughRevision: await store.revision(),
  };
  expect(await store.purge([request])).toEqual(["purged"]);
  await clock.advance(10);
  const message = expect.stringMatching(/decided with 7, .* 8, which was not signed/);
  const error = { code: "OUTVOTED", message, receipt: { reason: "archived" } };
  expect(await ask("/v1/votes", { txId: "a", value: "8" })).toMatchObject([
    409,
    undefined,
    { error },
  ]);
  expect(await ask("/v1/votes", { txId: "a", value: "7" })).toMatchObject(
    refused(410, "TX_ARCHIVED"),
  );
});

test("an archived result is not called recorded while the chain may have lost it", async () => {
  const { clock, node, store, ask, submit, decide } = await startNode();
  const txId = kit.txIdOf("a");
  await decide("a");
  await submit("a", (snapshot) => decideConfirm(snapshot, { txHash: "0x11", blockNumber: "1" }));
  await store.purge([{ txId, level: "all", throughRevision: await store.revision() }]);
  await clock.advance(10);
  vi.spyOn(node, "lookAtContract").mockResolvedValue();
  const standingOf = vi.spyOn(node.results, "standingOf");
  const outcomeAs = async (status: string) => {
    standingOf.mockReturnValue({ status, final: status === "CONFIRMED", value: 7n });
    return parseArchivedOutcome((await ask("/v1/transactions/a"))[2].error.message)?.kind;
  };
  expect([await outcomeAs("CONFIRMED"), await outcomeAs("SUBMITTED")]).toEqual([
    "RECORDED",
    "SUBMIT",
  ]);
});

test("an abort in etcd is checked against the contract if the feed has the id's result", async () => {
  const { clock, node, ask, others } = await startNode();
  for (const id of ["aborted", "recorded"]) {
    await others(id, [7, 8]);
    await Promise.all([node.cast(kit.txIdOf(id), kit.valueOf(9)), clock.advance(1_000)]);
  }
  vi.spyOn(node.outcomeFeed, "hasResult").mockImplementation((txId) => txId === "recorded");
  const lookAtContract = vi.spyOn(node, "lookAtContract").mockResolvedValue();
  for (const id of ["aborted", "recorded"]) await ask(`/v1/transactions/${id}`);
  expect(lookAtContract.mock.calls.map(([txId]) => txId)).toEqual(["recorded"]);
});

test("a wait ends when no wanted status can come any more", { timeout: 20_000 }, async () => {
  const { clock, node, ask, others } = await startNode();
  const wait = (id: string, list: string) =>
    ask(`/v1/transactions/${id}?timeoutMs=60000&wait=${list}`);
  await others("a", [7, 8]);
  const waiting = vi.spyOn(node.committed, "nextChange");
  const early = wait("a", "CONFIRMED");
  await vi.waitUntil(() => waiting.mock.calls.length > 0);
  await Promise.all([node.cast(kit.txIdOf("a"), kit.valueOf(9)), clock.advance(1_000)]);
  expect(await early).toMatchObject(told("ABORTED_BYZANTINE"));
  expect(await wait("a", "CONFIRMED")).toMatchObject(told("ABORTED_BYZANTINE"));
  await others("b", [7, 7]);
  expect(await wait("b", "COLLECTING")).toMatchObject(told("THRESHOLD_REACHED"));
});

test.each(["wait=confirmed", "wait=", "timeoutMs=soon", "timeoutMs=60001"])(
  "%s is refused, not ignored",
  async (query) => {
    const { ask } = await startNode();
    expect(await ask(`/v1/transactions/a?${query}`)).toMatchObject(refused(400, "QUERY_INVALID"));
  },
);

test("without etcd a transaction is unavailable, which is no internal error", async () => {
  const { ask, etcd } = await startNode();
  etcd.isAway = true;
  expect(await ask("/v1/transactions/a")).toMatchObject(refused(503, "STORE_UNAVAILABLE"));
});

test("pages have each transaction once, though votes come in between", async () => {
  const { clock, ask, others } = await startNode();
  const nowMs = clock.nowMs();
  for (const [i, id] of ["e", "a", "b", "c", "d"].entries())
    await others(id, [7], nowMs + Math.min(i, 1));
  const page = async (after = "") => {
    const [, , { transactions, next }] = await ask(`/v1/transactions?limit=2${after}`);
    return { ids: transactions.map(({ txId }: { txId: string }) => txId).join(""), next };
  };
  const first = await page();
  await others("a", [7, 7]);
  await others("new", [7]);
  const second = await page(`&after=${first.next}`);
  const last = await page(`&after=${second.next}`);
  expect([first.ids, second.ids, last]).toEqual(["dc", "ba", { ids: "e", next: null }]);
});

test("a body that is too large is told the limit of its own route", async () => {
  const { ask } = await startNode();
  const [, , { error }] = await ask("/v1/votes/batch", { votes: ["x".repeat(70_000)] });
  expect(error.message).toContain("65536 bytes");
});
