import { setTimeout } from "node:timers/promises";
import { register } from "prom-client";
import { expect, test } from "vitest";
import { createMetrics } from "./metrics.ts";

test("a metric counts, and its text is what Prometheus reads", async () => {
  const metrics = createMetrics();
  const votes = metrics.counter({ name: "votes_total", help: "Votes.", labels: ["result"] });
  votes.inc({ result: "accepted" });
  votes.inc({ result: "accepted" }, 2);
  metrics.gauge({ name: "peers", help: "Peers." }).set({}, 7);
  const size = metrics.histogram({ name: "frame_bytes", help: "Frame.", buckets: [10, 100] });
  size.observe({}, 50);
  const text = await metrics.text();
  expect(metrics.contentType).toBe("text/plain; version=0.0.4; charset=utf-8");
  expect(text).toContain("# TYPE votes_total counter\n");
  expect(text).toContain('\nvotes_total{result="accepted"} 3\n');
  expect(text).toContain("\npeers 7\n");
  expect(text).toContain('\nframe_bytes_bucket{le="10"} 0\n');
  expect(text).toContain('\nframe_bytes_bucket{le="100"} 1\n');
  expect(text).toContain("\nframe_bytes_sum 50\n");
  expect(text).toMatch(/\nnodejs_heap_size_used_bytes \d/);
});

test("initial label sets and metrics without labels are born at 0", async () => {
  const metrics = createMetrics();
  const labels = ["type"] as const;
  const initial = [{ type: "a" }, { type: "b" }];
  metrics.counter({ name: "c_total", help: "c", labels, initial });
  metrics.gauge({ name: "g", help: "g", labels, initial });
  metrics.histogram({ name: "h_seconds", help: "h", labels, initial, buckets: [1] });
  metrics.counter({ name: "bare_total", help: "bare" });
  const text = await metrics.text();
  for (const type of ["a", "b"]) {
    expect(text).toContain(`\nc_total{type="${type}"} 0\n`);
    expect(text).toContain(`\ng{type="${type}"} 0\n`);
    expect(text).toContain(`\nh_seconds_count{type="${type}"} 0\n`);
  }
  expect(text).toContain("\nbare_total 0\n");
});

test("a collected gauge is read at each scrape, and one that fails does not blank the rest", async () => {
  const metrics = createMetrics();
  let value = 0;
  metrics.gauge({ name: "live", help: "l", collect: () => (value += 1) });
  metrics.gauge({
    name: "broken",
    help: "b",
    collect: () => {
      throw new Error("gone");
    },
  });
  expect(await metrics.text()).toContain("\nlive 1\n");
  const text = await metrics.text();
  expect(text).toContain("\nlive 2\n");
  expect(text).toContain("\nbroken Nan\n");
});

test("a name made twice, a bad name, an undeclared label, a lowered counter and a collected gauge with labels are bugs", () => {
  const metrics = createMetrics();
  const counter = metrics.counter<string>({ name: "c_total", help: "c", labels: ["a"] });
  expect(() => metrics.gauge({ name: "c_total", help: "c" })).toThrow("already");
  expect(() => metrics.counter({ name: "not a name", help: "c" })).toThrow("name");
  expect(() => counter.inc({ b: "1" })).toThrow("b");
  expect(() => counter.inc({ a: "1" }, -1)).toThrow("decrease");
  const collected = { name: "g", help: "g", labels: ["a"], collect: () => 1 };
  expect(() => metrics.gauge(collected)).toThrow("collect");
});

test("two factories share nothing, and the global registry stays empty", async () => {
  const one = createMetrics();
  const two = createMetrics();
  one.counter({ name: "c_total", help: "c" }).inc({});
  two.counter({ name: "c_total", help: "c" });
  expect(await two.text()).toContain("\nc_total 0\n");
  expect(register.getMetricsAsArray()).toEqual([]);
});

test("the event loop's lag shows a stall once, and is never negative", async () => {
  const metrics = createMetrics();
  const lagOf = async (figure: string): Promise<number> =>
    Number(
      new RegExp(`^nodejs_eventloop_lag_${figure}_seconds (.*)`, "m").exec(
        await metrics.text(),
      )?.[1],
    );
  const stall = async (): Promise<number> => {
    // A sample must fall before the stall, and one after it.
    await setTimeout(150);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 400);
    await setTimeout(150);
    return await lagOf("p99");
  };
  await expect.poll(stall).toBeGreaterThan(0.29);
  await expect.poll(() => lagOf("max")).toBe(0);
});
