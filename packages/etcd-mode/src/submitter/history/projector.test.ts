import { LIMITS, REPUTATION } from "@quorate/core";
import { StoreError } from "@quorate/core/ports";
import { Problems } from "@quorate/core/runtime";
import {
  auditRows,
  createMemoryAuditLog,
  type MemoryAuditLog,
  MemoryTallyStore,
  memoryLogger,
  memoryMetrics,
  minorityOffence,
  nodeAt,
  prng,
  SharedTally,
  vote,
} from "@quorate/testkit";
import { beforeEach, expect, test, vi } from "vitest";
import { submitterMetrics } from "../../../../engine/src/shared/monitoring/metrics.ts";
import { overriding } from "../../../../engine/src/shared/util/port-overrides.ts";
import {
  CLUSTER,
  DAY_MS,
  doubleOffence,
  logged,
  nextOf,
  silence,
  testScope,
  tx,
  voted,
} from "../../../../engine/src/testing/fixtures.ts";
import { World } from "../../../../engine/src/testing/node-world.ts";
import { whyNotPurge } from "./collection.ts";
import { recordedRollbackChecks } from "./continuity.ts";
import { Projector, type ProjectorDependencies } from "./projector.ts";

let world: World;
let audit: MemoryAuditLog;

beforeEach(async () => {
  world = await World.open({ running: 1 });
  audit = createMemoryAuditLog();
});

/** Starts a projector, and lets it catch up. */
async function start(others: Partial<ProjectorDependencies> = {}) {
  const { clock } = world;
  const [scope, logger, metrics] = [testScope(), memoryLogger(), memoryMetrics()];
  const problems = new Problems({ clock, logger: memoryLogger() });
  const parts = { store: world.client(), audit, clock, logger, problems, verify: CLUSTER.verify };
  const projector = new Projector({ ...parts, metrics: submitterMetrics(metrics), ...others });
  const ended = projector.run(scope).catch((error: unknown) => error);
  await world.pass(1);
  const stop = () => {
    scope.abort(new Error("stopped"));
    return ended;
  };
  return { projector, metrics, ended, stop, errors: () => logged(logger, "error") };
}

/** For each prefix seven votes: five that reach the threshold, and two that end by silence. */
async function makeHistory(...prefixes: readonly string[]): Promise<void> {
  for (const prefix of prefixes) {
    for (let i = 0; i < 5; i++) await world.votes(`${prefix}-good`, `${".".repeat(i)}7`);
    await world.votes(`${prefix}-silent`, "77");
    world.node.pipeline.judgeDeadline(tx(`${prefix}-silent`), 0);
    await world.pass(20);
  }
}

/** A projector has recorded this history, and has stopped. */
async function projected(...prefixes: readonly string[]): Promise<void> {
  const first = await start();
  await makeHistory(...prefixes);
  await first.stop();
}

const statuses = () => audit.records().transactions.map((t) => `${t.txId}=${t.status}`);
const compactAll = () => world.shared.compact(world.shared.revision);

async function expectCaughtUp(votes: number, { revision } = world.shared): Promise<void> {
  expect([audit.records().votes.length, await audit.position()]).toEqual([votes, revision]);
}

test("history is projected row by row, with the position it reaches", async () => {
  await makeHistory("a");
  await world.votes("a-good", "8");
  const { projector } = await start();
  await expectCaughtUp(7);
  // Nobody had claimed it yet, so the equivocation aborts what had reached the threshold.
  expect(statuses()).toEqual(["a-good=ABORTED_BYZANTINE", "a-silent=ABORTED_BYZANTINE"]);
  const { votes, violations, bans } = audit.records();
  expect(violations.map((v) => `${v.txId}/${v.type}`)).toContain("a-good/DOUBLE_VOTING");
  expect([bans.length, projector.position]).toEqual([1, world.shared.revision]);
  expect(votes[0]?.signature).toEqual(vote(CLUSTER, 0, "a-good", 7).proof.signature);
});

test("each change is recorded once, over failed appends and lost replies", async () => {
  const random = prng(7);
  let faults = 0;
  const fail = (): void => {
    if (random.below(3) === 0) throw new Error(`connection ${faults++} is gone`);
  };
  audit = createMemoryAuditLog({ faults: { before: fail, after: fail } });
  await start();
  await makeHistory("a", "b", "c", "d");
  await world.pass(60_000);
  expect(faults).toBeGreaterThan(3);
  const clean = createMemoryAuditLog();
  await start({ audit: clean });
  expect(audit.records()).toEqual(clean.records());
  expect(await audit.reputations()).toEqual(await clean.reputations());
  expect(clean.records().votes).toHaveLength(28);
});

