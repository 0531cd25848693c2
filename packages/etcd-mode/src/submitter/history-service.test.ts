// The service's modes, with an election that the test decides.
import { Problems } from "@quorate/core/runtime";
import { createMemoryAuditLog, memoryLogger, memoryMetrics } from "@quorate/testkit";
import { expect, onTestFinished, test, vi } from "vitest";
import { submitterMetrics } from "../../../engine/src/shared/monitoring/metrics.ts";
import { CLUSTER } from "../../../engine/src/testing/fixtures.ts";
import { Tally } from "../../../engine/src/testing/tally.ts";
import { HistoryService } from "./history-service.ts";

const POLL_MS = 2_000;

function scriptedElection() {
  const election = {
    /** The leader's name, null, or an error to throw. */
    holder: "other",
    elect: () => {},
    lease: new AbortController(),
    leader: async () => {
      if (election.holder instanceof Error) throw election.holder;
      return election.holder;
    },
    campaign: async (_name, candidate, _ttl, lead, { signal }) => {
      await new Promise((resolve, reject) => {
        election.elect = resolve;
        signal.addEventListener("abort", () => reject(signal.reason));
      });
      Object.assign(election, { holder: candidate, lease: new AbortController() });
      return await lead(election.lease.signal);
    },
  };
  return election;
}

async function setUp() {
  const world = new Tally();
  const { clock, store } = world;
  const [audit, metrics, logger] = [createMemoryAuditLog(), memoryMetrics(), memoryLogger()];
  const problems = new Problems({ clock, logger });
  const election = scriptedElection();
  const onFatal = vi.fn();
  const writeBeacon = vi.spyOn(store, "writeBeacon");
  const collector = {
    run: vi.fn((until) => clock.sleep(Infinity, until)),
    checks: () => [{ name: "etcd quota", ok: true }],
  };
  const service = new HistoryService(
    { candidate: "own", leaseTtlSeconds: 10 },
    {
      clock,
      store,
      audit,
      metrics,
      logger,
      problems,
      election,
      collector,
      onFatal,
      verify: CLUSTER.verify,
      charters: store,
      submitterMetrics: submitterMetrics(metrics),
    },
  );
  service.onConfig(await world.config());
  service.start(world.shared.revision);
  world.watch((set) => service.onChanges(set), world.shared.revision);
  onTestFinished(() => service.stop());
  /** Votes on an id, and waits. @returns whether history has its votes */
  const copies = async (txId) => {
    await world.pass(POLL_MS);
    await world.vote(txId, "77");
    await world.pass(POLL_MS);
    return audit.records().votes.some((vote) => vote.txId === txId);
  };
  return { world, service, election, collector, metrics, problems, onFatal, writeBeacon, copies };
}

test("a standby copies nothing, also while the election can't be read, but runs the collector", async () => {
  const { service, election, collector, copies } = await setUp();
  expect(await copies("a")).toBe(false);
  election.holder = new Error("etcd is down");
  expect([await copies("b"), service.isCopying]).toEqual([false, false]);
  service.onGap(5_000n);
  const checks = [{ name: "projector", ok: true }, { name: "etcd quota" }];
  expect(service.status()).toMatchObject({ position: null, isCatchingUp: false, checks });
  expect(collector.run).toHaveBeenCalledOnce();
});

test("without a leader history is copied, until another process is elected", async () => {
  const { world, service, election, metrics, onFatal, writeBeacon, copies } = await setUp();
  for (const txId of ["a", "b"]) {
    election.holder = null;
    expect(await copies(txId)).toBe(true);
    expect(service.status().position).toBe(world.shared.revision);
    election.holder = new Error("etcd is down");
    expect(await copies(`${txId}-outage`)).toBe(true);
    election.holder = "other";
    expect(await copies(`${txId}-later`)).toBe(false);
    expect([service.status().position, metrics.value("projector_revision")]).toEqual([null, 0]);
  }
  expect([writeBeacon.mock.calls, onFatal.mock.calls]).toEqual([[], []]);
});

test.each(["other", null])("after the leader %s, an elected process takes over", async (holder) => {
  const { world, service, election, metrics, writeBeacon, copies } = await setUp();
  election.holder = holder;
  await world.pass(POLL_MS);
  election.elect();
  expect(await copies("a")).toBe(true);
  await world.pass(60_000);
  expect(writeBeacon).toHaveBeenCalledOnce();
  expect(metrics.value("peer_reputation", { node: CLUSTER.set.trustees[0].nodeId })).not.toBeNull();
  await service.stop();
  expect(await copies("b")).toBe(false);
});

/** An elected process that then hears of a revision this far beyond its history. */
async function setUpBehind(revisions) {
  const scene = await setUp();
  scene.election.elect();
  await scene.world.pass(POLL_MS);
  scene.service.onGap(scene.service.status().position + revisions);
  return scene;
}

test.each([
  [1_000n, 1],
  [1_001n, 0],
])("%s revisions behind, a lost lease ends the process %i times", async (revisions, times) => {
  const { world, service, election, metrics, onFatal } = await setUpBehind(revisions);
  expect(service.status().isCatchingUp).toBe(times === 0);
  expect(metrics.value("projector_lag_revisions")).toBe(Number(revisions));
  election.lease.abort();
  await world.pass(2 * POLL_MS);
  expect(onFatal).toHaveBeenCalledTimes(times);
});

test("between leases history is copied, and the process ends if another one is elected", async () => {
  const { world, election, onFatal, writeBeacon, copies } = await setUpBehind(5_000n);
  election.lease.abort();
  election.holder = null;
  expect(await copies("a")).toBe(true);
  election.elect();
  await world.pass(10_000);
  expect([writeBeacon.mock.calls.length, onFatal.mock.calls]).toEqual([1, []]);
  election.lease.abort();
  election.holder = "other";
  await world.pass(POLL_MS);
  expect(onFatal).toHaveBeenCalledOnce();
});

test("history that stays behind for over a minute is reported", async () => {
  const { world, problems } = await setUpBehind(5n);
  await world.pass(60_000);
  expect(problems.ofTasks(["keeping history current"])).toEqual([]);
  await world.pass(3 * POLL_MS);
  expect(problems.ofTasks(["keeping history current"])).toHaveLength(1);
});
