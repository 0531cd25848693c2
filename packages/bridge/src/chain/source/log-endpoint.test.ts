import { json } from "node:stream/consumers";
import { loopbackServer, SimClock } from "@quorate/testkit";
import { expect, test } from "vitest";
import { LogEndpoint } from "./log-endpoint.ts";

const word = (value) => `0x${value.toString(16).padStart(64, "0")}`;
const [address, topic, transactionHash] = [`0x${"a1".repeat(20)}`, word(7), word(9)];
const logAt = (block, logIndex = 0) => ({
  address,
  topics: [topic],
  data: "0x",
  transactionHash,
  logIndex,
  blockNumber: block,
  blockHash: word(block),
});

/** It has no receipts, and serves ten blocks a request. */
async function listing(logs) {
  const { url } = await loopbackServer(async (request, response) => {
    const { id, method, params } = await json(request);
    const [{ fromBlock, toBlock }] = params;
    const inRange = logs.filter(
      (log) => log.blockNumber >= +fromBlock && log.blockNumber <= +toBlock,
    );
    response.end(JSON.stringify({ id, result: method === "eth_getLogs" ? inRange : null }));
  });
  const options = { url, timeoutMs: 60_000, chainId: 1, address, topic, rangeBlocksMax: 10 };
  return new LogEndpoint(
    { ...options, finality: { kind: "finalized" } },
    { clock: new SimClock() },
  );
}

test.each([
  ["a transaction in two blocks", logAt(4), 2],
  ["a transaction in two blocks", logAt(15), 2],
  ["two blocks of one height", { ...logAt(5, 3), blockHash: word(666) }, 2],
  ["a log twice", { ...logAt(5), data: "0x01" }, 2],
  ["a log twice", logAt(5), 1],
  ["a removed log", { ...logAt(5, 1), removed: true }, 1],
  ["a log that was not asked for", { ...logAt(5, 1), topics: [word(8)] }, 1],
])("a list with %s serves only a caller that reads receipts: %#", async (words, stray, kept) => {
  const endpoint = await listing([logAt(5), stray]);
  await expect(endpoint.logs(1, 20, {})).rejects.toThrow(words);
  expect(await endpoint.logs(1, 20, { keepsUnreadable: true })).toHaveLength(kept);
});

test.each([
  [0, 1],
  [null, null],
])("equal logs with the indexes %s and %s are two events", async (...indexes) => {
  const endpoint = await listing(indexes.map((index) => logAt(5, index)));
  expect(await endpoint.logs(1, 20, {})).toHaveLength(2);
});

test("a transaction without a receipt has no logs", async () => {
  const endpoint = await listing([logAt(5)]);
  expect(await endpoint.logsOfTransaction(transactionHash, {})).toEqual([]);
});
