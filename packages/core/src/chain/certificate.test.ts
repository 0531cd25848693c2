import { describe, expect, it } from "vitest";
import { bytesToHex } from "../bytes.ts";
import {
  type Batch,
  batchIdOf,
  certificateToJson,
  checkCertificate,
  checkSuccessor,
  readCertificate,
  recordKeyOf,
} from "./certificate.ts";
import { type Charter, makeCharter } from "../charter/charter.ts";
import { type Bytes32, parseClusterId, parseEvmAddress, parseTxId, parseValue } from "../ids.ts";
import { LIMITS } from "../limits.ts";
import { unwrap } from "../result.ts";
import { orderSignatures, parseSignature, type Recover, type Signature } from "../signature.ts";
import { signingDigest } from "../typed-data.ts";
import { addressOf, charterOf } from "../testing/fixtures.ts";

const DOMAIN = { chainId: 1, contract: addressOf(99) };

/** No curve's: the digest's first bytes and the signer's address. */
function signatureBy(index: number, digest: Uint8Array): Signature {
  const signer = addressOf(index + 1).slice(2);
  return unwrap(parseSignature(`0x${bytesToHex(digest)}${signer.padStart(64, "0")}1b`));
}
const recover: Recover = (digest, signature) =>
  signature.slice(2, 66) === bytesToHex(digest)
    ? unwrap(parseEvmAddress(`0x${signature.slice(90, 130)}`))
    : null;

const charter = charterOf(4, 3);
const results: Batch = {
  kind: "results",
  charter: charter.fingerprint,
  items: [1n, LIMITS.valueMax].map((value, i) => ({
    txId: unwrap(parseTxId(`tx-${i}`)),
    value: unwrap(parseValue(value)),
  })),
};
const aborts: Batch = {
  kind: "aborts",
  charter: charter.fingerprint,
  txIds: [unwrap(parseTxId("tx-0")), unwrap(parseTxId("tx-1"))],
};
const digestOf = (id: Bytes32): Uint8Array => signingDigest(id, DOMAIN);

describe("a certificate", () => {
  const signed = (batch: Batch, ...by: readonly number[]) => ({
    batch,
    signatures: by.map((i) => signatureBy(i, digestOf(batchIdOf(batch, charter.clusterId)))),
  });
  const check = (certificate: ReturnType<typeof signed>): string => {
    const checked = checkCertificate(certificate, charter, DOMAIN, recover);
    return checked.ok ? "good" : checked.error;
  };

  it.each([results, aborts])("is good with t signatures of its charter ($kind)", (batch) => {
    expect(check(signed(batch, 0, 1, 3))).toBe("good");
    expect(check(signed(batch, 0, 1, 2, 3))).toBe("good");
  });

  it.each([
    [[0, 1], "2 of 3 needed trustees have signed"],
    [[0, 1, 1], "has signed twice"],
    [[0, 2, 1], "not in the order of their signers"],
    [[0, 1, 7], "signature 3 is not by a trustee of the charter"],
  ])("is refused with signatures by %j", (by, sentence) => {
    expect(check(signed(results, ...by))).toContain(sentence);
  });

  it("of aborts needs so many signers that no t are left for a result", () => {
    const loose = charterOf(5, 2);
    const isGood = (batch: Batch, ...by: readonly number[]): boolean => {
      const certificate = signed({ ...batch, charter: loose.fingerprint }, ...by);
      return checkCertificate(certificate, loose, DOMAIN, recover).ok;
    };
    expect(isGood(results, 0, 1)).toBe(true);
    expect([isGood(aborts, 0, 1, 2), isGood(aborts, 0, 1, 2, 3)]).toEqual([false, true]);
  });

  it("is of one charter, one contract and one batch", () => {
    const good = signed(results, 0, 1, 2);
    const other = charterOf(5, 3);
    expect(checkCertificate(good, other, DOMAIN, recover)).toMatchObject({
      error: expect.stringContaining("it is signed under charter"),
    });
    for (const domain of [
      { ...DOMAIN, chainId: 2 },
      { ...DOMAIN, contract: addressOf(98) },
    ])
      expect(checkCertificate(good, charter, domain, recover).ok).toBe(false);
    expect(check({ ...good, batch: aborts })).toContain("not by a trustee");
    const reversed: Batch = { ...results, items: [...results.items].reverse() };
    expect(check({ ...good, batch: reversed })).toContain("not by a trustee");
  });

  it("is read back as it was written", () => {
    for (const batch of [results, aborts]) {
      const certificate = signed(batch, 0, 2);
      const text = JSON.stringify(certificateToJson(certificate));
      expect(readCertificate(JSON.parse(text), "it")).toEqual({ ok: true, value: certificate });
    }
  });

  it.each([
    ["without items", { items: [] }],
    ["with an id twice", { items: ["1", "2"].map((value) => ["tx-0", value]) }],
    ["with a result without a value", { items: [["tx-0"]] }],
    ["with more in an item", { items: [["tx-0", "1", "2"]] }],
    ["with a value that is none", { items: [["tx-0", "01"]] }],
    ["with an id that is none", { items: [["tx/0", "1"]] }],
    ["of aborts with values", { kind: "aborts" }],
    ["of another kind", { kind: "wishes" }],
    ["with a signature that is none", { signatures: ["0x"] }],
    ["with its charter in capitals", { charter: `0x${"AB".repeat(32)}` }],
    [
      "with more items than a chain transaction takes",
      { items: Array.from({ length: LIMITS.chainBatchMax + 1 }, (_, i) => [`tx-${i}`, "1"]) },
    ],
  ])("%s is none", (_, change) => {
    const json = { ...certificateToJson(signed(results, 0)), ...change };
    expect(readCertificate(json, "it").ok).toBe(false);
  });
});

