import { memoryLogger, SimClock } from "@quorate/testkit";
import { expect, test } from "vitest";
import { hex } from "../testing/test-world.ts";
import { AgreedChain } from "./agreed-chain.ts";
import { SlotSurcharge } from "./slot-surcharge.ts";

const [OSAKA, AMSTERDAM, SURCHARGE] = [24_500, 112_000, 86_000n];

/** @param prices each endpoint's gas for one storage slot. Null refuses to estimate */
function setUp(prices: (number | null)[]) {
  const clock = new SimClock();
  const post = async (url, { body }) => {
    const { id, method, params } = JSON.parse(body);
    const price = prices[Number(new URL(url).port) - 1];
    const slots = params[0]?.data === "0x00" ? 0 : 4;
    const result = method === "eth_chainId" ? "0x1" : hex(53_000 + slots * (price ?? 0));
    const isRefused = price === null && method === "eth_estimateGas";
    const answer = isRefused ? { error: { code: -32_000, message: "no" } } : { result };
    return { status: 200, location: null, body: [Buffer.from(JSON.stringify({ id, ...answer }))] };
  };
  const rpcUrls = prices.map((_, index) => `http://127.0.0.1:${index + 1}`);
  const dependencies = { clock, logger: memoryLogger(), post };
  const { pool } = new AgreedChain({ rpcUrls, chainId: 1, timeoutMs: 1_000 }, dependencies, "pair");
  const surcharge = new SlotSurcharge(pool, `0x${"c0".repeat(20)}`);
  return { clock, read: () => surcharge.read({}) };
}

test.each([
  ["is 0 at the old price", [OSAKA], 0n],
  ["follows a sole endpoint", [AMSTERDAM], SURCHARGE],
  ["ignores an implausible estimate", [5_000_000], 0n],
  ["is not raised by one endpoint of two", [AMSTERDAM, OSAKA], 0n],
  ["is not raised by one endpoint of three", [250_000, AMSTERDAM, AMSTERDAM], SURCHARGE],
  ["is not lowered by one endpoint of three", [1, AMSTERDAM, AMSTERDAM], SURCHARGE],
  ["is not set by the only endpoint that estimates", [AMSTERDAM, null, null], 0n],
])("the surcharge %s", async (_law, prices, surcharge) => {
  expect(await setUp(prices).read()).toBe(surcharge);
});

test("the surcharge follows a fork within ten minutes, and survives refusals", async () => {
  const prices: (number | null)[] = [OSAKA, OSAKA];
  const { clock, read } = setUp(prices);
  await read();
  prices.fill(AMSTERDAM);
  expect(await read()).toBe(0n);
  await clock.advance(600_000);
  expect(await read()).toBe(SURCHARGE);
  prices.fill(null);
  await clock.advance(600_000);
  expect(await read()).toBe(SURCHARGE);
});
