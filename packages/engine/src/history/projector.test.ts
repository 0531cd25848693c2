import { doubleVotingEvidence, LIMITS, REPUTATION } from "@quorate/core";
import type { Change, StandaloneViolation } from "@quorate/ports";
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
import { afterEach, beforeEach, expect, test } from "vitest";
import { submitterMetrics } from "../telemetry/metrics.ts";
import { Problems } from "../util/problems.ts";
import { Projector, type ProjectorDependencies } from "./projector.ts";
import { nextOf, tx, World } from "../testing/node-world.ts";

let world: World;
let audit: MemoryAuditLog;
const stops: AbortController[] = [];

beforeEach(async () => {
  world = await World.open({ running: 1 });
  audit = createMemoryAuditLog();
});
afterEach(async () => {
  for (const stop of stops.splice(0)) stop.abort(new Error("the test is over"));
  await world.close();
});

const storeOn = (shared: SharedTally) => new MemoryTallyStore(shared, { clock: world.clock });

function start(others: Partial<ProjectorDependencies> = {}) {
  const { clock, cluster, shared } = world;
  const [stop, logger, metrics] = [new AbortController(), memoryLogger(), memoryMetrics()];
  stops.push(stop);
  const projector = new Projector({
    store: storeOn(shared),
    audit,
    clock,
    logger,
    problems: new Problems({ clock, logger: memoryLogger() }),
    metrics: submitterMetrics(metrics),
    verify: cluster.verify,
    ...others,
  });
  const ended = projector.run(stop).catch((error: unknown) => error);
  return {
    projector,
    metrics,
    ended,
    errors: () =>
      logger.records.flatMap(({ level, message }) => (level === "error" ? message : [])),
    stop: () => {
      stop.abort(new Error("stopped"));
      return ended;
    },
  };
}

/** A double vote by a trustee in one transaction, as a violation in that or another one. */
function violationOf(
  index: number,
  txId: string,
  votedTxId: string,
  cluster = world.cluster,
): StandaloneViolation["violation"] {
  const { nodeId, peerId } = nodeAt(cluster, index);
  const [first, second] = [7, 8].map((value) => vote(cluster, index, votedTxId, value));
  if (first === undefined || second === undefined) throw new Error("there are two votes");
  const evidence = doubleVotingEvidence(first, second);
  const type = "DOUBLE_VOTING";
  return { txId: tx(txId), peerId, nodeId, type, grade: "PROOF", evidence, detectedAtMs: 1 };
}

/** A history with votes, an equivocation, its ban, and an abort by silence. */
async function makeHistory(prefix: string): Promise<void> {
  const [node] = world.nodes;
  for (let i = 0; i < 5; i++) {
    node?.pipeline.offer(vote(world.cluster, i, `${prefix}-good`, 7));
    await world.clock.advance(20);
  }
  for (const i of [0, 1]) node?.pipeline.offer(vote(world.cluster, i, `${prefix}-silent`, 7));
  await world.clock.advance(20);
  node?.pipeline.judgeDeadline(tx(`${prefix}-silent`), 0);
  await world.clock.advance(20);
}

function rows() {
  const { votes, violations, bans, transactions } = audit.records();
  return {
    votes: votes.map((v) => `${v.txId}/${v.nodeId}`),
    violations: violations.map((v) => `${v.txId}/${v.type}`),
    bans: bans.map((b) => b.peerId),
    transactions: transactions.map((t) => `${t.txId}=${t.status}`),
  };
}

test("history is projected row by row, with the position it reaches", async () => {
  await makeHistory("a");
  world.nodes[0]?.pipeline.offer(vote(world.cluster, 0, "a-good", 8));
  await world.clock.advance(20);
  const { projector } = start();
  await world.clock.advance(1);
  expect(rows().votes).toHaveLength(7);
  // Nobody had claimed it yet, so the equivocation aborts what had reached the threshold.
  expect(rows().transactions).toEqual(["a-good=ABORTED_BYZANTINE", "a-silent=ABORTED_BYZANTINE"]);
  expect(rows().violations).toContain("a-good/DOUBLE_VOTING");
  expect(rows().bans).toHaveLength(1);
  expect(projector.position).toBe(world.shared.revision);
  expect(audit.records().votes[0]?.signature).toEqual(
    vote(world.cluster, 0, "a-good", 7).proof.signature,
  );
});

