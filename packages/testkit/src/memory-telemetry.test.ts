import { expect, test } from "vitest";
import { memoryLogger } from "./memory-logger.ts";
import { memoryMetrics } from "./memory-metrics.ts";

const help = "";

test("a logger keeps the newest records in order, a child's with its parents' fields", () => {
  const logger = memoryLogger({ recordsMax: 2 });
  logger.debug("dropped");
  logger.info("one", { a: 1 });
  logger.child({ node: "n1" }).child({ part: "x" }).warn("two", { node: "n2" });
  expect(logger.records).toEqual([
    { level: "info", message: "one", fields: { a: 1 } },
    { level: "warn", message: "two", fields: { node: "n2", part: "x" } },
  ]);
});

test("a counter starts at 0, adds up per label set, has one shape, and never falls", () => {
  const metrics = memoryMetrics();
  const shape = { name: "c", help, labels: ["b", "a"], initial: [{ a: "1", b: "0" }] };
  const counter = metrics.counter<string>(shape);
  counter.inc({ a: "1", b: "2" });
  metrics.counter<string>(shape).inc({ b: "2", a: "1" }, 2);
  expect(["0", "2", "9"].map((b) => metrics.value("c", { a: "1", b }))).toEqual([0, 3, null]);
  expect(() => metrics.counter({ name: "c", help })).toThrow("another shape");
  expect(() => metrics.gauge<string>(shape)).toThrow("another shape");
  expect(() => counter.inc({ other: "1" })).toThrow("labels must be a,b");
  expect(() => counter.inc({ a: "1", b: "2" }, -1)).toThrow("never falls");
  expect(() => metrics.value("plain")).toThrow("never made");
  metrics.counter({ name: "plain", help });
  expect(metrics.value("plain")).toBe(0);
});

test("a gauge is read through its collect, and a histogram keeps its observations", () => {
  const metrics = memoryMetrics();
  let depth = 3;
  metrics.gauge({ name: "depth", help, collect: () => depth });
  depth = 4;
  const histogram = metrics.histogram({ name: "h", help, buckets: [1] });
  for (const seconds of [0.5, 2]) histogram.observe({}, seconds);
  expect([metrics.value("depth"), metrics.observations("h")]).toEqual([4, [0.5, 2]]);
});
