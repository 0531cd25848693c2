import { emptySnapshot } from "@quorate/core";
import { testCluster, vote } from "@quorate/testkit";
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

test("the same votes are encoded anew once they have lost their places in the log", () => {
  const signed = vote(testCluster({ trustees: 4, threshold: 3 }), 0, "a", 7);
  const { nodeId } = signed.vote;
  const tx = {
    snapshot: { ...emptySnapshot("a"), votes: new Map([[nodeId, signed]]) },
    clocks: { settle: null, deadline: null, day: 6 },
    opener: null,
    seenBy: [],
    places: new Map([[nodeId, [6, 0, 0]]]),
  };
  const firstFieldOf = (one) => JSON.parse(encodeRow(one))[1][0][0];
  const versions = [tx, { ...tx, seenBy: ["q"] }, { ...tx, places: undefined }];
  expect(versions.map(firstFieldOf)).toEqual([6, 6, signed.proof.leaf]);
});