test("each change is recorded once, over failed appends and lost replies", async () => {
  const random = prng(7);
  let faults = 0;
  const fail = (): void => {
    if (random.below(3) !== 0) return;
    faults++;
    throw new Error("the connection is gone");
  };
  audit = createMemoryAuditLog({ faults: { before: fail, after: fail } });
  start();
  for (const prefix of ["a", "b", "c", "d"]) await makeHistory(prefix);
  await world.clock.advance(60_000);
  expect(faults).toBeGreaterThan(3);
  const clean = createMemoryAuditLog();
  start({ audit: clean });
  await world.clock.advance(1);
  expect(audit.records()).toEqual(clean.records());
  expect(await audit.reputations()).toEqual(await clean.reputations());
  expect(clean.records().votes).toHaveLength(28);
});

test("a projector that starts again goes on where the last one ended", async () => {
  const first = start();
  await makeHistory("a");
  await first.stop();
  const before = await audit.position();
  await makeHistory("b");
  expect(await audit.position()).toBe(before);
  // What it has already need not be there any more.
  if (before !== null) world.shared.compact(before);
  start();
  await world.clock.advance(1);
  expect(rows().votes).toHaveLength(14);
  expect(await audit.position()).toBe(world.shared.revision);
});

test("while the database is away nothing is lost, and the watch is held back", async () => {
  let away = true;
  audit = createMemoryAuditLog({
    faults: {
      before: (operation) => {
        if (away && operation === "append") throw new Error("away");
      },
    },
  });
  start();
  for (let i = 0; i < 1_500; i++) world.shared.publish([]);
  await makeHistory("a");
  await world.clock.advance(30_000);
  expect(await audit.position()).toBeNull();
  away = false;
  await world.clock.advance(10_000);
  expect(rows().votes).toHaveLength(7);
  expect(await audit.position()).toBe(world.shared.revision);
});

test("a second projector is refused as stale and ends, having recorded nothing twice", async () => {
  const one = start();
  const two = start();
  await makeHistory("a");
  await world.clock.advance(100);
  const errors = [await Promise.race([one.ended, two.ended])].map(String);
  expect(errors).toEqual([expect.stringContaining("another projector moved the position")]);
  expect(rows().votes).toHaveLength(7);
});

test("bans with their evidence and receipts come into history as they were, and a forged ban does not", async () => {
  const real = minorityOffence(world.cluster, 1);
  const { peerId, nodeId } = nodeAt(world.cluster, 2);
  const receipts = [0, 1].map((sequence) => auditRows.receipt(0n, "A", sequence).receipt);
  await world.store.recordViolation(real);
  world.shared.publish([{ kind: "ban", peerId, ban: { ...real.ban, peerId, nodeId } }]);
  await world.store.recordReceipts(receipts);
  start();
  await world.clock.advance(1);
  const { evidence, ...ban } = real.ban;
  expect(audit.records().bans).toMatchObject([
    { ...ban, epoch: 1, evidenceJson: JSON.stringify(evidence) },
  ]);
  expect(audit.records().receipts.map(({ receipt }) => receipt)).toEqual(receipts);
});

test("a ban under a charter that is adopted only later comes into history then", async () => {
  start();
  const next = nextOf(world.cluster);
  await world.store.recordViolation(minorityOffence(next, 1));
  await world.clock.advance(10_001);
  expect(audit.records().bans).toEqual([]);
  await world.advance(next);
  await world.clock.advance(1);
  expect(audit.records().bans).toMatchObject([{ epoch: 2 }]);
});

