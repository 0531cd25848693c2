import { recordKeyOf } from "@quorate/core";
import { expect, test } from "vitest";
import * as kit from "../../consumer/kit.ts";

const { attemptIdOf, keyOf, logHashOf, logKeyOf, numberLogs, questionIdOf } = kit;
const bytes = (pair, count = 32) => `0x${pair.repeat(count)}`;
const route = {
  sourceChainId: 1,
  source: bytes("aa", 20),
  destinationChainId: 10,
  consumer: bytes("bb", 20),
};
const log = {
  transactionHash: bytes("cc"),
  ordinal: 2,
  topics: [bytes("dd"), bytes("ee")],
  data: "0x01ff",
};

test("the kit's names and encodings never change: deployed programs depend on them", () => {
  expect(Object.keys(kit).toSorted().join(" ")).toBe(
    "FIRST_ATTEMPT VerificationError attemptIdOf fetchRow keyOf logHashOf logKeyOf numberLogs payableLogs questionIdOf questionResultOf recordedAttemptOf resultOf resultsOf verifyDocument verifyResult verifyRow",
  );
  expect(attemptIdOf(logKeyOf(route, log), 12)).toMatchInlineSnapshot(
    `"0x8263935334279775531d2fc3b9e2670cc05e19cd040ea896fe6ccc2bfcc6c14e:12"`,
  );
  expect(logHashOf(route, log)).toMatchInlineSnapshot(
    `"0x375d6acf92021f9f94ace1e93e8de50d08daefbeb408c87e6e4010698a23b024"`,
  );
});

test.each([1, 32, 33, 128])("an id of %i characters has the key that trustees sign", (length) => {
  expect(keyOf("dev", "x".repeat(length))).toBe(recordKeyOf("dev", "x".repeat(length)));
});

test.each([
  { sourceChainId: 2 },
  { source: bytes("11", 20) },
  { destinationChainId: 2 },
  { consumer: bytes("11", 20) },
  { transactionHash: bytes("11") },
  { ordinal: 3 },
  { topics: [bytes("11"), bytes("ee")] },
])("%o makes another key and another hash", (change) => {
  for (const encode of [logKeyOf, logHashOf])
    expect(encode({ ...route, ...change }, { ...log, ...change })).not.toBe(encode(route, log));
});

test("other arguments make another hash for the same key, so the conflict shows", () => {
  for (const change of [{ data: "0x01ff00" }, { topics: [bytes("dd"), bytes("11")] }]) {
    expect(logKeyOf(route, { ...log, ...change })).toBe(logKeyOf(route, log));
    expect(logHashOf(route, { ...log, ...change })).not.toBe(logHashOf(route, log));
  }
});

test("letter case changes nothing", () => {
  expect(logHashOf({ ...route, source: bytes("aA", 20) }, { ...log, data: "0x01FF" })).toBe(
    logHashOf(route, log),
  );
  expect(attemptIdOf(bytes("AB"), 1)).toBe(`${bytes("ab")}:1`);
});

test("logs are numbered for each transaction, address and event", () => {
  const changes = [
    {},
    { address: route.consumer },
    { topics: [] },
    { address: bytes("AA", 20) },
    { transactionHash: bytes("11") },
  ];
  const logs = changes.map((change) => ({ ...log, address: route.source, ...change }));
  expect(numberLogs(logs).map(({ ordinal }) => ordinal)).toEqual([0, 0, 0, 1, 0]);
});

test.each([
  ["data", () => logHashOf(route, { ...log, data: "0x1" })],
  ["the first topic", () => logKeyOf(route, { ...log, topics: [] })],
  ["ordinal", () => logKeyOf(route, { ...log, ordinal: undefined })],
  ["consumer", () => logKeyOf({ ...route, consumer: bytes("zz", 20) }, log)],
  ["attempt", () => attemptIdOf(bytes("ab"), 0)],
  ["attempt", () => questionIdOf("a", 0)],
  ["attempt", () => questionIdOf("a", 65)],
  ["attempt", () => questionIdOf("a", 1.5)],
  ["question's name", () => questionIdOf("", 1)],
  ["question's name", () => questionIdOf("x".repeat(126), 1)],
  ["transaction id", () => keyOf("dev", "a b")],
  ["cluster id", () => keyOf("Dev", "a")],
])("a bad %s is refused by name", (name, encode) => {
  expect(encode).toThrow(`${name} must be`);
});
