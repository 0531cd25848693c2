import { getEventListeners, once } from "node:events";
import { text } from "node:stream/consumers";
import { setImmediate } from "node:timers/promises";
import { LIMITS } from "@quorate/core";
import { loopbackServer } from "@quorate/testkit";
import { expect, onTestFinished, test, vi } from "vitest";
import { createNodeClient } from "./node-client.ts";

const PEER = `12D3KooW${"a".repeat(44)}`;

/** A client of a server that gives every request the same answer and keeps what it was asked. */
async function answering(status: number, body: string | object) {
  const asked: string[] = [];
  const { url, close } = await loopbackServer(async (request, response) => {
    asked.push(`${request.method} ${request.url} ${await text(request)}`.trim());
    response.writeHead(status).end(typeof body === "string" ? body : JSON.stringify(body));
  });
  return { url, close, asked, client: createNodeClient({ url: `${url}/`, token: undefined }) };
}

test("a vote is sent as decimal text, and what the node says comes back", async () => {
  const taken = { txId: "tx", value: "7", outcome: "RECORDED", status: "COLLECTING" };
  const results = [{ httpStatus: 200, ...taken }];
  const { client, asked } = await answering(200, { nodeId: "n", results });
  expect(await client.vote("tx", "7")).toEqual({ ...taken, nodeId: "n" });
  expect(asked).toEqual(['POST /v1/votes/batch {"votes":[{"txId":"tx","value":"7"}]}']);
});

test("a refusal keeps the node's code, message and HTTP status, and a receipt that can be one", async () => {
  const who = {
    clusterId: "c",
    nodeId: "n",
    peerId: PEER,
    voter: "n",
    author: PEER,
    forwarder: null,
  };
  const times = { sequence: 1, runStartedAtMs: 1, issuedAtMs: 2, firstAtMs: 2, lastAtMs: 2 };
  const what = { reason: "already_voted", count: 1, txId: "tx", messageHash: "h", signature: "s" };
  const good = { ...who, ...times, ...what };
  const refused = { code: "ALREADY_VOTED", message: "voted 1" };
  for (const receipt of [good, null, undefined, {}, { ...good, count: 0 }]) {
    const { client } = await answering(409, { error: { ...refused, receipt } });
    await expect(client.vote("tx", "7")).rejects.toMatchObject({
      ...refused,
      name: "ApiError",
      httpStatus: 409,
      retryable: false,
      receipt: receipt === good ? good : null,
    });
  }
});

const PENDING = { httpStatus: 202, outcome: "PENDING", status: null };
const refusal = (code: string) => ({ error: { code, message: "" } });
test.each([
  [503, "OVERLOADED", refusal("OVERLOADED")],
  [503, "STARTING", refusal("STARTING")],
  [429, "RATE_LIMITED", refusal("RATE_LIMITED")],
  [502, "NOT_A_NODE", "<html>"],
  [200, "PENDING", { nodeId: "n", results: [{ ...PENDING, txId: "tx", value: "7" }] }],
])(
  "after %d %s a vote is sent again each second, until time or the caller ends it",
  async (status, code, body) => {
    const { client, asked } = await answering(status, body);
    const refused = { code, retryable: true };
    await expect(client.vote("tx", "7", { retryMs: 999 })).rejects.toMatchObject(refused);
    expect(asked).toHaveLength(1);
    const stop = new AbortController();
    const onRetry = () => asked.length === 3 && stop.abort(new Error("enough"));
    await expect(client.vote("tx", "7", { signal: stop.signal, onRetry })).rejects.toThrow(
      "enough",
    );
    expect(asked).toHaveLength(3);
  },
);

