import { encodeAbiParameters, parseAbiParameters } from "viem";
import { describe, expect, test } from "vitest";
import { AgreedChain } from "../../../../evm/src/calls/agreed-chain.ts";
import { listingChain, recordIn, word } from "../../../../evm/src/testing/listing-chain.ts";
import { CONTRACT, OTHER } from "../../../../evm/src/testing/scripted-chain.ts";
import { refusal, serve } from "../../../../evm/src/testing/scripted-rpc.ts";
import { hex, parts } from "../../../../evm/src/testing/test-world.ts";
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
const historyOf = (...lists) => historyAt(lists.map((list) => ({ list })));

/** Each endpoint has its changes of the chain, and a `script` with other answers. */
async function historyAt(endpoints, quorum = "majority") {
  const state = { eth_call: ({ params }) => word(Number(params[1]) >= 5 ? 99 : 0) };
  const start = ({ script, ...own }) =>
    serve({ ...state, ...script }, listingChain({ head: HEAD, logs: [paid(7n), unspent], ...own }));
  const rpcUrls = (await Promise.all(endpoints.map(start))).map(({ url }) => url);
  const chain = new AgreedChain({ rpcUrls, chainId: 1_337, timeoutMs: 60_000 }, parts(), quorum);
  return new ConsumerHistory(chain, CONTRACT, HEAD, {});
}

const TRUE_EVENTS = [
  { kind: "paid", amount: 7n, at: { block: 5, transactionHash: word(1) } },
  { kind: "unspent" },
];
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

const omitPayment = (logs) => logs.filter(({ topics }) => topics[0] !== topicOf("paid"));

describe.each([
  ["has another amount", (logs) => logs.with(0, paid(8n))],
  ["has another transaction", each(() => ({ transactionHash: word(3) }))],
  [
    "has another order",
    (logs) => each((log) => ({ transactionIndex: hex(1 - log.transactionIndex) }))(logs).reverse(),
  ],
  ["omits an event", omitPayment],
])("if one of two endpoints %s", (_, lie) => {
  const list = (logs) => (logs.length > 0 ? lie(logs) : logs);

  test("in its list, their blocks and receipts decide", async () => {
    expect(await eventsOf(await historyOf(list, undefined))).toMatchObject(TRUE_EVENTS);
  });

  test("in its blocks and receipts too, the search fails", async () => {
    const history = await historyAt([{}, { logs: lie([paid(7n), unspent]) }]);
    await expect(eventsOf(history)).rejects.toThrow("no two chain endpoints agree on");
  });
});

test("a log that only one endpoint lists is found in its place, and the others are named", async () => {
  const history = await historyOf(omitPayment, omitPayment, undefined);
  expect(await eventsOf(history)).toMatchObject(TRUE_EVENTS);
  expect(history.listingProblems.toSorted().join("\n")).toMatch(
    /^endpoint 1 at \S+ omits logs.*\nendpoint 2 at \S+ omits logs.*$/,
  );
});

test("a quorum that has pruned a receipt does not refute a listed log", async () => {
  const script = { eth_getTransactionReceipt: null, eth_getBlockReceipts: [] };
  const pruned = { list: omitPayment, script };
  await expect(eventsOf(await historyAt([pruned, pruned, {}]))).rejects.toThrow("has no receipt");
});

test("a search needs the lists of the stated quorum", async () => {
  const endpoints = [{}, {}, { list: () => refusal("no index") }];
  await expect(eventsOf(await historyAt(endpoints, 3))).rejects.toThrow("2 of the 3 needed");
  const history = await historyAt(endpoints);
  expect(await eventsOf(history)).toMatchObject(TRUE_EVENTS);
  expect(history.listingProblems.join()).toMatch(/endpoint 3 .* did not list .* no index/);
});

test("a flood of false logs costs a bounded number of receipts", async () => {
  const flood = Array.from({ length: 500 }, (_, at) => ({
    ...paid(1n),
    transactionHash: word(100 + at),
  }));
  const asked = new Set();
  const script = {
    eth_getTransactionReceipt: ({ params }) => {
      asked.add(params[0]);
      return null;
    },
  };
  const history = await historyAt([{ list: (logs) => [...flood, ...logs] }, { script }, {}]);
  expect(await eventsOf(history)).toMatchObject(TRUE_EVENTS);
  expect(asked.size).toBe(16);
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
