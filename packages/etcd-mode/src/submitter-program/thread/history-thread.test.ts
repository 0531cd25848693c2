import { writeFileSync } from "node:fs";
import { createMetrics } from "@quorate/platform/telemetry";
import { memoryLogger, SimClock, scratchFile } from "@quorate/testkit";
import { expect, onTestFinished, test, vi } from "vitest";
import { HistoryThread } from "./history-thread.ts";
import { SharedMetrics } from "./shared-metrics.ts";

/** A thread that copies history at revision 5. Reading a "file" makes it misbehave. */
const PROGRAM = `
  const { port, settings } = require("node:worker_threads").workerData;
  const events = [];
  const samples = [];
  let isCopying = true;
  const status = { position: 5n, isCatchingUp: false, checks: [{ name: "projector", ok: true }] };
  const files = {
    events: () => events,
    exit: () => process.exit(3),
    crash: () => { throw new Error("a bug"); },
    garble: () => void samples.push({ name: "undefined_total", labels: {}, value: 1 }),
    toggle: () => void (isCopying = !isCopying),
    stall: () => Atomics.wait(settings.gate, 0, 0),
  };
  const methods = {
    report: () => ({ status, isCopying, metrics: { definitions: [], samples } }),
    take: (batch) => void events.push(...batch.events),
    file: (path) => files[path](),
  };
  port.on("message", ({ id, name, argument }) =>
    port.postMessage({ kind: "result", id, value: methods[name]?.(argument) }));`;

async function start() {
  const program = scratchFile("thread.cjs");
  writeFileSync(program, PROGRAM);
  const gate = new Int32Array(new SharedArrayBuffer(4));
  const clock = new SimClock();
  const registry = createMetrics();
  const logger = memoryLogger();
  const fatal = Promise.withResolvers();
  const thread = new HistoryThread(
    { program, setup: { settings: { gate } } },
    {
      clock,
      logger,
      metrics: new SharedMetrics(registry),
      methods: {},
      bookmark: async () => null,
      onFatal: fatal.resolve,
    },
  );
  const resume = () => {
    Atomics.store(gate, 0, 1);
    Atomics.notify(gate, 0);
  };
  thread.spawn();
  onTestFinished(async () => {
    resume();
    await thread.stop();
    await thread.close();
  });
  await thread.loaded({});
  thread.onConfig({});
  thread.start(5n);
  const stall = () => void thread.ledger.file("stall").catch(() => {});
  return { thread, clock, logger, registry, fatal: fatal.promise, stall, resume };
}

const setOf = (revision, text = "") => ({ revision, changes: [{ kind: "ledger", text }] });

test.each([
  ["exit", "ended with exit code 3"],
  ["crash", "a bug"],
])("a thread's %s ends the process, and fails its readers", async (how, message) => {
  const { thread, fatal } = await start();
  await expect(thread.ledger.file(how)).rejects.toThrow(message);
  expect((await fatal).message).toContain(message);
});

test("a stall shows in the checks and metrics, until the thread answers again", async () => {
  const { thread, clock, registry, stall, resume } = await start();
  stall();
  thread.onChanges(setOf(12n));
  await clock.advance(11_000);
  expect(thread.status().checks).toMatchObject([
    { name: "projector", ok: false, detail: expect.stringContaining("not answered for 10 s") },
  ]);
  expect(await registry.text()).toMatch(/^history_thread_stalled_seconds 10$/m);
  expect(await registry.text()).toMatch(/^projector_lag_revisions 7$/m);
  await expect(thread.ledger.file("events")).rejects.toThrow("not answered");
  resume();
  await thread.refresh();
  expect(thread.status().checks).toMatchObject([{ ok: true }]);
});

test("a stall of two minutes ends the process", async () => {
  const { clock, fatal, stall } = await start();
  stall();
  await clock.advance(121_000);
  expect((await fatal).message).toContain("not answered for 120 s");
});

test("a report that can't be used is logged with its cause", async () => {
  const { thread, logger } = await start();
  await thread.ledger.file("garble");
  await thread.refresh();
  expect(logger.records).toMatchObject([
    {
      level: "error",
      fields: { error: { message: expect.stringContaining("metric is defined") } },
    },
  ]);
});

test("a stalled thread does not block the shutdown", async () => {
  const { thread, clock, stall } = await start();
  stall();
  const closed = thread.stop().then(() => thread.close());
  await clock.advance(11_000);
  await expect(closed).resolves.toBeUndefined();
});

test("changes that do not fit in memory are replaced by a gap, and later ones follow it", async () => {
  const { thread, clock } = await start();
  const large = "x".repeat(10_000_000);
  for (const revision of [6n, 7n, 8n, 9n]) thread.onChanges(setOf(revision, large));
  thread.onChanges(setOf(10n));
  await vi.waitFor(async () => {
    await clock.advance(25);
    expect(await thread.ledger.file("events")).toMatchObject([
      { kind: "config" },
      { kind: "gap", revision: 9n },
      { kind: "changes", packed: { revision: 10n } },
    ]);
  }, 10_000);
});

test("a thread that copies history again is told of the revisions that it missed as a standby", async () => {
  const { thread, clock } = await start();
  for (const revision of [6n, 7n]) {
    await thread.ledger.file("toggle");
    await thread.refresh();
    thread.onChanges(setOf(revision));
  }
  await vi.waitFor(async () => {
    await clock.advance(25);
    expect(await thread.ledger.file("events")).toMatchObject([
      { kind: "config" },
      { kind: "gap", revision: 6n },
      { kind: "changes", packed: { revision: 7n } },
    ]);
  }, 10_000);
});
