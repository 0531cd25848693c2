import { REPUTATION, type Trustee } from "@quorate/core";
import {
  createMemoryAuditLog,
  type MemoryAuditLog,
  memoryLogger,
  memoryMetrics,
  type MemoryMetrics,
  MemoryTallyStore,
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
let keeper: ReputationKeeper;
let audit: MemoryAuditLog;
let metrics: MemoryMetrics;
let away: boolean;

beforeEach(async () => {
  clock = new SimClock();
  store = new MemoryTallyStore(new SharedTally({ clock }), { clock });
  await store.initCluster(set);
  away = false;
  const before = (): void => {
    if (away) throw new Error("PostgreSQL is away");
  };
  audit = createMemoryAuditLog({ faults: { before } });
  metrics = memoryMetrics();
  const parts = { store, audit, clock, problems: new Problems({ clock, logger: memoryLogger() }) };
  keeper = new ReputationKeeper({ ...parts, metrics: submitterMetrics(metrics) });
  return () => store.stop();
});

/** Silences of a trustee, now, each in a transaction of its own. */
async function blame(index: number, times: number, of = cluster): Promise<void> {
  const { nodeId, peerId } = nodeAt(of, index);
  const what = { kind: "violation", type: "SILENT_FAILURE", grade: "OPINION" } as const;
  const facts = { nodeId, peerId, evidenceJson: "{}", detectedAtMs: clock.nowMs(), verified: true };
  for (let i = 0; i < times; i++) {
    const position = await audit.position();
    const revision = (position ?? 0n) + 1n;
    const rows = [{ ...what, ...facts, txId: tx(`tx-${revision}`), revision }];
    await audit.append(position, { revision, rows });
  }
}

const gauge = (index: number): number | null =>
  metrics.value("peer_reputation", { node: nodeAt(cluster, index).nodeId });

describe("scores", () => {
  test("every trustee has one from the start, and it falls and recovers", async () => {
    await blame(1, 2);
    await keeper.review();
    expect([0, 1, 2, 3, 4].map(gauge)).toEqual([1, 0.8, 1, 1, 1]);
    await clock.advance(REPUTATION.halfLifeMs);
    await keeper.review();
    expect(gauge(1)).toBeCloseTo(0.9, 6);
  });

  test("of who is no trustee there is none, whatever history says of it", async () => {
    await blame(0, 9, testCluster({ trustees: 1, threshold: 1, seed: 9 }));
    await keeper.review();
    expect([0, 1, 2, 3, 4].map(gauge)).toEqual([1, 1, 1, 1, 1]);
  });

  test("who has left the trustees keeps its label", async () => {
    const { epochVersion } = await store.readConfig();
    const trustees: readonly Trustee[] = set.trustees.slice(0, 4);
    const { set: charter } = nextOf(cluster, { trustees });
    const advanced = store.advanceCharter({ charter, signatures: [] }, epochVersion);
    expect(await advanced).toBe("changed");
    await blame(4, 9);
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
  await blame(1, 9);
  await clock.advance(20_000);
  expect(gauge(1)).toBeCloseTo(0.1, 3);
  stop.abort(new Error("the test is over"));
  await clock.advance(1);
  await running;
});
