import { memoryLogger, SimClock } from "@quorate/testkit";
import { expect, test } from "vitest";
import { searchLogs } from "../client/agreed-logs.ts";
import { EndpointPool } from "../client/endpoint-pool.ts";
import { createRpcEndpoint } from "./json-rpc.ts";

const LATENCY_MS = 40;
const TIMEOUT_MS = 10_000;
const TOO_MANY = { status: 429 };
const BLOCK = {
  number: "0x1",
  hash: `0x${"01".repeat(32)}`,
  timestamp: "0x1",
  baseFeePerGas: "0x1",
};
const RESULTS = { eth_syncing: false, eth_getLogs: [], eth_getBlockByNumber: BLOCK };

/** Providers in simulated time. `refusalOf` gives a status or an error, or nothing to serve the request. */
function world(refusalOf) {
  const [clock, logger, served, refused] = [new SimClock(), memoryLogger(), [], []];
  const post = async (url, { body }) => {
    const { id, method, params } = JSON.parse(body);
    const { status = 200, error } = refusalOf(clock.monotonicMs(), method, url) ?? {};
    (status === 200 && !error ? served : refused).push(params[0] ?? method);
    await clock.sleep(LATENCY_MS);
    const text = JSON.stringify({ id, error, result: RESULTS[method] ?? "0x1" });
    return { status, location: null, body: [Buffer.from(text)] };
  };
  const dependencies = { clock, logger, post };
  const client = (rank) =>
    createRpcEndpoint({ url: "http://127.0.0.1:1", timeoutMs: TIMEOUT_MS, rank }, dependencies);
  const finish = async (work) => {
    let isDone = false;
    const end = () => (isDone = true);
    work.then(end, end);
    await clock.advance(0);
    while (!isDone) await clock.advance(clock.untilNextMs ?? expect.fail("it waits for ever"));
    return await work;
  };
  return { ...dependencies, dependencies, served, refused, client, finish };
}

const burst = ({ call }, count, name = "read", options = {}) =>
  Promise.all(Array.from({ length: count }, () => call("eth_call", [name], options)));

function bucket(perSecond, refusal = TOO_MANY) {
  let [left, atMs] = [perSecond, 0];
  return (nowMs) => {
    left = Math.min(perSecond, left + ((nowMs - atMs) / 1_000) * perSecond);
    atMs = nowMs;
    if (left < 1) return refusal;
    left--;
  };
}

function window(count, ms) {
  const used = [];
  return (nowMs) => {
    const index = Math.floor(nowMs / ms);
    used[index] = (used[index] ?? 0) + 1;
    if (used[index] > count) return TOO_MANY;
  };
}

test("an endpoint that never refuses gets each request at once", async () => {
  const { client, finish, clock, logger } = world(() => {});
  await finish(burst(client(), 500));
  expect([clock.monotonicMs(), logger.records]).toEqual([LATENCY_MS, []]);
});

test.each([
  ["HTTP 429", 2, bucket(2)],
  ["HTTP 429", 60, bucket(60)],
  ["a window of a second", 25, window(25, 1_000)],
  ["words", 10, bucket(10, { error: { code: -32_005, message: "request rate exceeded" } })],
])("under %s at %d a second, all is served at half that rate or more", async (_, rate, limit) => {
  const { client, finish, clock, served, refused, logger } = world(limit);
  const endpoint = client();
  const worker = async () => {
    for (let i = 0; i < 2 * rate; i++) await endpoint.call("eth_call", []);
  };
  await finish(Promise.all(Array.from({ length: 20 }, worker)));
  expect(served).toHaveLength(40 * rate);
  expect(clock.monotonicMs()).toBeLessThan(2 * 40_000);
  expect(refused.length).toBeLessThan(served.length);
  expect(logger.records).toHaveLength(1);
});

