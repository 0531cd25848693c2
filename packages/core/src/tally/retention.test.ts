import { expect, test } from "vitest";
import { parseNodeId, parseTxId, parseValue } from "../ids.ts";
import { unwrap } from "../result.ts";
import { compactionTarget, DEFAULT_RETENTION, decisionOf, isArchived } from "./retention.ts";
import { emptySnapshot, type TxRecord, type TxSnapshot } from "./tally.ts";
import { TX_STATUSES } from "./vote-fsm.ts";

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

test("only what is confirmed with its value, or aborted with its reason, has its decision from its record", () => {
  const record = (change: Partial<TxRecord>): TxRecord =>
    ({ value: null, reason: null, ...change }) as TxRecord;
  const decided = (claim: TxSnapshot["claim"]): readonly unknown[] =>
    TX_STATUSES.flatMap((status) =>
      [record({ value: SEVEN }), record({ reason: "SPLIT_VOTE" }), null].flatMap((of) => {
        const decision = decisionOf({ status, record: of, claim });
        return decision === null ? [] : [[status, decision.kind]];
      }),
    );
  expect(decided(null)).toEqual([
    ["CONFIRMED", "SUBMIT"],
    ["ABORTED_BYZANTINE", "ABORT"],
  ]);
  // Whatever the record says by now.
  expect(new Set(decided(SEVEN).map(String))).toEqual(new Set(["CONFIRMED,SUBMIT"]));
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
