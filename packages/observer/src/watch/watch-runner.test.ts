import { writeFileSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { inSimulatedTime, postTo, rawLog, word } from "@quorate/deposits/internal/testing";
import { memoryLogger, quietMetrics, scratchFile } from "@quorate/testkit";
import { expect, test } from "vitest";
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

test("a basic guard's first source block is passed on, for the overlap rule of other routes", async () => {
  const stage = new WatchStage([], scratchFile("observer.db"));
  const { clock, guard, settings } = stage;
  guard.firstSourceBlock = 101;
  settings.watch.keyFile = scratchFile("guardian.key");
  writeFileSync(settings.watch.keyFile, word(7), { mode: 0o600 });
  const enrolled = [];
  const runner = new WatchRunner(null, settings, {
    clock,
    logger: memoryLogger(),
    metrics: quietMetrics,
    post: postTo(() => [...stage.sourceProviders, ...stage.guardProviders], clock),
    enrolRoute: (firstSourceBlock) => void enrolled.push(firstSourceBlock),
  });
  const stop = new AbortController();
  runner.open();
  const running = runner.run(stop.signal);
  await inSimulatedTime(clock, () => clock.sleep(3 * settings.watch.pollMs, {}));
  const { approvals } = runner.state();
  stop.abort();
  await inSimulatedTime(clock, () => running);
  expect([approvals, enrolled]).toEqual([undefined, [101]]);
});
