import { DEFAULT_RETENTION, isArchived, unwrap } from "@quorate/core";
import type { TallyStorage } from "@quorate/core/ports";
import { Problems } from "@quorate/core/runtime";
import { LedgerCopy, sampleLedger } from "@quorate/ledger";
import {
  MemoryRetentionStore,
  memoryLogger,
  memoryMetrics,
  simVerify,
  simVoteSigner,
  testCluster,
} from "@quorate/testkit";
import { beforeEach, expect, test, vi } from "vitest";
import { overriding } from "../../../../engine/src/shared/util/port-overrides.ts";
import {
  CLUSTER,
  DAY_MS,
  HOUR_MS,
  logged,
  MINUTE_MS,
  names,
  peek,
  testScope,
  tx,
} from "../../../../engine/src/testing/fixtures.ts";
import { Tally } from "../../../../engine/src/testing/tally.ts";
import { GarbageCollector, type GcReport } from "./garbage-collector.ts";

const FULL = { dbSizeBytes: 1_000, dbSizeInUseBytes: 400, quotaBytes: 1_000, alarms: ["NOSPACE"] };
const NOTHING = { purgedVotes: 0, purgedRecords: 0, archivedSubmissions: 0, retiredVotes: 0 };

/** A tally with its history, and collectors over them. */
class GarbageWorld extends Tally {
  readonly retention = new MemoryRetentionStore(this.clock);
  readonly logger = memoryLogger();
  /** Of the projector; follows the store when it is "now". */
  position: bigint | null | "now" = "now";
  /** The first revision that the ledger lacks. Null while the ledger is empty. */
  ledgerNext: number | null = null;
  lineageId = this.shared.lineage;
  /** Called after each durable step of a collection. */
  afterStep: (name: string) => void = () => {};
  readonly compactions: bigint[] = [];
  defragmentations = 0;
  defragmentMs = 0;
  /** How long etcd takes to free the pages of a compaction. */
  compactMs = 0;
  /** By how much the collector's clock is wrong. */
  skewMs = 0;
  /** As a test lets etcd report it; null: as the store says. */
  storage: (() => TallyStorage) | null = null;

  /** @param turn its place among the collectors, from 0 to 1 */
  collector({
    margin = 0,
    turn = 0,
    voteHistory,
    metrics = memoryMetrics(),
    ...more
  } = {}): GarbageCollector {
    const { store, clock, logger, retention } = this;
    const step = <T>(name: string, call: Promise<T>) => call.finally(() => this.afterStep(name));
    const kept = { ...DEFAULT_RETENTION, voteHistory, compactionMarginRevisions: margin };
    const timing = { leaseTtlSeconds: 10, watchIntervalMs: 30_000, pageMax: 1 };
    return new GarbageCollector(
      { retention: kept, candidate: `at ${turn}`, ...timing },
      {
        store: overriding(store, {
          purge: (requests, call) => step("purged", store.purge(requests, call)),
          storage: async (call) => this.storage?.() ?? (await store.storage(call)),
          compact: async (revision, call) => {
            this.compactions.push(revision);
            if (this.compactMs > 0 && !call.inBackground) await clock.sleep(this.compactMs);
            return step("compacted", store.compact(revision, call));
          },
          defragment: async (call) => {
            this.defragmentations++;
            await clock.sleep(this.defragmentMs);
            return store.defragment(call);
          },
        }),
        charters: { readConfig: () => store.readConfig(), closedAt: () => null },
        verify: CLUSTER.verify,
        election: store,
        retention: overriding(retention, {
          notePurged: (...call) => step("noted", retention.notePurged(...call)),
          archiveSubmissions: (...call) => step("archived", retention.archiveSubmissions(...call)),
          retireVotes: (...call) => step("retired", retention.retireVotes(...call)),
        }),
        ledger: { head: async () => this.ledgerNext && { next: { revision: this.ledgerNext } } },
        audit: {
          position: async () => (this.position === "now" ? this.shared.revision : this.position),
          lineage: async () => ({ id: this.lineageId, restarts: 0 }),
          continuity: async () => ({ bookmark: null, rollback: null }),
        },
        clock: overriding(clock, { nowMs: () => clock.nowMs() + this.skewMs }),
        logger,
        metrics,
        random: { next: () => turn },
        ...more,
      },
    );
  }

