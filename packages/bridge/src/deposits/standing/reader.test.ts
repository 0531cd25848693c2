// The reader on a scripted endpoint. test/e2e/integration/deposit-stages.test.ts covers real chains.
import { AgreedChain } from "@quorate/evm";
import { memoryLogger, SimClock } from "@quorate/testkit";
import { expect, test } from "vitest";
import { StandingReader } from "./reader.ts";

const word = (number) => `0x${number.toString(16).padStart(64, "0")}`;
const [NONE, OWN, FORGED] = [0, 1, 2].map(word);
const SELECTORS = {
  approvalsRequired: "0xea1d59c9",
  paidHashOf: "0xfe8cba29",
  settledHashOf: "0x161f231e",
};

/** A chain whose endpoint gives these results. */
function chainOf(resultOf) {
  const post = async (_url, { body }) => {
    const { id, method, params } = JSON.parse(body);
    const result = method === "eth_chainId" ? "0x1" : resultOf(method, params);
    return { status: 200, location: null, body: [Buffer.from(JSON.stringify({ id, result }))] };
  };
  const options = { rpcUrls: ["http://127.0.0.1:1"], chainId: 1, timeoutMs: 1_000 };
  return new AgreedChain(options, { post, clock: new SimClock(), logger: memoryLogger() }, 1);
}

/** An approval guard that has spent every key. */
function readerOf(paidHash, settledHash) {
  const views = {
    [SELECTORS.approvalsRequired]: word(2),
    [SELECTORS.paidHashOf]: paidHash,
    [SELECTORS.settledHashOf]: settledHash,
  };
  const chain = chainOf((_method, [call]) => views[call.data.slice(0, 10)]);
  const facts = { isGuard: true, route: { consumer: `0x${"0c".repeat(20)}` } };
  const consumer = { facts, isSpent: async () => true };
  return new StandingReader({ chain, head: { number: 5n }, consumer, adapter: null });
}

test.each([
  ["has paid it", "paid", OWN, NONE],
  ["has paid a forgery", "displaced", FORGED, NONE],
  ["has settled it", "paid", NONE, OWN],
  ["has settled another log", "displaced", NONE, FORGED],
  ["has settled it after a forgery", "paid", FORGED, OWN],
])("without its log, a deposit whose guard %s is %s", async (_, stage, paidHash, settledHash) => {
  const deposit = { key: word(9), logHash: OWN, log: null, block: null, attempts: [1] };
  expect(await readerOf(paidHash, settledHash).standingOf(deposit)).toMatchObject({ stage });
});

// The key is spent, and the recorder has the deposit's own hash. So only the adapter can tell.
test.each([
  ["has attested it", "paid", true, false],
  ["has attested another message", "displaced", false, false],
  ["has attested another message, and accepts this one too", "recorded", false, true],
  ["no longer shows what it attested", "paid", null, false],
])("a deposit whose adapter %s is %s", async (_, stage, isAttested, isRepeatable) => {
  const consumer = {
    facts: { isGuard: false },
    isSpent: async () => true,
    findAttempt: async () => 1,
    hasOtherRecord: async () => false,
  };
  const adapter = { isRepeatable, hasAttested: async () => isAttested };
  const reader = new StandingReader({ head: { number: 5n }, consumer, adapter });
  const deposit = { key: word(9), logHash: OWN, log: {}, block: null, attempts: [1] };
  expect(await reader.standingOf(deposit)).toMatchObject({ stage });
});

// The key is spent, the recorder has the deposit's own hash, and no view tells what spent the key.
// The last column says whether the adapter's events are searched.
// biome-ignore format: a table
const AMBIGUOUS = [
  ["an adapter's event names a forgery",      "displaced", { event: FORGED, isForged: true }, true],
  ["an adapter's event names it",             "paid",      { event: OWN, isForged: true },    true],
  ["an adapter's event is not found",         "paid",      { event: null, isForged: true },   true],
  ["no forgery is recorded at an adapter",    "paid",      { event: OWN },                    false],
  ["it was displaced at an adapter",          "displaced", { event: null, isForged: true, wasDisplaced: true }, false],
  ["a forgery is recorded, without adapter",  "paid",      { isForged: true },                false],
  ["it was displaced, without adapter",       "displaced", { isForged: true, wasDisplaced: true }, false],
  ["it was displaced, but no forgery exists", "paid",      { wasDisplaced: true },            false],
];

test.each(AMBIGUOUS)("if %s, a deposit is %s", async (_, stage, given, searches) => {
  const { event, isForged = false, wasDisplaced } = given;
  const address = `0x${"0c".repeat(20)}`;
  const place = { blockNumber: "0x4", blockHash: word(4), transactionHash: word(7) };
  let isSearched = false;
  const chain = chainOf((method, [filter]) => {
    if (method !== "eth_getLogs") return "0x5";
    isSearched = true;
    const topics = [filter.topics[0], event, filter.topics[2]];
    const log = { ...place, address, topics, data: "0x", logIndex: "0x0", transactionIndex: "0x0" };
    return event === null ? [] : [log];
  });
  const consumer = {
    facts: { isGuard: false, route: { consumer: address } },
    isSpent: async () => true,
    findAttempt: async () => 1,
    hasOtherRecord: async () => isForged,
  };
  const dvn = { isRepeatable: false, hasAttested: async () => null, messageIdOf: () => OWN };
  const adapter = event === undefined ? null : dvn;
  const reader = new StandingReader({ chain, head: { number: 5n }, consumer, adapter });
  const deposit = { key: word(9), logHash: OWN, log: {}, block: null, attempts: [1], wasDisplaced };
  expect([(await reader.standingOf(deposit)).stage, isSearched]).toEqual([stage, searches]);
});
