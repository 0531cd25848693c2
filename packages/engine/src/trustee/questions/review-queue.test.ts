import { Problems } from "@quorate/core/runtime";
import { memoryLogger, SimClock } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { ReviewQueue } from "./review-queue.ts";

function startQueue() {
  const clock = new SimClock();
  const sizes = [];
  const review = async (names) => {
    sizes.push(names.size);
    names.clear();
  };
  const problems = new Problems({ clock, logger: memoryLogger() });
  const queue = new ReviewQueue({ clock, problems, load: () => [], review });
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  void queue.run(stop);
  const add = async (count, waitMs) => {
    for (let i = 0; i < count; i++) queue.add(`name-${i}`);
    await clock.advance(waitMs);
  };
  return { sizes, add };
}

test("single questions are reviewed at once", async () => {
  const { sizes, add } = startQueue();
  for (let peer = 0; peer < 9; peer++) await add(1, 1);
  expect(sizes).toHaveLength(9);
});

test("a batch of questions is not reviewed for each peer's pre-votes", async () => {
  const { sizes, add } = startQueue();
  for (let peer = 0; peer < 9; peer++) await add(100, 10);
  await add(0, 20);
  expect(sizes).toEqual([100, 100]);
});

test("full reviews follow each other without a pause", async () => {
  const { sizes, add } = startQueue();
  await add(2_048, 1);
  expect(sizes).toEqual([512, 512, 512, 512]);
});