test("a projector that starts again goes on where the last one ended", async () => {
  await projected("a");
  const before = await audit.position();
  await makeHistory("b");
  expect(await audit.position()).toBe(before);
  // What it has already need not be there any more.
  world.shared.compact(before!);
  await start();
  await expectCaughtUp(14);
});

test("while the database is away nothing is lost, and the watch is held back", async () => {
  await start();
  const before = await audit.position();
  const away = vi.spyOn(audit, "append").mockRejectedValue(new Error("away"));
  for (let i = 0; i < 1_500; i++) world.shared.publish([]);
  await makeHistory("a");
  await world.pass(30_000);
  expect(await audit.position()).toBe(before);
  away.mockRestore();
  await world.pass(10_000);
  await expectCaughtUp(7);
});

test("a failover that lost commits is named, and the next projector fills the gap", async () => {
  await projected("a");
  const replica = audit;
  audit = createMemoryAuditLog();
  let server = audit;
  const failingOver = new Proxy(audit, { get: (_, name) => server[name] });
  const first = await start({ audit: failingOver });
  await makeHistory("b");
  [server, audit] = [replica, replica];
  await makeHistory("c");
  expect(String(await first.ended)).toMatch(
    /PostgreSQL has lost commits.* went back from revision \d+ to \d+\. Restart every submitter/,
  );
  await start();
  await world.pass(100);
  await expectCaughtUp(21);
});

test("of two projectors the loser continues, and nothing is recorded twice", async () => {
  const onOvertaken = vi.fn();
  const ledger = { onWatch() {}, onChanges() {}, onOvertaken, prepare: async () => null };
  const [one, two] = [await start({ ledger }), await start({ ledger })];
  await makeHistory("a");
  await world.pass(2_000);
  expect(onOvertaken).toHaveBeenCalled();
  await one.stop();
  await makeHistory("b");
  await world.pass(2_000);
  await expectCaughtUp(14);
  expect(two.projector.position).toBe(world.shared.revision);
  const clean = createMemoryAuditLog();
  await start({ audit: clean });
  expect(await audit.reputations()).toEqual(await clean.reputations());
});

test("two projectors that both record the present state of a compacted etcd both continue", async () => {
  await projected("old");
  await makeHistory("a");
  compactAll();
  const append = audit.append.bind(audit);
  audit.append = (...call) => world.clock.sleep(100).then(() => append(...call));
  const both = [await start(), await start()];
  await world.pass(3_000);
  await expectCaughtUp(14);
  expect(await audit.lineage()).toMatchObject({ restarts: 1 });
  expect(both.map(({ projector }) => projector.position)).toEqual(
    Array(2).fill(world.shared.revision),
  );
});

test("bans with their evidence and receipts come into history as they were, and a forged ban does not", async () => {
  const real = minorityOffence(CLUSTER, 1);
  const { peerId, nodeId } = nodeAt(CLUSTER, 2);
  const receipts = [0, 1].map((sequence) => auditRows.receipt(0n, "A", sequence).receipt);
  await world.store.recordViolation(real);
  world.shared.publish([{ kind: "ban", peerId, ban: { ...real.ban, peerId, nodeId } }]);
  await world.store.recordReceipts(receipts);
  await start();
  const { evidence, ...ban } = real.ban;
  const row = { ...ban, epoch: 1, evidenceJson: JSON.stringify(evidence) };
  expect(audit.records().bans).toMatchObject([row]);
  expect(audit.records().receipts.map(({ receipt }) => receipt)).toEqual(receipts);
});

test("a ban under a charter that is adopted only later comes into history then", async () => {
  await start();
  await world.store.recordViolation(minorityOffence(nextOf(CLUSTER), 1));
  await world.pass(10_001);
  expect(audit.records().bans).toEqual([]);
  await world.advance();
  expect(audit.records().bans).toMatchObject([{ epoch: 2 }]);
});

test("such a ban is never added to a revision that history has already", async () => {
  const { projector } = await start();
  await world.store.recordViolation(minorityOffence(nextOf(CLUSTER), 1));
  await world.pass(1);
  await world.advance();
  await world.pass(10_001);
  const copied = projector.position;
  projector.wake();
  await world.pass(1);
  expect([projector.position, audit.records().bans]).toEqual([copied, []]);
  world.shared.publish([{ kind: "violation", violation: silence(2) }]);
  await world.pass(1);
  expect(audit.records().bans).toMatchObject([{ epoch: 2 }]);
});

