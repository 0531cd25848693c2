// The tracker with its own file and clients, behind a scripted node and source.
import { rmSync, writeFileSync } from "node:fs";
import { json } from "node:stream/consumers";
import { observerSchema } from "@quorate/platform/settings";
import {
  loopbackServer,
  memoryLogger,
  memoryMetrics,
  SimClock,
  scratchFile,
} from "@quorate/testkit";
import { expect, onTestFinished, test, vi } from "vitest";
import { EVENT, Provider, postTo, rawLog, VAULT } from "../../deposits/testing/entry.ts";
import { ObserverState } from "../state.ts";
import { ROUTE, signal } from "../testing/stage.ts";
import { claimOn } from "../testing/watch-stage.ts";
import { depositFileOf } from "./deposit-book.ts";
import { Inbox } from "./inbox.ts";
import { TRACKER_LIMITS } from "./limits.ts";
import { TrackerRunner } from "./tracker-runner.ts";

const LOGS = [rawLog(10, 1), { ...rawLog(10, 1, 1), data: `0x${"9".padStart(64, "0")}` }];

async function setUp() {
  const clock = new SimClock();
  const node = { problem: undefined };
  const server = await loopbackServer(async (request, response) => {
    const findings = (await json(request)).deposits.map(() => ({ stage: "payable" }));
    response.setHeader("content-type", "application/json");
    response.end(JSON.stringify({ findings, assets: [], problem: node.problem }));
  });
  const tokenFile = scratchFile("vote.token");
  writeFileSync(tokenFile, "qrt_vote_test", { mode: 0o600 });
  const rpcUrls = ["http://127.0.0.1:1"];
  const settings = observerSchema.parse({
    node: { url: server.url, tokenFile },
    source: { rpcUrls, chainId: 1, address: VAULT, event: EVENT, startBlock: 0 },
    destination: { chainId: 2, consumer: ROUTE.consumer },
    stateFile: scratchFile("observer.db"),
  });
  const state = new ObserverState(":memory:", 0);
  const voter = { state };
  const events = LOGS.map((log, ordinal) => {
    const { key, logHash, transactionHash } = claimOn(log, ordinal);
    const seenMs = clock.nowMs() - 60_000;
    return { key, hash: logHash, transactionHash, block: 10, attempt: 1, seenMs, isOpen: false };
  });
  state.storeVerified(LOGS[0].transactionHash, events, []);
  const providers = [new Provider({ final: 20, fork: 0, logs: LOGS, others: 0 })];
  const metrics = memoryMetrics();
  const runner = new TrackerRunner(
    { settings },
    { inbox: new Inbox(), voterState: () => voter.state },
    { clock, logger: memoryLogger(), metrics, post: postTo(() => providers, clock) },
  );
  onTestFinished(() => (runner.close(), state.close()));
  const metric = (name, labels) => metrics.value(`observer_deposits_${name}`, labels);
  return { clock, node, voter, events, runner, metric, path: depositFileOf(settings.stateFile) };
}

test("deposits are checked through the node, get their own logs, and show in the metrics", async () => {
  const { clock, events, runner, metric } = await setUp();
  expect(await runner.round(signal)).toBe(TRACKER_LIMITS.roundMs);
  expect([metric("unchecked"), metric("payable_seconds")]).toEqual([2, 0]);
  await runner.round(signal);
  await clock.advance(10_000);
  await runner.round(signal);
  expect(events.map(({ key }) => runner.book.get(key).amount)).toEqual([25n, 9n]);
  const stage = "payable";
  expect(metric("unpaid", { stage })).toBe(2);
  expect([metric("oldest_unpaid_seconds", { stage }), metric("payable_seconds")]).toEqual([70, 10]);
  expect(["unchecked", "reverting_seconds", "failing_seconds"].map((name) => metric(name))).toEqual(
    [0, 0, 0],
  );
});

test.each([
  ["the node can't read its chain", ({ node }) => (node.problem = "it is down"), true],
  ["the route has stopped", ({ voter }) => (voter.state = null), false],
  ["the file is damaged", ({ path }) => writeFileSync(path, "x".repeat(8_192)), false],
])("rounds fail while %s, and then recover", async (_, arrange, isOpen) => {
  const world = await setUp();
  const { clock, runner, metric } = world;
  const { state } = world.voter;
  const sinceMs = clock.nowMs();
  arrange(world);
  for (let rounds = 0; rounds < 2; rounds++) {
    await expect(runner.round(signal)).rejects.toThrow();
    await clock.advance(5_000);
  }
  expect([runner.failure.sinceMs, metric("failing_seconds")]).toEqual([sinceMs, 10]);
  expect(runner.book !== null).toBe(isOpen);
  world.node.problem = undefined;
  world.voter.state = state;
  if (!isOpen) rmSync(world.path, { force: true });
  expect([await runner.round(signal), runner.failure]).toEqual([TRACKER_LIMITS.roundMs, null]);
});

test("failed rounds back off until one succeeds", async () => {
  const { clock, runner } = await setUp();
  const pauses = [null, null, 500, null];
  const times = [];
  vi.spyOn(runner, "round").mockImplementation(async () => {
    times.push(clock.monotonicMs());
    return pauses.shift() ?? Promise.reject(new Error("the round fails"));
  });
  const stop = new AbortController();
  const ended = runner.run(stop).catch(() => {});
  await clock.advance(9_000);
  stop.abort();
  await ended;
  expect(times).toEqual([0, 2_000, 6_000, 6_500, 8_500]);
});
