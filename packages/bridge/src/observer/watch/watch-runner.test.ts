import { writeFileSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { memoryLogger, memoryMetrics, quietMetrics, scratchFile } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { inSimulatedTime, postTo, rawLog, word } from "../../deposits/testing/entry.ts";
import { claimOn, GUARDIAN, WatchStage } from "../testing/watch-stage.ts";
import { watchFileOf } from "./watch-file.ts";
import { WatchRunner } from "./watch-runner.ts";

test.each([0, 8])(
  "a hold that release 0.4.0 forgot is found again, if the guard's kind is unreadable for %i polls",
  async (polls) => {
    const log = rawLog(2, 1);
    const stage = new WatchStage([log], scratchFile("observer.db"));
    const { clock, guard, settings } = stage;
    settings.watch.keyFile = scratchFile("guardian.key");
    writeFileSync(settings.watch.keyFile, word(7), { mode: 0o600 });
    const post = postTo(() => [...stage.sourceProviders, ...stage.guardProviders], clock);
    const environment = { clock, logger: memoryLogger(), metrics: quietMetrics, post };
    const stateAfter = async (count) => {
      const runner = new WatchRunner(null, settings, environment);
      const stop = new AbortController();
      runner.open();
      const running = runner.run(stop.signal);
      await inSimulatedTime(clock, () => clock.sleep(count * settings.watch.pollMs, {}));
      const state = runner.state();
      stop.abort();
      await inSimulatedTime(clock, () => running);
      return state;
    };

    // Release 0.4.0 takes every guard for a basic one, and stores no holds.
    guard.mine({ kind: "held", claim: claimOn(log) });
    await stateAfter(3);
    const file = new DatabaseSync(watchFileOf(settings.stateFile, "guard"));
    expect(file.prepare("DELETE FROM hold").run().changes).toBe(1);
    file.close();

    // Zero required approvals is a malformed answer.
    Object.assign(guard, { guardians: [GUARDIAN], approvalsRequired: 0 });
    clock.schedule(polls * settings.watch.pollMs, () => (guard.approvalsRequired = 1));
    expect((await stateAfter(polls + 6)).approvals).toMatchObject({ waiting: 1 });
  },
);

/** A runner on a stage, with a key unless `hasKey` is false. It runs until the test ends. */
function startRunner(stage, { hasKey = true, ...more } = {}) {
  const { clock, settings } = stage;
  settings.watch.keyFile = scratchFile("guardian.key");
  if (hasKey) writeFileSync(settings.watch.keyFile, word(7), { mode: 0o600 });
  const metrics = memoryMetrics();
  const post = postTo(() => [...stage.sourceProviders, ...stage.guardProviders], clock);
  const environment = { clock, logger: memoryLogger(), metrics, post, ...more };
  const runner = new WatchRunner("usdc", settings, environment);
  const stop = new AbortController();
  runner.open();
  const running = runner.run(stop.signal);
  onTestFinished(() => (stop.abort(), inSimulatedTime(clock, () => running)));
  return {
    runner,
    metric: (name, labels) => metrics.value(`observer_watch_${name}`, labels),
    poll: (count) => inSimulatedTime(clock, () => clock.sleep(count * settings.watch.pollMs, {})),
    failing: () => runner.checks().flatMap(({ name, ok }) => (ok ? [] : name)),
  };
}

test("a runner waits for its guard, and then passes on its first source block and events", async () => {
  const log = rawLog(2, 1);
  const stage = new WatchStage([log], scratchFile("observer.db"));
  stage.guard.firstSourceBlock = 1;
  stage.guard.mine({ kind: "paid", claim: claimOn(log) });
  for (const provider of stage.guardProviders) provider.serveBlock = () => null;
  const [enrolled, passed] = [[], []];
  const { runner, metric, poll, failing } = startRunner(stage, {
    enrolRoute: (firstSourceBlock) => void enrolled.push(firstSourceBlock),
    onGuardTransaction: ({ block }) => passed.push(block),
  });
  expect(runner.state().lapses).toMatchObject([{ reason: "behind" }]);
  await poll(2);
  expect(runner.state()).toMatchObject({ lapses: [{ reason: "destination" }], isBlind: false });
  expect(failing()).toContain("usdc watch guard");
  expect([runner.hasVerified(claimOn(log)), metric("lag_seconds")]).toEqual([false, 4]);

  for (const provider of stage.guardProviders) provider.serveBlock = (block) => block;
  await poll(4);
  expect([enrolled, passed, runner.guardTransactions]).toEqual([[1], [1], 1]);
  expect(runner.state()).toMatchObject({ isPaused: false, approvals: undefined });
  const claims = [claimOn(log), claimOn(log, 1), claimOn(rawLog(2, 777))];
  expect(claims.map((claim) => runner.hasVerified(claim))).toEqual([true, false, false]);
  // The scripted chain can't simulate a pause.
  expect(failing()).toEqual(["usdc watch counts", "usdc watch guardian"]);
  expect([runner.fault, metric("refuted"), metric("can_pause")]).toEqual([null, 0, 0]);
});

test.each([
  ["without its key", { hasKey: false }],
  ["whose consumer is not a guard", {}],
])("a runner %s stops, and is blind", async (_, options) => {
  const stage = new WatchStage([], scratchFile("observer.db"));
  for (const provider of stage.guardProviders) provider.serveCall = () => "0x";
  const { runner, poll, failing } = startRunner(stage, options);
  await poll(1);
  expect(runner.fault).toBeInstanceOf(Error);
  expect(failing()).toEqual(["usdc watch"]);
  const lapses = [{ reason: "stopped", detail: runner.fault.message }];
  expect(runner.state()).toMatchObject({ lapses, isBlind: true, guardian: null });
});
