import {
  LIMITS,
  parseBytes32,
  parseEpoch,
  parseEvmAddress,
  parseNodeId,
  parsePeerId,
  parseValue,
  unwrap,
} from "@quorate/core";
import { testClusterId, txIdOf } from "@quorate/testkit";
import { expect, test } from "vitest";
import { epochOf, keysOf, parseKey } from "./keys.ts";

const KEYS = keysOf(testClusterId("c1"));
const TX = txIdOf("tx:1.a_b-c");
const NODE = unwrap(parseNodeId("node-1"));
const PEER = unwrap(parsePeerId(`12D3KooW${"A".repeat(44)}`));
const HASH = unwrap(parseBytes32(`0x${"ab".repeat(32)}`));
const SIGNER = unwrap(parseEvmAddress(`0x${"cd".repeat(20)}`));
const VALUE = unwrap(parseValue(LIMITS.valueMax));

test("keys have their released names", () => {
  expect(KEYS.voteCount(TX, VALUE)).toBe("/quorate/c1/vote_counts/tx:1.a_b-c/18446744073709551615");
  expect(KEYS.vote(TX, NODE)).toBe("/quorate/c1/votes/tx:1.a_b-c/node-1");
  expect(KEYS.status(TX)).toBe("/quorate/c1/transaction_status/tx:1.a_b-c");
  expect(KEYS.banned(PEER)).toBe(`/quorate/c1/banned/${PEER}`);
  expect(KEYS.threshold).toBe("/quorate/c1/config/threshold");
  expect(KEYS.totalNodes).toBe("/quorate/c1/config/total_nodes");
});

const EPOCH = unwrap(parseEpoch(12));
const [txId, nodeId, peerId, sequence] = [TX, NODE, PEER, Number.MAX_SAFE_INTEGER];
const type = "DOUBLE_VOTING";

test.each([
  [KEYS.voteCount(TX, VALUE), { kind: "vote-count", txId, value: VALUE }],
  [KEYS.vote(TX, NODE), { kind: "vote", txId, nodeId }],
  [KEYS.status(TX), { kind: "status", txId }],
  [KEYS.record(TX), { kind: "record", txId }],
  [KEYS.decision(TX), { kind: "decision", txId }],
  [KEYS.claim(TX), { kind: "claim", txId }],
  [KEYS.violation(TX, PEER, type), { kind: "violation", txId, peerId, type }],
  [KEYS.banned(PEER), { kind: "ban", peerId }],
  [KEYS.presence(PEER), { kind: "presence", peerId }],
  [KEYS.receipts(NODE, 7, sequence), { kind: "receipts", nodeId, runStartedAtMs: 7, sequence }],
  [KEYS.epoch, { kind: "config" }],
  [KEYS.charter(EPOCH), { kind: "config" }],
  [KEYS.proposal(HASH), { kind: "config" }],
  [KEYS.approval(HASH, SIGNER), { kind: "config" }],
  [KEYS.batch(HASH), { kind: "batch", id: HASH }],
  [KEYS.signature(HASH, SIGNER), { kind: "signature", batchId: HASH, signer: SIGNER }],
  [KEYS.candidate("a/b", "7"), { kind: "lock" }],
])("%s is read back as what it is", (key, parsed) => {
  expect(parseKey(KEYS, key)).toEqual(parsed);
});

test.each([
  "/quorate/c2/votes/tx/node-1",
  "/quorate/c1/",
  "/quorate/c1/votes/tx",
  "/quorate/c1/votes/tx/node-1/more",
  "/quorate/c1/votes//node-1",
  "/quorate/c1/votes/tx/NODE",
  "/quorate/c1/vote_counts/tx/-1",
  `/quorate/c1/vote_counts/tx/${2n ** 256n}`,
  "/quorate/c1/vote_counts/tx/07",
  `/quorate/c1/violations/tx/${PEER}/BOREDOM`,
  "/quorate/c1/banned/nobody",
  "/quorate/c1/receipts/node-1/7/1",
  "/quorate/c1/receipts/node-1/7/00000000000000001",
  "/quorate/c1/receipts/node-1/x/0000000000000001",
  "/quorate/c1/receipts/node-1/7/0000000000000001/x",
  "/quorate/c1/claims/tx/x",
  "/quorate/c1/batches/0xab",
  `/quorate/c1/batches/0x${"ab".repeat(32)}/x`,
  `/quorate/c1/signatures/0x${"ab".repeat(32)}`,
  `/quorate/c1/signatures/0x${"ab".repeat(32)}/0x${"CD".repeat(20)}`,
  "/quorate/c1/unheard_of/x",
])("%s is unreadable", (key) => {
  expect(parseKey(KEYS, key).kind).toBe("unreadable");
});

test("receipts of one run lie in the order of their numbers", () => {
  const sequences = [0, 9, 10, 99_999, 100_000];
  const written = sequences.map((sequence) => KEYS.receipts(NODE, 7, sequence));
  expect([...written].sort()).toEqual(written);
});

test("an epoch is named by its number, in one spelling", () => {
  expect(epochOf(KEYS, KEYS.charter(EPOCH))).toBe(EPOCH);
  for (const name of ["0", "01", "x", "1/2", "1.0"])
    expect(epochOf(KEYS, `${KEYS.charters}${name}`)).toBeNull();
});