test("a violation that its evidence backs lowers a score, and one that somebody made up does not", async () => {
  const { errors } = await start();
  const forged = { ...doubleOffence(CLUSTER, 0, "other").violation, txId: tx("forged") };
  world.shared.publish([{ kind: "violation", violation: forged }]);
  await world.pass(1);
  // Signed in an epoch that comes after the projector has read the trustees for the first time.
  const { violation } = doubleOffence(await world.advance(), 1, "genuine");
  world.shared.publish([{ kind: "violation", violation }]);
  await world.pass(1);
  const verdicts = audit.records().violations.map((v) => `${v.txId}: ${v.verified}`);
  expect([verdicts, errors().length]).toEqual([["forged: false", "genuine: true"], 1]);
  const proven = (await audit.reputations()).filter(({ state }) => state.proven);
  expect(proven).toMatchObject([{ peerId: violation.peerId }]);
});

test("who votes the decided value is forgiven a little, once", async () => {
  await start();
  const violation = silence(1);
  world.shared.publish([{ kind: "violation", violation }]);
  await world.votes("good", "77777");
  const { txId, record } = await world.snapshot("good");
  for (const status of ["SUBMITTED", "CONFIRMED"] as const) {
    const change = { kind: "status", txId, status, created: false } as const;
    world.shared.publish([change, { kind: "record", txId, record: record! }]);
    await world.pass(20);
  }
  const found = (await audit.reputations()).find((row) => row.peerId === violation.peerId);
  expect(found?.state.penalty).toBe(0.1 * REPUTATION.goodConductFactor);
});

test("the largest value survives the way into history, in a record as decimal text", async () => {
  for (let i = 0; i < 5; i++) world.node.pipeline.offer(vote(CLUSTER, i, "tx", LIMITS.valueMax));
  await start();
  const { votes, transactions } = audit.records();
  expect(votes[0]?.value).toBe(LIMITS.valueMax);
  expect(transactions[0]?.recordJson).toContain(`"value":"${LIMITS.valueMax}"`);
});

test("a projector that is stopped far behind ends, though the watch has more in hand", async () => {
  let delivered = 0;
  const store = world.client();
  // One answer of the store holds all of them, and is delivered to its end whatever the signal says.
  store.watch = async (after, onChanges) => {
    while (delivered < 1_500)
      await onChanges({ revision: after + BigInt(++delivered), changes: [] });
  };
  audit.append = (_expected, _batch, options) =>
    world.clock.sleep(DAY_MS, options).then(() => expect.fail("it is stopped before"));
  const { stop } = await start({ store });
  expect(delivered).toBeLessThan(1_500);
  expect([await stop(), delivered]).toEqual([expect.any(Error), 1_500]);
});

test("large revisions hold the watch back by their bytes, long before their number does", async () => {
  let delivered = 0;
  const store = world.client();
  const changes = Array(500).fill(voted(0, "large"));
  store.watch = async (after, onChanges, options) => {
    while (delivered < 60) await onChanges({ revision: after + BigInt(++delivered), changes });
    await world.clock.sleep(DAY_MS, options);
  };
  const away = vi.spyOn(audit, "append").mockRejectedValue(new Error("away"));
  await start({ store });
  expect(delivered).toBeLessThan(30);
  away.mockRestore();
  await world.pass(10_000);
  expect(await audit.position()).toBe(60n);
});

/** Starts a projector on an etcd that was restored from a snapshot of the world's at a revision. */
async function restoredFrom(revision: bigint, lineage: string) {
  const etcd = new SharedTally(world, lineage);
  for (const set of world.history) if (set.revision <= revision) etcd.publish(set.changes);
  const started = await start({ store: new MemoryTallyStore(etcd, world) });
  const voteLate = (): Promise<void> => {
    etcd.publish([voted(0, "late")]);
    return world.pass(1);
  };
  return { ...started, etcd, voteLate };
}

test("an etcd restored from an older snapshot is folded again, and what comes later is projected", async () => {
  await projected("a", "b");
  const kept = () => {
    const { votes, violations, bans } = audit.records();
    return [votes, violations, bans.length, statuses()];
  };
  const before = kept();
  expect(world.shared.revision).toBeGreaterThan(10n);
  const { etcd, voteLate, projector, errors, metrics } = await restoredFrom(8n, "restored");
  expect([kept(), projector.position]).toEqual([before, 8n]);
  await voteLate();
  await expectCaughtUp(15, etcd);
  expect([errors().length, metrics.value("history_restarts_total")]).toEqual([1, 1]);
});

test("the same etcd gone back is noticed by its revision, and is not waited for", async () => {
  await projected("a");
  const { etcd, voteLate } = await restoredFrom(3n, world.shared.lineage);
  await voteLate();
  await expectCaughtUp(8, etcd);
  expect(await audit.lineage()).toEqual({ id: world.shared.lineage, restarts: 1 });
});

