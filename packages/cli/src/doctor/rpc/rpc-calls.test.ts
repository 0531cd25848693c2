import { rpcCallCounter } from "@quorate/evm";
import { createMetrics } from "@quorate/platform/telemetry";
import { expect, test } from "vitest";
import { serve } from "../../testing/fixtures.ts";
import { askRpcCalls, estimateRpcCalls } from "./rpc-calls.ts";

async function runningFor(uptimeSeconds: number) {
  const metrics = createMetrics();
  const labelled = (options) =>
    metrics.counter({ ...options, labels: [...options.labels, "route"] });
  const calls = rpcCallCounter({ counter: labelled });
  calls.inc({ chain: "source", endpoint: "1", method: "eth_call", route: "ether" }, 1_200);
  calls.inc({ chain: "watch", endpoint: "2", method: "eth_call", route: "ether" }, 1_000);
  calls.inc({ chain: "watch", endpoint: "2", method: "eth_getLogs", route: "ether" }, 1_400);
  return { ...(await metrics.vitals()), uptimeSeconds };
}

test("a call a second is 2.6 million a month, and the estimate says what it rests on", async () => {
  expect(estimateRpcCalls(await runningFor(3_600))[0]).toMatchObject({
    level: "ok",
    detail:
      "about 2.6 million in 30 days, with 1.7 million at the busiest endpoint (number 2 of routes.ether.watch.rpcUrls). " +
      "This extrapolates the 3,600 calls since the process started 60 minutes ago",
  });
});

test("an estimate soon after the start is marked as too high", async () => {
  expect(estimateRpcCalls(await runningFor(30))[0].detail).toMatch(/30 s ago\. .* too high/);
});

test.each([
  ["runs an older release", (_request, response) => response.end('{"status":"ok"}')],
  ["does not answer", (request) => request.destroy()],
])("a process that %s gets no estimate and no warning", async (_name, answer) => {
  const { hostname, port } = new URL(await serve(answer));
  expect(await askRpcCalls({ host: hostname, port: Number(port) })).toEqual([]);
});
