import { expect, test } from "vitest";
import { toBase64 } from "../bytes.ts";
import { ok } from "../result.ts";
import { trustee } from "../testing/fixtures.ts";
import { charter, signAs, THREE_OF_FOUR, verify } from "../testing/votes.ts";
import {
  isAuthorVerified,
  REFUSAL_REASONS,
  receiptFromJson,
  receiptSigningBytes,
  refusedMessageHash,
  signReceipt,
  verifyReceipt,
} from "./receipt.ts";

const zeros = (count: number): string => toBase64(new Uint8Array(count));
const FIELDS = {
  clusterId: "test",
  nodeId: "t-1",
  peerId: trustee(1).peerId,
  sequence: 1,
  runStartedAtMs: 2,
  issuedAtMs: 3,
  reason: "stale",
  count: 4,
  firstAtMs: 5,
  lastAtMs: 6,
  messageHash: zeros(32),
  txId: "tx-1",
  voter: "t-2",
  author: trustee(3).peerId,
  forwarder: null,
};
const receiptBy = (number: number, change = {}) =>
  signReceipt({ ...FIELDS, ...change }, (message) => signAs(trustee(number).publicKey, message));
const RECEIPT = receiptBy(1);

test("R2: a message that is dropped before authentication only claims its author", () => {
  expect(REFUSAL_REASONS.filter((reason) => !isAuthorVerified(reason))).toEqual([
    "author_not_trustee",
    "author_banned",
    "oversized",
    "malformed_envelope",
    "rate_limited",
  ]);
});

test("a refused message is named by its BLAKE3 hash", () => {
  const ofNothing = "af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262";
  expect(refusedMessageHash(new Uint8Array())).toBe(toBase64(Buffer.from(ofNothing, "hex")));
});

test("a node signs the domain and each field, prefixed by their lengths", () => {
  const u64 = (number: number) => Buffer.of(0, 0, 0, 0, 0, 0, 0, number);
  const signer = ["quorate/receipt/v1", "test", "t-1", FIELDS.peerId, u64(1), u64(2), u64(3)];
  const refusal = ["stale", u64(4), u64(5), u64(6), Buffer.alloc(32)];
  const fields = [...signer, ...refusal, "tx-1", "t-2", FIELDS.author, ""];
  const expected = fields.flatMap((field) => [0, field.length, ...Buffer.from(field)]);
  expect([...receiptSigningBytes(FIELDS)]).toEqual(expected);
});

test.for([zeros(31), "?"])("the message hash %s is not signed", (messageHash) => {
  expect(() => receiptBy(1, { messageHash })).toThrow();
});

test("a signer must return 64 bytes", () => {
  expect(() => signReceipt(FIELDS, () => new Uint8Array(63))).toThrow();
});

const rekeyed = charter(1, 1, { epoch: 2, trustees: [trustee(1, 99)] });
const charters = new Map([rekeyed, THREE_OF_FOUR].map((set) => [set.epoch, set]));
test.for([
  ["by the trustee's key of an earlier epoch", RECEIPT, true],
  ["by its present key", receiptBy(99, { peerId: trustee(99).peerId }), true],
  ["by another trustee's key", receiptBy(2), false],
  ["in another trustee's name", receiptBy(1, { nodeId: "t-2" }), false],
  ["by a key that no charter has", receiptBy(9, { peerId: trustee(9).peerId }), false],
  ["of another cluster", receiptBy(1, { clusterId: "other" }), false],
  ["that was changed", { ...RECEIPT, count: 5 }, false],
  ["with an unreadable signature", { ...RECEIPT, signature: "?" }, false],
])("R1: whether a receipt %s verifies", ([, receipt, isValid]) => {
  const expected = isValid ? ok(receipt) : { ok: false };
  expect(verifyReceipt(receipt, charters, verify)).toMatchObject(expected);
});

test.for([
  ["several messages", {}, true],
  ["one message", { count: 1, lastAtMs: 5 }, true],
  ["no message", { count: 0 }, false],
  ["its first message after its last", { firstAtMs: 7 }, false],
  ["a field that is not signed", { note: "" }, false],
  ["an unknown reason", { reason: "other" }, false],
  ["a hash of 31 bytes", { messageHash: zeros(31) }, false],
  ["a hash that is not base64", { messageHash: "?".repeat(44) }, false],
  ["no hash", { messageHash: null }, false],
  ["a short signature", { signature: zeros(32) }, false],
])("whether a stored receipt with %s is read", ([, change, isRead]) => {
  const json = { ...RECEIPT, ...change };
  expect(receiptFromJson(json)).toMatchObject(isRead ? ok(json) : { ok: false });
});
