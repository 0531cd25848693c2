// The judge's rounds, with scripted witnesses. pausing.test.ts covers it in a whole watch.

import { Problems } from "@quorate/core/runtime";
import { memoryLogger, memoryMetrics, SimClock } from "@quorate/testkit";
import { expect, onTestFinished, test, vi } from "vitest";
import { Doubt } from "../../deposits/errors.ts";
import { word } from "../../deposits/testing/entry.ts";
import { WATCH_LIMITS } from "../limits.ts";
import { ClaimBook } from "./claim-book.ts";
import { ClaimJudge } from "./claim-judge.ts";
import { watchCounters } from "./metrics.ts";
import { openWatchFile } from "./watch-file.ts";
import { fitnessOf } from "./watch-state.ts";

const { claimsAtOnce, idleLookMs, lapseMs, restMs } = WATCH_LIMITS;
const POLL_MS = 2_000;
const DELAY_MS = 3_600_000;
const REFUTED = { kind: "refuted", why: "it is forged" };

function setUp(count, settings = {}) {
  const [clock, logger, metrics] = [new SimClock(), memoryLogger(), memoryMetrics()];
  const database = openWatchFile(":memory:", {});
  onTestFinished(() => database.close());
  const claims = new ClaimBook(database, clock, POLL_MS);
  for (let ordinal = 0; ordinal < count; ordinal++) {
    const key = word(ordinal);
    claims.add({ key, logHash: key, transactionHash: key, ordinal, kind: "paid" }, 1);
  }
  const source = { evidence: { kind: "unknown", why: "it is not final" }, wasCrowdedOut: false };
  const state = { block: 5, isPaused: false, isArmed: true, resumedAtMs: 0, delayMs: DELAY_MS };
  const paid = { kind: "paid", atMs: clock.nowMs() };
  const guard = {
    look: vi.fn(async () => ({ timeMs: clock.nowMs(), ...state })),
    standingOf: vi.fn(async () => paid),
  };
  const examine = vi.fn(async (due) => {
    const examined = due.map((claim) => ({ claim, evidence: source.evidence }));
    return { examined, isSourceUp: true, wasCrowdedOut: source.wasCrowdedOut };
  });
  const guardian = { pause: vi.fn(async () => ({ kind: "paused" })) };
  const problems = new Problems({ clock, logger });
  const judge = new ClaimJudge(
    { pollMs: POLL_MS, marginMs: 0, ...settings },
    {
      clock,
      logger,
      problems,
      claims,
      guard,
      guardian,
      witness: { examine },
      counters: watchCounters(metrics),
      hasAllClaims: () => true,
      isCatchingUp: () => false,
      overdueBlock: () => 5,
    },
  );
  return {
    claims,
    source,
    state,
    guard,
    guardian,
    judge,
    metrics,
    logger,
    /** @returns how many claims it has checked, and the pause that it asks for */
    round: async (afterMs = 0) => {
      await clock.advance(afterMs);
      const pauseMs = await judge.judgeDue();
      return [examine.mock.lastCall[0].length, pauseMs];
    },
    failing: () => problems.checks().flatMap(({ name, ok }) => (ok ? [] : name)),
    lapses: () => fitnessOf(judge.duties(), []).lapses.map(({ reason }) => reason),
  };
}

test("a backlog is verified without a pause, and the watch is behind until then", async () => {
  const { source, round, lapses, metrics } = setUp(claimsAtOnce + 2);
  source.evidence = { kind: "verified" };
  expect([await round(), lapses()]).toEqual([[claimsAtOnce, 0], ["behind"]]);
  expect([await round(), lapses()]).toEqual([[2, POLL_MS], []]);
  expect(metrics.value("observer_watch_verified_total")).toBe(claimsAtOnce + 2);
});

test.each([
  ["is paused once", {}, 1, ["refuted"]],
  ["is paused already", { isPaused: true }, 0, ["guard", "refuted"]],
  ["can't be paused", { isArmed: false }, 0, ["refuted", "pause"]],
])(
  "after many forgeries the guard %s, and the rounds slow down",
  async (_, state, pauses, checks) => {
    const world = setUp(claimsAtOnce + 2);
    world.source.evidence = REFUTED;
    Object.assign(world.state, state);
    expect(await world.round()).toEqual([claimsAtOnce, POLL_MS]);
    expect(world.guardian.pause).toHaveBeenCalledTimes(pauses);
    expect([world.metrics.value("observer_watch_pauses_total"), world.failing()]).toEqual([
      pauses,
      checks,
    ]);
  },
);

