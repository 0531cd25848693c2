import { memoryMetrics, SimClock } from "@quorate/testkit";
import { expect, test } from "vitest";
import { type DiskSpace, watchDisks } from "./disk-space.ts";

function watch(journal: string, read?: () => Promise<DiskSpace>) {
  const [clock, metrics, stop] = [new SimClock(), memoryMetrics(), new AbortController()];
  watchDisks({ journal }, { clock, metrics, signal: stop.signal }, read);
  const value = (name: string) => metrics.value(name, { volume: "journal" }) ?? 0;
  return { clock, stop, shown: () => [value("disk_free_bytes"), value("disk_size_bytes")] };
}

test("the room on a disk is the operating system's own figure", async () => {
  const { shown } = watch(import.meta.filename);
  expect(shown()).toEqual([Number.NaN, Number.NaN]);
  await expect.poll(() => shown()[0]).toBeGreaterThan(0);
  expect(shown()[1]).toBeGreaterThanOrEqual(shown()[0] ?? Number.NaN);
});

test("a disk that hangs or fails is unknown, not full, and one that hangs is asked once", async () => {
  const hanging = Promise.withResolvers<DiskSpace>();
  let asked = 0;
  const { clock, stop, shown } = watch("/data/journal", async () => {
    asked += 1;
    if (asked === 3) throw new Error("ENOENT");
    return asked === 1 ? { bavail: 5, blocks: 10, bsize: 2 } : await hanging.promise;
  });
  await clock.advance(1);
  expect(shown()).toEqual([10, 20]);
  await clock.advance(60_000);
  expect([asked, ...shown()]).toEqual([2, Number.NaN, Number.NaN]);
  hanging.resolve({ bavail: 4, blocks: 10, bsize: 2 });
  await clock.advance(1);
  expect(shown()).toEqual([8, 20]);
  await clock.advance(15_000);
  expect([asked, ...shown()]).toEqual([3, Number.NaN, Number.NaN]);
  stop.abort();
  await clock.advance(60_000);
  expect(asked).toBe(3);
});

test.each([
  [9, 100, "only 9 MiB are free for the journal file"],
  [10, 100, null],
  [6_000, 1_000_000, null],
])("%i MiB free of %i: %s", async (bavail, blocks, problem) => {
  const deps = { clock: new SimClock(), metrics: memoryMetrics(), signal: AbortSignal.any([]) };
  const tell = watchDisks({ journal: "j" }, deps, async () => ({ bavail, blocks, bsize: 2 ** 20 }));
  await deps.clock.advance(1);
  expect(tell()).toBe(problem);
});