  /** Lets time pass, and runs one collection. */
  async collect(afterMs = 0, margin = 0): Promise<GcReport> {
    await this.pass(afterMs);
    return this.until(this.collector({ margin }).runOnce());
  }

  /** Moves the clock for the waits of a promise. */
  async until<T>(promise: Promise<T>): Promise<T> {
    const ended = peek(Promise.allSettled([promise]));
    for (let i = 0; i < 10_000 && ended.value() === null; i++) await this.pass(50);
    return promise;
  }

  /** So many ids are confirmed, so long apart: in the tally, on the chain and in history. */
  async settle(count = 1, apartMs = 0): Promise<readonly string[]> {
    const ids = names(count + 10).slice(10);
    for (const id of ids) {
      await this.confirm(id);
      this.retention.submit({ txId: tx(id), confirmedAtMs: this.clock.nowMs() });
      this.retention.settle(tx(id), "CONFIRMED", this.clock.nowMs());
      this.retention.recordVote(tx(id), this.clock.nowMs());
      await this.pass(apartMs);
    }
    return ids;
  }

  /** What etcd still holds of each id. */
  async left(ids: readonly string[]): Promise<readonly string[]> {
    return (await Promise.all(ids.map((id) => this.snapshot(id)))).map((snapshot) => {
      if (snapshot.votes.size > 0) return "all";
      if (snapshot.status !== null) return "status";
      return isArchived(snapshot) ? "decision" : "nothing";
    });
  }
}

let world: GarbageWorld;

beforeEach(() => {
  world = new GarbageWorld();
});

test("votes go a day after confirmation, status and record after a week, and the decision never", async () => {
  const ids = await world.settle();
  for (const [afterMs, purgedVotes, purgedRecords, left] of [
    [DAY_MS - HOUR_MS, 0, 0, "all"],
    [2 * HOUR_MS, 1, 0, "status"],
    [6 * DAY_MS, 0, 1, "decision"],
    [400 * DAY_MS, 0, 0, "decision"],
  ] as const) {
    expect(await world.collect(afterMs)).toMatchObject({ purgedVotes, purgedRecords });
    expect(await world.left(ids)).toEqual([left]);
  }
});

const GAP = { type: "gap", lineage: "", reason: "lost" };
/** When the sample ledger begins. */
const LEDGER_START_MS = Date.UTC(2027, 0, 1);
const LEDGERS = {
  off: async () => undefined,
  whole: () =>
    sampleLedger(
      { transactions: 2, frameVotes: 1, signerOf: simVoteSigner },
      { verify: simVerify },
    ),
  unreadable: async () => overriding(await LEDGERS.whole(), { read: async () => null }),
  gapped: async () => {
    const ledger = await LEDGERS.whole();
    const copy = await LedgerCopy.load(ledger, { verify: simVerify });
    unwrap(copy.offer(GAP, { revision: 50, step: 0, placed: true }));
    await copy.flush();
    return ledger;
  },
};

test.each([
  ["off", undefined, ["before", "since"]],
  ["unreadable", undefined, ["before", "since"]],
  ["gapped", undefined, ["before", "since"]],
  ["whole", undefined, ["before"]],
  ["whole", "archive", ["before", "since"]],
  ["off", "delete", []],
])(
  "with a ledger that is %s and the setting %s, old votes %j are archived",
  async (kind, voteHistory, archived) => {
    await world.pass(LEDGER_START_MS + 200 * DAY_MS - world.clock.nowMs());
    world.retention.recordVote(tx("before"), LEDGER_START_MS - DAY_MS);
    world.retention.recordVote(tx("since"), LEDGER_START_MS + 10 * DAY_MS);
    world.retention.recordVote(tx("young"), LEDGER_START_MS + 150 * DAY_MS);
    const collector = world.collector({ ledger: await LEDGERS[kind](), voteHistory });
    expect(await world.until(collector.runOnce())).toMatchObject({ retiredVotes: 2 });
    expect(world.retention.archivedVotes).toEqual(archived);
  },
);

test("a collector whose clock is wrong takes nothing before its time", async () => {
  const ids = await world.settle();
  for (world.skewMs of [400 * DAY_MS, -400 * DAY_MS])
    expect(await world.collect(HOUR_MS)).toMatchObject(NOTHING);
  expect(await world.left(ids)).toEqual(["all"]);
  const all = { purgedVotes: 1, purgedRecords: 1, retiredVotes: 1 };
  expect(await world.collect(100 * DAY_MS)).toMatchObject(all);
});

