import {
  type Charters,
  isAuthorVerified,
  parseNodeId,
  parseTxId,
  REFUSAL_REASONS,
  type Receipt,
  receiptFromJson,
  receiptSigningBytes,
  refusedMessageHash,
  signReceipt,
  toBase64,
  unwrap,
  verifyReceipt,
} from "@quorate/core";
import { onlySet, nodeAt, testCluster, txIdTexts } from "@quorate/testkit";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { forAll } from "./budget.ts";

const cluster = testCluster({ trustees: 3, threshold: 2 });
const [own, other] = [nodeAt(cluster, 0), nodeAt(cluster, 1)];
const elsewhere = testCluster({ trustees: 1, threshold: 1, clusterId: "other", seed: 9 });
const sets = onlySet(cluster.set);

const times = fc.integer({ min: 0, max: 8_640_000_000_000_000 });
const receipts: fc.Arbitrary<Receipt> = fc
  .record({
    sequence: fc.nat(),
    runStartedAtMs: times,
    issuedAtMs: times,
    reason: fc.constantFrom(...REFUSAL_REASONS),
    count: fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER }),
    span: fc.tuple(times, times),
    message: fc.uint8Array({ maxLength: 100 }),
    txId: fc.option(txIdTexts.map((text) => unwrap(parseTxId(text)))),
    voter: fc.option(fc.constantFrom("node-001", "x").map((text) => unwrap(parseNodeId(text)))),
    author: fc.option(fc.constantFrom(own.peerId, other.peerId)),
    forwarder: fc.option(fc.constantFrom(own.peerId, other.peerId)),
  })
  .map(({ span: [a, b], message, ...rest }) =>
    signReceipt(
      {
        ...rest,
        clusterId: cluster.set.clusterId,
        nodeId: own.nodeId,
        peerId: own.peerId,
        firstAtMs: Math.min(a, b),
        lastAtMs: Math.max(a, b),
        messageHash: refusedMessageHash(message),
      },
      (bytes) => own.signer.sign(bytes),
    ),
  );

const sample = (await fc.sample(receipts, { numRuns: 1, seed: 7 }))[0]!;

const check = (receipt: Receipt, known: Charters = sets): boolean =>
  verifyReceipt(receipt, known, cluster.verify).ok;

/** Another valid value for each field. */
function changed(receipt: Receipt): readonly Receipt[] {
  const turned = (id: typeof receipt.author): typeof receipt.author =>
    id === other.peerId ? null : other.peerId;
  const bytes = Uint8Array.from({ length: 64 }, (_, i) => i);
  const all: Required<{ readonly [Name in keyof Receipt]: Receipt[Name] }> = {
    clusterId: elsewhere.set.clusterId,
    nodeId: other.nodeId,
    peerId: other.peerId,
    sequence: receipt.sequence + 1,
    runStartedAtMs: receipt.runStartedAtMs === 0 ? 1 : receipt.runStartedAtMs - 1,
    issuedAtMs: receipt.issuedAtMs === 0 ? 1 : receipt.issuedAtMs - 1,
    reason: receipt.reason === "stale" ? "quota" : "stale",
    count: receipt.count === 1 ? 2 : receipt.count - 1,
    firstAtMs: receipt.firstAtMs === 0 ? 1 : receipt.firstAtMs - 1,
    lastAtMs: receipt.lastAtMs === 0 ? 1 : receipt.lastAtMs - 1,
    messageHash: toBase64(bytes.slice(0, 32)),
    txId: receipt.txId === null ? unwrap(parseTxId("x")) : null,
    voter: receipt.voter === null ? unwrap(parseNodeId("x")) : null,
    author: turned(receipt.author),
    forwarder: turned(receipt.forwarder),
    signature: toBase64(bytes),
  };
  return Object.entries(all).map(([name, value]) => ({ ...receipt, [name]: value }));
}

describe("a receipt", () => {
  it("is believed as it was signed, and with any field changed has other bytes and is not", async () => {
    await forAll(30, receipts, (receipt) => {
      expect(check(receipt)).toBe(true);
      for (const forged of changed(receipt)) {
        expect(check(forged), JSON.stringify(forged)).toBe(false);
        if (forged.signature === receipt.signature)
          expect(receiptSigningBytes(forged)).not.toEqual(receiptSigningBytes(receipt));
      }
    });
  });

  it("keeps an id in its own field: a voter is no transaction, an author no forwarder", () => {
    const id = unwrap(parseTxId("a"));
    const name = unwrap(parseNodeId("a"));
    const bytesOf = (fields: Partial<Receipt>): string =>
      toBase64(receiptSigningBytes({ ...sample, ...fields }));
    expect(bytesOf({ txId: id, voter: null })).not.toBe(bytesOf({ txId: null, voter: name }));
    expect(bytesOf({ author: own.peerId, forwarder: null })).not.toBe(
      bytesOf({ author: null, forwarder: own.peerId }),
    );
  });

  it("is believed only of a known trustee, in its own name and for its own cluster", () => {
    const { signature: _, ...fields } = sample;
    const by = ({ signer, peerId }: typeof own, changes: Partial<Receipt>): boolean =>
      check(signReceipt({ ...fields, peerId, ...changes }, (bytes) => signer.sign(bytes)));
    const { nodeId } = other;
    expect(by(other, { nodeId })).toBe(true);
    expect(by(other, {})).toBe(false);
    expect(by(other, { nodeId, clusterId: elsewhere.set.clusterId })).toBe(false);
    expect(by(nodeAt(elsewhere, 0), {})).toBe(false);
    expect(check(sample, new Map())).toBe(false);
  });

  it("is the same after a way through JSON", async () => {
    await forAll(100, receipts, (receipt) => {
      const json: unknown = JSON.parse(JSON.stringify(receipt));
      expect(receiptFromJson(json)).toEqual({ ok: true, value: receipt });
    });
  });

  it("is not read with a field missing, of another kind, out of bounds or too many", async () => {
    const wrong = [undefined, null, "", "\n", {}, [], true, -1, 1.5, 2 ** 60, "x".repeat(10_000)];
    await forAll(10, receipts, (json) => {
      const reads = (change: object): boolean => receiptFromJson({ ...json, ...change }).ok;
      for (const name of Object.keys(json)) {
        const may = ["txId", "voter", "author", "forwarder"].includes(name) ? [null] : [];
        for (const value of wrong.filter((w) => !may.some((m) => m === w)))
          expect(reads({ [name]: value }), `${name} ${JSON.stringify(value)}`).toBe(false);
        const { [name as keyof typeof json]: _, ...without } = json;
        expect(receiptFromJson(without).ok, name).toBe(false);
      }
      expect(reads({ more: 1 })).toBe(false);
      expect(reads({ count: 0 })).toBe(false);
      // As long as a hash or a signature in base64, but of a byte more or fewer.
      for (const bytes of [31, 33])
        expect(reads({ messageHash: toBase64(new Uint8Array(bytes)) })).toBe(false);
      for (const bytes of [65, 66])
        expect(reads({ signature: toBase64(new Uint8Array(bytes)) })).toBe(false);
      expect(reads({ firstAtMs: 2, lastAtMs: 1 })).toBe(false);
    });
    for (const none of [null, undefined, 1, "x", [], {}])
      expect(receiptFromJson(none).ok).toBe(false);
  });

  it("names an authenticated author for what was refused by content or by rule only", () => {
    expect(REFUSAL_REASONS.filter((reason) => !isAuthorVerified(reason))).toEqual(
      REFUSAL_REASONS.slice(0, REFUSAL_REASONS.indexOf("malformed")),
    );
  });
});