test("work of more requests than a long window allows ends, once that window is learnt", async () => {
  const { client, finish, clock } = world(window(10, 10_000));
  const { call } = client();
  const work = async () => {
    for (let i = 0; i < 35; i++) await call("eth_call", []);
  };
  const retrying = async () => {
    for (let failures = 0; failures < 10; failures++, await clock.sleep(2_000))
      if ((await work().catch(() => "failed")) !== "failed") return "done";
  };
  expect(await finish(retrying())).toBe("done");
});

test.each([
  ["waits out a limit by the minute", window(6, 60_000), "done"],
  ["ends if a quota is used up", window(6, 1e9), expect.stringContaining("429")],
])("a command's search for logs %s", async (_, limit, outcome) => {
  const { refused, finish, clock, logger, post } = world(limit);
  const dependencies = { clock, logger, post, waitsOutLimits: true };
  const options = { rpcUrls: ["http://127.0.0.1:1"], chainId: 1, timeoutMs: 1_000, unhealthyMs: 0 };
  const search = { what: "logs", filter: {}, from: 0, to: 1e8, decode: (logs) => logs };
  const pages = Array.fromAsync(
    searchLogs(new EndpointPool(options, dependencies, "pair"), search),
  );
  expect(await finish(pages).then(() => "done", String)).toEqual(outcome);
  expect(refused).not.toEqual([]);
});

test.each([
  ["its only endpoint", 1, {}, true],
  ["one of two", 2, {}, true],
  ["one of three", 3, {}, false],
  ["one of two, if it needs only one", 2, { needed: 1 }, false],
  ["a pause's only endpoint", 1, { rank: "pause" }, false],
])("a command waits for the limit of %s only if it must", async (_, count, more, waits) => {
  const { dependencies, finish, clock, logger } = world((nowMs, _, url) =>
    url.includes(":1/") && nowMs < 60_000 ? TOO_MANY : null,
  );
  const rpcUrls = Array.from({ length: count }, (_, i) => `http://127.0.0.1:${i + 1}`);
  const options = { rpcUrls, chainId: 1, timeoutMs: TIMEOUT_MS, unhealthyMs: 0, ...more };
  const pool = new EndpointPool(options, { ...dependencies, waitsOutLimits: true }, "pair");
  const { kind } = await finish(pool.askAt(0, (call) => burst({ call }, 8)));
  expect([kind, clock.monotonicMs() > 3_000]).toEqual([waits ? "answer" : "failure", waits]);
  expect(logger.records.filter(({ level }) => level === "error")).toHaveLength(Number(waits));
});

test("all clients of an endpoint are served by rank, and no rank starves", async () => {
  const { client, finish, clock, served } = world(bucket(10));
  const reading = burst(client(), 60);
  await clock.advance(LATENCY_MS);
  served.length = 0;
  const others = ["watch", "transaction", "pause"].map((rank) => burst(client(rank), 16, rank));
  await finish(Promise.all([reading, ...others]));
  expect(served.slice(0, 16)).toEqual(Array(16).fill("pause"));
  expect(served.indexOf("watch")).toBeGreaterThan(served.lastIndexOf("transaction"));
  const meanwhile = served.slice(0, served.lastIndexOf("watch"));
  expect(meanwhile.filter((one) => one === "read").length).toBeOneOf([3, 4, 5, 6]);
});

test("a transaction passes the reads of its own client", async () => {
  const { client, finish, clock, served } = world(bucket(10));
  const endpoint = client();
  const reading = burst(endpoint, 60);
  await clock.advance(LATENCY_MS);
  served.length = 0;
  await finish(Promise.all([reading, endpoint.call("eth_sendRawTransaction", ["raw"])]));
  expect(served.indexOf("raw")).toBeLessThan(2);
});

test("a pause's transaction passes other transactions", async () => {
  const { client, finish, clock, served } = world(bucket(10));
  const sending = burst(client("transaction"), 60);
  await clock.advance(LATENCY_MS);
  served.length = 0;
  await finish(Promise.all([sending, client("pause").call("eth_sendRawTransaction", ["raw"])]));
  expect(served.indexOf("raw")).toBeLessThan(2);
});