/** A client of a server that answers each vote of a batch. */
async function batching(resultOf, headers = {}) {
  const requests = [];
  const flying = { now: 0, most: 0 };
  const { url, close } = await loopbackServer(async (request, response) => {
    flying.most = Math.max(flying.most, ++flying.now);
    const { votes } = JSON.parse(await text(request));
    requests.push({ prefer: request.headers.prefer, votes: votes.length });
    await new Promise((resolve) => setTimeout(resolve, 20));
    flying.now--;
    const results = votes.map(resultOf);
    response.writeHead(200, headers).end(JSON.stringify({ nodeId: "n", results }));
  });
  return { client: createNodeClient({ url, token: undefined }), close, requests, flying };
}
const RECORDED = { outcome: "RECORDED", status: "COLLECTING" };
const PARKED = { ...PENDING, parked: true };

test("concurrent votes share four connections, and each gets its own answer", async () => {
  const { client, requests, flying } = await batching((vote) =>
    vote.txId.length > 128
      ? { httpStatus: 400, ...refusal("TX_ID_INVALID") }
      : { httpStatus: 200, ...vote, ...RECORDED },
  );
  const ids = Array.from({ length: 1_536 }, (_, i) => `tx-${i}`);
  const stop = new AbortController();
  const [long, dropped, ...others] = await Promise.allSettled([
    client.vote("x".repeat(70_000), "7"),
    client.vote("dropped", "7", { signal: stop.signal }),
    ...ids.map((txId) => client.vote(txId, "7")),
    Promise.resolve(stop.abort(new Error("enough"))),
  ]);
  expect([long.reason.code, dropped.reason.message]).toEqual(["TX_ID_INVALID", "enough"]);
  expect(others.slice(0, -1).map(({ value }) => value)).toEqual(
    ids.map((txId) => ({ txId, value: "7", nodeId: "n", ...RECORDED })),
  );
  expect(requests.map(({ votes }) => votes).toSorted((a, b) => a - b)).toEqual([
    1,
    ...Array(6).fill(256),
  ]);
  expect([requests[0].prefer, flying.most <= 4]).toEqual(["respond-async", true]);
});

const idsOf = (count: number): string[] => Array.from({ length: count }, (_, i) => `tx-${i}`);

const clientOf = (fetch: (url: string, init: RequestInit) => Promise<Response>) =>
  createNodeClient({ url: "http://127.0.0.1", token: undefined, fetch });

/** A client whose requests go to a function, so that their order is the order of sending. */
function scripted(answer: (txIds: string[]) => object[] | Response) {
  const fetch = async (_url: string, { body }: RequestInit) => {
    const txIds = JSON.parse(body as string).votes.map(({ txId }) => txId);
    const results = answer(txIds);
    if (results instanceof Response) return results;
    const named = results.map((result, at) => ({ txId: txIds[at], value: "7", ...result }));
    return Response.json({ nodeId: "n", results: named });
  };
  return clientOf(fetch);
}
const TAKEN = { httpStatus: 200, ...RECORDED };

test("votes arrive in the order of the calls, also after an outage, and share a listener", async () => {
  const arrived: string[] = [];
  let requests = 0;
  const client = scripted((txIds) => {
    if (++requests <= 4) return new Response("<html>", { status: 521 });
    arrived.push(...txIds);
    return txIds.map(() => TAKEN);
  });
  const { signal } = new AbortController();
  const ids = idsOf(3_000);
  const voting = ids.map((txId) => client.vote(txId, "7", { signal }));
  expect(getEventListeners(signal, "abort")).toHaveLength(1);
  await Promise.all(voting);
  expect(arrived).toEqual(ids);
  expect(getEventListeners(signal, "abort")).toEqual([]);
});

test("no more votes are under way than a node can park", async () => {
  const count = LIMITS.parkedVotes.max + 300;
  const arrived = new Set<string>();
  let arrivedAtFirstRecord = 0;
  const client = scripted((txIds) =>
    txIds.map((txId) => {
      if (arrived.has(txId)) arrivedAtFirstRecord ||= arrived.size;
      arrived.add(txId);
      return arrivedAtFirstRecord > 0 ? TAKEN : PARKED;
    }),
  );
  await Promise.all(idsOf(count).map((txId) => client.vote(txId, "7")));
  expect(arrivedAtFirstRecord).toBeLessThanOrEqual(LIMITS.parkedVotes.max);
  expect(arrived.size).toBe(count);
}, 60_000);

