import { once } from "node:events";
import { Agent, request } from "node:http";
import { connect } from "node:net";
import { text as textOf } from "node:stream/consumers";
import { type ErrorBody, NODE_API, refuse } from "@quorate/api";
import { LIMITS } from "@quorate/core";
import { memoryLogger } from "@quorate/testkit";
import { afterEach, expect, test } from "vitest";
import { createApiToken } from "./api-tokens.ts";
import { createMetrics } from "../metrics.ts";
import { createOpsServer, type OpsServer, type OpsServerOptions } from "./ops-server.ts";
import { serve } from "./serve-route.ts";

const caller = createApiToken("test", "operate");
const headers = { authorization: `Bearer ${caller.token}` };

const DEADLINE_MS = 5_000;
const servers: OpsServer[] = [];
afterEach(async () => {
  for (const server of servers.splice(0)) {
    await server.stop({ signal: AbortSignal.timeout(DEADLINE_MS) }).catch(() => undefined);
  }
});

function makeServer(options: Partial<OpsServerOptions> = {}): OpsServer {
  const server = createOpsServer({
    host: "127.0.0.1",
    port: 0,
    metrics: createMetrics(),
    logger: memoryLogger(),
    version: "0.1.0",
    checks: () => [],
    tokens: () => [caller.entry],
    ...options,
  });
  server.app.post("/echo", async (incoming) => incoming.body);
  servers.push(server);
  return server;
}

function portOf(server: OpsServer): number {
  const address = server.address();
  if (address === undefined) throw new Error("the server does not listen");
  return address.port;
}

/** Sends a GET whose handler the test holds open until `release`. */
async function inFlight(server: OpsServer) {
  const entered = Promise.withResolvers<void>();
  const gate = Promise.withResolvers<string>();
  server.app.get("/slow", async () => {
    entered.resolve();
    return { answer: await gate.promise };
  });
  await server.start();
  const agent = new Agent({ keepAlive: true });
  const outgoing = request({
    host: "127.0.0.1",
    port: portOf(server),
    path: "/slow",
    agent,
    headers,
  });
  const answered = once(outgoing, "response").then(async ([response]) => await textOf(response));
  outgoing.end();
  await entered.promise;
  return { release: () => gate.resolve("done"), answered, agent };
}

const good = { name: "etcd", ok: true, detail: "watching" };
const bad = { name: "peers", ok: false, detail: "1 of 3" };

test("health answers 200 while the process serves, even when it is not ready", async () => {
  const response = await makeServer({ checks: () => [bad] }).app.inject("/health");
  expect([response.statusCode, response.json()]).toEqual([
    200,
    { status: "ok", uptimeSeconds: expect.any(Number), version: "0.1.0" },
  ]);
});

test("ready means started, and that every check passes; otherwise 503 names each reason", async () => {
  const ask = async (checks: (typeof good)[], why: string | null = null) => {
    const { app } = makeServer({ checks: () => checks, starting: () => why });
    const response = await app.inject("/ready");
    return [response.statusCode, response.json()];
  };
  expect(await ask([good])).toEqual([200, { ready: true, checks: [good] }]);
  expect(await ask([good, bad])).toEqual([
    503,
    { ready: false, reasons: ["peers: 1 of 3"], checks: [good, bad] },
  ]);
  expect(await ask([good], "waiting")).toMatchObject([503, { reasons: ["started: waiting"] }]);
});

test("a readiness check that throws means not ready, and is logged", async () => {
  const logger = memoryLogger();
  const failing = (): never => {
    throw new Error("inner detail");
  };
  const { app } = makeServer({ checks: failing, logger });
  const response = await app.inject("/ready");
  expect(response.statusCode).toBe(503);
  expect(response.json()).toMatchObject({ ready: false, checks: [] });
  expect(response.body).not.toContain("inner detail");
  expect(logger.records).toHaveLength(1);
});

test("metrics answers in Prometheus' format", async () => {
  const metrics = createMetrics();
  metrics.counter({ name: "votes_total", help: "Votes." }).inc({}, 3);
  const response = await makeServer({ metrics }).app.inject("/metrics");
  expect(response.statusCode).toBe(200);
  expect(response.headers["content-type"]).toBe(metrics.contentType);
  expect(response.body).toContain("\nvotes_total 3\n");
});