test("what is not settled, not confirmed in history, or voted on after what history has seen is kept", async () => {
  await world.vote("open", "7");
  const [unconfirmed = "", late = ""] = await world.settle(2);
  world.retention.submit({ txId: tx(unconfirmed), confirmedAtMs: null });
  world.position = world.shared.revision;
  await world.vote(late, "....7");
  const report = await world.collect(8 * DAY_MS);
  expect(report).toMatchObject({ purgedVotes: 0, purgedRecords: 0, kept: 2 });
  expect(await world.left(["open", unconfirmed, late])).toEqual(["all", "all", "all"]);
  world.position = "now";
  expect(await world.collect()).toMatchObject({ purgedVotes: 1, purgedRecords: 1, kept: 0 });
  expect(await world.left([late])).toEqual(["decision"]);
});

test("a collection that ends at any step is made good by the next, and a finished one leaves nothing to do", async () => {
  const points: string[] = [];
  // It ends with the first collection that passes all its steps.
  for (let crashAt = 0; points.length === crashAt; crashAt++) {
    expect(crashAt).toBeLessThanOrEqual(50);
    world = new GarbageWorld();
    const ids = await world.settle(3);
    let passed = 0;
    world.afterStep = (name) => {
      if (passed++ !== crashAt) return;
      points.push(name);
      throw new Error(`crash at ${name}`);
    };
    await world.collect(91 * DAY_MS).catch(() => {});
    world.afterStep = () => {};
    await world.collect();
    const { active, archived, votes } = world.retention;
    expect(await world.left(ids)).toEqual(ids.map(() => "decision"));
    for (const id of ids) expect(world.retention.purgedOf(tx(id))).toBe("all");
    expect([active, archived.toSorted(), votes]).toEqual([[], ids, []]);
    const { revision } = world.shared;
    expect([await world.collect(), world.shared.revision]).toMatchObject([NOTHING, revision]);
  }
  expect(new Set(points)).toEqual(new Set(["archived", "compacted", "noted", "purged", "retired"]));
});

test("a routine collection does not wait until etcd has freed its pages", async () => {
  await world.settle(10);
  world.compactMs = 5_000;
  expect(await world.collect()).toMatchObject({
    compactedRevision: world.shared.revision,
    durationMs: 0,
  });
});

test("an early purge does not stop for a slow compaction after every few pages", async () => {
  await world.settle(40);
  world.compactMs = 5_000;
  world.storage = () => ({ dbSizeBytes: 90, dbSizeInUseBytes: 90, quotaBytes: 100, alarms: [] });
  expect(await world.collect(600_000)).toMatchObject({ earlyVotes: 40, earlyRecords: 40 });
  // One before the purge, and one after each of its two levels.
  expect(world.compactions).toHaveLength(3);
});

test("compaction stays behind the projector and leaves the newest revisions", async () => {
  await world.settle(10);
  world.position = 5n;
  expect((await world.collect()).compactedRevision).toBe(5n);
  world.position = "now";
  for (const expected of [world.shared.revision - 7n, null])
    expect((await world.collect(0, 7)).compactedRevision).toBe(expected);
});

test("compaction waits for a ledger that advances, and not for one that has stalled", async () => {
  await world.settle(3);
  world.ledgerNext = 1;
  const collecting = world.collector().runOnce();
  for (; world.ledgerNext <= world.shared.revision; world.ledgerNext++) {
    await world.pass(20_000);
    expect(world.compactions).toEqual([]);
  }
  expect((await world.until(collecting)).compactedRevision).toBe(world.shared.revision);
  world.shared.publish([]);
  const { compactedRevision, durationMs } = await world.collect();
  expect([compactedRevision, durationMs < MINUTE_MS]).toEqual([world.shared.revision, true]);
});

test.each([
  ["history has not begun", { position: null }],
  ["history is of another etcd", { lineageId: "other" }],
  ["history is ahead of etcd, which was restored", { position: 10_000n }],
])("while %s nothing is taken from etcd", async (skipped, history) => {
  const ids = await world.settle();
  Object.assign(world, history);
  expect(await world.collect(40 * DAY_MS)).toMatchObject({ skipped, compactedRevision: null });
  expect([await world.left(ids), world.compactions]).toEqual([["all"], []]);
  // PostgreSQL's own rows have their own clock.
  expect(world.retention.archived).toEqual(ids);
});

