import { REPUTATION } from "@quorate/core";
import { Problems } from "@quorate/core/runtime";
import {
  auditRows,
  createMemoryAuditLog,
  memoryLogger,
  memoryMetrics,
  nodeAt,
  type TestNode,
  testCluster,
} from "@quorate/testkit";
import { expect, test, vi } from "vitest";
import { submitterMetrics } from "../../../engine/src/shared/monitoring/metrics.ts";
import { CLUSTER, names, nextOf, tx } from "../../../engine/src/testing/fixtures.ts";
import { Tally } from "../../../engine/src/testing/tally.ts";
import { ReputationKeeper } from "./reputation-keeper.ts";

function stage() {
  const tally = new Tally();
  const { clock, store } = tally;
  const [audit, metrics] = [createMemoryAuditLog(), memoryMetrics()];
  const parts = { store, audit, clock, problems: new Problems({ clock, logger: memoryLogger() }) };
  const keeper = new ReputationKeeper({ ...parts, metrics: submitterMetrics(metrics) });
  /** Stretches of absence of a trustee, now, each ended by a vote. */
  const blame = async ({ nodeId, peerId }: TestNode, times: number): Promise<void> => {
    const what = { kind: "violation", type: "SILENT_FAILURE", grade: "OPINION" } as const;
    const evidenceJson = JSON.stringify({ openedAtMs: clock.nowMs() + 1 });
    const row = {
      ...what,
      nodeId,
      peerId,
      detectedAtMs: clock.nowMs(),
      evidenceJson,
      verified: true,
    };
    for (const id of names(times)) {
      const revision = ((await audit.position()) ?? 0n) + 1n;
      const back = { ...auditRows.vote(revision, id, "A"), nodeId, peerId, issuedAtMs: 0 };
      const rows = [back, { ...row, revision, txId: tx(id) }];
      await audit.append(await audit.position(), { revision, rows });
    }
  };
  const scores = () =>
    CLUSTER.nodes.map((n) => metrics.value("peer_reputation", { node: n.nodeId }));
  return { tally, audit, keeper, blame, scores };
}

test("every trustee has a score from the start, which falls and recovers, and a stranger has none", async () => {
  const { tally, keeper, blame, scores } = stage();
  await blame(nodeAt(CLUSTER, 1), 2);
  await blame(nodeAt(testCluster({ trustees: 1, threshold: 1, seed: 9 }), 0), 9);
  await keeper.review();
  expect(scores()).toEqual([1, 0.8, 1, 1, 1]);
  await tally.pass(REPUTATION.halfLifeMs);
  await keeper.review();
  expect(scores()[1]).toBeCloseTo(0.9, 6);
});

test("who has left the trustees keeps its label", async () => {
  const { tally, keeper, blame, scores } = stage();
  await tally.advance(nextOf(CLUSTER, { trustees: CLUSTER.set.trustees.slice(0, 4) }));
  await blame(nodeAt(CLUSTER, 4), 9);
  await keeper.review();
  expect(scores()[4]).toBeCloseTo(0.1, 6);
});

test("while a server is away it waits, and then goes on", async () => {
  const { tally, audit, keeper, blame, scores } = stage();
  const away = vi.spyOn(audit, "reputations").mockRejectedValue(new Error("PostgreSQL is away"));
  void keeper.run(tally);
  await tally.pass(20_000);
  expect(scores()[1]).toBeNull();
  away.mockRestore();
  await blame(nodeAt(CLUSTER, 1), 9);
  await tally.pass(20_000);
  expect(scores()[1]).toBeCloseTo(0.1, 3);
});
