import {
  charterToJson,
  checkCertificate,
  decodeVote,
  doubleVotingEvidence,
  encodeFrame,
  encodeVote,
  formatValue,
  frameBytesOf,
  framePartsOf,
  isGenuinePart,
  isNextOf,
  makeCharter,
  openFrame,
  parseValueInput,
  readCharter,
  renewCharter,
  unwrap,
  verifyEvidence,
  verifyFrame,
  verifyVote,
} from "@quorate/core";
import { claimsWideValue } from "@quorate/ledger";
import {
  addressOf,
  deliveryOf,
  onlySet,
  signedEnvelope,
  signedFrame,
  tamper,
  testCluster,
  vote,
} from "@quorate/testkit";
import * as fc from "fast-check";
import { describe, expect, test, vi } from "vitest";
import { writeVote } from "../../kit/signed-bytes.ts";

const narrow = testCluster({ trustees: 4, threshold: 3 });
const wide = testCluster({ trustees: 4, threshold: 3, valueBits: 256 });
const MAX = 2n ** 256n - 1n;
const values = fc.nat(256).chain((bits) => fc.bigInt({ min: 0n, max: 2n ** BigInt(bits) - 1n }));
const EDGES = [0n, 2n ** 64n - 1n, 2n ** 64n, MAX];
const forAllValues = (check) =>
  fc.assert(fc.property(values, check), { seed: 1, examples: EDGES.map((value) => [value]) });

describe("a value", () => {
  test("that is missing is said to be missing", () => {
    expect(parseValueInput(undefined, 256).error.message).toMatch(/but got nothing$/);
  });

  test("is read alike in each spelling, and only where it fits", async () => {
    await forAllValues((value) => {
      for (const text of [
        `${value}`,
        `0x${value.toString(16).toUpperCase()}`,
        formatValue(value),
      ]) {
        expect(parseValueInput(text, 256)).toEqual({ ok: true, value });
        const read = parseValueInput(text, 64);
        if (value < 2n ** 64n) expect(read).toEqual({ ok: true, value });
        else expect(read.error.message).toContain("--value-bits 256");
      }
    });
  });

  test.for([
    "",
    "0x",
    "ff",
    "-0x1",
    "0x1\n",
    " 1",
    "01",
    "2.5E+19",
    "1,000",
    `${MAX + 1n}`,
    `0x${"0".repeat(65)}`,
    7,
  ])("%j is refused", (input) => {
    expect(parseValueInput(input, 256).error.code).toBe("VALUE_INVALID");
  });

  test("is shown as an amount, or as a hash with its leading zeros", () => {
    const hash = `0x00${"ab".repeat(31)}`;
    expect([25n * 10n ** 18n, BigInt(hash)].map(formatValue)).toEqual([
      "25000000000000000000",
      hash,
    ]);
  });

  test("has one encoding in a vote", async () => {
    const base = vote(wide, 0, "tx", 0).vote;
    await forAllValues((value) => {
      const cast = { ...base, value };
      const raw = { ...cast, epoch: 1n, issuedAtMs: BigInt(base.issuedAtMs) };
      const asWord = writeVote(raw, undefined, 32);
      const leaf = encodeVote(cast);
      expect(Buffer.from(leaf)).toEqual(value < 2n ** 64n ? writeVote(raw) : asWord);
      expect(decodeVote(leaf)).toEqual({ ok: true, value: cast });
      expect(frameBytesOf(cast)).toBe(leaf.length + 2);
      expect(decodeVote(asWord).ok).toBe(value >= 2n ** 64n);
    });
  });
});

describe("a charter's width", () => {
  const jsonOf = (charter) => charterToJson({ charter, signatures: [] });

  test("is in its fingerprint, and absent at 64", () => {
    expect(unwrap(makeCharter({ ...wide.set, valueBits: 64 }))).toStrictEqual(narrow.set);
    expect(jsonOf(narrow.set).document).not.toHaveProperty("valueBits");
    expect(wide.set.fingerprint).not.toBe(narrow.set.fingerprint);
    expect(unwrap(readCharter(jsonOf(wide.set), "it")).charter).toEqual(wide.set);
  });

  test.for([64, 128, "256", null])("can't be written as %j", (valueBits) => {
    const json = jsonOf(wide.set);
    expect(
      readCharter({ ...json, document: { ...json.document, valueBits } }, "it").error,
    ).toContain("valueBits must be 256");
  });

  test("is inherited, and never changes", () => {
    for (const [{ set }, valueBits] of [
      [narrow, 256],
      [wide, 64],
    ]) {
      const next = unwrap(renewCharter(set, { validUntilSeconds: 1 }));
      const held = [{ charter: set, signatures: [] }];
      expect(isNextOf(held, next)).toBe(true);
      expect(isNextOf(held, unwrap(makeCharter({ ...next, valueBits })))).toBe(false);
    }
  });
});

describe.for([
  [64, narrow],
  [256, wide],
])("with %i bits", ([bits, cluster]) => {
  const { set } = cluster;
  const isAllowed = bits === 256;
  const frame = signedFrame(
    cluster,
    0,
    [2n ** 64n, MAX].map((value) => ({ txId: "tx", value })),
  );
  const [one, other] = unwrap(openFrame(frame)).votes;
  const double = doubleVotingEvidence(one, { ...other, peerId: cluster.nodes[0].peerId });
  const forged = {
    type: "INVALID_SIGNATURE",
    envelope: signedEnvelope(cluster, 0, tamper(encodeFrame(frame), 1)),
  };

  test(`wide votes are ${isAllowed ? "valid" : "malformed before a signature is checked"}`, () => {
    const verify = vi.fn(cluster.verify);
    for (const read of [verifyFrame(frame, set, verify), verifyVote(one, set, verify)])
      expect(read.error?.code).toBe(isAllowed ? undefined : "MALFORMED");
    expect(isGenuinePart(framePartsOf([one, other], verify)[0], set, verify)).toBe(isAllowed);
    expect(verifyEvidence(double, onlySet(set), verify).ok).toBe(isAllowed);
    expect(verifyEvidence(forged, onlySet(set), verify).ok).toBe(isAllowed);
    expect(verify.mock.calls.length > 0).toBe(isAllowed);
  });

  test(`a wide certificate is ${isAllowed ? "valid" : "refused"}`, () => {
    const domain = { chainId: set.chainId, contract: addressOf("11") };
    const { certificate } = deliveryOf(cluster, [{ txId: "tx", value: MAX }], domain);
    expect(checkCertificate(certificate, set, domain, cluster.recover).ok).toBe(isAllowed);
  });

  test("the ledger knows the changes that release 0.1.0 leaves out", () => {
    const leftOut = [
      { kind: "vote", vote: one },
      { kind: "claim", value: MAX },
      { kind: "violation", violation: { evidence: double } },
      { kind: "ban", ban: { evidence: double } },
      { kind: "ban", ban: { evidence: forged } },
    ];
    const kept = [
      { kind: "claim", value: 7n },
      { kind: "violation", violation: { evidence: forged } },
    ];
    expect([...leftOut, ...kept].filter(claimsWideValue)).toEqual(leftOut);
  });
});