test("a collection stops purging and compacting as soon as etcd is restored", async () => {
  const ids = await world.settle(3);
  world.afterStep = () => void (world.lineageId = "other");
  await expect(world.collect(2 * DAY_MS)).rejects.toThrow(/restored during the collection/);
  expect([await world.left(ids), world.compactions]).toEqual([["status", "all", "all"], []]);
});

/** 1,000 bytes a transaction whose votes are there and 200 without them, of a quota; what is purged counts until it is compacted away. */
function sized(ids: readonly string[], quotaBytes = 10_000): readonly string[] {
  let [compacted, inUse] = [0, 1_000 * ids.length];
  const bytesOf = (id: string): number => {
    const votes = world.shared.transactions.get(tx(id))?.votes;
    return votes === undefined ? 0 : votes.size === 0 ? 200 : 1_000;
  };
  world.storage = () => {
    if (world.compactions.length > compacted) inUse = ids.reduce((n, id) => n + bytesOf(id), 0);
    compacted = world.compactions.length;
    return { dbSizeBytes: quotaBytes * 0.9, dbSizeInUseBytes: inUse, quotaBytes, alarms: [] };
  };
  return ids;
}

test("above the high mark what is final goes early, oldest first, and only until below the low mark", async () => {
  const ids = sized(await world.settle(32), 40_000);
  const report = await world.collect(HOUR_MS);
  // Sixteen pages of one make a pass.
  expect(report).toMatchObject({ earlyVotes: 16, purgedVotes: 0, earlyRecords: 0 });
  expect(await world.left(ids)).toEqual(ids.map((_, i) => (i < 16 ? "status" : "all")));
  expect([report.after.dbSizeInUseBytes, report.defragmented]).toEqual([19_200, true]);
});

test("what goes early is forgotten only when watchers had fifteen seconds to see it", async () => {
  sized(await world.settle(8));
  const { revision } = world.shared;
  let purgedAtMs = 0;
  const forgottenAfterMs: number[] = [];
  world.afterStep = (name) => {
    if (name === "purged") purgedAtMs = world.clock.monotonicMs();
    if (name === "compacted" && (world.compactions.at(-1) ?? 0n) > revision)
      forgottenAfterMs.push(world.clock.monotonicMs() - purgedAtMs);
  };
  await world.collect(HOUR_MS, 10_000);
  expect(forgottenAfterMs.length).toBeGreaterThan(0);
  expect(Math.min(...forgottenAfterMs)).toBeGreaterThanOrEqual(15_000);
});

test("what was settled only minutes ago is kept, however full the tally is", async () => {
  const ids = sized(await world.settle(8, MINUTE_MS));
  // Eight minutes after the first: three are older than five.
  expect(await world.collect()).toMatchObject({ earlyVotes: 3, earlyRecords: 3 });
  expect(await world.left(ids)).toEqual(ids.map((_, i) => (i < 3 ? "decision" : "all")));
});

test("nothing goes before its charter's deadline, however full the tally is and early the rules", async () => {
  const rules = { deadlineMs: HOUR_MS };
  world = new GarbageWorld(testCluster({ trustees: 5, threshold: 4, rules }));
  sized(await world.settle(8));
  expect(await world.collect(59 * MINUTE_MS)).toMatchObject({ earlyVotes: 0, earlyRecords: 0 });
  expect((await world.collect(MINUTE_MS)).earlyVotes).toBeGreaterThan(0);
});

test("below the high mark nothing goes early", async () => {
  const ids = sized(await world.settle(7));
  expect(await world.collect(HOUR_MS)).toMatchObject({ earlyVotes: 0 });
  expect(await world.left(ids)).toEqual(ids.map(() => "all"));
});

test("a tally that is too full of what may not go is told of, and kept", async () => {
  for (const id of sized(names(9))) await world.vote(id, "7");
  expect(await world.collect(HOUR_MS)).toMatchObject({ earlyVotes: 0, earlyRecords: 0 });
  const message = "etcd is fuller than it should be, and nothing more in it may go yet";
  expect(logged(world.logger)).toContain(message);
});

