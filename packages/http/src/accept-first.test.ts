import { connect } from "node:net";
import { text as textOf } from "node:stream/consumers";
import { createMetrics } from "@quorate/telemetry";
import { expect, onTestFinished, test, vi } from "vitest";
import { createApiToken } from "./api-tokens.ts";
import { HTTP_LIMITS } from "./limits.ts";
import { head, testServer } from "./testing/test-server.ts";

const caller = createApiToken("test", "operate");
const WITH_TOKEN = head("GET /work", `authorization: Bearer ${caller.token}`, "connection: close");
const PROBE = head("GET /probe", "connection: close");
const { connections: CONNECTIONS_MAX, ms: MS_MAX } = HTTP_LIMITS.httpAcceptMax;

/** How many connections the server had when it served a request, behind which so many more wait. */
async function acceptedBefore(request, waiting, msPerConnection = 0) {
  const server = testServer({ metrics: createMetrics(), tokens: () => [caller.entry] });
  let accepted = 0;
  server.app.server.on("connection", () => accepted++);
  server.app.get("/work", () => `<${accepted}>`);
  server.app.get("/probe", { config: { access: "open" } }, () => `<${accepted}>`);
  await server.start();
  const clock = vi.spyOn(performance, "now").mockImplementation(() => accepted * msPerConnection);
  const [first, ...others] = Array.from({ length: 1 + waiting }, () =>
    connect(server.port(), "127.0.0.1").on("error", () => undefined),
  );
  onTestFinished(() => {
    clock.mockRestore();
    for (const socket of others) socket.destroy();
  });
  first.write(request);
  return Number(/<(\d+)>/.exec(await textOf(first))[1]);
}

test("connections that wait are accepted before a request is served", async () => {
  expect(await acceptedBefore(WITH_TOKEN, 40)).toBe(41);
});

test("a probe does not wait for them", async () => {
  expect(await acceptedBefore(PROBE, 40)).toBeLessThan(5);
});

test("a flood of connections holds a request only for so many of them", async () => {
  expect(await acceptedBefore(WITH_TOKEN, 2 * CONNECTIONS_MAX)).toBe(1 + CONNECTIONS_MAX);
});

test("and only for so long, where other work keeps the turns long", async () => {
  expect(await acceptedBefore(WITH_TOKEN, 40, MS_MAX / 10)).toBe(10);
});