test("a parked vote keeps its retryMs while the line moves, and a refused one does not", async () => {
  const quota = { httpStatus: 503, ...refusal("QUOTA") };
  const client = scripted((txIds) =>
    txIds.map((txId, at) => (txId === "stuck" ? quota : at === 0 ? TAKEN : PARKED)),
  );
  const voting = [...idsOf(4), "stuck"].map((txId) => client.vote(txId, "7", { retryMs: 1_500 }));
  const ends = (await Promise.allSettled(voting)).map(({ status }) => status);
  expect(ends).toEqual([...Array(4).fill("fulfilled"), "rejected"]);
}, 30_000);

test("votes that trickle in share their requests while the node is overloaded", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const sizes: number[] = [];
  const client = scripted((txIds) => (sizes.push(txIds.length), txIds.map(() => PARKED)));
  const stop = new AbortController();
  const voting = [];
  for (const txId of idsOf(50)) {
    voting.push(client.vote(txId, "7", { signal: stop.signal }).catch(() => {}));
    await vi.advanceTimersByTimeAsync(10);
  }
  await vi.advanceTimersByTimeAsync(200);
  stop.abort();
  await Promise.all(voting);
  expect(sizes.reduce((sum, size) => sum + size)).toBe(50);
  expect(sizes.length).toBeLessThan(10);
});

test("an outage ends all waiting votes, without a request for each batch", async () => {
  let requests = 0;
  const client = scripted(() => (requests++, new Response("", { status: 502 })));
  const voting = idsOf(3_000).map((txId) => client.vote(txId, "7", { retryMs: 0 }));
  const ends = (await Promise.allSettled(voting)).map(({ status }) => status);
  expect([new Set(ends), requests]).toEqual([new Set(["rejected"]), 4]);
});

test("a request ends when all its votes are cancelled", async () => {
  const stop = new AbortController();
  let isClosed = false;
  const { url } = await loopbackServer((_request, response) => {
    response.on("close", () => (isClosed = true));
    stop.abort(new Error("enough"));
  });
  const client = createNodeClient({ url, token: undefined });
  await expect(client.vote("tx", "7", { signal: stop.signal })).rejects.toThrow("enough");
  await expect.poll(() => isClosed, { timeout: 4_000 }).toBe(true);
});

test.each([
  [408, "<html>", true, true],
  [429, "<html>", true, true],
  [500, "<html>", true, true],
  [521, "<html>", true, true],
  [524, '{"error":{"code":"GATEWAY"}}', true, true],
  [404, "404 page not found", false, true],
  [200, "<html>back soon", false, true],
  [200, '{"status":"maintenance"}', false, true],
  [404, '{"error":{"code":"NOT_FOUND","message":"no upstream"}}', false, true],
  [500, '{"error":{"code":"InternalServerError"}}', true, true],
  [500, '{"error":{"code":"INTERNAL","message":"upstream reset"}}', true, true],
  [403, "<html>", false, false],
  // The refusals of a node whose answers are not marked.
  [404, '{"error":{"code":"NOT_FOUND","message":"there is no such route"}}', false, false],
  [500, '{"error":{"code":"INTERNAL","message":"internal error"}}', false, false],
  [500, '{"error":{"code":"POSTGRES_CORRUPT","message":"a row"}}', false, false],
])(
  "%i %s is transient at a new URL: %s, and where a node has answered: %s",
  async (status, body, atFirst, later) => {
    const answer = () => new Response(body, { status });
    const answers = [answer(), Response.json({ bans: [] }), answer()];
    const client = clientOf(async () => answers.shift()!);
    await expect(client.bans()).rejects.toMatchObject({ retryable: atFirst });
    await client.bans();
    await expect(client.bans()).rejects.toMatchObject({ retryable: later });
  },
);

