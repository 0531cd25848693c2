import { memoryLogger } from "@quorate/testkit";
import { expect, test } from "vitest";
import { News } from "./news.ts";
import { Tasks } from "./tasks.ts";

function stage() {
  const [logger, fatal] = [memoryLogger(), []];
  return { logger, fatal, tasks: new Tasks({ logger, onFatal: (error) => fatal.push(error) }) };
}

const broken = new Error("broken");

test.each([
  ["rejects", () => Promise.reject(broken), broken],
  ["returns", async () => {}, new Error("the background task counting ended unexpectedly")],
  [
    "throws before its first wait",
    () => {
      throw broken;
    },
    broken,
  ],
])("a task that %s stops the process, and is named", async (_, task, error) => {
  const { logger, fatal, tasks } = stage();
  tasks.start("counting", task);
  await expect.poll(() => fatal).toEqual([error]);
  expect(logger.records).toMatchObject([{ level: "error", fields: { task: "counting" } }]);
});

test("a stop waits for every task, and blames none for how it ends", async () => {
  const { fatal, tasks } = stage();
  const ended = [];
  tasks.start("returning", (options) => new News().next(options).then(() => ended.push(1)));
  tasks.start("throwing", async (options) => {
    await new News().next(options);
    await new Promise(setImmediate);
    ended.push(2);
    options.signal.throwIfAborted();
  });
  await tasks.stop(new Error("it stops"));
  expect({ ended, fatal }).toEqual({ ended: [1, 2], fatal: [] });
});
