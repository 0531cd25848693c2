import { describe, expect, it } from "vitest";
import {
  type CharterTerms,
  faultBounds,
  makeCharter,
  peerIdBytesOf,
  peerIdOf,
  quorumOf,
  type Trustee,
  thresholdProblems,
} from "./charter.ts";
import { parseBytes32, parseClusterId, parseEpoch, parseEvmAddress, parseNodeId } from "../ids.ts";
import { LIMITS } from "../limits.ts";
import { unwrap } from "../result.ts";
import { DEFAULT_RULES } from "./rules.ts";
import { charterOf, TERMS, trustee as numbered } from "../testing/fixtures.ts";
import { hexToBytes } from "../bytes.ts";

const trustee = (name: string, keyByte: number, changes: Partial<Trustee> = {}): Trustee => ({
  ...numbered(keyByte, keyByte, name),
  ...changes,
});
const make = (threshold: number, trustees: Trustee[], changes: Partial<CharterTerms> = {}) =>
  makeCharter({ ...TERMS, threshold, trustees, ...changes });

describe("makeCharter", () => {
  it("sorts by node id and finds members by both names", () => {
    const b = trustee("b", 2);
    const a = trustee("a", 1);
    const set = unwrap(make(2, [b, a]));
    expect(set.trustees).toEqual([a, b]);
    expect(set.byNodeId.get(b.nodeId)).toBe(b);
    expect(set.byPeerId.get(a.peerId)).toBe(a);
  });

  it("says all problems at once", () => {
    const other = trustee("z", 9);
    const result = make(9, [
      trustee("a", 1),
      trustee("a", 2),
      trustee("b", 1),
      trustee("c", 3, { publicKey: new Uint8Array(31) }),
      trustee("d", 4, { peerId: other.peerId }),
    ]);
    expect(result).toEqual({
      ok: false,
      error: [
        "threshold 9 is more than the 5 trustees, so nothing could ever be decided",
        "two trustees have the same node id",
        "two trustees have the same peer id",
        "a and b have the same EVM address",
        "trustee c: public key must be 32 bytes",
        "trustee d: peer id does not belong to its public key",
      ],
    });
  });

  it("refuses an account that nobody has, and rules, a chain and a time that can't be", () => {
    const zero = { evmAddress: unwrap(parseEvmAddress(`0x${"0".repeat(40)}`)) };
    const rules = { ...DEFAULT_RULES, deadlineMs: 1 };
    expect(
      make(1, [trustee("a", 1, zero)], { rules, chainId: 0, validUntilSeconds: -1 }),
    ).toMatchObject({
      ok: false,
      error: [
        expect.stringContaining("rules.deadlineMs"),
        expect.stringContaining("chain id"),
        expect.stringContaining("validUntil"),
        "trustee a: the EVM address is zero",
      ],
    });
  });

  it("has an end that a calendar can name", () => {
    const until = (validUntilSeconds: number) => make(1, [trustee("a", 1)], { validUntilSeconds });
    expect(until(8_640_000_000_000).ok).toBe(true);
    expect(until(8_640_000_000_001).ok).toBe(false);
  });

  it("has another fingerprint when anything in it differs, and the same in another order", () => {
    const [a, b, c] = [trustee("a", 1), trustee("b", 2), trustee("c", 3)];
    const fingerprint = (...args: Parameters<typeof make>): string =>
      unwrap(make(...args)).fingerprint;
    const other = unwrap(parseBytes32(`0x${"22".repeat(32)}`));
    const different = [
      fingerprint(2, [a, b, c]),
      fingerprint(3, [a, b, c]),
      fingerprint(2, [a, b]),
      fingerprint(2, [a, b, { ...c, nodeId: unwrap(parseNodeId("d")) }]),
      fingerprint(2, [a, b, { ...c, evmAddress: trustee("d", 4).evmAddress }]),
      fingerprint(2, [a, b, trustee("c", 4, { evmAddress: c.evmAddress })]),
      // Two trustees' accounts changed places: the contract's signers are the same.
      fingerprint(2, [a, { ...b, evmAddress: c.evmAddress }, { ...c, evmAddress: b.evmAddress }]),
      fingerprint(2, [a, b, c], { clusterId: unwrap(parseClusterId("other")) }),
      fingerprint(2, [a, b, c], { chainId: 2 }),
      fingerprint(2, [a, b, c], { epoch: unwrap(parseEpoch(2)) }),
      fingerprint(2, [a, b, c], { previous: other }),
      fingerprint(2, [a, b, c], { validUntilSeconds: 1 }),
      ...(["settleMs", "deadlineMs"] as const).map((name) =>
        fingerprint(2, [a, b, c], { rules: { ...DEFAULT_RULES, [name]: 777 } }),
      ),
      fingerprint(2, [a, b, c], { rules: { ...DEFAULT_RULES, policy: "quarantine-and-continue" } }),
    ];
    expect(new Set(different).size).toBe(different.length);
    expect(fingerprint(2, [c, a, b])).toBe(different[0]);
  });

  it.each([
    [1, 1, 1],
    [2, 1, 2],
    [3, 2, 2],
    [4, 3, 3],
    [5, 5, 5],
    [10, 4, 6],
  ])("of %d trustees and threshold %d needs %d signatures under the next", (count, t, needed) => {
    expect(quorumOf(charterOf(count, t))).toBe(needed);
  });

  it("refuses a set without trustees and one that is too large", () => {
    expect(make(1, []).ok).toBe(false);
    expect(thresholdProblems(LIMITS.trusteesMax, 51)).toEqual([]);
    expect(thresholdProblems(LIMITS.trusteesMax + 1, 51)).toEqual([
      `number of trustees must be 1 to ${LIMITS.trusteesMax}, but is ${LIMITS.trusteesMax + 1}`,
    ]);
  });

  it.each([0, -1, 1.5, NaN, Infinity])("refuses a threshold of %d", (threshold) => {
    expect(thresholdProblems(5, threshold)).toHaveLength(1);
  });

  it.each([1, 2, 5])("lets any 1 ≤ t ≤ N run: t=%d", (threshold) => {
    for (const trustees of [threshold, 5])
      expect(thresholdProblems(trustees, threshold)).toEqual([]);
  });
});

