import { execFile } from "node:child_process";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";
import { logs } from "@opentelemetry/api";
import { loopbackServer, memoryLogger, txIdOf as tx } from "@quorate/testkit";
import { expect, test, vi } from "vitest";
import { createTracing, type TracingOptions } from "./tracing.ts";

const NODE: TracingOptions = {
  serviceName: "node",
  instanceId: "trustee-1",
  clusterId: "test",
  version: "9.8.7",
  sampleRatio: 1,
  clock: { nowMs: () => Date.now(), monotonicMs: () => performance.now() },
  logger: memoryLogger(),
};

/** A span that is of no interest. */
function begin({ tracer }: ReturnType<typeof createTracing>, atMs = performance.now()) {
  const attributes = { "quorate.tx_id": tx("a") };
  return tracer.start("vote.receive", { parent: null, startMs: atMs, attributes });
}

/** A collector that keeps what it is sent; one that does not answer holds its clients. */
async function collector({ answers }: { readonly answers: boolean }) {
  const received: { readonly path: string | undefined; readonly body: string }[] = [];
  const server = await loopbackServer(async (incoming, outgoing) => {
    received.push({ path: incoming.url, body: await text(incoming) });
    if (answers) outgoing.writeHead(200, { "content-type": "application/json" }).end("{}");
  });
  return { ...server, received };
}

test("without a URL, or with a ratio of 0, nothing is traced or started", async () => {
  for (const options of [NODE, { ...NODE, otlpUrl: "http://127.0.0.1:9", sampleRatio: 0 }]) {
    const tracing = createTracing(options);
    await tracing.start();
    expect(tracing.tracer.enabled).toBe(false);
    expect(tracing.tracer.samples(tx("a"))).toBe(false);
    begin(tracing).end(1);
    await tracing.shutdown();
  }
});

test("the ratio chooses transactions by their ids, the same in every process", () => {
  const chosen = (sampleRatio: number): readonly string[] => {
    const { tracer } = createTracing({ ...NODE, otlpUrl: "http://127.0.0.1:9", sampleRatio });
    return Array.from({ length: 1_000 }, (_, i) => `tx-${i}`).filter((id) =>
      tracer.samples(tx(id)),
    );
  };
  const tenth = chosen(0.1);
  expect(tenth.length).toBeGreaterThan(60);
  expect(tenth.length).toBeLessThan(140);
  expect(chosen(0.1)).toEqual(tenth);
  expect(chosen(0.5)).toEqual(expect.arrayContaining([...tenth]));
  expect(chosen(1)).toHaveLength(1_000);
});

test("without a URL the SDK is not even loaded", async () => {
  const script = `
    import { registerHooks } from "node:module";
    let loaded = 0;
    registerHooks({
      resolve(specifier, context, next) {
        if (specifier === "@opentelemetry/sdk-node") loaded += 1;
        return next(specifier, context);
      },
    });
    const { createTracing } = await import(${JSON.stringify(new URL("./tracing.ts", import.meta.url).href)});
    const clock = { nowMs: Date.now, monotonicMs: Date.now };
    const common = { serviceName: "n", instanceId: "i", clusterId: "c", version: "1", sampleRatio: 1, clock, logger: console };
    const off = createTracing(common);
    await off.start();
    await off.shutdown();
    const loadedOff = loaded;
    const on = createTracing({ ...common, otlpUrl: "http://127.0.0.1:9" });
    await on.start();
    await on.shutdown();
    process.stdout.write(JSON.stringify({ off: loadedOff, on: loaded }));
  `;
  const args = ["--conditions=@quorate/source", "--input-type=module", "--eval", script];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  expect(JSON.parse(stdout)).toEqual({ off: 0, on: 1 });
});