test("a request that is at fault is told why, in JSON and without a stack", async () => {
  const { app } = makeServer();
  const json = { "content-type": "application/json" };
  const post = (payload: string, type = json) =>
    app.inject({ method: "POST", url: "/echo", payload, headers: { ...headers, ...type } });
  const cases = [
    [await app.inject({ url: "/nowhere", headers }), 404, "NOT_FOUND"],
    [await app.inject({ url: "/%zz", headers }), 400, "INVALID_URL"],
    [await post('{"a":'), 400, "INVALID_JSON"],
    [await post(`${"[".repeat(9)}${"]".repeat(9)}`), 400, "INVALID_JSON"],
    [await app.inject("/health?a=1&a=2"), 400, "QUERY_INVALID"],
    [await post(""), 400, "INVALID_JSON"],
    [await post('{"__proto__":{}}'), 400, "INVALID_JSON"],
    [await post(`"${"x".repeat(LIMITS.httpBodyBytesMax)}"`), 413, "BODY_TOO_LARGE"],
    [await post("<a/>", { "content-type": "text/xml" }), 415, "UNSUPPORTED_MEDIA_TYPE"],
  ] as const;
  for (const [response, status, code] of cases) {
    expect(response.statusCode, response.body).toBe(status);
    expect(response.headers["content-type"]).toContain("application/json");
    expect(response.json()).toEqual({ error: { code, message: expect.stringMatching(/\w+ \w+/) } });
    expect(response.body).not.toMatch(/\bat .*\.[jt]s/);
  }
  const fits = await post('{"a":1}');
  expect(fits.json()).toEqual({ a: 1 });
});

test("an added route's failure is logged by its pattern and answers nothing but internal error", async () => {
  const logger = memoryLogger();
  const { app } = makeServer({ logger });
  app.get("/broken/:id", () => {
    throw new Error("password is hush");
  });
  const response = await app.inject({ url: "/broken/abc", headers });
  expect(response.statusCode).toBe(500);
  expect(response.json()).toEqual({ error: { code: "INTERNAL", message: "internal error" } });
  expect(logger.records).toMatchObject([
    { message: "request failed", fields: { route: "/broken/:id" } },
  ]);
});

test("a route of a contract sees checked requests only, and its refusal is sent as the table says", async () => {
  const { app } = makeServer();
  serve(app, NODE_API.routes.transactions, ({ query }) =>
    refuse("TX_UNKNOWN", { txId: query.limit }),
  );
  const ask = async (query: string) => {
    const response = await app.inject({ url: `/v1/transactions${query}`, headers });
    return [response.statusCode, response.json<ErrorBody>().error];
  };
  expect(await ask("")).toEqual([404, { code: "TX_UNKNOWN", message: "nobody has voted on 50" }]);
  expect(await ask("?limit=201")).toEqual([
    400,
    { code: "QUERY_INVALID", message: "limit must be a whole number from 1 to 200" },
  ]);
});

test("what Fastify refuses for a reason of its own has the same shape", async () => {
  const { app } = makeServer();
  app.get(
    "/strict",
    { schema: { querystring: { type: "object", required: ["n"] } } },
    () => "fine",
  );
  const strict = await app.inject({ url: "/strict", headers });
  expect(strict.statusCode).toBe(400);
  expect(strict.json()).toMatchObject({ error: { code: "INVALID_REQUEST" } });
});

test("the longest transaction id fits a path parameter, percent-encoded too", async () => {
  const { app } = makeServer();
  app.get<{ Params: { id: string } }>("/tx/:id", (incoming) => ({ id: incoming.params.id }));
  const id = ":".repeat(128);
  expect((await app.inject({ url: `/tx/${encodeURIComponent(id)}`, headers })).json()).toEqual({
    id,
  });
});

test("bytes that are no HTTP are answered with 400 in the same shape", async () => {
  const server = makeServer();
  await server.start();
  const socket = connect(portOf(server), "127.0.0.1");
  socket.end("nonsense\r\n\r\n");
  const text = await textOf(socket);
  expect(text).toMatch(/^HTTP\/1\.1 400 /);
  expect(text).toContain('{"error":{"code":"INVALID_REQUEST"');
});