/** History has `a` and `lost`. Then etcd goes back to before `lost`, and passes its old revision. */
async function rollBackAndPass(): Promise<void> {
  await projected("a");
  const rollBack = world.shared.copyData();
  await projected("lost");
  const reached = world.shared.revision;
  await world.close();
  rollBack();
  for (let i = 0; world.shared.revision <= reached; i++)
    world.shared.publish([voted(0, `new-${i}`)]);
}

test("a rollback is noticed after etcd has passed its old revision, and its loss is named", async () => {
  await rollBackAndPass();
  const { projector, errors } = await start();
  const txIds = audit.records().votes.map(({ txId }) => txId);
  expect(txIds).toEqual(expect.arrayContaining(["a-good", "lost-good", "new-0"]));
  expect(projector.position).toBe(world.shared.revision);
  expect(errors()).toEqual([expect.stringContaining("etcd went back")]);
  const loss = "etcd has lost 2 ids (lost-silent, lost-good)";
  expect(projector.rollback).toMatchObject({ loss, isInLedger: false });
  const { rollback } = projector;
  expect(recordedRollbackChecks(rollback, world.clock.nowMs())).toMatchObject([
    { name: "rollback", ok: false, advisory: true, detail: expect.stringContaining(loss) },
  ]);
  expect(recordedRollbackChecks(rollback, world.clock.nowMs() + DAY_MS)).toEqual([]);
});

test("the collector purges nothing between a rollback and the restart of history", async () => {
  await rollBackAndPass();
  const ports = { audit, store: world.client() };
  expect(await whyNotPurge(ports, {})).toContain("restored");
  await start();
  expect(await whyNotPurge(ports, {})).toBeNull();
});

test("a position that release 0.5.0 has stored or moved is no rollback", async () => {
  /** That release stores no bookmark. */
  const projectedByOld = async (prefix: string): Promise<void> => {
    const old = await start({ store: overriding(world.client(), { bookmark: async () => null }) });
    await makeHistory(prefix);
    await old.stop();
  };
  await projectedByOld("a");
  await projected("b");
  await projectedByOld("c");
  await projected();
  await projectedByOld("d");
  compactAll();
  await projected("e");
  await expectCaughtUp(35);
  expect(await audit.lineage()).toMatchObject({ restarts: 0 });
});

async function ofAnotherEtcd(): Promise<void> {
  await audit.append(null, { revision: 3n, rows: [] });
  await audit.beginLineage({ position: 3n, restarts: 0 }, { id: "before", reason: null });
}

test.for([
  ["empty", async () => {}, 0, 0],
  ["of an etcd that was restored since", ofAnotherEtcd, 0, 1],
  ["behind the compaction", () => projected("old"), 7, 1],
] as const)(
  "a history that is %s records the present state of a compacted etcd, and goes on",
  async ([, begin, oldVotes, restarts]) => {
    await begin();
    await makeHistory("a");
    compactAll();
    const { projector, metrics, errors } = await start();
    await expectCaughtUp(oldVotes + 7);
    const mine = statuses().filter((row) => row.startsWith("a-"));
    expect(mine).toEqual(["a-good=THRESHOLD_REACHED", "a-silent=ABORTED_BYZANTINE"]);
    expect(await audit.lineage()).toEqual({ id: world.shared.lineage, restarts });
    expect(metrics.value("history_restarts_total")).toBe(restarts);
    const advice = expect.stringContaining("docs/operate/cluster.md#retention");
    if (oldVotes > 0) expect(errors()).toEqual([advice]);
    await makeHistory("b");
    await expectCaughtUp(oldVotes + 14);
    expect(projector.position).toBe(world.shared.revision);
  },
);

test("a vote that only a compacted etcd's remaining revisions hold is copied too", async () => {
  await makeHistory("a");
  compactAll();
  // The present state lacks this vote, as if a trustee had deleted it.
  world.shared.publish([voted(0, "deleted")]);
  await makeHistory("b");
  await start();
  await expectCaughtUp(15);
  expect(statuses()).toContain("b-silent=ABORTED_BYZANTINE");
});

test("the present state whose last reply was lost is adopted, though etcd has moved on since", async () => {
  await makeHistory("a");
  compactAll();
  const append = audit.append.bind(audit);
  let replies = 0;
  audit.append = async (expected, batch, options) => {
    const outcome = await append(expected, batch, options);
    if (batch.partial !== true && replies++ === 0) throw new Error("the reply is lost");
    return outcome;
  };
  await start();
  await makeHistory("b");
  await world.pass(60_000);
  await expectCaughtUp(14);
});

