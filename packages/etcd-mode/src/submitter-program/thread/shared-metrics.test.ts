import { createMetrics } from "@quorate/platform/telemetry";
import { expect, test } from "vitest";
import { MetricsBuffer, SharedMetrics } from "./shared-metrics.ts";

function work(factory) {
  const labelled = { help: "A test.", labels: ["kind"], initial: [{ kind: "idle" }] };
  factory.counter({ ...labelled, name: "test_total" }).inc({ kind: "a" });
  factory.histogram({ ...labelled, name: "test_seconds", buckets: [1] }).observe({ kind: "a" }, 2);
  const gauge = factory.gauge({ ...labelled, name: "test_level" });
  gauge.set({ kind: "a" }, 1);
  gauge.set({ kind: "b" }, 2);
  gauge.set({ kind: "a" }, 3);
}

const linesOf = async (registry) =>
  (await registry.text()).split("\n").filter((line) => line.includes("test_"));

test("metrics from another thread read as they would in one", async () => {
  const [single, merged] = [createMetrics(), createMetrics()];
  work(single);
  const buffer = new MetricsBuffer();
  const shared = new SharedMetrics(merged);
  work(buffer);
  shared.apply(structuredClone(buffer.take()));
  shared.apply(buffer.take());
  expect(await linesOf(merged)).toEqual(await linesOf(single));
  work(shared);
  expect(await linesOf(merged)).toContain('test_total{kind="a"} 2');
});
