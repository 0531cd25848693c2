import { expect, test } from "vitest";
import { OPENED, TX } from "../testing/votes.ts";
import {
  addViolation,
  applyWrites,
  emptySnapshot,
  guardedPeers,
  needsNoClaim,
  sameRecord,
  statusWrites,
  withClaim,
} from "./tally.ts";

const submit = { kind: "SUBMIT", value: 7n };
const abort = { kind: "ABORT", reason: "SPLIT_VOTE" };

test.for([
  ["COLLECTING", null, "COLLECTING"],
  ["COLLECTING", 7n, "SUBMITTED"],
  ["ABORTED_BYZANTINE", 0n, "SUBMITTED"],
  ["SUBMITTED", 7n, "SUBMITTED"],
  ["CONFIRMED", 7n, "CONFIRMED"],
])("R3: the status %s with the claim %s means %s", ([status, claim, expected]) => {
  expect(withClaim({ status, claim })).toEqual({ status: expected, claim });
});

test.for([
  ["a second claim", "SUBMITTED", submit, true],
  ["an abort", "ABORTED_BYZANTINE", abort, true],
  ["a late vote on an aborted id", "ABORTED_BYZANTINE", null, true],
  ["a late vote on a result", "SUBMITTED", null, false],
])("R3: whether a claim forbids %s", ([, status, decision, isForbidden]) => {
  expect(needsNoClaim({ status, decision })).toBe(isForbidden);
});

test.for([
  ["a submission claims its value", [submit], submit, 7n],
  ["an abort claims nothing", [abort], abort, null],
  ["a decision is written once", [submit, { ...submit, value: 8n }, abort, null], submit, 7n],
])("R3: %s", ([, decisions, decision, claim]) => {
  const commits = decisions.map((one) =>
    statusWrites(TX, "SUBMITTED", { record: null, decision: one }),
  );
  const after = commits.reduce(applyWrites, { ...emptySnapshot(TX), record: OPENED });
  expect(after).toMatchObject({ decision, claim, record: OPENED });
});

test("R3: a commit is guarded by the bans of its voters, and of the peers that an opinion bans", () => {
  const newVotes = [{ peerId: "a" }, { peerId: "b" }];
  const grades = { b: "OPINION", c: "OPINION", d: "PROOF" };
  const bans = Object.entries(grades).map(([peerId, grade]) => ({ peerId, grade }));
  expect(guardedPeers({ newVotes, bans })).toEqual(["a", "b", "c"]);
});

test("a trustee can have several violations on one id", () => {
  const violations = new Map();
  addViolation(violations, "t-1", "DOUBLE_VOTING");
  addViolation(violations, "t-1", "INVALID_SIGNATURE");
  expect([...violations.get("t-1")]).toEqual(["DOUBLE_VOTING", "INVALID_SIGNATURE"]);
});

test.for([
  ["value", 0n],
  ["deadlineAtMs", 0],
  ["unanimous", true],
  ["thresholdAtMs", 0],
  ["reason", "SPLIT_VOTE"],
  ["offenders", ["t-1"]],
  ["absent", []],
])("a record with another %s must be written", ([field, value]) => {
  const changed = { ...OPENED, [field]: value };
  expect(sameRecord(changed, OPENED)).toBe(false);
  expect(sameRecord(changed, structuredClone(changed))).toBe(true);
});
