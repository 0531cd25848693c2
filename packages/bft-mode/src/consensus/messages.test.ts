import { hash, ok, peerIdOf, toBase64, utf8 } from "@quorate/core";
import { expect, test } from "vitest";
import { faultsOf, hashOf, quorumSizeOf, readPacket, signedText } from "./messages.ts";

const peer = peerIdOf(new Uint8Array(32));
const digest = `${"A".repeat(43)}=`;
const nonce = "0f".repeat(16);
const signature = `${"A".repeat(86)}==`;
const block = { height: 1, parent: "", proposer: peer, rejoins: [nonce], payload: "a ~" };
const statement = {
  type: "CHANGE",
  height: 1,
  round: 3,
  hash: digest,
  prepared: 2,
  from: peer,
  signature,
};
const lock = { block, statements: [statement] };
const head = { kind: "head", height: 1, wants: true, standing: "asking", nonce };

const withBlock = (change) => ({
  kind: "finals",
  finals: [{ ...lock, block: { ...block, ...change } }],
});
const withStatement = (change) => ({
  kind: "statement",
  statement: { ...statement, ...change },
  lock,
});

test.for([
  [1, 0, 1],
  [3, 0, 2],
  [4, 1, 3],
  [5, 1, 4],
  [6, 1, 4],
  [100, 33, 67],
])("%i trustees tolerate %i faults, with a quorum of %i", ([n, f, c]) => {
  expect([faultsOf(n), quorumSizeOf(n)]).toEqual([f, c]);
});

test.for([
  ["a statement", withStatement({})],
  ["a proposal", { kind: "proposal", statement, block, changes: [statement], prepares: [] }],
  ["a heartbeat", head],
  ["a recall", { kind: "recall", nonce, height: 1, newest: statement }],
  ["the longest payload", withBlock({ payload: "a".repeat(262_144) })],
  ["the answer of a pruned peer", { kind: "pruned", height: 1 }],
])("%s is read whole, without unknown fields", ([, packet]) => {
  expect(readPacket({ ...packet, more: 1 }, "")).toEqual(ok(packet));
});

const padded = (text: string) => [`!${text}`, `${text}!`];
test.for([
  ["no object", [null]],
  ["an unknown kind", [{ kind: "constructor" }]],
  ["a negative height", [{ kind: "fetch", height: -1 }]],
  ["a missing field", [{ kind: "finals", finals: [{}] }]],
  ["too many blocks", [{ kind: "finals", finals: Array(201).fill(lock) }]],
  ["too long a payload", [withBlock({ payload: "a".repeat(262_145) })]],
  [
    "a payload that is not printable ASCII",
    ["é", "a\n", null].map((payload) => withBlock({ payload })),
  ],
  ["a malformed hash", padded(digest).map((parent) => withBlock({ parent }))],
  ["a malformed nonce", padded(nonce).map((text) => ({ ...head, nonce: text }))],
  ["a malformed signature", padded(signature).map((text) => withStatement({ signature: text }))],
])("a packet with %s is refused", ([, packets]) => {
  expect(packets.filter((packet) => readPacket(packet, "").ok)).toEqual([]);
});

test("a block's hash covers all its fields, in the released encoding", () => {
  expect(hashOf(block)).toBe(toBase64(hash(utf8(`[1,"","${peer}",["${nonce}"]]a ~`))));
});

test("a signature covers the log and all of a statement's fields, in the released encoding", () => {
  expect(signedText("log", statement)).toBe(`quorate/log/v1 log CHANGE 1 3 2 ${peer} ${digest}`);
});
