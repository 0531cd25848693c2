import { memoryLogger } from "@quorate/testkit";
import { expect, test } from "vitest";
import { logNodeWarnings } from "./node-warnings.ts";

test("Node's warnings go to the log", async () => {
  const before = process.listeners("warning");
  const logger = memoryLogger();
  logNodeWarnings(logger);
  process.emitWarning("a leak", "MaxListenersExceededWarning");
  await new Promise((resolve) => setImmediate(resolve));
  process.removeAllListeners("warning");
  for (const listener of before) process.on("warning", listener);
  expect(logger.records.map(({ fields }) => String(fields["error"]))).toEqual([
    "MaxListenersExceededWarning: a leak",
  ]);
});
