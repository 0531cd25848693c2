import { memoryLogger, memoryMetrics, scratchFile } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { inSimulatedTime, postTo, rawLog, word } from "../../deposits/testing/entry.ts";
import { claimOn, WatchStage } from "../testing/watch-stage.ts";
import { AnnouncedCalls } from "./announced-calls.ts";
import { GuardFunds } from "./guard-funds.ts";

const TRUE = rawLog(2, 1);
const asset = `0x${"00".repeat(20)}`;
const words = (...figures) => `0x${figures.map((one) => word(one).slice(2)).join("")}`;

/** The figures of a guard that has exactly its allowance of the chain's coin, and this hold. */
async function startFunds(claim, endpoint = {}, announcements = []) {
  const stage = new WatchStage([TRUE], scratchFile("observer.db"));
  onTestFinished(() => stage.stop());
  const { clock, guard, settings } = stage;
  if (claim !== null) guard.mine({ kind: "held", claim });
  await stage.step();
  // The scripted guard lacks `assets()` and `allowanceOf(address)`.
  const serveCall = (data, block) =>
    guard
      .view(data, block)
      .replace(/^0x$/, data.length === 10 ? words(32, 1, 0) : words(1e18, 1, 0));
  const serveBlock = (block) => ({ ...block, baseFeePerGas: "0x1", gasLimit: "0x1000000" });
  for (const provider of stage.guardProviders)
    Object.assign(provider, { serveCall, serveBlock }, endpoint);
  const post = postTo(() => [...stage.sourceProviders, ...stage.guardProviders], clock);
  const metrics = memoryMetrics();
  const environment = { clock, logger: memoryLogger(), metrics, post };
  const funds = new GuardFunds(
    settings.destination,
    settings.watch,
    environment,
    (hold) => stage.running.watch.witness.hasVerified(hold),
    new AnnouncedCalls(() => announcements, environment.logger),
  );
  return { stage, funds, metrics, environment };
}

async function readFunds(claim, endpoint = {}, announcements = []) {
  const { stage, funds, metrics, environment } = await startFunds(claim, endpoint, announcements);
  const { clock } = stage;
  const stop = new AbortController();
  const running = funds.run(stop).catch(() => {});
  await inSimulatedTime(clock, async () => {
    await clock.sleep(20_000, stop);
    stop.abort();
    await running;
  });
  expect(funds.report, JSON.stringify(environment.logger.records)).not.toBeNull();
  return {
    ...(announcements.length > 0 && { logged: environment.logger.records }),
    holds: metrics.value("observer_guard_holds"),
    complete: [funds.report.isComplete, metrics.value("observer_guard_holds_complete")],
    low: [funds.report.assets[0].isLow, metrics.value("observer_guard_low", { asset })],
  };
}

test.each([
  ["a true", claimOn(TRUE), [true, 1]],
  ["a refuted", claimOn({ ...TRUE, data: word(1e9) }), [false, 0]],
  ["an unverified", claimOn(rawLog(2, 777)), [false, 0]],
])("only a verified hold makes a balance low: %s one", async (_, claim, low) => {
  expect(await readFunds(claim)).toEqual({ holds: 1, complete: [true, 1], low });
});

test("the metrics say when holds may be missing", async () => {
  const serve = () => {
    throw new Error("it serves no logs");
  };
  expect(await readFunds(claimOn(TRUE), { serve })).toMatchObject({
    holds: 0,
    complete: [false, 0],
  });
});

test("an announced call is logged once, with its amount in whole tokens", async () => {
  const call = `withdraw(${asset}, 0x${"ab".repeat(20)}, 2500000000000000000)`;
  const announcement = { callHash: word(1), call, readyAtMs: 7_000 };
  const { logged } = await readFunds(claimOn(TRUE), {}, [announcement]);
  expect(JSON.stringify(logged).split(`${call}: 2.5 native`)).toHaveLength(2);
});

test.each([
  ["settled funds", null, () => 0, 2],
  ["a hold", claimOn(TRUE), () => 0, 6],
  ["a guard with transactions", null, (clock) => clock.monotonicMs(), 6],
])("an idle observer's reads in three minutes: %s", async (_, claim, transactions, reads) => {
  const serveCall = (data) => (data.length === 10 ? words(0, 0) : words(0, 0, 0));
  const { stage, funds } = await startFunds(claim, claim === null ? { serveCall } : {});
  const { clock } = stage;
  stage.settings.watch.idlePollMs = 12_000;
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  funds.run(stop, () => transactions(clock)).catch(() => {});
  const times = new Set();
  for (let steps = 0; steps < 17; steps++) {
    await clock.advance(10_000);
    times.add(funds.report.readAt);
  }
  expect(times.size).toBe(reads);
});