test("a violation that its evidence backs lowers a score, and one that somebody made up does not", async () => {
  const { errors } = start();
  // Signed in an epoch that comes after the projector has read the trustees for the first time.
  const forged = violationOf(0, "tx-forged", "tx-other");
  world.shared.publish([{ kind: "violation", violation: forged }]);
  await world.clock.advance(1);
  const next = nextOf(world.cluster);
  await world.advance(next);
  const genuine = violationOf(1, "tx-genuine", "tx-genuine", next);
  world.shared.publish([{ kind: "violation", violation: genuine }]);
  await world.clock.advance(1);
  const { violations } = audit.records();
  expect(violations.map((v) => [v.txId, v.verified])).toEqual([
    ["tx-forged", false],
    ["tx-genuine", true],
  ]);
  const proven = (await audit.reputations()).filter(({ state }) => state.proven);
  expect(proven.map(({ peerId }) => peerId)).toEqual([nodeAt(world.cluster, 1).peerId]);
  expect(errors()).toHaveLength(1);
});

test("who votes the decided value is forgiven a little, once", async () => {
  start();
  const { nodeId, peerId } = nodeAt(world.cluster, 1);
  const txId = tx("tx-silent");
  world.shared.publish([
    {
      kind: "violation",
      violation: {
        txId,
        peerId,
        nodeId,
        type: "SILENT_FAILURE",
        grade: "OPINION",
        evidence: { type: "SILENT_FAILURE", nodeId, openedAtMs: 0, deadlineAtMs: 1, voted: [] },
        detectedAtMs: 1,
      },
    },
  ]);
  for (let i = 0; i < 5; i++) world.nodes[0]?.pipeline.offer(vote(world.cluster, i, "tx-good", 7));
  await world.clock.advance(20);
  const { record } = await world.snapshot("tx-good");
  if (record === null) throw new Error("tx-good has a record");
  for (const status of ["SUBMITTED", "CONFIRMED"] as const) {
    world.shared.publish([
      { kind: "status", txId: tx("tx-good"), status, created: false },
      { kind: "record", txId: tx("tx-good"), record },
    ]);
    await world.clock.advance(20);
  }
  const found = (await audit.reputations()).find((row) => row.peerId === peerId);
  expect(found?.state.penalty).toBe(0.1 * REPUTATION.goodConductFactor);
});

test("the largest value survives the way into history, in a record as decimal text", async () => {
  for (let i = 0; i < 5; i++)
    world.nodes[0]?.pipeline.offer(vote(world.cluster, i, "tx", LIMITS.valueMax));
  start();
  await world.clock.advance(20);
  const { votes, transactions } = audit.records();
  expect(votes[0]?.value).toBe(LIMITS.valueMax);
  expect(transactions[0]?.recordJson).toContain(`"value":"${LIMITS.valueMax}"`);
});

test("a projector that is stopped far behind ends, though the watch has more in hand", async () => {
  let delivered = 0;
  class EagerStore extends MemoryTallyStore {
    // One answer of the store holds all of them, and is delivered to its end whatever the signal says.
    override async watch(
      ...[after, onChanges]: Parameters<MemoryTallyStore["watch"]>
    ): Promise<void> {
      for (let i = 1n; i <= 1_500n; i++) {
        await onChanges({ revision: after + i, changes: [] });
        delivered++;
      }
    }
  }
  audit.append = (_expected, _batch, options) =>
    new Promise((_resolve, reject) => {
      options?.signal?.addEventListener("abort", () => reject(new Error("aborted")));
    });
  const { stop } = start({ store: new EagerStore(world.shared, { clock: world.clock }) });
  await world.clock.advance(10);
  expect(delivered).toBeLessThan(1_500);
  expect(await stop()).toBeInstanceOf(Error);
  expect(delivered).toBe(1_500);
});

/** An etcd restored from a snapshot of the world's as it was at a revision. */
function restoredFrom(revision: bigint, lineage: string): SharedTally {
  const restored = new SharedTally({ clock: world.clock }, lineage);
  for (;;) {
    const set = world.shared.changesAfter(restored.revision);
    if (set === null || set.revision > revision) return restored;
    restored.publish(set.changes);
  }
}

/** A vote that comes after a restore. */
function lateVote(txId: string): Change {
  const { peerId, ...signed } = vote(world.cluster, 0, txId, 7);
  return { kind: "vote", txId: tx(txId), vote: signed, peerId };
}

