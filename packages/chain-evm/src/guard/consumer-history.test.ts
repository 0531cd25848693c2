import { encodeAbiParameters, parseAbiParameters } from "viem";
import { expect, test } from "vitest";
import { AgreedChain } from "../calls/agreed-chain.ts";
import { listingChain, recordIn, word } from "../testing/listing-chain.ts";
import { CONTRACT, OTHER } from "../testing/scripted-chain.ts";
import { refusal, serve } from "../testing/scripted-rpc.ts";
import { hex, parts } from "../testing/test-world.ts";
import { ConsumerHistory } from "./consumer-history.ts";
import { topicOf } from "./guard-events.ts";

const HEAD = 1_000;
const KEY = word(77);
const PAYMENT = parseAbiParameters("uint32, bytes32, (address, address, uint256)");
const paid = (amount) => ({
  ...recordIn(5, 1),
  transactionIndex: "0x0",
  topics: [topicOf("paid"), KEY, word(88)],
  data: encodeAbiParameters(PAYMENT, [0, word(99), [OTHER, OTHER, amount]]),
});
const unspent = {
  ...recordIn(5, 2),
  transactionIndex: "0x1",
  topics: [topicOf("unspent"), KEY],
  data: word(99),
};

/** Each argument changes the lists of one endpoint. */
async function historyOf(...lists) {
  const state = { eth_call: ({ params }) => word(Number(params[1]) >= 5 ? 99 : 0) };
  const start = (list) =>
    serve(state, listingChain({ head: HEAD, logs: [paid(7n), unspent], list }));
  const rpcUrls = (await Promise.all(lists.map(start))).map(({ url }) => url);
  const chain = new AgreedChain({ rpcUrls, chainId: 1_337, timeoutMs: 60_000 }, parts());
  return new ConsumerHistory(chain, CONTRACT, HEAD, {});
}

const eventsOf = async (history) =>
  (await Array.fromAsync(history.events({}, 0))).reverse().flatMap(({ found }) => found);
const each = (change) => (logs) => logs.map((log) => ({ ...log, ...change(log) }));

test.each([
  ["shifts its indexes", each((log) => ({ logIndex: hex(Number(log.logIndex) + 3) }))],
  ["has no indexes", each(() => ({ logIndex: undefined, transactionIndex: undefined }))],
  ["counts in each transaction", (logs) => each(() => ({ logIndex: "0x0" }))(logs).reverse()],
  ["names another block hash", each(() => ({ blockHash: word(7) }))],
  ["repeats its logs", (logs) => [...logs, ...logs]],
])("two endpoints agree on a guard's events although one %s", async (_, list) => {
  expect(await eventsOf(await historyOf(undefined, list))).toMatchObject([
    { kind: "paid", amount: 7n, at: { block: 5 } },
    { kind: "unspent" },
  ]);
});

test.each([
  ["has another amount", (logs) => logs.with(0, paid(8n))],
  ["has another transaction", each(() => ({ transactionHash: word(3) }))],
  ["has another order", each((log) => ({ transactionIndex: hex(1 - log.transactionIndex) }))],
  ["omits an event", (logs) => logs.slice(1)],
])("they do not if one %s", async (_, lie) => {
  const history = await historyOf(undefined, (logs) => (logs.length > 0 ? lie(logs) : logs));
  await expect(eventsOf(history)).rejects.toThrow("no two chain endpoints say the same");
});

test("an event that can't be decoded names its endpoint", async () => {
  await expect(eventsOf(await historyOf(each(() => ({ data: "0x00" }))))).rejects.toThrow(
    /endpoint 1 at \S+: the answer has a guard's event with bad topics or data/,
  );
});

test("an old payment is found although the provider serves few blocks a request", async () => {
  const history = await historyOf((logs, from, to) => (to - from > 1 ? refusal("too wide") : logs));
  expect(await history.paymentOf(KEY)).toEqual({ transactionHash: word(1), block: 5 });
});