test.each([
  [500, '{"error":{"code":"OF_A_LATER_RELEASE","message":"no"}}', "OF_A_LATER_RELEASE"],
  [200, '{"bans":7}', "NOT_A_NODE"],
])("%i %s is permanent if it is marked as Quorate's own", async (status, body, code) => {
  const headers = { "quorate-answer": "1" };
  const answers = [Response.json({ bans: [] }), new Response(body, { status, headers })];
  const client = clientOf(async () => answers.shift()!);
  await client.bans();
  await expect(client.bans()).rejects.toMatchObject({ code, retryable: false });
});

test.each([
  ["another id", [{ txId: "first", value: "7" }]],
  ["another value", [{ txId: "tx", value: "8" }]],
  ["no vote", []],
  [
    "more votes",
    [
      { txId: "tx", value: "7" },
      { txId: "more", value: "7" },
    ],
  ],
])("an answer about %s is not taken for the vote's own", async (_what, votes) => {
  const client = scripted(() => votes.map((vote) => ({ ...TAKEN, ...vote })));
  const refused = {
    code: "NOT_A_NODE",
    retryable: true,
    message: expect.stringContaining("cache"),
  };
  await expect(client.vote("tx", "7", { retryMs: 0 })).rejects.toMatchObject(refused);
  await expect(client.voteBatch([{ txId: "tx", value: "7" }])).rejects.toMatchObject(refused);
});

test("a vote in hexadecimal is answered in decimal", async () => {
  expect(await scripted(() => [TAKEN]).vote("tx", "0x07")).toMatchObject({ value: "7" });
});

test("a bigint is refused with the way forward, and nothing is sent", async () => {
  const { client, asked } = await answering(200, {});
  const refused = {
    code: "VALUE_INVALID",
    retryable: false,
    message: expect.stringContaining("String(value)"),
  };
  await expect(client.vote("tx", 5n)).rejects.toMatchObject(refused);
  await expect(client.voteBatch([{ txId: "tx", value: 5n }])).rejects.toMatchObject(refused);
  await expect(client.vote(5n, "5")).rejects.toMatchObject({ code: "TX_ID_INVALID" });
  expect(asked).toEqual([]);
});

test.each([400, 403, 406])("a firewall's %i for one vote fails no other", async (status) => {
  const client = scripted((txIds) =>
    txIds.includes("tx-77")
      ? Response.json({ error: { code: "Blocked" } }, { status })
      : txIds.map(() => TAKEN),
  );
  const ends = await Promise.allSettled(idsOf(200).map((txId) => client.vote(txId, "7")));
  expect(ends.filter((end) => end.status === "rejected")).toEqual([ends[77]]);
  expect(ends[77].reason).toMatchObject({
    httpStatus: status,
    message: expect.stringContaining("firewall"),
  });
});

test("a batch that exceeds a proxy's limit is sent in parts, in order", async () => {
  const arrived: string[] = [];
  const client = scripted((txIds) => {
    if (txIds.length > 50) return new Response("<html>", { status: 413 });
    arrived.push(...txIds);
    return txIds.map(() => TAKEN);
  });
  await Promise.all(idsOf(256).map((txId) => client.vote(txId, "7")));
  expect(arrived).toEqual(idsOf(256));
});

test("a proxy that refuses every request is not asked for each vote", async () => {
  let requests = 0;
  const client = scripted(() => (requests++, new Response("<html>", { status: 403 })));
  const ends = await Promise.allSettled(idsOf(256).map((txId) => client.vote(txId, "7")));
  expect(ends.filter(({ reason }) => /Authorization/.test(reason.message))).toHaveLength(256);
  expect(requests).toBe(2);
});

