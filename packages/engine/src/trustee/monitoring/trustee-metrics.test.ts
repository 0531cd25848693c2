import type { NodeId } from "@quorate/core";
import type { Change, ChangeSet } from "@quorate/core/ports";
import {
  type MemoryMetrics,
  memoryMetrics,
  minorityOffence,
  nodeAt,
  testCluster,
} from "@quorate/testkit";
import { beforeEach, expect, test } from "vitest";
import { TallyView } from "../../shared/tally/tally-view.ts";
import { CLUSTER, tx, voted } from "../../testing/fixtures.ts";
import { TrusteeBoard } from "./trustee-metrics.ts";

const nodeId = (index: number) => nodeAt(CLUSTER, index).nodeId;

let metrics: MemoryMetrics;
let view: TallyView;
let board: TrusteeBoard;
let absent: readonly NodeId[];

beforeEach(() => {
  metrics = memoryMetrics();
  view = new TallyView();
  absent = [];
  board = new TrusteeBoard(metrics, (name) => (absent.includes(name) ? 9_000 : null));
  refresh();
});

/** @returns how many trustees could vote, while these are connected */
function refresh(...open: readonly number[]): number | null {
  const link = { address: "/ip4", direction: "inbound", openedAtMs: 1, roundTripMs: 20 } as const;
  const connections = open.map((index) => ({ ...link, peerId: nodeAt(CLUSTER, index).peerId }));
  const peers = { connections, self: nodeAt(CLUSTER, 0).peerId };
  const status = { listening: [], mesh: [], subscribers: [], ...peers };
  board.refresh(CLUSTER.set, view, status, [
    { name: "etcd", ok: true },
    { name: "peers", ok: false },
  ]);
  return metrics.value("quorum_trustees_voting");
}

function apply(...changes: readonly Change[]): void {
  const set: ChangeSet = { revision: view.revision + 1n, changes };
  board.note(set, view);
  view.apply(set);
}

function present(index: number): Change {
  const { nodeId, peerId } = nodeAt(CLUSTER, index);
  const presence = { nodeId, peerId, addresses: [], apiUrl: null, version: "1", startedAtMs: 1 };
  return { kind: "presence", peerId, presence };
}

const opened: Change = { kind: "status", txId: tx("a"), status: "COLLECTING", created: true };
const banThird = () => view.setBan(nodeAt(CLUSTER, 2).peerId, minorityOffence(CLUSTER, 2).ban);
/** A metric of the first three trustees. */
const series = (name: string) => [0, 1, 2].map((i) => metrics.value(name, { node: nodeId(i) }));

test("votes are counted from 0, each once, and late only after the change that claimed their id", () => {
  const counts = () => [...series("trustee_votes_total"), ...series("trustee_late_votes_total")];
  expect(counts()).toEqual([0, 0, 0, 0, 0, 0]);
  apply(opened, voted(1, "a"));
  apply(voted(1, "a"));
  apply({ ...opened, status: "SUBMITTED", created: false }, voted(2, "a"));
  apply(voted(0, "a"));
  expect(counts()).toEqual([1, 1, 1, 1, 0, 0]);
});

test("a silence is a missed vote, and an absent trustee is still reachable", () => {
  const { violation } = minorityOffence(CLUSTER, 1);
  apply(present(0), present(1), present(2), { kind: "violation", violation });
  apply({ kind: "violation", violation: { ...violation, type: "SILENT_FAILURE" } });
  expect(series("trustee_missed_votes_total")).toEqual([0, 1, 0]);
  absent = [nodeId(1)];
  banThird();
  expect([refresh(), metrics.value("quorum_trustees_reachable")]).toEqual([1, 2]);
});

test("a trustee counts as relayed while it has a circuit and no direct connection", () => {
  const to = (index, address) => ({ peerId: nodeAt(CLUSTER, index).peerId, address });
  const connections = [to(1, "/ip4/p2p-circuit"), to(2, "/ip4"), to(2, "/ip4/p2p-circuit")];
  board.refresh(CLUSTER.set, view, { connections, self: nodeAt(CLUSTER, 0).peerId }, []);
  expect(series("trustee_relayed")).toEqual([0, 1, 0]);
  refresh();
  expect(series("trustee_relayed")).toEqual([0, 0, 0]);
});

test("a stranger makes no series", () => {
  apply(voted(5, "a", testCluster({ trustees: 6, threshold: 4 })));
  expect(metrics.value("trustee_votes_total", { node: "node-006" })).toBeNull();
});

test("the board shows who is connected, how far away, and how many could vote", () => {
  apply(present(0), present(1), present(2));
  banThird();
  expect([refresh(1), metrics.value("quorum_threshold")]).toEqual([2, 4]);
  expect(series("trustee_connected")).toEqual([null, 1, 0]);
  expect(series("trustee_round_trip_seconds")[1]).toBe(0.02);
  expect(["etcd", "peers"].map((check) => metrics.value("node_check", { check }))).toEqual([1, 0]);
  expect(metrics.value("node_check", { check: "log" })).toBeNaN();
});

test("without etcd it is unknown how many could vote", () => {
  apply(present(0), present(1));
  const status = { listening: [], mesh: [], subscribers: [], connections: [] };
  const self = nodeAt(CLUSTER, 0).peerId;
  board.refresh(CLUSTER.set, view, { ...status, self }, [{ name: "etcd", ok: false }]);
  expect([metrics.value("quorum_trustees_voting"), refresh()]).toEqual([Number.NaN, 2]);
});

test("an absent trustee counts as not voting, online or not, and no banned one is absent", () => {
  apply(present(0), present(1));
  absent = [nodeId(1), nodeId(2)];
  expect(refresh()).toBe(1);
  banThird();
  refresh();
  expect(series("trustee_absent_since_timestamp_seconds").slice(1)).toEqual([9, 0]);
  absent = [];
  expect(refresh()).toBe(2);
});

test("a ban is shown until the trustee leaves the charter", () => {
  banThird();
  refresh();
  expect(series("trustee_banned")).toEqual([0, 0, 1]);
  const status = { listening: [], mesh: [], subscribers: [], connections: [] };
  const { set } = testCluster({ trustees: 2, threshold: 2 });
  board.refresh(set, view, { ...status, self: nodeAt(CLUSTER, 0).peerId }, []);
  expect(series("trustee_banned")).toEqual([0, 0, 0]);
});

test("a clock's offset is that of a connection which knows it, and ends with the connection", () => {
  const to = (clockOffsetMs) => ({ peerId: nodeAt(CLUSTER, 1).peerId, address: "", clockOffsetMs });
  const connections = [to(-2_000), to(null)];
  board.refresh(CLUSTER.set, view, { connections, self: nodeAt(CLUSTER, 0).peerId }, []);
  expect(series("trustee_clock_offset_seconds")).toEqual([null, -2, null]);
  expect(board.clockOffsetMs(nodeId(1))).toBe(-2_000);
  refresh();
  expect(series("trustee_clock_offset_seconds")).toEqual([null, Number.NaN, null]);
  expect(board.clockOffsetMs(nodeId(1))).toBeNull();
});
