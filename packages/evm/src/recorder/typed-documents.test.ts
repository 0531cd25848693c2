import {
  type Batch,
  batchIdOf,
  bytesToHex,
  LIMITS,
  makeCharter,
  parseBytes32,
  parseClusterId,
  parseEpoch,
  parseEvmAddress,
  parseTxId,
  parseValue,
  recordKeyOf,
  signingDigest,
  unwrap,
} from "@quorate/core";
import { dnsLabels, testCluster, txIdTexts, u64s } from "@quorate/testkit";
import * as fc from "fast-check";
import { encodeAbiParameters, hashStruct, hashTypedData, keccak256, stringToHex } from "viem";
import { expect, test } from "vitest";

import {
  DOCUMENT_TYPES,
  type TypedDocument,
  typedCharter,
  typedDomain,
} from "../testing/typed-documents.ts";

// Core writes the hashes out by hand, for it has no library for them: here viem's are the judge.

const hex = (bytes: number) =>
  fc.uint8Array({ minLength: bytes, maxLength: bytes }).map((raw) => `0x${bytesToHex(raw)}`);
const words = hex(32).map((text) => unwrap(parseBytes32(text)));
const clusterIds = dnsLabels.map((text) => unwrap(parseClusterId(text)));
const txIds = txIdTexts.map((text) => unwrap(parseTxId(text)));
const values = u64s.map((value) => unwrap(parseValue(value)));
const seconds = fc.nat({ max: LIMITS.issuedAtMsMax / 1_000 });
const domains = fc.record({
  chainId: fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER }),
  contract: hex(20).map((text) => unwrap(parseEvmAddress(text))),
});

const structHashOf = ({ primaryType, message }: TypedDocument): string =>
  hashStruct({ types: DOCUMENT_TYPES, primaryType, data: message });

test("a record's key is the hash of the ABI encoding of (domain, cluster, transaction)", async () => {
  const domain = keccak256(stringToHex("quorate/record/v1"));
  const types = [{ type: "bytes32" }, { type: "string" }, { type: "string" }] as const;
  await fc.assert(
    fc.property(clusterIds, txIds, (clusterId, txId) => {
      const preimage = encodeAbiParameters(types, [domain, clusterId, txId]);
      expect(recordKeyOf(clusterId, txId)).toBe(keccak256(preimage));
    }),
  );
  // A change would record every old transaction anew.
  const [clusterId, txId] = [unwrap(parseClusterId("quorate")), unwrap(parseTxId("tx-1"))];
  expect(recordKeyOf(clusterId, txId)).toBe(
    "0xf6bc68900d9e5da0fa0338ae4957cf1bdae4e57c94fb469b69978de90cc0cbb7",
  );
});

test("a charter's fingerprint is its struct's hash", async () => {
  const clusters = fc.integer({ min: 1, max: 7 }).chain((trustees) =>
    fc.record({
      trustees: fc.constant(trustees),
      threshold: fc.integer({ min: 1, max: trustees }),
      seed: fc.nat(),
    }),
  );
  await fc.assert(
    fc.property(clusters, words, seconds, seconds, (shape, previous, validUntilSeconds, n) => {
      const epoch = unwrap(parseEpoch((n % 1_000_000) + 1));
      const { set } = testCluster(shape);
      const charter = unwrap(makeCharter({ ...set, epoch, previous, validUntilSeconds }));
      expect(charter.fingerprint).toBe(structHashOf(typedCharter(charter)));
    }),
    { numRuns: 50 },
  );
});

test("a batch is named by its struct's hash, and a signature is over viem's digest", async () => {
  const items = fc.uniqueArray(fc.record({ txId: txIds, value: values }), {
    selector: ({ txId }) => txId,
    minLength: 1,
    maxLength: 20,
  });
  await fc.assert(
    fc.property(clusterIds, words, items, domains, (clusterId, charter, results, domain) => {
      const keys = results.map(({ txId }) => recordKeyOf(clusterId, txId));
      const pairs: readonly (readonly [Batch, TypedDocument])[] = [
        [
          { kind: "results", charter, items: results },
          {
            primaryType: "Results",
            message: { charter, keys, values: results.map(({ value }) => value) },
          },
        ],
        [
          { kind: "aborts", charter, txIds: results.map(({ txId }) => txId) },
          { primaryType: "Aborts", message: { charter, keys } },
        ],
      ];
      for (const [batch, document] of pairs) {
        const id = batchIdOf(batch, clusterId);
        expect(id).toBe(structHashOf(document));
        const digest = hashTypedData({
          types: DOCUMENT_TYPES,
          domain: typedDomain(domain),
          ...document,
        });
        expect(`0x${bytesToHex(signingDigest(id, domain))}`).toBe(digest);
      }
    }),
  );
});
