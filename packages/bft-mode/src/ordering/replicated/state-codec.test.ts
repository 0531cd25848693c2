import { emptySnapshot, Tally } from "@quorate/core";
import { testCluster, vote } from "@quorate/testkit";
import { expect, test } from "vitest";
import { toCanonical } from "./canonical.ts";
import { addPlaces, decodeFields, decodeRow, encodeRow } from "./state-codec.ts";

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

const cluster = testCluster({ trustees: 4, threshold: 3 });
const signed = [0, 1, 2].map((index) => vote(cluster, index, "a", 7));
const withVotes = (count: number, fields = {}) => ({
  snapshot: { ...emptySnapshot("a"), votes: Tally.EMPTY.withAll(signed.slice(0, count)) },
  clocks: { settle: null, deadline: null, day: 6 },
  opener: null,
  seenBy: [],
  ...fields,
});

test("a row lists new votes by their places, after the votes that have lost theirs", () => {
  const firstFields = (one) => JSON.parse(encodeRow(one))[1].map(([field]) => field);
  const two = withVotes(2, { places: addPlaces(withVotes(1), [[6, 0, 0]]) });
  const read = decodeRow(encodeRow(two), () => signed[1]);
  const three = withVotes(3, { places: addPlaces(read, [[7, 0, 0]]) });
  expect(firstFields(three)).toEqual([signed[0].proof.leaf, 6, 7]);
  expect(firstFields({ ...three, places: undefined })).toEqual(signed.map((one) => one.proof.leaf));
});

test.for([
  { clocks: { settle: 5, deadline: null, day: 6 } },
  { opener: "p" },
  { seenBy: ["p", "q"], seenIn: place },
])("a row that was encoded before shows a later change: %o", (change) => {
  const tx = withVotes(0);
  encodeRow(tx);
  expect(decodeFields(encodeRow({ ...tx, ...change }))).toMatchObject(change);
});
