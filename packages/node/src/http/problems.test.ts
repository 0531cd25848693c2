import type { NodeStatus, TrusteeView } from "@quorate/api";
import { NODE_STATUS } from "@quorate/testkit";
import { expect, test } from "vitest";
import { problemsOf, timeLag } from "./problems.ts";

const NOW_MS = 4_000_000;

const LOG = { name: "log", alert: "QuorumLost", remedyCode: "log-stalled" };
const PEERS = { name: "peers", alert: "NetworkPartitionSuspected" };
const STANDING = { name: "standing", alert: "TrusteeBanned" };
const DISK = { name: "disk", alert: "DiskNearlyFull", advisory: true };
const DELIVERY = { name: "delivery", alert: "SubmissionsStuck", remedyCode: "delivery-fails" };
const ACCOUNT = { name: "account", alert: "SubmitterLowBalance", remedyCode: "trustee-unfunded" };

/** @param decidedAtMs when the results that wait for a claim were decided */
function said(
  changes: readonly Partial<TrusteeView>[],
  {
    checks = [] as NodeStatus["checks"],
    decidedAtMs = [] as number[],
    missing = 0,
    log = null,
    order = "etcd",
    state = "THRESHOLD_REACHED",
    upMs = 3_600_000,
    lagMs = 0,
    questions = null,
  } = {},
) {
  const trustees = [0, 1, 2, 3, 4].map((i) => ({
    nodeId: `t${i}`,
    peerId: `p${i}`,
    online: true,
    ...changes[i],
  }));
  const status = {
    ...NODE_STATUS,
    nodeId: "t0",
    peerId: "p0",
    threshold: 4,
    rules: { settleMs: 1_000 },
    checks,
    trustees,
    order,
    log,
    questions,
  };
  const waitsMs = (one: string) => (one === state ? decidedAtMs.map((ms) => NOW_MS - ms) : []);
  return problemsOf(status as unknown as NodeStatus, {
    waitsMs,
    nowMs: NOW_MS,
    missing,
    upMs,
    lagMs,
  });
}

const causes = (...args: Parameters<typeof said>) => said(...args).map(({ cause }) => cause);

test("a healthy cluster has no problems", () => {
  expect(said([], { decidedAtMs: [NOW_MS - 5_000] })).toEqual([]);
});

test("an id that has timed out while all nodes run is a warning that names it", () => {
  const absence = { since: "2026-01-01T00:00:00.000Z", missed: "tx-9" };
  const named = "is absent: its node is online, and it has missed tx-9";
  expect(said([{}, { absence }, { absence }])).toMatchObject([
    { severity: "warning", cause: `t1 ${named}`, since: absence.since },
    { severity: "warning", cause: `t2 ${named}` },
    { severity: "warning", cause: "the next id may time out: 3 trustees vote, and 4 are needed" },
  ]);
});

test("an outlier, which casts no votes, is not also reported as absent", () => {
  const since = "2026-01-01T00:00:00.000Z";
  const results = { count: 0, names: [] };
  const questions = { dissenters: [{ nodeId: "t1", outlier: { name: "q", since }, results }] };
  const problems = said([{}, { absence: { since } }], { questions });
  expect(problems.filter(({ subject }) => subject === "t1")).toMatchObject([
    { alert: "TrusteeDisagrees", since },
  ]);
});

test("the quorum is lost when too few trustees are online and not banned", () => {
  const banned = { banned: true, banReason: "DOUBLE_VOTING" };
  expect(said([{}, banned, { online: false }])).toMatchObject([
    { severity: "critical", cause: "nothing is decided: 3 trustees can vote, and 4 are needed" },
    { cause: "t1 is banned for double voting", subject: "t1" },
    { cause: "t2 is offline", subject: "t2" },
  ]);
});

test("an offline trustee and a wrong clock are named", () => {
  expect(causes([{ clockOffsetMs: 9_000 }, { online: false }, { clockOffsetMs: -3_000 }])).toEqual([
    "t1 is offline",
    "no trustee may fail: 4 trustees vote, and 4 are needed",
    "t2 and t0 have different clocks: 3 s apart",
  ]);
});

test("results that no submitter takes are a problem, also without a link to it", () => {
  const decidedAtMs = [2_000, 1_000, NOW_MS];
  expect(causes([], { decidedAtMs })).toEqual([
    "no submitter is claiming the decided results: 2 wait",
  ]);
  expect(said([], { decidedAtMs })).toMatchObject([
    { alert: "SubmissionsStuck", since: "1970-01-01T00:00:01.000Z" },
  ]);
});

test("the cause of stuck results comes before them", () => {
  const alerts = said([], { decidedAtMs: [0], missing: 1 }).map(({ alert }) => alert);
  expect(alerts).toEqual(["StoreTampered", "SubmissionsStuck"]);
});