test("stalled requests do not hold a later vote", async () => {
  const stalled: string[] = [];
  const client = clientOf(async (_url, { body }) => {
    const [vote] = JSON.parse(body as string).votes;
    if (vote.txId === "later")
      return Response.json({ nodeId: "n", results: [{ ...TAKEN, ...vote }] });
    stalled.push(vote.txId);
    return await new Promise(() => {});
  });
  for (const txId of idsOf(4)) {
    void client.vote(txId, "7");
    await expect.poll(() => stalled).toContain(txId);
  }
  expect(await client.vote("later", "7")).toMatchObject(RECORDED);
  expect(stalled).toEqual(idsOf(4));
}, 30_000);

test.each([
  [429, "20", 20_000],
  [429, "3600", 30_000],
  [429, "Fri, 01 Jan 2100 00:00:00 GMT", 30_000],
  [503, "3600", 5_000],
])(
  "after a proxy's %i with Retry-After %s, calls wait %i ms",
  async (status, header, retryAfterMs) => {
    let requests = 0;
    const client = clientOf(
      async () => (requests++, new Response("", { status, headers: { "retry-after": header } })),
    );
    // Each call gives up at once, because its next attempt would come too late.
    const options = { retryMs: 3_000 };
    for (const call of [
      () => client.vote("tx", "7", options),
      () => client.vote("during-the-pause", "7", options),
      () => client.outcomes(options).next(),
      () => client.events(options).next(),
    ])
      await expect(call()).rejects.toMatchObject({ retryable: true, retryAfterMs });
    expect(requests).toBe(3);
  },
);

const streamOf = (body: string, type = "text/event-stream") =>
  new Response(body, { headers: { "content-type": type } });

test.each([
  ["text/event-stream; charset=utf-8", 'data: {"type":"hello"}\n\n'],
  ["Text/Event-Stream", 'data:{"type":"hello"}\r\n\r\n'],
])("events arrive through a proxy that rewrites them to %s", async (type, body) => {
  const events = clientOf(async () => streamOf(body, type)).events({ retryMs: 0 });
  expect((await events.next()).value).toEqual({ type: "hello" });
});

test("a stream without a message is a failure, which is reported and retried", async () => {
  const bodies = ["", 'data: {"type":"hello"}\n\n'];
  const client = clientOf(async () => streamOf(bodies.shift() ?? ":\n\n"));
  const reported: string[] = [];
  const events = client.events({ onRetry: ({ code }) => reported.push(code) });
  expect([(await events.next()).value, reported]).toEqual([{ type: "hello" }, ["UNREACHABLE"]]);
  await expect(client.events({ retryMs: 0 }).next()).rejects.toThrow("without a message");
});

test("a parked vote waits for Retry-After, and each timeout says that it may still be cast", async () => {
  const mayBeCast = { message: expect.stringContaining("may still be cast") };
  const slow = await batching((vote) => ({ ...vote, ...PARKED }), { "retry-after": 9 });
  await expect(slow.client.vote("tx", "7", { retryMs: 8_000 })).rejects.toMatchObject({
    code: "PENDING",
    ...mayBeCast,
  });
  expect(slow.requests).toHaveLength(1);
  const gone = await batching((vote) => ({ ...vote, ...PARKED }), { "retry-after": 0.01 });
  const onRetry = (error) => {
    gone.close();
    if (error.code === "UNREACHABLE") throw error;
  };
  await expect(gone.client.vote("tx", "7", { onRetry })).rejects.toMatchObject({
    code: "UNREACHABLE",
    ...mayBeCast,
  });
});

test("a parked vote is retried within retryMs, although Retry-After is longer", async () => {
  const { client } = await batching((vote) => ({ ...vote, ...PARKED }), { "retry-after": 24 });
  const onRetry = () => expect.fail("will be retried");
  await expect(client.vote("tx", "7", { retryMs: 15_000, onRetry })).rejects.toThrow("retried");
});

