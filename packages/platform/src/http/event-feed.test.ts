import { once } from "node:events";
import { connect } from "node:net";
import { createNodeClient, fetchApi } from "@quorate/api";
import { memoryLogger } from "@quorate/testkit";
import { expect, onTestFinished, test, vi } from "vitest";
import { createMetrics } from "../telemetry/metrics.ts";
import { createApiToken } from "./api-tokens.ts";
import { addEventRoute, createEventFeed } from "./event-feed.ts";
import { HTTP_LIMITS } from "./limits.ts";
import { testServer } from "./testing/test-server.ts";

const { token, entry } = createApiToken("test", "read");

async function serve() {
  const server = testServer({ metrics: createMetrics(), tokens: () => [entry] });
  const feed = createEventFeed({ hello: () => ({ type: "hello" }), logger: memoryLogger() });
  server.addRoutes((app) => addEventRoute(app, feed));
  await server.start();
  onTestFinished(() => feed.close());
  const access = { url: `http://127.0.0.1:${server.port()}`, token };
  const listen = (after?: string) => {
    const events = createNodeClient(access).events({ after, retryMs: 0 });
    const next = async () => (await events.next()).value ?? expect.fail("the events have ended");
    return { next, leave: () => events.return(undefined) };
  };
  return { ...server, feed, access, listen };
}

/** @returns the position of a listener that came and left */
async function visit({ listen }: Awaited<ReturnType<typeof serve>>): Promise<string> {
  const { next, leave } = listen();
  const hello = await next();
  expect(hello).toMatchObject({ type: "hello", resumed: false });
  await leave();
  return hello.position;
}

test("the client gets each message once and in order, over a broken connection and a long replay", async () => {
  const { app, feed, listen } = await serve();
  const { next } = listen();
  await next();
  feed.publish({ n: 0 });
  expect(await next()).toMatchObject({ n: 0 });
  app.server.closeAllConnections();
  // Three times what may wait for one listener.
  for (let n = 1; n <= 30; n++) feed.publish({ n, text: "x".repeat(100_000) });
  for (let n = 1; n <= 30; n++) expect(Object(await next()).n).toBe(n);
});

test("after an interruption no listener resumes, so none overlooks the missing messages", async () => {
  const { feed, listen } = await serve();
  const { next } = listen();
  await next();
  feed.interrupt();
  expect(await next()).toMatchObject({ type: "hello", resumed: false });
  feed.publish({ n: 1 });
  expect(await next()).toMatchObject({ n: 1 });
});

test("a WebSocket resumes by `after`, and an event stream by Last-Event-ID", async () => {
  const world = await serve();
  const { url } = world.access;
  const after = await visit(world);
  world.feed.publish({ n: 1 });
  const protocols = ["quorate.events.v1", `quorate.token.${token}`];
  const socket = new WebSocket(`${url}/v1/events?after=${after}`, protocols);
  const heard: { position: string }[] = [];
  socket.addEventListener("message", ({ data }) => heard.push(JSON.parse(String(data))));
  await expect.poll(() => heard).toMatchObject([{ position: after, resumed: true }, { n: 1 }]);
  const headers = { authorization: `Bearer ${token}`, "last-event-id": after };
  const response = await fetch(`${url}/v1/events?after=older`, { headers });
  world.feed.close();
  const events = heard.map((one) => `id: ${one.position}\ndata: ${JSON.stringify(one)}\n\n`);
  expect(await response.text()).toBe(`${events.join("")}: the server stops\n\n`);
});

test("a listener is told of a gap: after a restart, and after too many messages", async () => {
  const [before, world] = [await serve(), await serve()];
  const gap = { type: "hello", resumed: false };
  const own = await visit(world);
  world.feed.publish({ n: 1 });
  expect(await world.listen(await visit(before)).next()).toMatchObject(gap);
  const text = "x".repeat(HTTP_LIMITS.feedKeptBytesMax / 16);
  for (let n = 0; n < 17; n++) world.feed.publish({ text });
  expect(Object(await world.listen(own).next()).resumed).toBe(false);
});

test("messages are wanted from the first listener on, until none has come for long", async () => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  onTestFinished(() => void vi.useRealTimers());
  const world = await serve();
  expect(world.feed.isWanted()).toBe(false);
  const after = await visit(world);
  vi.advanceTimersByTime(HTTP_LIMITS.feedKeptMs / 2);
  expect(world.feed.isWanted()).toBe(true);
  await vi.waitUntil(
    () => (vi.advanceTimersByTime(HTTP_LIMITS.feedKeptMs), !world.feed.isWanted()),
    10_000,
  );
  expect(await world.listen(after).next()).toMatchObject({ resumed: false });
});

test("one listener too many is refused by name", async () => {
  const { access, listen } = await serve();
  const length = HTTP_LIMITS.feedClientsMax;
  const open = await Promise.all(Array.from({ length }, () => fetchApi(access, "/v1/events")));
  await expect(listen().next()).rejects.toMatchObject({ code: "TOO_MANY_LISTENERS" });
  expect(open.filter(({ ok }) => ok)).toHaveLength(length);
});

test("pipelined requests take no place", async () => {
  const { feed, port } = await serve();
  const socket = connect(Number(port()), "127.0.0.1");
  onTestFinished(() => void socket.destroy());
  const request = `GET /v1/events HTTP/1.1\r\nhost: x\r\nauthorization: Bearer ${token}\r\n\r\n`;
  socket.write(request.repeat(HTTP_LIMITS.feedClientsMax + 1));
  await once(socket, "data");
  expect(feed.isFull()).toBe(false);
});

test("a listener that was too slow keeps its place until its buffer is freed", async () => {
  const { feed } = await serve();
  const [terminate, none] = [vi.fn(), () => {}];
  const slow = { bufferedAmount: Infinity, send: none, ping: none, close: none, on: none };
  for (let i = 0; i < HTTP_LIMITS.feedClientsMax; i++) feed.add({ ...slow, terminate });
  expect(feed.isFull()).toBe(true);
  await vi.waitUntil(() => terminate.mock.calls.length === HTTP_LIMITS.feedClientsMax, 10_000);
  expect(feed.isFull()).toBe(false);
});
