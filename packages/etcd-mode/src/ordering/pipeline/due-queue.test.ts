import * as fc from "fast-check";
import { expect, test } from "vitest";
import { DueQueue } from "./due-queue.ts";

test("a backup's item can be taken at the time that the queue names, however that is rounded", async () => {
  const times = fc.property(fc.nat(1e9), fc.nat(50), (micros, steps) => {
    const [queue, item] = [new DueQueue(), { rank: 1, dueMs: micros / 1_000 }];
    queue.backupDelayMs = 100 * steps;
    queue.push(item);
    expect(queue.take(queue.nextMs(), 1, () => true)).toEqual([item]);
  });
  await fc.assert(times, { numRuns: 5_000 });
});