describe("peer ids", () => {
  it("are libp2p's text for an Ed25519 key", () => {
    // RFC 8032 test 1's public key, and the text that @libp2p/peer-id prints for it.
    const key = hexToBytes("d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a");
    expect(peerIdBytesOf(key)).toHaveLength(38);
    expect(peerIdOf(key)).toBe("12D3KooWQK1wnefoLrcVHbbnf5tLzbopUd3K3bFAoJpA7YJgL5pV");
  });
});

describe("faultBounds", () => {
  it.each([
    { trustees: 10, threshold: 7, specified: 1, safety: 3, liveness: 3, warnings: 0 },
    { trustees: 10, threshold: 4, specified: 3, safety: -3, liveness: 6, warnings: 1 },
    { trustees: 5, threshold: 4, specified: 0, safety: 2, liveness: 1, warnings: 0 },
    { trustees: 10, threshold: 6, specified: 2, safety: 1, liveness: 4, warnings: 1 },
    { trustees: 1, threshold: 1, specified: 0, safety: 0, liveness: 0, warnings: 0 },
  ])(
    "N=$trustees, t=$threshold: tolerates $safety liars and $liveness absent",
    ({ trustees, threshold, warnings, ...bounds }) => {
      const found = faultBounds(trustees, threshold);
      expect(found).toMatchObject(bounds);
      expect(found.warnings).toHaveLength(warnings);
    },
  );

  it("warns that two values could win when t is at most half of N", () => {
    expect(faultBounds(10, 5).warnings).toEqual([
      "threshold 5 is at most half of 10 trustees: two different values could both reach it",
    ]);
  });

  it("warns below two thirds", () => {
    expect(faultBounds(10, 6).warnings).toEqual([
      "threshold 6 is below the recommended 7 (two thirds of 10 trustees)",
    ]);
  });
});
