import { expect, test } from "vitest";
import { http, serve } from "../testing/scripted-rpc.ts";
import { parts } from "../testing/test-world.ts";
import { countRpcCalls } from "./call-counter.ts";
import { createRpcEndpoint } from "./json-rpc.ts";

test("each request counts once, under the first place of its endpoint and a known method", async () => {
  let requests = 0;
  const { url } = await serve({ "*": () => (++requests === 1 ? http(429) : "0x1") });
  const [first, second] = [`${url}/s3cret`, `${url}/other`];
  const counts = {};
  const inc = ({ chain, endpoint, method }, by = 1) => {
    const series = `${chain} ${endpoint} ${method}`;
    counts[series] = (counts[series] ?? 0) + by;
  };
  const dependencies = { ...parts(), metrics: { counter: () => ({ inc }) } };
  countRpcCalls(
    { source: { rpcUrls: [first, second] }, watch: { rpcUrls: [second] } },
    dependencies,
  );
  expect(counts).toMatchObject({ "source 1 eth_getLogs": 0, "source 2 other": 0 });

  const call = (to, method) =>
    createRpcEndpoint({ url: to, timeoutMs: 5_000 }, dependencies).call(method, []);
  await call(first, "eth_call");
  await call(second, "eth_unheardOf");
  await call(`${url}/unlisted`, "eth_call");
  expect(Object.entries(counts).filter(([, count]) => count > 0)).toEqual([
    // The first request was refused for its rate, and sent again.
    ["source 1 eth_call", 2],
    ["source 2 other", 1],
  ]);
});
