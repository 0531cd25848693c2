import {
  type EnvelopeJson,
  type Evidence,
  encodeFrame,
  onlySet,
  type VoteJson,
  verifyEvidence,
  voteToJson,
} from "@quorate/core";
import { nodeAt, signedEnvelope, signedFrame, tamper, testCluster, votes } from "@quorate/testkit";
import fc from "fast-check";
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
const refused = (evidence: Evidence): string => {
  const result = judge(evidence);
  expect(result.ok).toBe(false);
  return result.ok ? "" : result.error;
};

it("silence has no evidence: it is an observation", () => {
  const silence = { nodeId: "node-001", openedAtMs: 0, deadlineAtMs: 1, voted: [] };
  expect(refused({ type: "SILENT_FAILURE", ...silence })).toContain("observation");
});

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
  ] as const)("of %s is refused, whichever signed byte was changed", (_, evidence, fields) => {
    expect(judge(evidence).ok).toBe(true);
    forAll(250, fc.nat(fields - 1), fc.nat(1_000), fc.nat(7), (field, at, bit) => {
      expect(judge(flipped(evidence, field, at, bit)).ok).toBe(false);
    });
  });

  it("is refused when what people read in it is not what was signed", () => {
    for (const change of [
      { value: "7" },
      { timestamp: "2001-01-01T00:00:00.000Z" },
      { timestamp: "yesterday" },
      { peer_id: nodeAt(cluster, 1).peerId },
      { index: 0 },
      { size: 4 },
    ])
      refused(double({ ...doubleVoting.second, ...change }));
    expect(refused({ ...minority, threshold: 2 })).toContain("threshold of epoch 1 is 3");
    refused({
      ...invalidSignature,
      envelope: { ...invalidSignature.envelope, topic: "quorate/test/other" },
    });
  });

  it("is refused in another cluster and in another epoch", () => {
    for (const other of [
      testCluster({ trustees: 4, threshold: 3, clusterId: "elsewhere" }),
      testCluster({ trustees: 4, threshold: 3, epoch: 2 }),
      testCluster({ trustees: 4, threshold: 3, seed: 2 }),
    ])
      for (const evidence of [doubleVoting, minority, invalidSignature])
        expect(verifyEvidence(evidence, onlySet(other.set), verify).ok).toBe(false);
  });
});

describe("framing", () => {
  it("by putting two trustees' votes together fails", () => {
    expect(refused(double(json(1, "tx", 2)))).toBe("the two votes are by different trustees");
  });

  it("by the same value twice fails, also when it was signed at another time", () => {
    const later = votes(cluster, 0, [{ txId: "tx", value: 1, issuedAtMs: 5 }])[0]!;
    for (const second of [json(0, "tx", 1), voteToJson(later, nodeAt(cluster, 0).peerId)])
      expect(refused(double(second))).toBe("the two votes are for the same value");
  });

  it("by votes for different transactions fails", () => {
    expect(refused(double(json(0, "tx2", 2)))).toBe("the two votes are for different transactions");
  });

  it("by a vote from another epoch or cluster fails", () => {
    for (const options of [{ epoch: 2 }, { clusterId: "elsewhere" }]) {
      const other = testCluster({ trustees: 4, threshold: 3, ...options });
      refused(double(json(0, "tx", 2, other)));
    }
  });

  it("by a majority that is too small, counted twice, divided or elsewhere fails", () => {
    const [a, b, c] = minority.majority;
    expect(refused({ ...minority, majority: [a, b] })).toContain("only 2 of 3");
    expect(refused({ ...minority, majority: [a, b, b] })).toContain("only 2 of 3");
    expect(refused({ ...minority, majority: [a, b, c, c] })).toContain("more than the 3");
    expect(refused({ ...minority, majority: [] })).toContain("only 0 of 3");
    expect(refused({ ...minority, majority: [a, b, json(2, "tx", 3)] })).toContain("differ");
    expect(refused({ ...minority, majority: [a, b, json(2, "tx2", 1)] })).toContain(
      "another transaction",
    );
    expect(refused({ ...minority, vote: json(3, "tx", 1), majority: [a, b, c] })).toContain(
      "agrees with the majority",
    );
  });

  it("by an envelope around a good vote fails: nobody did anything", () => {
    const good = encodeFrame(signedFrame(cluster, 1, [{ txId: "tx", value: 1 }]));
    for (const publisher of [1, 3])
      expect(refused(around(good, publisher))).toBe("the vote's signature is valid");
  });

  it("by an envelope that its publisher did not sign fails", () => {
    const { envelope } = invalidSignature;
    const from = signedEnvelope(cluster, 2, forgedFrame).from;
    const forgeries: EnvelopeJson[] = [
      { ...envelope, from },
      { ...envelope, signature: signedEnvelope(cluster, 2, forgedFrame).signature },
    ];
    for (const forged of forgeries)
      expect(refused({ type: "INVALID_SIGNATURE", envelope: forged })).toContain(
        "publisher's own signature is not valid",
      );
  });

  it("by an envelope from outside the trustee set fails", () => {
    const larger = testCluster({ trustees: 6, threshold: 3 });
    expect(refused(around(forgedFrame, 5, larger))).toBe("the publisher is not a trustee");
  });

  it("by an envelope around what is no vote of this cluster and epoch fails: it may be honest elsewhere", () => {
    const elsewhere = testCluster({ trustees: 4, threshold: 3, epoch: 2 });
    const cases: [Uint8Array, string][] = [
      [new Uint8Array(), "no vote"],
      [Uint8Array.of(1, 2, 3), "no vote"],
      [forgedFrame.slice(0, -1), "no vote"],
      [encodeFrame(signedFrame(elsewhere, 3, [{ txId: "tx", value: 1 }])), "epoch 2"],
    ];
    for (const [data, reason] of cases) expect(refused(around(data))).toContain(reason);
  });

  it("by unreadable base64 fails", () => {
    const { envelope } = invalidSignature;
    for (const field of ["from", "data", "seqno", "signature"] as const)
      expect(refused({ type: "INVALID_SIGNATURE", envelope: { ...envelope, [field]: "%" } })).toBe(
        "the envelope is not readable",
      );
  });
});
