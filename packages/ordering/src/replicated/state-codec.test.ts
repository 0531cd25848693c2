import { emptySnapshot } from "@quorate/core";
import { expect, test } from "vitest";
import { toCanonical } from "./canonical.ts";
import { decodeFields, encodeRow } from "./state-codec.ts";

const place = { txHash: "0xab", blockNumber: "9" };
const record = {
  epoch: 1,
  excluded: ["n1"],
  openedAtMs: 2,
  deadlineAtMs: 3,
  value: 0n,
  unanimous: true,
  thresholdAtMs: 4,
  reason: null,
  offenders: [],
  absent: null,
  chain: place,
};

test.for([
  { value: 2n ** 200n, kind: "SUBMIT" },
  { reason: "SPLIT_VOTE", kind: "ABORT" },
])("a row with every field is canonical, as its state hash needs: $kind", (decision) => {
  const optional = { seenIn: place, expiredVotes: new Map([["p", 5n]]), expiredBy: ["q"] };
  const tx = {
    snapshot: { ...emptySnapshot("a"), status: "SUBMITTED", record, claim: 0n, decision },
    clocks: { settle: 5, deadline: null, day: 6 },
    opener: "p",
    seenBy: ["q"],
    ...optional,
  };
  const fields = ["a", "SUBMITTED", Object.values(record), 0n, decision, [5, null, 6], "p", ["q"]];
  expect(encodeRow(tx)).toBe(JSON.stringify(toCanonical([[...fields, optional], []])));
  expect(decodeFields(encodeRow(tx))).toEqual(tx);
});
