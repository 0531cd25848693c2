import { doubleVotingEvidence, parseJson, recordFromJson, verifyEvidence } from "@quorate/core";
import { onlySet, testCluster, vote } from "@quorate/testkit";
import { expect, test } from "vitest";
import { storedRecord } from "../testing/stored-record.ts";
import { readRecord, readViolation, writeRecord, writeViolation } from "./values.ts";

const cluster = testCluster({ trustees: 5, threshold: 4 });
const [first, second] = [vote(cluster, 1, "tx", 7), vote(cluster, 1, "tx", 8)];
const key = { txId: first.vote.txId, peerId: first.peerId, type: "DOUBLE_VOTING" } as const;
const evidence = doubleVotingEvidence(first, second);
const text = writeViolation({ ...key, nodeId: null, grade: "PROOF", evidence, detectedAtMs: 5 });

test("whatever stands in a field of stored evidence, what is read of it is small and can be judged", () => {
  expect(readViolation(text, key)).toMatchObject({ value: { evidence } });
  for (const [, field] of text.matchAll(/"(\w+)":/g))
    for (const odd of [{ toString: 0 }, "A".repeat(100_000), null, [], -1, 0.5, 2 ** 53]) {
      const spoilt: unknown = JSON.parse(text, (name, value) => (name === field ? odd : value));
      const read = readViolation(JSON.stringify(spoilt), key);
      if (!read.ok) continue;
      expect(writeViolation(read.value).length).toBeLessThan(2 * text.length);
      const judge = () => verifyEvidence(read.value.evidence, onlySet(cluster.set), cluster.verify);
      expect(judge).not.toThrow();
    }
});

test("a record names a chain transaction by its hash, or none; with other text it is unreadable", () => {
  const [txHash, blockNumber] = [`0x${"ab".repeat(32)}`, "12"];
  for (const chain of [txHash, ""].map((hash) => ({ txHash: hash, blockNumber })))
    expect(readRecord(storedRecord(chain))).toMatchObject({ value: { chain } });
  for (const hash of ["\u001b[2K", `${txHash}\n`])
    expect(readRecord(storedRecord({ txHash: hash, blockNumber })).ok).toBe(false);
  for (const number of ["12\u001b[2K", "", undefined])
    expect(readRecord(storedRecord({ txHash, blockNumber: number })).ok).toBe(false);
});

test("a record reads the same, whichever record was read before", () => {
  const record = readRecord(storedRecord(null)).value;
  const written = [null, 0n, 7n, 2n ** 200n].map((value) => writeRecord({ ...record, value }));
  const odd = ["", "07", "-1", "9".repeat(90), '7","value":"8', '8","epoch":2,"value":"8'];
  const texts = [
    ...written,
    ...odd.map((digits) => written[2].replace('"7"', `"${digits}"`)),
    ...["7", "8"].map(
      (digits) => `${written[2].replace('"7"', `"${digits}"`).slice(0, -1)},"value":"7"}`,
    ),
    written[0].replace('"value":n', '"value":n7'),
    written[2].replace('"7"', '"'),
  ];
  for (const before of texts)
    for (const one of texts) {
      readRecord(before);
      expect(readRecord(one), one).toEqual(parseJson(one, "record", recordFromJson));
    }
});
