import { memoryLogger, memoryMetrics, SimClock } from "@quorate/testkit";
import { expect, test, vi } from "vitest";
import { submitterMetrics } from "../../shared/monitoring/metrics.ts";
import { Settlement } from "./settlement.ts";
import { StageClock } from "./stage-clock.ts";

const LATENCY = "submission_latency_seconds";

/** Each result has the value 7, and block 10 is final. @param records the contract's, by id */
function setUp(records, pageSize = 9) {
  const clock = new SimClock();
  const metrics = memoryMetrics();
  const shared = { clock, logger: memoryLogger(), metrics: submitterMetrics(metrics) };
  const txIds = Object.keys(records);
  const waiting = txIds.map((txId) => ({ txId, value: 7n, queuedAtMs: clock.nowMs() }));
  const ended = [];
  const submissions = {
    list: async ({ after }) => {
      const end = Number(after) + pageSize;
      const next = end < waiting.length ? String(end) : null;
      return { submissions: waiting.slice(Number(after), end), next };
    },
    markAlreadyRecorded: async (_, txId, block) => (ended.push(`${txId} at ${block}`), "done"),
    quarantine: async (_, txId) => (ended.push(`${txId} quarantined`), "done"),
  };
  const finality = {
    refresh: vi.fn(async () => ({ number: 10n })),
    records: { recordsOf: async (asked) => asked.map((txId) => records[txId]) },
  };
  const stages = new StageClock(shared);
  stages.queued(txIds);
  const callbacks = { onProgress: vi.fn(), onUnrecorded: vi.fn() };
  const settlement = new Settlement({}, { ...shared, ...callbacks, submissions, finality, stages });
  return { ...callbacks, clock, metrics, finality, stages, settlement, ended };
}
const recordOf = (value, blockNumber) => ({ value, blockNumber });

test("of the late results, only those with a final record end, each by its own value", async () => {
  const world = setUp({
    absent: null,
    paid: recordOf(7n, 10n),
    young: recordOf(7n, 11n),
    other: recordOf(8n, 9n),
    old: recordOf(7n, 1n),
  });
  await world.clock.advance(29_999);
  await world.settlement.settle({});
  expect(world.finality.refresh).not.toHaveBeenCalled();
  await world.clock.advance(1);
  await world.settlement.settle({});
  expect(world.ended).toEqual(["paid at 10", "other quarantined", "old at 1"]);
  expect(world.onUnrecorded.mock.calls).toMatchObject([[[{ txId: "absent" }], 10n]]);
  expect(world.onProgress).toHaveBeenCalledTimes(3);
  const count = (outcome) => world.metrics.value("blockchain_submissions_total", { outcome });
  expect([count("finalized"), count("quarantined")]).toEqual([2, 1]);
  world.stages.reached("other", "finalized");
  expect(world.metrics.observations(LATENCY, { stage: "finalized" })).toEqual([30, 30]);
});

test("a result that was seen in the contract does not wait until it is late", async () => {
  const { settlement, finality, ended } = setUp({ a: recordOf(7n, 1n), b: recordOf(7n, 2n) });
  settlement.noteRecorded(["b"]);
  finality.refresh.mockResolvedValueOnce(null);
  for (let runs = 0; runs < 3; runs++) await settlement.settle({});
  expect(ended).toEqual(["b at 2"]);
});

test("a run reads five pages, and the next one continues", async () => {
  const records = Object.fromEntries("abcdefg".split("").map((txId) => [txId, recordOf(7n, 1n)]));
  const { clock, settlement, ended } = setUp(records, 1);
  await clock.advance(30_000);
  await settlement.settle({});
  expect(ended).toHaveLength(5);
  await settlement.settle({});
  expect(ended.slice(5)).toEqual(["f at 1", "g at 1"]);
});

test("only a result's first arrival at a stage is timed, from its first queueing", async () => {
  const { clock, metrics, stages } = setUp({ a: null });
  await clock.advance(2_000);
  stages.queued(["a"]);
  for (const txId of ["a", "a", "of an earlier process"]) stages.reached(txId, "included");
  stages.reached("a", "finalized");
  stages.reached("a", "broadcast");
  const seconds = (stage) => metrics.observations(LATENCY, { stage });
  expect(["included", "finalized", "broadcast"].map(seconds)).toEqual([[2], [2], []]);
});