test("an etcd restored from an older snapshot is folded again, and what comes later is projected", async () => {
  const first = start();
  await makeHistory("a");
  await makeHistory("b");
  await first.stop();
  const before = audit.records();
  const restored = restoredFrom(8n, "restored");
  expect(world.shared.revision).toBeGreaterThan(10n);
  const second = start({ store: storeOn(restored) });
  await world.clock.advance(1);
  const { bans, transactions, ...rest } = audit.records();
  expect(rest).toEqual({ ...rest, votes: before.votes, violations: before.violations });
  expect(transactions.map((t) => t.status)).toEqual(before.transactions.map((t) => t.status));
  expect(bans).toHaveLength(before.bans.length);
  expect(second.projector.position).toBe(restored.revision);
  restored.publish([lateVote("c")]);
  await world.clock.advance(1);
  expect(rows().votes).toHaveLength(before.votes.length + 1);
  expect(second.errors()).toHaveLength(1);
  expect(second.metrics.value("history_restarts_total")).toBe(1);
});

test("the same etcd gone back is noticed by its revision, and is not waited for", async () => {
  const first = start();
  await makeHistory("a");
  await first.stop();
  const back = restoredFrom(3n, world.shared.lineage);
  start({ store: storeOn(back) });
  back.publish([lateVote("c")]);
  await world.clock.advance(1);
  expect(rows().votes).toContain("c/node-001");
  expect(await audit.lineage()).toEqual({ id: world.shared.lineage, restarts: 1 });
});

test("of a restored etcd whose beginning is compacted away the present state is recorded", async () => {
  await audit.append(null, { revision: 3n, rows: [] });
  await audit.beginLineage({ position: 3n, restarts: 0 }, { id: "before", reason: null });
  await makeHistory("a");
  world.shared.compact(world.shared.revision);
  const { projector } = start();
  await world.clock.advance(1);
  expect(rows().votes).toHaveLength(7);
  expect(rows().transactions).toEqual(["a-good=THRESHOLD_REACHED", "a-silent=ABORTED_BYZANTINE"]);
  expect(projector.position).toBe(world.shared.revision);
  await makeHistory("b");
  await world.clock.advance(1);
  expect(rows().votes).toHaveLength(14);
});

test("a first projector that comes after a compaction records the present state, and goes on", async () => {
  await makeHistory("a");
  world.shared.compact(world.shared.revision);
  const { projector } = start();
  await world.clock.advance(1);
  expect(rows().votes).toHaveLength(7);
  expect(projector.position).toBe(world.shared.revision);
  expect(await audit.lineage()).toEqual({ id: world.shared.lineage, restarts: 0 });
  await makeHistory("b");
  expect(rows().votes).toHaveLength(14);
});

test("the present state whose last reply was lost is adopted, though etcd has moved on since", async () => {
  await makeHistory("a");
  world.shared.compact(world.shared.revision);
  const append = audit.append.bind(audit);
  let replies = 0;
  audit.append = async (expected, batch, options) => {
    const outcome = await append(expected, batch, options);
    if (batch.partial !== true && replies++ === 0) throw new Error("the reply is lost");
    return outcome;
  };
  const { projector } = start();
  await world.clock.advance(1);
  await makeHistory("b");
  await world.clock.advance(60_000);
  expect(projector.position).toBe(world.shared.revision);
  expect(rows().votes).toHaveLength(14);
});

test("when etcd is compacted beyond the position, that is told, and history begins again with the present state", async () => {
  const first = start();
  await makeHistory("a");
  await first.stop();
  await makeHistory("b");
  world.shared.compact(world.shared.revision);
  const { projector, metrics, errors } = start();
  await world.clock.advance(1);
  expect(rows().votes).toHaveLength(14);
  expect(await audit.lineage()).toEqual({ id: world.shared.lineage, restarts: 1 });
  expect(metrics.value("history_restarts_total")).toBe(1);
  expect(errors()).toEqual([expect.stringContaining("docs/OPERATIONS.md#retention")]);
  await makeHistory("c");
  expect(projector.position).toBe(world.shared.revision);
  expect(rows().votes).toHaveLength(21);
});