test.each([
  ["read", 300],
  ["watch", 50],
  ["pause", 50],
])("a %s waits no longer than its timeout after %i s of refusals", async (rank, seconds) => {
  let refusal = TOO_MANY;
  const { client, finish, clock } = world(() => refusal);
  const ask = () => finish(client(rank).call("eth_estimateGas", []));
  for (; clock.monotonicMs() < 1_000 * seconds; await clock.advance(5_000))
    await expect(ask()).rejects.toThrow("429");
  refusal = undefined;
  await ask();
  refusal = TOO_MANY;
  const startMs = clock.monotonicMs();
  await expect(ask()).rejects.toThrow("429");
  expect(clock.monotonicMs() - startMs).toBeLessThanOrEqual(TIMEOUT_MS + LATENCY_MS);
});

test("a used-up quota fails its callers soon, and leaves no trace once it is back", async () => {
  let refusal = TOO_MANY;
  const { client, finish, clock } = world(() => refusal);
  const endpoint = client();
  const calls = Array.from({ length: 100 }, () => endpoint.call("eth_call", []));
  const outcomes = await finish(Promise.allSettled(calls));
  for (const { reason } of outcomes)
    expect(reason).toMatchObject({ kind: "unreachable", message: "HTTP 429" });
  expect(clock.monotonicMs()).toBeLessThan(3_000);
  refusal = undefined;
  await clock.advance(30_000);
  const startMs = clock.monotonicMs();
  await finish(burst(endpoint, 500));
  expect(clock.monotonicMs() - startMs).toBe(LATENCY_MS);
});

test("a method that is always refused fails alone", async () => {
  const { client, finish } = world((_, method) => (method === "eth_getLogs" ? TOO_MANY : null));
  const listing = client("watch").call("eth_getLogs", []);
  await expect(
    finish(Promise.race([listing, burst(client(), 1).then(() => listing)])),
  ).rejects.toThrow("429");
  expect(await finish(burst(client(), 20))).toHaveLength(20);
});

test("a request that is given up leaves the queue", async () => {
  const { client, finish, clock, served } = world(bucket(1));
  const late = new AbortController();
  const reading = burst(client(), 30, "read", { signal: late.signal });
  await clock.advance(LATENCY_MS);
  late.abort(new Error("not needed"));
  await expect(reading).rejects.toThrow("not needed");
  await finish(burst(client(), 1, "next"));
  expect(served).toEqual(["read", "next"]);
});

test.each([
  ["a revert", { error: { code: 3, message: "execution reverted: rate limit exceeded" } }],
  ["a wide range", { status: 429, error: { code: 1, message: "block range too wide" } }],
  ["a wrong key", { status: 401, error: { code: 1, message: "invalid API key" } }],
])("%s slows nothing, and is not repeated", async (_, refusal) => {
  const { client, finish, refused } = world(() => refusal);
  await expect(finish(burst(client(), 1))).rejects.toThrow(refusal.error.message);
  expect([refused.length, client().isLimited()]).toEqual([1, false]);
});

test("a read that any endpoint can answer avoids a limited one", async () => {
  const limit = bucket(5);
  const { dependencies, finish } = world((nowMs, _, url) =>
    url.includes(":1/") ? limit(nowMs) : null,
  );
  const rpcUrls = ["http://127.0.0.1:1", "http://127.0.0.1:2"];
  const options = { rpcUrls, chainId: 1, timeoutMs: 1_000, unhealthyMs: 0 };
  const pool = new EndpointPool(options, dependencies, "pair");
  const read = () => finish(pool.read((call, label) => burst({ call }, 10).then(() => label)));
  expect([await read(), await read()]).toEqual(["127.0.0.1:1", "127.0.0.1:2"]);
});
