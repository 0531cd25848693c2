import { SimClock } from "@quorate/testkit";
import { expect, test } from "vitest";
import { Panel } from "../../../../evm/src/rpc/panel.ts";
import { listingChain, recordIn, word } from "../../../../evm/src/testing/listing-chain.ts";
import { CONTRACT, LATEST } from "../../../../evm/src/testing/scripted-chain.ts";
import { serve } from "../../../../evm/src/testing/scripted-rpc.ts";
import { LogEndpoint } from "./log-endpoint.ts";

const TIME = 1_900_000_000;

/** A sole endpoint. `lies` changes its blocks and receipts, by the request's first parameter. */
async function stage(lies) {
  const chain = listingChain({ head: 20, logs: [recordIn(5, 1)] });
  const changed = (method) => (request) => ({
    ...chain[method](request),
    timestamp: TIME,
    ...lies.get(request.params[0]),
  });
  const methods = ["eth_getBlockByNumber", "eth_getTransactionReceipt"];
  const { url } = await serve(Object.fromEntries(methods.map((one) => [one, changed(one)])), chain);
  // The local clock is years behind the chain, which must not fail any read.
  const clock = new SimClock();
  const options = { url, chainId: 1_337, address: CONTRACT, topic: word(7), finality: LATEST };
  const endpoint = new LogEndpoint({ ...options, timeoutMs: 60_000, rangeBlocksMax: 9 }, { clock });
  return () =>
    new Panel([endpoint], 1, { clock }).askAgreed("block", async () => [
      await endpoint.finalBlock({}),
      (await endpoint.header(5, {})).timeMs,
      (await endpoint.receipt(word(1), {})).block,
    ]);
}

test.each([
  ["block number", { latest: { number: 2 ** 50 } }],
  ["block timestamp", { "0x5": { timestamp: TIME + 86_400 } }],
  ["block timestamp", { "0x5": { timestamp: 2 * TIME }, latest: { timestamp: 2 * TIME } }],
  ["receipt blockNumber", { [word(1)]: { blockNumber: 1_000_000 } }],
])("an implausible %s names the endpoint, and the next read works: %#", async (field, changes) => {
  const lies = new Map(Object.entries(changes));
  const read = await stage(lies);
  await expect(read()).rejects.toThrow(new RegExp(`endpoint 1 at \\S+ failed: .*${field}`));
  lies.clear();
  expect(await read()).toEqual([20, 1_000 * TIME, 5]);
});
