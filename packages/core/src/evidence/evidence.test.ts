import { describe, expect, test } from "vitest";
import { toBase64 } from "../bytes.ts";
import { peerIdBytesOf } from "../charter/charter.ts";
import { trustee } from "../testing/fixtures.ts";
import {
  charter,
  frameOf,
  signAs,
  signed,
  THREE_OF_FOUR,
  TX,
  verify,
  words,
} from "../testing/votes.ts";
import { encodeFrame } from "../vote/frame.ts";
import { voteToJson } from "../vote/vote-json.ts";
import { envelopeSigningBytes, minorityEvidence, namedVote, verifyEvidence } from "./evidence.ts";

const NEXT = charter(3, 5, { epoch: 2 });
const HALF = charter(2, 4, { epoch: 3 });
/** Here t-4 has a new key, and its former key is named t-9. */
const REKEYED = charter(2, 2, { epoch: 4, trustees: [trustee(4, 99), trustee(9, 4)] });
const UNKNOWN = charter(3, 4, { epoch: 5 });
const CHARTERS = new Map([THREE_OF_FOUR, NEXT, HALF, REKEYED].map((set) => [set.epoch, set]));

function json(text: string, set = THREE_OF_FOUR, change = {}) {
  const vote = signed(text, set, change);
  return voteToJson(vote, set.byNodeId.get(vote.vote.nodeId).peerId);
}
const findingOf = (evidence) => verifyEvidence(evidence, CHARTERS, verify);
const convicts = (key: number, nodeId = `t-${key}`) => ({
  ok: true,
  value: { nodeId, peerId: trustee(key).peerId, txId: TX },
});
const REFUSED = { ok: false };
const otherId = { txId: "tx-2" };

describe("rule 1: a vote for 7, with", () => {
  test.for([
    ["another value, is a double vote", json("4=8"), convicts(4)],
    ["another value in another epoch, is one too (R10)", json("4=8", NEXT), convicts(4)],
    [
      "another value under the key's new name, is one too",
      json("9=8", REKEYED),
      convicts(4, "t-9"),
    ],
    ["the same value, is none", json("4=7", NEXT), REFUSED],
    ["another trustee's vote, is none", json("3=8"), REFUSED],
    ["a vote by the name's new key, is none (R10)", json("4=8", REKEYED), REFUSED],
    ["a vote on another id, is none", json("4=8", THREE_OF_FOUR, otherId), REFUSED],
  ])("%s", ([, second, expected]) => {
    const evidence = { type: "DOUBLE_VOTING", first: json("4=7"), second };
    expect(findingOf(evidence)).toMatchObject(expected);
  });
});

test.for([
  ["is forged", json("4=8!")],
  ["is under an unknown charter", json("4=8", UNKNOWN)],
  ["shows another value than it signs", { ...json("4=8"), value: "9" }],
  ["shows another key", { ...json("4=8"), peer_id: trustee(3).peerId }],
  ["shows another time", { ...json("4=8"), timestamp: new Date(501).toISOString() }],
])("R2: a vote that %s proves nothing", ([, bad]) => {
  const majority = [json("1=7"), json("2=7"), json("3=7")];
  const agreeing = [json("1=8"), json("2=8"), bad];
  const cases = [
    { type: "DOUBLE_VOTING", first: bad, second: json("4=7") },
    { type: "DOUBLE_VOTING", first: json("4=7"), second: bad },
    { type: "MINORITY_VOTE", vote: bad, threshold: 3, majority },
    { type: "MINORITY_VOTE", vote: json("3=7"), threshold: 3, majority: agreeing },
  ];
  for (const evidence of cases) expect(findingOf(evidence)).toMatchObject(REFUSED);
});

