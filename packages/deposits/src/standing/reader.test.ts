// The reader on a scripted endpoint. test/integration/deposit-stages.test.ts covers real chains.
import { AgreedChain } from "@quorate/chain-evm/internal";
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

/** An approval guard that has spent every key. */
function readerOf(paidHash, settledHash) {
  const views = {
    [SELECTORS.approvalsRequired]: word(2),
    [SELECTORS.paidHashOf]: paidHash,
    [SELECTORS.settledHashOf]: settledHash,
  };
  const post = async (_url, { body }) => {
    const { id, method, params } = JSON.parse(body);
    const result = method === "eth_chainId" ? "0x1" : views[params[0].data.slice(0, 10)];
    return { status: 200, location: null, body: [Buffer.from(JSON.stringify({ id, result }))] };
  };
  const options = { rpcUrls: ["http://127.0.0.1:1"], chainId: 1, timeoutMs: 1_000 };
  const chain = new AgreedChain(
    options,
    { post, clock: new SimClock(), logger: memoryLogger() },
    1,
  );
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
  };
  const adapter = { isRepeatable, hasAttested: async () => isAttested };
  const reader = new StandingReader({ head: { number: 5n }, consumer, adapter });
  const deposit = { key: word(9), logHash: OWN, log: {}, block: null, attempts: [1] };
  expect(await reader.standingOf(deposit)).toMatchObject({ stage });
});