test("spans reach the collector with who made them, where they belong and when they were; nothing else does", async () => {
  const sink = await collector({ answers: true });
  // Where the SDK would send logs by itself, and a sampler that would tear holes into traces.
  vi.stubEnv("OTEL_EXPORTER_OTLP_ENDPOINT", sink.url);
  vi.stubEnv("OTEL_TRACES_SAMPLER", "always_off");
  let nowMs = 1_700_000_000_000.25;
  let [monotonicMs, pauseMs] = [500.25, 0];
  const readWallClock = (): number => {
    const readMs = nowMs;
    [nowMs, monotonicMs] = [nowMs + pauseMs, monotonicMs + pauseMs];
    return readMs;
  };
  const clock = { nowMs: readWallClock, monotonicMs: () => monotonicMs };
  const tracing = createTracing({ ...NODE, otlpUrl: sink.url, clock });
  const { tracer } = tracing;
  begin(tracing).end(500);
  await tracing.start();
  const outer = tracer.start("vote.receive", {
    parent: "threshold",
    knownAs: "claim",
    startMs: 400.125,
    attributes: { "quorate.tx_id": tx("a"), "quorate.source": "gossip" },
  });
  // The process is paused between the readings of its two clocks: no span moves.
  pauseMs = 18;
  const inner = tracer.start("vote.store", {
    parent: outer,
    startMs: 401,
    attributes: { "quorate.tx_id": tx("a"), "quorate.batch": 3 },
  });
  // The wall clock is set back meanwhile: a span's length does not change.
  nowMs -= 60_000;
  inner.end(403.5, { "quorate.outcome": "unknown" }, true);
  outer.end(400.625);
  logs.getLogger("any").emit({ body: "a log record" });
  await tracing.shutdown();
  await tracing.shutdown();
  expect(sink.received.map(({ path }) => path)).toEqual(["/v1/traces"]);
  const [resource] = JSON.parse(sink.received[0]?.body ?? "").resourceSpans;
  expect(resource.resource.attributes).toEqual(
    expect.arrayContaining([
      { key: "service.name", value: { stringValue: "node" } },
      { key: "service.version", value: { stringValue: "9.8.7" } },
      { key: "service.instance.id", value: { stringValue: "trustee-1" } },
      { key: "quorate.cluster_id", value: { stringValue: "test" } },
    ]),
  );
  // By sha256sum: of "test/a", and of that id followed by "/claim" and "/threshold".
  expect(resource.scopeSpans[0].spans).toMatchObject([
    {
      traceId: "170d3e135425b38d2f238c52203a81fc",
      spanId: inner.id,
      parentSpanId: outer.id,
      name: "vote.store",
      kind: 3,
      startTimeUnixNano: "1699999999901000000",
      endTimeUnixNano: "1699999999903500000",
      status: { code: 2 },
      attributes: [
        { key: "quorate.tx_id", value: { stringValue: "a" } },
        { key: "quorate.batch", value: { intValue: 3 } },
        { key: "quorate.outcome", value: { stringValue: "unknown" } },
      ],
    },
    {
      traceId: "170d3e135425b38d2f238c52203a81fc",
      spanId: "bb95fedaeca35149",
      parentSpanId: "8821cff66f85250d",
      name: "vote.receive",
      kind: 5,
      startTimeUnixNano: "1699999999900125000",
      endTimeUnixNano: "1699999999900625000",
    },
  ]);
  expect(resource.scopeSpans[0].spans[1].status).toEqual({});
  vi.unstubAllEnvs();
});

test("a collector that goes away loses the spans with a warning, and fails no shutdown", async () => {
  const sink = await collector({ answers: false });
  const logger = memoryLogger();
  const tracing = createTracing({ ...NODE, logger, otlpUrl: `${sink.url}/custom/path` });
  await tracing.start();
  begin(tracing).end(performance.now());
  const ended = tracing.shutdown();
  await expect.poll(() => sink.received[0]?.path).toBe("/custom/path");
  sink.close();
  await ended;
  expect(logger.records[0]?.message).toContain("spans");
});
