import { expect, test } from "vitest";
import { parseNodeId, parseTxId, parseValue } from "../ids.ts";
import { unwrap } from "../result.ts";
import { compactionTarget, DEFAULT_RETENTION, decisionOf, isArchived } from "./retention.ts";
import { emptySnapshot } from "./tally.ts";

const DAY_MS = 86_400_000;
const SEVEN = unwrap(parseValue(7n));
const TX = unwrap(parseTxId("tx-1"));

test("the default periods are the documented ones", () => {
  expect(DEFAULT_RETENTION).toMatchObject({
    intervalMs: 3_600_000,
    votesMs: DAY_MS,
    recordsMs: 7 * DAY_MS,
    submissionsMs: 30 * DAY_MS,
    voteHistoryMs: 90 * DAY_MS,
  });
});

test("a decision without votes is archived, and nothing else is", () => {
  const decision = { kind: "SUBMIT", value: SEVEN } as const;
  const node = unwrap(parseNodeId("node-1"));
  const votes = new Map([[node, {} as never]]);
  expect(isArchived(emptySnapshot(TX))).toBe(false);
  expect(isArchived({ decision, votes: new Map() })).toBe(true);
  expect(isArchived({ decision, votes })).toBe(false);
  expect(isArchived({ decision: null, votes })).toBe(false);
});

const result = { value: SEVEN, reason: null };
const split = { value: null, reason: "SPLIT_VOTE" };
test.for([
  ["a confirmed id keeps its value", "CONFIRMED", result, null, { kind: "SUBMIT", value: 7n }],
  ["a claim overrules the record", "CONFIRMED", result, 8n, { kind: "SUBMIT", value: 8n }],
  [
    "an abort keeps its reason",
    "ABORTED_BYZANTINE",
    split,
    null,
    { kind: "ABORT", reason: "SPLIT_VOTE" },
  ],
  ["a claimed id is never an abort", "ABORTED_BYZANTINE", split, 7n, null],
  ["a result needs a value", "CONFIRMED", split, null, null],
  ["an abort needs a reason", "ABORTED_BYZANTINE", result, null, null],
  ["a decision needs a record", "CONFIRMED", null, 7n, null],
  ["a result must be confirmed", "SUBMITTED", result, 7n, null],
  ["an open id has no decision", "COLLECTING", split, null, null],
])("R13: %s", ([, status, record, claim, decision]) => {
  expect(decisionOf({ status, record, claim })).toEqual(decision);
});

test("compaction never passes the projector, nor the newest revisions", () => {
  expect(compactionTarget({ revision: 1_000n, position: 990n }, 100)).toBe(900n);
  expect(compactionTarget({ revision: 1_000n, position: 500n }, 100)).toBe(500n);
  expect(compactionTarget({ revision: 1_000n, position: 1_000n }, 0)).toBe(1_000n);
  expect(compactionTarget({ revision: 1_000n, position: null }, 0)).toBeNull();
  expect(compactionTarget({ revision: 50n, position: 50n }, 100)).toBeNull();
  expect(compactionTarget({ revision: 101n, position: 50n }, 100)).toBeNull();
  expect(compactionTarget({ revision: 102n, position: 50n }, 100)).toBe(2n);
});
