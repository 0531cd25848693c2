import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:net";
import { text } from "node:stream/consumers";
import { setImmediate as turn } from "node:timers/promises";
import { describe, expect, onTestFinished, test } from "vitest";
import { createMetrics } from "../telemetry/metrics.ts";
import { head, testServer } from "./testing/test-server.ts";

const serverOn = (port: number, host = "127.0.0.1") =>
  testServer({ metrics: createMetrics(), tokens: () => [], host, port });

/** A port that was free just now. */
async function freePort() {
  const server = serverOn(0);
  await server.start();
  const port = server.port();
  await server.stop();
  return port;
}

describe.runIf(process.platform === "linux")("on a given port", () => {
  test("many waiting connections are accepted in few turns", async () => {
    const server = serverOn(await freePort());
    await server.start();
    let accepted = 0;
    server.app.server.on("connection", () => accepted++);
    // This process stands still meanwhile, like a busy one.
    const connect = `let left = 200; for (let i = 0; i < 200; i++) net.connect(${server.port()}, "127.0.0.1", () => --left || process.exit())`;
    execFileSync(process.execPath, ["-e", connect], { timeout: 60_000 });
    for (let turns = 0; turns < 40; turns++) await turn();
    expect(accepted).toBe(200);
  });

  test("a second server is refused, also when both start at once", async () => {
    const port = await freePort();
    const starts = await Promise.allSettled([serverOn(port).start(), serverOn(port).start()]);
    const codes = starts.map((start) => start.reason?.code ?? "listens");
    expect(new Set(codes)).toEqual(new Set(["ADDRESS_IN_USE", "listens"]));
    const first = serverOn(await freePort());
    await first.start();
    await expect(serverOn(first.port()).start()).rejects.toMatchObject({ code: "ADDRESS_IN_USE" });
  });

  test("a server on a name, which may have several addresses, shares none of them", async () => {
    const server = serverOn(await freePort(), "localhost");
    await server.start();
    const other = createServer().listen({ ...server.address(), reusePort: true });
    onTestFinished(() => void other.close());
    await expect(once(other, "listening")).rejects.toMatchObject({ code: "EADDRINUSE" });
  });

  test("a stop waits for the requests of every listener, and frees the port", async () => {
    const port = await freePort();
    const server = serverOn(port);
    const held = [];
    server.app.get(
      "/slow",
      { config: { access: "open" } },
      () => new Promise((end) => held.push(end)),
    );
    const sockets = await Promise.all(
      Array.from({ length: 4 }, () => server.open(head("GET /slow"))),
    );
    await expect.poll(() => held.length, { timeout: 30_000 }).toBe(4);
    const order = [];
    const stopped = server.stop().then(() => order.push("stopped"));
    for (let turns = 0; turns < 20; turns++) await turn();
    order.push("answered");
    for (const end of held) end("done");
    const answers = await Promise.all(sockets.map(text));
    await stopped;
    expect([order, answers.every((one) => one.endsWith("done"))]).toEqual([
      ["answered", "stopped"],
      true,
    ]);
    await serverOn(port).start();
  });
});