test("a full etcd is compacted, defragmented and disarmed, whoever leads", async () => {
  await world.settle();
  const forEver = () => new Promise<never>(() => {});
  world.store.campaign("garbage-collector", "other", 10, forEver).catch(() => {});
  void world.collector().run(world);
  await world.pass(60_000);
  expect(world.compactions).toEqual([]);
  world.shared.storage = { ...FULL };
  await world.pass(100_000);
  expect(world.shared.storage).toMatchObject({ alarms: [], dbSizeBytes: 400 });
  expect(world.compactions.length).toBeGreaterThan(0);
});

/** Lets the alarm be raised, and a running collector react to it. */
async function raiseAlarm(dbSizeInUseBytes: number): Promise<void> {
  world.shared.storage = { ...FULL, dbSizeInUseBytes };
  for (let i = 0; i < 100 && world.shared.storage.alarms.length > 0; i++) await world.pass(1_000);
  await world.pass(30_000);
}

test.each([
  [/nothing more that may be removed/, "now"],
  [/history in PostgreSQL .* does not advance/, 2n],
  [/history has not begun/, null],
] as const)(
  "an alarm that returns after a futile collection asks for a higher quota: %s",
  async (cause, position) => {
    await world.settle();
    const collector = world.collector();
    void collector.run(world);
    await world.pass(1_000);
    world.position = position;
    await raiseAlarm(950);
    // The operator may have raised the quota already.
    expect(collector.checks()).toEqual([]);
    await raiseAlarm(950);
    const [check] = collector.checks();
    expect(check).toMatchObject({ name: "etcd quota", ok: false, diagnosis: "etcd-quota" });
    expect(check?.detail).toMatch(cause);
    await world.pass(2 * MINUTE_MS);
    expect(collector.checks()).toEqual([]);
  },
);

test("an alarm that returns after enough was freed asks for no higher quota", async () => {
  await world.settle();
  const collector = world.collector();
  void collector.run(world);
  for (const _ of [1, 2, 3]) {
    await raiseAlarm(400);
    expect(collector.checks()).toEqual([]);
  }
});

test("a file beyond the quota is rewritten, though what is free in it was not counted yet, and not in vain again", async () => {
  const collector = world.collector();
  const rewrites = async (dbSizeBytes: number, quotaBytes: number): Promise<boolean> => {
    const dbSizeInUseBytes = dbSizeBytes * 0.95;
    world.shared.storage = { dbSizeBytes, dbSizeInUseBytes, quotaBytes, alarms: [] };
    return (await world.until(collector.runOnce())).defragmented;
  };
  expect([await rewrites(1_100, 1_200), await rewrites(1_100, 1_000)]).toEqual([false, true]);
  // It became hardly smaller: the members' own quota must be higher.
  expect([await rewrites(1_100, 1_000), await rewrites(2_100, 1_000)]).toEqual([false, true]);
  // An alarm shows that it is theirs: once to make room, and once for what was freed since.
  world.shared.storage = { ...world.shared.storage, alarms: ["NOSPACE"] };
  world.defragmentations = 0;
  await world.until(collector.runOnce());
  expect(world.defragmentations).toBe(2);
});

test("of the collectors that see the alarm one defragments, and the others look again in their turn", async () => {
  await world.settle();
  world.shared.storage = { ...FULL };
  world.defragmentMs = 2_000;
  // The second sees the alarm before the first is done, the third after it.
  const collecting = [0, 0.25, 0.99].map((turn) => world.collector({ turn }).runOnce());
  const reports = await world.until(Promise.all(collecting));
  expect([reports.map((one) => one.disarmed), world.defragmentations]).toEqual([[1, 0, 0], 1]);
});

test("etcd is not asked to count many ids", async () => {
  await world.settle();
  world.retention.unpurgedCount = async () => ({ count: 1_000_000, isExact: false });
  const metrics = memoryMetrics();
  await world.until(world.collector({ metrics }).runOnce());
  expect(metrics.value("etcd_active_transactions")).toBe(1_000_000);
});