test("start is idempotent, address tells the chosen port, and stop frees it", async () => {
  const server = makeServer();
  expect(server.address()).toBeUndefined();
  await Promise.all([server.start(), server.start()]);
  const port = portOf(server);
  expect(server.address()).toEqual({ host: "127.0.0.1", port });
  await Promise.all([server.stop(), server.stop()]);
  expect(server.address()).toBeUndefined();
  await makeServer({ port }).start();
});

test("a port in use is an error that names host and port", async () => {
  const first = makeServer();
  await first.start();
  const port = portOf(first);
  const second = makeServer({ port });
  await expect(second.start()).rejects.toMatchObject({
    name: "TelemetryError",
    code: "ADDRESS_IN_USE",
    message: expect.stringContaining(`127.0.0.1:${port}`),
  });
  await second.stop();
});

test("an address that is not ours is LISTEN_FAILED", async () => {
  // TEST-NET-1 is never assigned to a machine.
  await expect(makeServer({ host: "192.0.2.1" }).start()).rejects.toMatchObject({
    code: "LISTEN_FAILED",
    message: expect.stringContaining("192.0.2.1:0"),
  });
});

test("a stopped server does not start again, and one that never started stops", async () => {
  const server = makeServer();
  await server.stop();
  await expect(server.start()).rejects.toMatchObject({ code: "STOPPED" });
});

test("a start with an aborted signal rejects with its reason and does not listen", async () => {
  const reason = new Error("never mind");
  const server = makeServer();
  await expect(server.start({ signal: AbortSignal.abort(reason) })).rejects.toBe(reason);
  expect(server.address()).toBeUndefined();
});

test("a signal that aborts after the start leaves the server running", async () => {
  const controller = new AbortController();
  const server = makeServer();
  await server.start({ signal: controller.signal });
  controller.abort();
  const response = await fetch(`http://127.0.0.1:${portOf(server)}/health`);
  expect(response.status).toBe(200);
});

test("a request in flight finishes at stop, and its kept-alive connection does not delay it", async () => {
  const server = makeServer();
  const { release, answered, agent } = await inFlight(server);
  const closing = once(server.app.server, "close");
  const stopped = server.stop({ signal: AbortSignal.timeout(DEADLINE_MS) });
  // The listening socket is gone while the request is still held.
  await expect.poll(() => server.address()).toBeUndefined();
  release();
  expect(JSON.parse(await answered)).toEqual({ answer: "done" });
  const answeredMs = performance.now();
  await stopped;
  await closing;
  expect(performance.now() - answeredMs).toBeLessThan(1_000);
  agent.destroy();
});

test("a stop whose signal aborts cuts the requests in flight and rejects with the reason", async () => {
  const server = makeServer();
  const { release, answered, agent } = await inFlight(server);
  const cut = answered.then(
    () => "answered",
    () => "cut",
  );
  const reason = new Error("no more time");
  const controller = new AbortController();
  const stopped = server.stop({ signal: controller.signal });
  controller.abort(reason);
  await expect(stopped).rejects.toBe(reason);
  expect(await cut).toBe("cut");
  release();
  // Stopping again waits for the same end, now without anything in flight.
  await server.stop();
  expect(server.address()).toBeUndefined();
  agent.destroy();
});

test("while stopping, a new request on an open connection is refused in the common shape", async () => {
  const server = makeServer();
  const { release, answered, agent } = await inFlight(server);
  const socket = connect(portOf(server), "127.0.0.1");
  // Half a request makes the connection busy, so that the stop does not close it as idle.
  socket.write("GET /health HTTP/1.1\r\nhost: x\r\n");
  await once(socket, "connect");
  const connections = async (): Promise<number> => {
    const { promise, resolve } = Promise.withResolvers<number>();
    server.app.server.getConnections((_error, count) => resolve(count));
    return await promise;
  };
  await expect.poll(connections).toBe(2);
  const stopped = server.stop({ signal: AbortSignal.timeout(DEADLINE_MS) });
  await expect.poll(() => server.address()).toBeUndefined();
  socket.write("\r\n");
  const text = await textOf(socket);
  expect(text).toMatch(/^HTTP\/1\.1 503 /);
  expect(text).toContain('"code":"STOPPING"');
  release();
  expect(JSON.parse(await answered)).toEqual({ answer: "done" });
  await stopped;
  agent.destroy();
});
