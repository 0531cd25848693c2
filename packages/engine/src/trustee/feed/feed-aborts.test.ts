// packages/node/src/http/outcome-route.test.ts covers the whole feed. These tests have many ids.
import { Problems } from "@quorate/core/runtime";
import { memoryLogger, memoryOutcomeJournal, SimClock } from "@quorate/testkit";
import { expect, test, vi } from "vitest";
import { names, testScope } from "../../testing/fixtures.ts";
import { FeedAborts } from "./feed-aborts.ts";

const FINAL = { kind: "abort", final: true };
const EMPTY = { status: null, record: null, claim: null, decision: null };
const abortOf = (txId) => ({ kind: "status", txId, status: "ABORTED_BYZANTINE" });

/** @param tally the snapshots, by id */
async function start(tally = {}, more = {}) {
  const clock = new SimClock();
  const outcomes = memoryOutcomeJournal();
  const [batches, noted, requests] = [[], [], []];
  const isListed = (txId) => batches.flat().some((abort) => abort.txId === txId);
  const store = { read: vi.fn(async (txId) => ({ snapshot: { ...EMPTY, ...tally[txId] } })) };
  const aborts = new FeedAborts({
    clock,
    outcomes,
    store,
    problems: new Problems({ clock, logger: memoryLogger() }),
    view: {
      record: (txId) => (txId === "viewed" ? { reason: "SPLIT_VOTE" } : null),
      status: () => null,
    },
    listAborted: async () => ({ txIds: Object.keys(tally), next: null }),
    writer: {
      has: isListed,
      knows: (txId) => txId === "known",
      noteId: (txId) => noted.push(txId),
      addAborts: async (some) => void batches.push(some),
    },
    records: { isFilling: false },
    isBehind: () => false,
    requestCertificate: (txId) => requests.push([txId, clock.monotonicMs() / 1_000]),
    pendingAbortOf: () => undefined,
    onScannedAbort: () => {},
    ...more,
  });
  void aborts.run(testScope());
  await clock.advance(1);
  const finish = async (txIds) => {
    await outcomes.put(txIds.map((txId) => ({ txId, outcome: FINAL })));
    for (const txId of txIds) aborts.onAborted(txId);
    await clock.advance(1);
  };
  return { clock, outcomes, store, aborts, batches, noted, requests, finish };
}

const TALLY = {
  known: { decision: { kind: "ABORT", reason: "SPLIT_VOTE" } },
  claimed: { claim: 7n },
  open: { status: "COLLECTING", record: { reason: "SPLIT_VOTE" } },
  old: { decision: { kind: "ABORT", reason: "SILENT_FAILURE" } },
  recent: { status: "ABORTED_BYZANTINE", record: { reason: "DOUBLE_VOTING" } },
};

test("a scan tells claims from aborts, and each abort is listed once, with its reason", async () => {
  const { aborts, noted, requests, batches, finish } = await start(TALLY);
  expect([noted, requests.map(([txId]) => txId)]).toEqual([["claimed"], ["old", "recent"]]);
  expect([aborts.pending, aborts.isComplete]).toEqual([2, false]);
  await finish(["old", "recent", "viewed", "purged"]);
  await finish(["old"]);
  expect(Object.fromEntries(batches.flat().map(({ txId, reason }) => [txId, reason]))).toEqual({
    old: "SILENT_FAILURE",
    recent: "DOUBLE_VOTING",
    viewed: "SPLIT_VOTE",
    purged: null,
  });
  expect([batches.flat().length, aborts.pending, aborts.isComplete]).toEqual([4, 0, true]);
});

test("a scan reads no id that the cache holds as open or agreed", async () => {
  const cached = { claimed: "SUBMITTED", open: "COLLECTING", recent: "ABORTED_BYZANTINE" };
  const view = { status: (txId) => cached[txId] ?? null };
  const { aborts, store, noted } = await start(TALLY, { view });
  expect(store.read.mock.calls.map(([txId]) => txId)).toEqual(["old", "recent"]);
  expect([noted, aborts.pending]).toEqual([["claimed"], 2]);
});

test.each(["isFilling", "isBehind"])("the scan waits while the node %s", async (name) => {
  const state = { isFilling: false, isBehind: false, [name]: true };
  const { clock, aborts } = await start(TALLY, { records: state, isBehind: () => state.isBehind });
  expect([aborts.pending, aborts.isComplete]).toEqual([0, false]);
  state[name] = false;
  await clock.advance(1_000);
  expect(aborts.pending).toBe(2);
});

test("many aborts are written in batches, and an outage of the tally delays none", async () => {
  const { store, batches, finish } = await start();
  store.read.mockRejectedValue(new Error("etcd is down"));
  await finish(names(201));
  expect(batches.map(({ length }) => length)).toEqual([200, 1]);
  expect(store.read.mock.calls.length).toBeLessThan(100);
});

test("only the tally's aborts are awaited, until a claim reverts them", async () => {
  const { aborts } = await start();
  const changes = [
    abortOf("a"),
    abortOf("reverted"),
    { kind: "decision", txId: "b", decision: { kind: "ABORT" } },
    { kind: "decision", txId: "c", decision: { kind: "SUBMIT" } },
    { kind: "decision", txId: "d", decision: null },
    { kind: "status", txId: "e", status: "CONFIRMED" },
    { kind: "claim", txId: "a", value: null },
    { kind: "vote", txId: "b" },
    { kind: "claim", txId: "reverted", value: 7n },
  ];
  aborts.onChanges({ changes });
  expect([aborts.pending, aborts.isComplete]).toEqual([2, true]);
});

test("a new abort's certificate is requested ever less often, and then reported", async () => {
  const { clock, outcomes, aborts, requests } = await start();
  aborts.onChanges({ changes: ["a", "b", "certified"].map(abortOf) });
  const certified = { kind: "abort", final: false, certifiedUnder: 1 };
  await outcomes.put([{ txId: "certified", outcome: certified }]);
  await clock.advance(600_000);
  const seconds = requests.flatMap(([txId, at]) => (txId === "a" ? Math.round(at) : []));
  expect([seconds, aborts.lacking]).toEqual([[20, 30, 50, 90, 170, 330], null]);
  await clock.advance(60_000);
  expect(aborts.lacking).toMatch(/\ba\b.*\b1\b/);
});

test("an abort that waits for its deadline is neither missed nor overdue before that", async () => {
  const scanned = [];
  let deadlineAtMs = null;
  const pendingAbortOf = () => ({ deadlineAtMs, finalAfterMs: deadlineAtMs });
  const tally = { recent: TALLY.recent };
  const onScannedAbort = ({ record }) => scanned.push(record.reason);
  const { clock, aborts, requests } = await start(tally, { pendingAbortOf, onScannedAbort });
  expect([scanned, aborts.isComplete, aborts.delayed]).toEqual([["DOUBLE_VOTING"], false, null]);
  deadlineAtMs = clock.nowMs() + 3_600_000;
  await clock.advance(3_599_000);
  expect([aborts.isComplete, aborts.lacking, requests.length]).toEqual([true, null, 2]);
  expect(aborts.delayed).toEqual({ count: 1, finalAfterMs: deadlineAtMs });
  deadlineAtMs = null;
  await clock.advance(60_000);
  expect([aborts.lacking, aborts.delayed]).toEqual([null, null]);
  await clock.advance(660_000);
  expect(aborts.lacking).toContain("recent");
});
