import { expect, test } from "vitest";
import { serve } from "../../testing/fixtures.ts";
import { askRpcCalls, estimateRpcCalls } from "./rpc-calls.ts";

const METRICS = `process_start_time_seconds 1000
chain_rpc_calls_total{chain="source",endpoint="1",method="eth_call",route="ether"} 1200
chain_rpc_calls_total{chain="watch",endpoint="2",method="eth_call",route="ether"} 1000
chain_rpc_calls_total{chain="watch",endpoint="2",method="eth_getLogs",route="ether"} 1400
`;

test("a call a second is 2.6 million a month, and the estimate says what it rests on", () => {
  expect(estimateRpcCalls(METRICS, 4_600_000)[0]).toMatchObject({
    level: "ok",
    detail:
      "about 2.6 million in 30 days, with 1.7 million at the busiest endpoint (number 2 of routes.ether.watch.rpcUrls). " +
      "This extrapolates the 3,600 calls since the process started 60 minutes ago",
  });
});

test("an estimate soon after the start is marked as too high", () => {
  expect(estimateRpcCalls(METRICS, 1_030_000)[0].detail).toMatch(/30 s ago\. .* too high/);
});

test.each([
  ["runs an older release", (_request, response) => response.end("up 1\n")],
  ["does not answer", (request) => request.destroy()],
])("a process that %s gets no estimate and no warning", async (_name, answer) => {
  const { hostname, port } = new URL(await serve(answer));
  expect(await askRpcCalls({ host: hostname, port: Number(port) }, 0)).toEqual([]);
});