describe("rule 2: a vote for 8", () => {
  const against = (votes: string, more = [], set = THREE_OF_FOUR) => ({
    type: "MINORITY_VOTE",
    vote: json("4=8", set),
    threshold: set.threshold,
    majority: [...words(votes).map((text) => json(text, set)), ...more],
  });

  test("against t votes is a minority vote", () => {
    expect(findingOf(against("1=7 2=7 3=7"))).toMatchObject(convicts(4));
  });

  test("is shown with exactly t of the majority's votes", () => {
    const majority = words("1=7 2=7 3=7 5=7").map((text) => signed(text, NEXT));
    const evidence = minorityEvidence(signed("4=8", NEXT), majority, NEXT);
    expect(evidence).toEqual(against("1=7 2=7 3=7", [], NEXT));
  });

  test.for([
    ["against no votes", against("")],
    ["against t − 1 votes", against("1=7 2=7")],
    ["against more votes than the proof needs", against("1=7 2=7 3=7 5=7", [], NEXT)],
    ["against one vote twice", against("1=7 2=7 2=7")],
    ["against votes that differ", against("1=7 2=9 3=7")],
    ["among t votes for 8", against("1=8 2=8 3=8")],
    ["against a vote on another id", against("1=7 2=7", [json("3=7", THREE_OF_FOUR, otherId)])],
    ["against a vote of another epoch", against("1=7 2=7", [json("3=7", NEXT)])],
    ["under a misstated threshold", { ...against("1=7 2=7 3=7"), threshold: 2 }],
    ["where t ≤ N/2", against("1=7 2=7", [], HALF)],
  ])("%s is not convicted", ([, evidence]) => {
    expect(findingOf(evidence)).toMatchObject(REFUSED);
  });
});

describe("rule 6 and R2", () => {
  const bytesOf = (...args) => encodeFrame(frameOf(...args));
  const FORGERY = bytesOf("1=7!");
  const NO_VOTE = encodeFrame({ ...frameOf("1=7!"), leaves: [Uint8Array.of(1)] });

  function published(key: number, data: Uint8Array, change = {}) {
    const { publicKey } = trustee(key);
    const [from, sequenceNumber] = [peerIdBytesOf(publicKey), Uint8Array.of(1)];
    const message = envelopeSigningBytes({ from, data, sequenceNumber, topic: "votes" });
    const fields = { from, data, seqno: sequenceNumber, signature: signAs(publicKey, message) };
    const texts = Object.entries(fields).map(([name, bytes]) => [name, toBase64(bytes)]);
    const envelope = { ...Object.fromEntries(texts), topic: "votes", ...change };
    return { type: "INVALID_SIGNATURE", envelope };
  }

  test.for([
    ["a forgery is blamed on its publisher", published(4, FORGERY), convicts(4)],
    ["the publisher may be of another epoch", published(5, FORGERY), convicts(5)],
    [
      "the vote's charter names the publisher",
      published(4, bytesOf("4=7!", REKEYED)),
      convicts(4, "t-9"),
    ],
    ["a third party is ignored", published(77, FORGERY), REFUSED],
    ["a valid vote is no offence", published(4, bytesOf("1=7")), REFUSED],
    ["an unknown voter is no bad signature", published(4, bytesOf("8=7")), REFUSED],
    ["an unknown charter proves nothing", published(4, bytesOf("1=7!", UNKNOWN)), REFUSED],
    ["a value that is too wide is no vote", published(4, bytesOf(`1=${2n ** 64n}!`)), REFUSED],
    ["other bytes are no vote", published(4, Uint8Array.of(1)), REFUSED],
    ["a changed envelope frames no trustee", published(4, FORGERY, { topic: "other" }), REFUSED],
    ...["from", "data", "seqno", "signature"].map((field) => [
      `an unreadable ${field} proves nothing`,
      published(4, FORGERY, { [field]: "?" }),
      REFUSED,
    ]),
  ])("%s", ([, evidence, expected]) => {
    expect(findingOf(evidence)).toMatchObject(expected);
  });

  test.for([
    ["a forgery names its vote", FORGERY, signed("1=7").vote],
    ["a malformed vote names none", NO_VOTE, null],
    ["a malformed frame names none", Uint8Array.of(1), null],
  ])("%s", ([, bytes, vote]) => expect(namedVote(bytes)).toEqual(vote));

  test.for([
    [127, [0x7f]],
    [128, [0x80, 0x01]],
    [300, [0xac, 0x02]],
  ])("a publisher signs libp2p's protobuf of %i bytes of data", ([length, varint]) => {
    const data = new Uint8Array(length);
    const envelope = { from: Uint8Array.of(7), data, sequenceNumber: Uint8Array.of(9), topic: "A" };
    const fields = [0x0a, 1, 7, 0x12, ...varint, ...data, 0x1a, 1, 9, 0x22, 1, 0x41];
    const expected = [...Buffer.from("libp2p-pubsub:"), ...fields];
    expect([...envelopeSigningBytes(envelope)]).toEqual(expected);
  });
});

test("R7: silence is never proven", () => {
  expect(findingOf({ type: "SILENT_FAILURE", nodeId: "t-4", voted: [] })).toMatchObject(REFUSED);
});
