import { REPUTATION, type Trustee, type ViolationType } from "@quorate/core";
import type { AuditRow } from "@quorate/ports";
import {
  createMemoryAuditLog,
  type MemoryAuditLog,
  MemoryTallyStore,
  memoryLogger,
  memoryMetrics,
  nodeAt,
  SharedTally,
  SimClock,
  testCluster,
} from "@quorate/testkit";
import { beforeEach, describe, expect, test } from "vitest";
import { submitterMetrics } from "../telemetry/metrics.ts";
import { Problems } from "../util/problems.ts";
import { ReputationKeeper } from "./reputation-keeper.ts";
import { nextOf, tx } from "../testing/node-world.ts";

const cluster = testCluster({ trustees: 5, threshold: 3 });
const { set } = cluster;

let clock: SimClock;
let store: MemoryTallyStore;
let audit: MemoryAuditLog;
let keeper: ReputationKeeper;
let revision: bigint;
let away: boolean;
let metrics = memoryMetrics();
let logger = memoryLogger();

beforeEach(async () => {
  clock = new SimClock();
  store = new MemoryTallyStore(new SharedTally({ clock }), { clock });
  await store.initCluster(set);
  away = false;
  audit = createMemoryAuditLog({
    faults: {
      before: () => {
        if (away) throw new Error("PostgreSQL is away");
      },
    },
  });
  metrics = memoryMetrics();
  logger = memoryLogger();
  revision = 0n;
  keeper = newKeeper();
  return () => store.stop();
});

function newKeeper(): ReputationKeeper {
  const problems = new Problems({ clock, logger });
  const dependencies = { store, audit, clock, logger, problems };
  return new ReputationKeeper({ ...dependencies, metrics: submitterMetrics(metrics) });
}

async function record(row: AuditRow): Promise<void> {
  const expected = await audit.position();
  revision += 1n;
  await audit.append(expected, { revision, rows: [{ ...row, revision }] });
}

/** Violations of a trustee, now, each in a transaction of its own. */
async function blame(index: number, times: number, type: ViolationType): Promise<void> {
  const { nodeId, peerId } = nodeAt(cluster, index);
  for (let i = 0; i < times; i++) {
    await record({
      kind: "violation",
      txId: tx(`tx-${revision}`),
      peerId,
      nodeId,
      type,
      grade: type === "DOUBLE_VOTING" ? "PROOF" : "OPINION",
      evidenceJson: "{}",
      detectedAtMs: clock.nowMs(),
      verified: true,
    });
  }
}

const gauge = (index: number): number | null =>
  metrics.value("peer_reputation", { node: nodeAt(cluster, index).nodeId });

describe("scores", () => {
  test("every trustee has one from the start, and it falls and recovers", async () => {
    await blame(1, 2, "SILENT_FAILURE");
    await keeper.review();
    expect([0, 1, 2, 3, 4].map(gauge)).toEqual([1, 0.8, 1, 1, 1]);
    await clock.advance(REPUTATION.halfLifeMs);
    await keeper.review();
    expect(gauge(1)).toBeCloseTo(0.9, 6);
  });

  test("of who is no trustee there is none, whatever history says of it", async () => {
    const stranger = nodeAt(testCluster({ trustees: 1, threshold: 1, seed: 9 }), 0);
    const { peerId } = stranger;
    for (let i = 0; i < 9; i++)
      await record({
        kind: "violation",
        txId: tx(`s-${i}`),
        peerId,
        nodeId: null,
        type: "SILENT_FAILURE",
        grade: "OPINION",
        evidenceJson: "{}",
        detectedAtMs: clock.nowMs(),
        verified: true,
      });
    await keeper.review();
    expect([0, 1, 2, 3, 4].map(gauge)).toEqual([1, 1, 1, 1, 1]);
  });

  test("who has left the trustees keeps its label", async () => {
    const { epochVersion } = await store.readConfig();
    const trustees: readonly Trustee[] = set.trustees.slice(0, 4);
    const { set: charter } = nextOf(cluster, { trustees });
    const advanced = store.advanceCharter({ charter, signatures: [] }, epochVersion);
    expect(await advanced).toBe("changed");
    await blame(4, 9, "SILENT_FAILURE");
    await keeper.review();
    expect(gauge(4)).toBeCloseTo(0.1, 6);
  });
});

test("while a server is away it waits, and then goes on", async () => {
  const stop = new AbortController();
  away = true;
  const running = keeper.run({ signal: stop.signal });
  await clock.advance(20_000);
  expect(gauge(1)).toBeNull();
  away = false;
  await blame(1, 9, "SILENT_FAILURE");
  await clock.advance(20_000);
  expect(gauge(1)).toBeCloseTo(0.1, 3);
  stop.abort(new Error("the test is over"));
  await clock.advance(1);
  await running;
});
