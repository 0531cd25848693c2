import { memoryLogger, SimClock } from "@quorate/testkit";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import { ReadableProblems } from "./testing/readable-problems.ts";
import { FencedError } from "./fenced-error.ts";
import { eachAlone, eachInBatches, Job, paced, runTogether } from "./job.ts";

let clock: SimClock;
let problems: ReadableProblems;
let stop: AbortController;
/** When it ran, in ms. */
let runs: number[];
let work: () => Promise<void>;

beforeEach(() => {
  clock = new SimClock();
  problems = new ReadableProblems({ clock, logger: memoryLogger() });
  const scope = new AbortController();
  onTestFinished(() => scope.abort(new Error("the test is over")));
  stop = scope;
  runs = [];
  work = async () => {};
});

function jobEvery(everyMs: number | null): Job {
  const noted = () => {
    runs.push(clock.monotonicMs());
    return work();
  };
  return new Job({ name: "counting", everyMs: () => everyMs, work: noted }, { clock, problems });
}

test("a job runs at once, at news, and by the clock at the latest", async () => {
  const job = jobEvery(1_000);
  void job.run(stop);
  await clock.advance(300);
  job.wake();
  await clock.advance(2_000);
  expect(runs).toEqual([0, 300, 1_300, 2_300]);
  stop.abort();
  await clock.advance(5_000);
  expect(runs).toHaveLength(4);
});

test("news that comes while it runs has it run once more", async () => {
  const job = jobEvery(null);
  work = () => clock.sleep(100);
  void job.run(stop);
  await clock.advance(50);
  job.wake();
  job.wake();
  await clock.advance(10_000);
  expect(runs).toEqual([0, 100]);
});

test("a job that fails is tried again ever later, says why, and does not hurry for a stream of news", async () => {
  const job = jobEvery(null);
  work = () => Promise.reject(new Error("away"));
  void job.run(stop);
  await clock.advance(30_000);
  const pauses = runs.slice(1).map((at, i) => at - (runs[i] ?? 0));
  expect(pauses.slice(0, 3)).toEqual([200, 400, 800]);
  expect(Math.max(...pauses)).toBe(5_000);
  expect(problems.text).toBe("counting fails: away");
  runs = [];
  for (let i = 0; i < 100; i++) {
    job.wake();
    await clock.advance(10);
  }
  expect(runs.length).toBeLessThanOrEqual(11);
  work = async () => {};
  await clock.advance(5_000);
  expect(problems.text).toBeNull();
});

test("of many jobs one that is deposed ends all, and one that fails none", async () => {
  const failing = jobEvery(1_000);
  work = () => Promise.reject(new Error("away"));
  const ending = { run: () => clock.sleep(3_000).then(() => Promise.reject(new FencedError())) };
  const all = runTogether([failing, ending], stop);
  const ended = expect(all).rejects.toBeInstanceOf(FencedError);
  await clock.advance(60_000);
  await ended;
  expect(Math.max(...runs)).toBeLessThanOrEqual(3_000);
});

test("one item that stalls holds up no other", async () => {
  const items = Array.from({ length: 20 }, (_, i) => i);
  const lastBegan = Promise.withResolvers<void>();
  const all = eachAlone(items, async (item) => {
    if (item === 0) await lastBegan.promise;
    if (item === 19) lastBegan.resolve();
  });
  await expect(all).resolves.toBeUndefined();
});

test("one item that fails holds up no other, and is told when all had their turn", async () => {
  const done: number[] = [];
  const items = Array.from({ length: 20 }, (_, i) => i);
  const all = eachAlone(items, async (item) => {
    if (item % 5 === 0) throw new Error(`item ${item}`);
    done.push(item);
  });
  await expect(all).rejects.toThrow("item 0");
  expect(done).toHaveLength(16);
});

test("the calls of a batch begin in one tick, and a failure stops no later batch", async () => {
  const batches: number[] = [];
  let begun = 0;
  const all = eachInBatches([...Array(150).keys()], async (item) => {
    if (begun++ === 0) queueMicrotask(() => ([batches[batches.length], begun] = [begun, 0]));
    if (item === 3) throw new Error("item 3");
  });
  await expect(all).rejects.toThrow("item 3");
  expect(batches).toEqual([64, 64, 22]);
});

test("a step sets the delay until its next run, and the plan the delay after a failure", async () => {
  const delaysMs = [300, null, null, 0, 5_000];
  const step = async () => {
    runs.push(clock.monotonicMs());
    return delaysMs.shift() ?? Promise.reject(new Error("offline"));
  };
  const plan = { name: "counting", ...paced(step), retryMs: (failures) => 1_000 * failures };
  void new Job(plan, { clock, problems }).run(stop);
  await clock.advance(4_000);
  expect(runs).toEqual([0, 300, 1_300, 3_300, 3_300]);
});

test("a fatal job ends with its first failure", async () => {
  const step = () => Promise.reject(new Error("the file is damaged"));
  const job = new Job({ name: "counting", ...paced(step), fatal: true }, { clock, problems });
  await expect(job.run(stop)).rejects.toThrow("the file is damaged");
});