test("a forgery stays refuted through outages of the guard and of the source", async () => {
  const { source, guard, guardian, claims, logger, round } = setUp(1);
  guardian.pause.mockResolvedValue({ kind: "failed", problem: "no funds" });
  source.evidence = REFUTED;
  await round();
  source.evidence = { kind: "unknown", why: "it is down" };
  guard.standingOf.mockRejectedValueOnce(new Doubt("it is down"));
  for (let rounds = 0; rounds < 2; rounds++) await round(idleLookMs);
  expect(claims.judged("refuted").first).toMatchObject([{ why: REFUTED.why }]);
  expect(guardian.pause).toHaveBeenCalledTimes(2);
  expect(logger.records.filter(({ level }) => level === "error")).toHaveLength(1);
});

test.each([
  ["a claim's state", "standingOf", ["behind"]],
  ["the guard's state", "look", ["destination"]],
])(
  "a watch is unhealthy once it can't read %s for long, and recovers",
  async (_, read, reasons) => {
    const { guard, claims, round, lapses, failing } = setUp(1);
    await round();
    expect(failing()).toEqual([]);
    const usual = guard[read].getMockImplementation();
    guard[read].mockRejectedValue(new Doubt("it is down"));
    for (let rounds = 0; rounds < 4; rounds++) await round(lapseMs / 4);
    expect([lapses(), claims.judged("unverified").count]).toEqual([[], 1]);
    await round(lapseMs / 4);
    expect([lapses(), failing().includes("unverified")]).toEqual([reasons, true]);
    guard[read].mockImplementation(usual);
    await round(lapseMs);
    expect(lapses()).toEqual([]);
  },
);

test("the rounds shrink while rate limits block their requests, and then grow", async () => {
  const { source, round } = setUp(40);
  const sizes = [];
  for (source.wasCrowdedOut of [true, true, true, false, false, false])
    sizes.push((await round())[0]);
  // A full queue adds its oldest claim.
  expect(sizes).toEqual([16, 5, 2, 2, 3, 4]);
});

test.each([
  [{}, 0],
  [{ isPaused: true }, 1],
  [{ isArmed: false }, 1],
  [{ resumedAtMs: 1 }, 1],
])("after the guard's change %j, %i resting claims are due", async (change, due) => {
  const { guard, state, claims, round } = setUp(1);
  guard.standingOf.mockResolvedValue({ kind: "void" });
  for (const afterMs of [0, 600_000]) await round(afterMs);
  Object.assign(state, change);
  await round(idleLookMs);
  expect(claims.due().claims).toHaveLength(due);
});

test.each([
  ["usually", {}, () => {}, idleLookMs],
  ["with idlePollMs", { idlePollMs: 12_000 }, () => {}, restMs.guard],
  ["after an event", { idlePollMs: 12_000 }, ({ judge }) => judge.noteEvent(), idleLookMs],
  ["at a passed block", { idlePollMs: 12_000, block: 4 }, () => {}, idleLookMs],
  ["at an old block", { idlePollMs: 12_000, timeMs: 0 }, () => {}, idleLookMs],
])(
  "an idle judge reads the guard in time: %s",
  async (_, { idlePollMs, ...state }, act, everyMs) => {
    const world = setUp(0, { idlePollMs });
    Object.assign(world.state, state);
    await world.round();
    act(world);
    await world.round(everyMs - 1);
    expect(world.guard.look).toHaveBeenCalledOnce();
    await world.round(1);
    expect(world.guard.look).toHaveBeenCalledTimes(2);
  },
);

test.each(["look", "standingOf"])(
  "a bug in the guard's %s is not taken for an outage",
  async (read) => {
    const { guard, round } = setUp(1);
    guard[read].mockRejectedValue(new TypeError("a bug"));
    await expect(round()).rejects.toThrow(TypeError);
  },
);