test("one of two collectors works, at the start and every hour, and says so in its metrics", async () => {
  await world.settle();
  const [metrics, idle, scope] = [memoryMetrics(), memoryMetrics(), testScope()];
  const both = [world.collector({ metrics }), world.collector({ metrics: idle, turn: 0.5 })];
  const running = both.map((collector) => collector.run(scope));
  await world.pass(26 * HOUR_MS);
  const runs = [metrics, idle].map((each) => each.value("gc_runs_total", { outcome: "done" }));
  expect([runs, metrics.value("gc_purged_total", { kind: "votes" })]).toEqual([[27, 0], 1]);
  expect(metrics.value("etcd_active_transactions")).toBe(1);
  expect(metrics.value("postgres_active_submissions")).toBe(1);
  expect(metrics.value("gc_last_success_timestamp_seconds")).toBeGreaterThan(0);
  scope.abort();
  await Promise.all(running);
});

test("the gauges follow etcd's storage between collections, and outlast its outage", async () => {
  const metrics = memoryMetrics();
  const ended = peek(world.collector({ metrics }).run(testScope()));
  await world.pass(1_000);
  world.storage = () => expect.fail("etcd is down");
  await world.pass(60_000);
  world.storage = () => ({ ...FULL, dbSizeBytes: 500, alarms: ["CORRUPT"] });
  await world.pass(30_000);
  const gauges = ["db_size_bytes", "db_size_in_use_bytes", "quota_bytes", "alarms"];
  expect(gauges.map((name) => metrics.value(`etcd_${name}`))).toEqual([500, 400, 1_000, 1]);
  expect([ended.value(), world.defragmentations]).toEqual([null, 0]);
});

const retirerOf = () => ({
  retire: vi.fn(async (txIds) => txIds.length),
  sweep: vi.fn(async () => 1),
  beginPass: vi.fn(),
});

test.each([
  ["works", 3, 3],
  ["fails", 1, 0],
])(
  "results are purged while the retirer %s, and a failure ends its calls",
  async (how, calls, retired) => {
    const ids = await world.settle(3);
    const [retirer, metrics] = [retirerOf(), memoryMetrics()];
    if (how === "fails") retirer.retire.mockRejectedValue(new Error("the chain is down"));
    await world.pass(8 * DAY_MS);
    const report = await world.until(world.collector({ retirer, metrics }).runOnce());
    expect(report).toMatchObject({ purgedVotes: 3, purgedRecords: 3, retiredResults: retired });
    expect(retirer.retire.mock.calls.flatMap(([txIds]) => txIds)).toEqual(ids.slice(0, calls));
    const purged = (kind) => metrics.value("gc_purged_total", { kind });
    expect(["votes", "records", "results"].map(purged)).toEqual([3, 3, retired]);
  },
);

test("the leader sweeps after each pause, but not without history, and reports a failed step", async () => {
  const [retirer, metrics] = [retirerOf(), memoryMetrics()];
  const problems = new Problems(world);
  void world.collector({ retirer, metrics, problems }).run(testScope());
  await world.pass(61_000);
  expect(metrics.value("gc_purged_total", { kind: "results" })).toBe(3);
  expect(retirer.beginPass).toHaveBeenCalledOnce();
  retirer.sweep.mockRejectedValue(new Error("the chain is down"));
  await world.pass(30_000);
  expect(problems.ofTasks(["retiring results"])).toHaveLength(1);
  world.position = null;
  await world.pass(30_000);
  expect([retirer.sweep.mock.calls.length, problems.all]).toEqual([4, []]);
});

test("PostgreSQL's rows go in bounded transactions, until one is not full", async () => {
  for (const name of ["archiveSubmissions", "retireVotes"])
    vi.spyOn(world.retention, name).mockResolvedValueOnce(1_000).mockResolvedValue(5);
  expect(await world.collect()).toMatchObject({ archivedSubmissions: 1_005, retiredVotes: 1_005 });
});

test.each([
  ["done", () => {}],
  ["skipped", () => (world.position = null)],
  ["failed", () => (world.storage = () => expect.fail("etcd is down"))],
])("a run that is %s is counted so, and only a success is dated", async (outcome, arrange) => {
  const metrics = memoryMetrics();
  arrange();
  const nowSeconds = world.clock.nowMs() / 1_000;
  await Promise.allSettled([world.until(world.collector({ metrics }).runOnce())]);
  expect(metrics.value("gc_runs_total", { outcome })).toBe(1);
  const dated = metrics.value("gc_last_success_timestamp_seconds");
  expect(dated).toBeCloseTo(outcome === "done" ? nowSeconds : 0, -1);
});