describe("the key of a record", () => {
  it("is another one for each pair of cluster and transaction", () => {
    const pairs = [
      ["test", "tx-1"],
      ["test", "tx-2"],
      ["test2", "tx-1"],
      ["tes", "ttx-1"],
      ["test", "t".repeat(32)],
      ["test", "t".repeat(33)],
    ] as const;
    const keys = pairs.map(([cluster, tx]) =>
      recordKeyOf(unwrap(parseClusterId(cluster)), unwrap(parseTxId(tx))),
    );
    expect(new Set(keys).size).toBe(pairs.length);
  });
});

describe("the next charter", () => {
  const next = charterOf(5, 4, charter);
  const check = (
    candidate: Charter,
    by: readonly number[],
    digest = digestOf(candidate.fingerprint),
  ): string => {
    const signatures = by.map((i) => signatureBy(i, digest));
    const checked = checkSuccessor(charter, { charter: candidate, signatures }, DOMAIN, recover);
    return checked.ok ? "good" : checked.error;
  };

  it("needs the trustees of the one before, a majority of them at least", () => {
    expect(check(next, [0, 1, 2])).toBe("good");
    expect(check(next, [0, 1])).toContain("2 of 3 needed");
    expect(check(next, [0, 1, 4])).toContain("signature 3 is not by a trustee");
    const loose = charterOf(4, 1);
    const after = charterOf(1, 1, loose);
    const signatures = [signatureBy(0, digestOf(after.fingerprint))];
    expect(checkSuccessor(loose, { charter: after, signatures }, DOMAIN, recover)).toMatchObject({
      error: expect.stringContaining("1 of 3 needed"),
    });
  });

  it("follows this one, in the same cluster and on the same chain", () => {
    const all = [0, 1, 2, 3];
    const terms = { ...next, previous: charter.fingerprint };
    expect(check(charterOf(5, 4, next), all)).toContain("does not follow");
    expect(check(charterOf(5, 4), all)).toContain("does not follow");
    expect(check(unwrap(makeCharter({ ...terms, chainId: 2 })), all)).toContain("another cluster");
    const clusterId = unwrap(parseClusterId("other"));
    expect(check(unwrap(makeCharter({ ...terms, clusterId })), all)).toContain("another cluster");
  });

  it("is not approved by a signature for something else", () => {
    const id = batchIdOf(results, charter.clusterId);
    expect(check(next, [0, 1, 2], digestOf(id))).toContain("not by a trustee");
  });
});

describe("signatures", () => {
  it("are put into the order of their signers", () => {
    const digest = digestOf(charter.fingerprint);
    const given = new Map([2, 0, 1].map((i) => [addressOf(i + 1), signatureBy(i, digest)]));
    expect(orderSignatures(given)).toEqual([0, 1, 2].map((i) => signatureBy(i, digest)));
  });

  it("are not read out of other texts", () => {
    const digits = "1".repeat(130);
    for (const input of ["", "0x", `0x${digits}`, `0x${"A".repeat(128)}1b`, `${digits}1b`, 7])
      expect(parseSignature(input).ok).toBe(false);
  });
});