test("so are results that were claimed an hour ago, or are falsely called confirmed", () => {
  const claimed = { decidedAtMs: [1_000, NOW_MS - 900_000], state: "SUBMITTED" };
  expect(causes([], claimed)).toEqual(["claimed results do not become final: 1 wait"]);
  expect(said([], { missing: 2 })).toMatchObject([{ alert: "StoreTampered" }]);
});

test("every failing check is told in its own words, also an advisory one, and the worst first", () => {
  const checks = [
    { ...DISK, ok: false, detail: "full" },
    { ...PEERS, ok: true, detail: "many" },
    { name: "new", ok: false, detail: "odd" },
  ];
  expect(causes([], { checks })).toEqual(["t0, new: odd", "t0, disk: full"]);
});

test.each(["THRESHOLD_REACHED", "SUBMITTED"])(
  "the trustees' order blames no server for %s",
  (state) => {
    const checks = [LOG, DELIVERY, ACCOUNT].map((kind) => ({ ...kind, ok: false, detail: "bad" }));
    const found = said([], { order: "trustees", checks, state, decidedAtMs: [0], missing: 1 });
    expect(found).toHaveLength(5);
    for (const { cause, remedy } of found)
      expect(`${cause} ${remedy}`).not.toMatch(/etcd|submitter|results wait/);
  },
);

test("a diverged node does not claim that the quorum is lost", () => {
  const checks = [{ ...LOG, ok: false, detail: "diverged" }];
  expect(said([], { checks, log: { hasDiverged: true } })).toMatchObject([
    { alert: "LogDiverged" },
  ]);
});

test("too few peers suggest a partition, unless bans or a removal explain them", () => {
  const checks = [{ ...PEERS, ok: false, detail: "0 other trustees connected" }];
  const banned = { banned: true, banReason: "MINORITY_VOTE" };
  const isSuspected = (changes) =>
    said(changes, { checks }).some(({ alert }) => alert === "NetworkPartitionSuspected");
  expect([[], [{}, banned]].map(isSuspected)).toEqual([true, true]);
  const removed = { peerId: "another" };
  expect([[banned], [{}, banned, banned], [removed]].map(isSuspected)).not.toContain(true);
});

test("a node that a ban has cut off from the log does not call the others offline", () => {
  const checks = [LOG, PEERS, STANDING].map((kind) => ({ ...kind, ok: false, detail: "bad" }));
  const others = Array.from({ length: 4 }, () => ({ online: false }));
  const trustees = [{ banned: true, banReason: "DOUBLE_VOTING" }, ...others];
  const log = { connected: 1, needed: 4 };
  expect(causes(trustees, { checks, log, order: "trustees", decidedAtMs: [0] })).toEqual([
    "t0 is banned for double voting: the other trustees refuse this node's votes",
  ]);
});

test("a node that has just started says so, and soon reports the trustees that stay missing", () => {
  const checks = [LOG, PEERS].map((kind) => ({ ...kind, ok: false, detail: "1 connected" }));
  const alone = [{}, ...Array.from({ length: 4 }, () => ({ online: false }))];
  const alertsAfter = (upMs) => said(alone, { checks, upMs }).map(({ alert }) => alert);
  expect(alertsAfter(3_000)).toEqual(["NodeBehind"]);
  expect(alertsAfter(16_000)).toContain("QuorumLost");
  expect(said([], { upMs: 0 })).toEqual([]);
});

test("a node that is catching up does not claim that the quorum is lost, and keeps its own faults", () => {
  const checks = [
    { ...LOG, ok: false, detail: "it lacks 900 blocks", diagnosis: "catching-up" },
    { ...DISK, ok: false, detail: "full" },
  ];
  expect(said([], { checks, order: "trustees", decidedAtMs: [0] })).toMatchObject([
    { alert: "NodeBehind", cause: "t0 is behind the others: it lacks 900 blocks" },
    { alert: "DiskNearlyFull" },
  ]);
});

const FETCHING = [{ ...LOG, ok: false, detail: "it fetches", diagnosis: "catching-up" }];

test("catching up hides neither a lost quorum nor a ban, and becomes critical if it lasts", () => {
  const rankedOf = (changes, more) =>
    said(changes, { checks: FETCHING, ...more }).map(
      ({ alert, severity }) => `${alert} ${severity}`,
    );
  expect(rankedOf([], { log: { connected: 1, signing: 1, needed: 4 } })).toContain(
    "QuorumLost critical",
  );
  expect(rankedOf([{}, { banned: true }], {})).toEqual([
    "TrusteeBanned critical",
    "NodeBehind warning",
  ]);
  expect(rankedOf([], { lagMs: 121_000 })).toEqual(["NodeBehind critical"]);
});

test("the time of a lag starts anew once the node has caught up", () => {
  let nowMs = 0;
  const lagMsOf = timeLag({ monotonicMs: () => (nowMs += 5) });
  expect([FETCHING, FETCHING, [], FETCHING].map((checks) => lagMsOf({ checks }))).toEqual([
    0, 5, 0, 0,
  ]);
});
