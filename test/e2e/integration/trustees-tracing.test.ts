import { join } from "node:path";
import { createNodeClient } from "@quorate/api";
import { SPAN_NAMES } from "@quorate/core/ports";
import { startCluster, startLocalServers } from "@quorate/dev/cluster";
import { testClusterId } from "@quorate/testkit";
import { expect, test } from "vitest";
import { startOtlpReceiver } from "./otlp-receiver.ts";
import { idsOf, isWhole, PARENTS, parentOf, RATIO, traceIn } from "./traces.ts";
import { newDirectory, soon, started } from "./world.ts";

const [UNANIMOUS, SETTLED] = idsOf("traced", 2, true);
const [UNTRACED] = idsOf("untraced", 1, false);

const receiver = await started(startOtlpReceiver());
const env = {
  QUORATE_TRACING_OTLP_URL: receiver.url,
  QUORATE_TRACING_SAMPLE_RATIO: String(RATIO),
  OTEL_BSP_SCHEDULE_DELAY: "100",
};
const directory = await newDirectory();
const servers = await started(
  startLocalServers({ directory: join(directory, "servers"), etcdMembers: 0 }),
);
const cluster = await started(
  startCluster({
    servers,
    directory: join(directory, "cluster"),
    clusterId: testClusterId("traced"),
    trustees: 4,
    threshold: 3,
    confirmations: 1,
    rules: { settleMs: 500, deadlineMs: 600_000 },
    placeOf: () => ({ env }),
  }),
);
const clients = cluster.nodes.map((node) => createNodeClient(node));

test("in the trustees' order a trace has the ten spans, from the voters over the proposers to the courier", async () => {
  // In turn, so that the third vote completes the threshold.
  const vote = async (txId: string, voters: number): Promise<void> => {
    for (const client of clients.slice(0, voters)) await client.vote(txId, "7");
    await soon(() => clients[0].transaction(txId), 120_000).toMatchObject({ status: "CONFIRMED" });
  };
  await Promise.all([vote(UNANIMOUS, 4), vote(SETTLED, 3), vote(UNTRACED, 4)]);
  const areWhole = () => [UNANIMOUS, SETTLED].every((id) => isWhole(traceIn(receiver.spans, id)));
  await soon(areWhole).toBe(true);
  const steps = (txId: string) =>
    traceIn(receiver.spans, txId).map(({ attributes }) => attributes["quorate.step"]);
  for (const txId of [UNANIMOUS, SETTLED])
    await soon(() => steps(txId)).toEqual(expect.arrayContaining(["queue", "nonce", "final"]));
  // Their last spans go out as they end.
  await cluster.stop();

  for (const txId of [UNANIMOUS, SETTLED]) {
    const trace = traceIn(receiver.spans, txId);
    const of = (name: string) => trace.filter((span) => span.name === name);
    expect(new Set(trace.map(({ name }) => name))).toEqual(new Set(SPAN_NAMES));
    expect(new Set(trace.map(({ spanId }) => spanId)).size).toBe(trace.length);
    for (const span of trace) {
      const parent = parentOf(trace, span);
      if (span.parentSpanId !== null) expect(parent, span.name).toBeDefined();
      expect(PARENTS[span.name]).toContain(parent?.name ?? "");
      expect(span).toMatchObject({ failed: false, service: "quorate-node" });
      expect(span.endNs).toBeGreaterThanOrEqual(span.startNs);
      if (parent?.name !== "vote.store") continue;
      expect(span.startNs).toBeGreaterThanOrEqual(parent.startNs);
      expect(span.endNs).toBeLessThanOrEqual(parent.endNs);
    }
    // Each vote once, although four nodes have executed its block.
    const stored = of("vote.store").map(({ attributes }) => attributes["quorate.voter"]);
    expect(new Set(stored).size).toBe(stored.length);
    // The fourth may reach its proposer by a poll, which is not traced.
    expect(stored).toEqual(expect.arrayContaining(["trustee-1", "trustee-2", "trustee-3"]));
    for (const { attributes } of of("vote.store"))
      expect(attributes).toMatchObject({
        "quorate.outcome": "committed",
        "quorate.revision": expect.stringMatching(/^[1-9]/),
      });
    const [lock, ...others] = of("submission.lock");
    expect([lock.attributes["quorate.outcome"], others]).toEqual(["claimed", []]);
    expect(parentOf(trace, lock)?.attributes).toMatchObject({
      "quorate.voter": "trustee-3",
      "quorate.outcome": "reached",
    });
    expect(of("submission.submit")[0]?.attributes["quorate.chain_tx"]).toMatch(/^0x[0-9a-f]{64}$/);
  }
  expect(receiver.spans.map(({ attributes }) => attributes["quorate.tx_id"])).not.toContain(
    UNTRACED,
  );
});
