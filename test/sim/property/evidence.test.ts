import {
  type EnvelopeJson,
  type Evidence,
  encodeFrame,
  type VoteJson,
  verifyEvidence,
  voteToJson,
} from "@quorate/core";
import {
  onlySet,
  nodeAt,
  signedEnvelope,
  signedFrame,
  tamper,
  testCluster,
  vote,
} from "@quorate/testkit";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { forAll } from "./budget.ts";
import { batched, cluster, forgedFrame, placesIn, set, verify } from "./evidence-cases.ts";

const json = (node: number, txId: string, value: number, of = cluster): VoteJson =>
  voteToJson(batched(node, value, of, txId), nodeAt(of, node).peerId);

const double = (second: VoteJson) =>
  ({ type: "DOUBLE_VOTING", first: json(0, "tx", 1), second }) as const;
const around = (data: Uint8Array, publisher = 3, of = cluster) =>
  ({ type: "INVALID_SIGNATURE", envelope: signedEnvelope(of, publisher, data) }) as const;

const doubleVoting = double(json(0, "tx", 2));
const minority = {
  type: "MINORITY_VOTE",
  vote: json(3, "tx", 2),
  threshold: 3,
  majority: [json(0, "tx", 1), json(1, "tx", 1), json(2, "tx", 1)],
} as const;

const invalidSignature = around(forgedFrame);

const judge = (evidence: Evidence) => verifyEvidence(evidence, onlySet(set), verify);

const BASE64_FIELDS = new Set(["leaf", "signature", "path", "from", "data", "seqno"]);

/** The evidence as JSON, one of its base64 texts with one bit flipped. */
function flipped(evidence: Evidence, choice: number, at: number, bit: number): Evidence {
  const copy = structuredClone(evidence);
  const { holder, key } = placesIn(copy).filter((place) => BASE64_FIELDS.has(place.key))[choice]!;
  const bytes = Buffer.from(String(holder[key]), "base64");
  holder[key] = Buffer.from(tamper(bytes, at % bytes.length, 1 << bit)).toString("base64");
  return copy;
}

describe("changed evidence", () => {
  it.each([
    ["double voting", doubleVoting, 6],
    ["a minority vote", minority, 12],
    ["a bad signature", invalidSignature, 4],
  ] as const)(
    "of %s is refused, whichever signed byte was changed",
    async (_, evidence, fields) => {
      expect(judge(evidence).ok).toBe(true);
      await forAll(250, fc.nat(fields - 1), fc.nat(1_000), fc.nat(7), (field, at, bit) => {
        expect(judge(flipped(evidence, field, at, bit)).ok).toBe(false);
      });
    },
  );

  it("is refused when what people read in it is not what was signed", () => {
    for (const change of [
      { value: "7" },
      { timestamp: "2001-01-01T00:00:00.000Z" },
      { timestamp: "yesterday" },
      { peer_id: nodeAt(cluster, 1).peerId },
      { index: 0 },
      { size: 4 },
    ])
      expect(judge(double({ ...doubleVoting.second, ...change })).ok).toBe(false);
  });

  it("is refused in another cluster and in another epoch", () => {
    for (const changes of [{ clusterId: "elsewhere" }, { epoch: 2 }, { seed: 2 }])
      for (const evidence of [doubleVoting, minority, invalidSignature])
        expect(verifyEvidence(evidence, onlySet(other(changes).set), verify).ok).toBe(false);
  });
});

const [a, b, c] = minority.majority;
const against = (...majority: VoteJson[]) => ({ ...minority, majority });
const sealed = (changes: Partial<EnvelopeJson>) => {
  return { ...invalidSignature, envelope: { ...invalidSignature.envelope, ...changes } };
};
const other = (changes: object) => testCluster({ trustees: 4, threshold: 3, ...changes });
const frameOf = (node: number, of = cluster) =>
  encodeFrame(signedFrame(of, node, [{ txId: "tx", value: 1 }]));
const later = voteToJson(vote(cluster, 0, "tx", 1, 5), nodeAt(cluster, 0).peerId);
const byAnother = signedEnvelope(cluster, 2, forgedFrame);
const silence = { nodeId: "node-001", openedAtMs: 0, deadlineAtMs: 1, voted: [] };

it.each<[string, Evidence]>([
  ["observation", { type: "SILENT_FAILURE", ...silence }],
  ["the two votes are by different trustees", double(json(1, "tx", 2))],
  ["the two votes are for the same value", double(json(0, "tx", 1))],
  ["the two votes are for the same value", double(later)],
  ["the two votes are for different transactions", double(json(0, "tx2", 2))],
  ["epoch 2", double(json(0, "tx", 2, other({ epoch: 2 })))],
  ["charter", double(json(0, "tx", 2, other({ clusterId: "elsewhere" })))],
  ["threshold of epoch 1 is 3", { ...minority, threshold: 2 }],
  ["only 2 of 3", against(a, b)],
  ["only 2 of 3", against(a, b, b)],
  ["more than the 3", against(a, b, c, c)],
  ["only 0 of 3", against()],
  ["differ", against(a, b, json(2, "tx", 3))],
  ["another transaction", against(a, b, json(2, "tx2", 1))],
  ["agrees with the majority", { ...minority, vote: json(3, "tx", 1) }],
  ["the vote's signature is valid", around(frameOf(1), 1)],
  ["the vote's signature is valid", around(frameOf(1))],
  ["publisher's own signature is not valid", sealed({ from: byAnother.from })],
  ["publisher's own signature is not valid", sealed({ signature: byAnother.signature })],
  ["", sealed({ topic: "quorate/test/other" })],
  ["the publisher is not a trustee", around(forgedFrame, 5, other({ trustees: 6 }))],
  // What is no vote of this cluster and epoch may be honest elsewhere.
  ["no vote", around(new Uint8Array())],
  ["no vote", around(Uint8Array.of(1, 2, 3))],
  ["no vote", around(forgedFrame.slice(0, -1))],
  ["epoch 2", around(frameOf(3, other({ epoch: 2 })))],
  ["the envelope is not readable", sealed({ from: "%" })],
  ["the envelope is not readable", sealed({ data: "%" })],
  ["the envelope is not readable", sealed({ seqno: "%" })],
  ["the envelope is not readable", sealed({ signature: "%" })],
])("framing a trustee fails: %s", (reason, evidence) => {
  expect(judge(evidence)).toEqual({ ok: false, error: expect.stringContaining(reason) });
});