test("the first votes after a pause wait, and go with those that follow them", async () => {
  await start({ gatherMs: 400 });
  const append = vi.spyOn(audit, "append");
  await world.votes("lone", "7777");
  await world.votes("lone", "....7");
  expect(append).not.toHaveBeenCalled();
  await world.pass(400);
  expect(append).toHaveBeenCalledOnce();
  await expectCaughtUp(5);
});

test.each([
  { kind: "signature" },
  { kind: "status", txId: tx("lone"), status: "CONFIRMED", created: false },
  { kind: "status", txId: tx("lone"), status: "ABORTED_BYZANTINE", created: false },
])("their wait ends at %j, so that an id's history is there with its outcome", async (change) => {
  await start({ gatherMs: 400 });
  await world.votes("lone", "7777");
  expect(audit.records().votes).toEqual([]);
  world.shared.publish([change]);
  await world.pass(1);
  await expectCaughtUp(4);
});

test("votes that arrive together with an outcome do not wait", async () => {
  await world.votes("lone", "7777");
  const revision = world.shared.revision + 1n;
  const outcome = { kind: "status", txId: tx("lone"), status: "CONFIRMED", created: false };
  const store = world.client();
  const watch = store.watch.bind(store);
  store.watch = async (_after, take, options) => {
    await world.clock.sleep(10, options);
    await take({ revision, changes: [...world.changes("vote"), outcome] });
    await watch(revision, take, options);
  };
  world.shared.publish([]);
  await start({ store, gatherMs: 400 });
  await world.pass(20);
  expect(audit.records().votes).toHaveLength(4);
});

/** A ledger's writer that has entries for each batch, and a database that notes what it gets. */
function ledgerBeside(failures: Error[]) {
  const staged = { append: { entries: "some" }, stored: vi.fn(), refused: vi.fn() };
  const ledger = { onWatch: vi.fn(), onChanges: vi.fn(), prepare: vi.fn(async () => staged) };
  const appended: unknown[] = [];
  const append: typeof audit.append = async (expected, { ledger: entries, ...batch }, call) => {
    if (entries !== undefined && failures.length > 0) throw failures.shift();
    appended.push(entries);
    return await audit.append(expected, batch, call);
  };
  return { staged, appended, parts: { ledger, audit: overriding(audit, { append }) } };
}

test.each([
  ["an outage", new StoreError("UNAVAILABLE", "it is down", { retryable: true }), true],
  ["a bug", new Error("a bug"), true],
  ["a refusal", new StoreError("REFUSED", "it is wrong", { retryable: false }), false],
])("after %s, history is stored, with the ledger's entries if it can be", async (_, error, has) => {
  await projected("a");
  const { revision } = world.shared;
  const { staged, appended, parts } = ledgerBeside([error]);
  const { projector } = await start(parts);
  projector.wake();
  await world.pass(1_000);
  expect([parts.ledger.onWatch.mock.calls, parts.ledger.prepare.mock.calls]).toMatchObject([
    [[revision]],
    [[revision, {}, false]],
  ]);
  expect(appended).toEqual([has ? staged.append : undefined]);
  const told = [staged.stored.mock.calls, staged.refused.mock.calls];
  expect(told).toEqual(has ? [[[]], []] : [[], [[error]]]);
  await makeHistory("b");
  await world.pass(1_000);
  await expectCaughtUp(14);
  expect(parts.ledger.onChanges.mock.lastCall[0].revision).toBe(world.shared.revision);
});

test("the gauges show the position, and how far etcd is ahead of it", async () => {
  await makeHistory("a");
  const { metrics } = await start({ newestRevision: () => world.shared.revision + 5n });
  await world.pass(1_000);
  const gauges = ["projector_revision", "projector_lag_revisions"].map((name) =>
    metrics.value(name),
  );
  expect(gauges).toEqual([Number(world.shared.revision), 5]);
});

test("after a rollback, the ledger is asked for its gap until one is stored", async () => {
  await projected("a");
  const rollback = { atMs: 1, loss: "", isInLedger: false };
  const { staged, parts } = ledgerBeside([]);
  const continuity = async () => ({ bookmark: null, rollback });
  const { projector } = await start({ ...parts, audit: overriding(parts.audit, { continuity }) });
  for (const coversRollback of [false, true, false]) {
    Object.assign(staged, { coversRollback });
    projector.wake();
    await world.pass(1_000);
  }
  expect(parts.ledger.prepare.mock.calls.map((call) => call[2])).toEqual([true, true, false]);
});
