import { expect, test } from "vitest";
import { logHashOf } from "../../chain/consumer/ids.ts";
import { judgeSettlement } from "./settlement.ts";

const word = (number) => `0x${number.toString(16).padStart(64, "0")}`;
const address = (byte) => `0x${byte.repeat(20)}`;
const route = {
  sourceChainId: 1,
  source: address("0a"),
  destinationChainId: 2,
  consumer: address("0c"),
};
const [FIRST, SECOND] = [0, 1].map((ordinal) => ({
  transactionHash: word(7),
  ordinal,
  topics: [word(8), word(ordinal)],
  data: "0x",
}));
const OWN = logHashOf(route, FIRST);
const FORGED = word(9);
const ONLY_SECOND = { topics: [[word(1)]] };

const final = (block, logs = [FIRST]) => ({ kind: "final", block, logs });
const BOTH = final(15, [FIRST, SECOND]);
const EARLY = { kind: "not final", block: 15, final: 14, logs: [FIRST] };
const allowed = (log) => ({ kind: "allowed", log });
const NEEDS_ORDINAL = { kind: "needs ordinal", ordinals: [0, 1] };

// The guard serves the source blocks 10 to 20.
// biome-ignore format: a table
const CASES = [
  ["an unknown transaction",      { kind: "unknown" }, {},                      { kind: "unknown" }],
  ["a block that is not final",   EARLY,               {},                      EARLY],
  ["a transaction without a log", final(15, []),       {},                      { kind: "no deposit" }],
  ["another route's log",         final(15),           { filter: ONLY_SECOND }, { kind: "no deposit" }],
  ["a block before the first",    final(9),            {},                      { kind: "out of range", block: 9 }],
  ["the first block",             final(10),           {},                      allowed(FIRST)],
  ["the last block",              final(20),           {},                      allowed(FIRST)],
  ["a block after the last",      final(21),           {},                      { kind: "out of range", block: 21 }],
  ["two deposits",                BOTH,                {},                      NEEDS_ORDINAL],
  ["an ordinal without a log",    BOTH,                { ordinal: 2 },          NEEDS_ORDINAL],
  ["the named one of two",        BOTH,                { ordinal: 1 },          allowed(SECOND)],
  ["this route's one of two",     BOTH,                { filter: ONLY_SECOND }, allowed(SECOND)],
  ["a paid deposit",              final(15),           { paid: OWN },           { kind: "paid" }],
  ["a displaced deposit",         final(15),           { paid: FORGED },        allowed(FIRST)],
  ["a settled deposit",           final(15),           { settled: OWN },        { kind: "settled" }],
  ["a key settled for a forgery", final(15),           { settled: FORGED },     { kind: "settled" }],
];

test.each(CASES)("the verdict on settling %s", async (_, found, given, verdict) => {
  const { paid = null, settled = null, filter, ordinal } = given;
  const views = { paidHashOf: async () => paid, settledHashOf: async () => settled };
  const guard = { history: { guard: views }, origin: { firstSourceBlock: 10 } };
  const request = { route, filter, ordinal, endBlock: 20 };
  expect(await judgeSettlement(guard, found, request)).toEqual(verdict);
});