test("an abort ends the wait for Retry-After", async () => {
  const { client } = await batching((vote) => ({ ...vote, ...PARKED }), { "retry-after": 30 });
  const stop = new AbortController();
  const onRetry = () => void setTimeout(() => stop.abort(new Error("enough")));
  const voting = client.vote("tx", "7", { signal: stop.signal, onRetry });
  const outcome = voting.catch((error) => error.message);
  await once(stop.signal, "abort");
  expect(await Promise.race([outcome, setImmediate("still waits")])).toBe("enough");
});

test("a transaction nobody voted on is null, not an error", async () => {
  const { client, asked } = await answering(404, '{"error":{"code":"TX_UNKNOWN","message":"no"}}');
  expect(await client.transaction("a:b")).toBeNull();
  expect(await client.transaction("tx", { until: ["CONFIRMED"], timeoutMs: 10.4 })).toBeNull();
  expect(asked).toEqual([
    "GET /v1/transactions/a%3Ab",
    "GET /v1/transactions/tx?wait=CONFIRMED&timeoutMs=11",
  ]);
});

test("evidence and bans are asked for under their ids, and nothing in an id leaves its place", async () => {
  const summary = { id: "x", txId: "tx", peerId: "p", nodeId: null, detectedAt: "t" };
  const proof = { type: "DOUBLE_VOTING", grade: "PROOF", finding: null, problem: null, rule: null };
  const lists = { trusteeSets: [], evidence: [], next: null, bans: [] };
  const fitsAll = `${JSON.stringify({ ...summary, ...proof, ...lists })}\n`;
  const { client, asked } = await answering(200, fitsAll);
  expect(await client.evidence()).toMatchObject({ evidence: [] });
  await client.evidence({ after: "a/b=", limit: 5, tx: undefined, node: "n&m" });
  const id = `tx:1/${PEER}/DOUBLE_VOTING`;
  await client.evidenceOf(id);
  const text = await client.evidenceFile(id);
  expect(text).toBe(fitsAll);
  await client.bans();
  for (const other of ["../status", `../${PEER}/DOUBLE_VOTING`, `${id}/x`])
    await expect(client.evidenceFile(other), other).rejects.toThrow(TypeError);
  expect(asked).toEqual([
    "GET /v1/evidence",
    "GET /v1/evidence?after=a%2Fb%3D&limit=5&node=n%26m",
    `GET /v1/evidence/tx%3A1/${PEER}/DOUBLE_VOTING`,
    `GET /v1/evidence/tx%3A1/${PEER}/DOUBLE_VOTING/file`,
    "GET /v1/bans",
  ]);
});

test.each([
  [200, "<html>"],
  [200, "{}"],
  [500, "oops"],
  [404, '{"message":"Not Found"}'],
])("whatever else answers (%i %s) is said not to be a node", async (status, body) => {
  const { client } = await answering(status, body);
  await expect(client.status()).rejects.toMatchObject({ code: "NOT_A_NODE" });
});

test("an answer is checked field by field, and keeps the fields of a later version", async () => {
  const later = { bans: [], more: 1 };
  expect(await (await answering(200, later)).client.bans()).toEqual(later);
  const { client } = await answering(200, { bans: [{ peerId: 7 }] });
  await expect(client.bans()).rejects.toMatchObject({
    code: "NOT_A_NODE",
    message: expect.stringContaining("its field bans.0.peerId is not valid"),
  });
});

test("a closed port is named, with the reason", async () => {
  const { client, url, close } = await answering(200, {});
  close();
  await expect(client.status()).rejects.toMatchObject({
    code: "UNREACHABLE",
    message: `no node answers at ${url}: the connection is refused`,
    retryable: true,
  });
});

test("receipts are asked for as they are wanted", async () => {
  const list = { receipts: [], complete: true };
  const { client, asked } = await answering(200, list);
  expect(await client.receipts()).toEqual(list);
  await client.receipts({ limit: 5, tx: "a:b", reason: "quota", node: "trustee-1" });
  const query = "limit=5&tx=a%3Ab&reason=quota&node=trustee-1";
  expect(asked).toEqual(["GET /v1/receipts", `GET /v1/receipts?${query}`]);
});
