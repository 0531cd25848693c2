import { SPAN_NAMES } from "@quorate/core/ports";
import { expect, test } from "vitest";
import { metricOf } from "../../scenarios/lib/cluster/metrics.ts";
import { type ReceivedSpan, startOtlpReceiver } from "./otlp-receiver.ts";
import { idsOf, isWhole, PARENTS, parentOf, RATIO, traceIn } from "./traces.ts";
import { soon, started, startWorld } from "./world.ts";

// Owners go by the names of transactions and nodes: they are the same in every run, and not all one node.
const TRACED = idsOf("traced", 4, true);
const UNTRACED = idsOf("untraced", 2, false);

const receiver = await started(startOtlpReceiver());
const env = {
  QUORATE_TRACING_OTLP_URL: receiver.url,
  QUORATE_TRACING_SAMPLE_RATIO: String(RATIO),
  OTEL_BSP_SCHEDULE_DELAY: "100",
};
const { cluster, settle } = await startWorld("traced", {
  trustees: 3,
  threshold: 2,
  rules: { settleMs: 50 },
  confirmations: 1,
  absent: ["trustee-3"],
  placeOf: () => ({ env }),
});
/** Two of three agree, the second one completing the threshold. */
const decide = (txId: string) => settle(txId, "7", "in turn");

const spansWith = (txId: string): readonly ReceivedSpan[] =>
  receiver.spans.filter((span) => span.attributes["quorate.tx_id"] === txId);

const traceOf = (txId: string) => traceIn(receiver.spans, txId);

test("a transaction's trace has the ten spans, from the nodes that were asked over the one that wrote to the submitter", async () => {
  await Promise.all(TRACED.map(decide));
  await soon(() => TRACED.every((id) => isWhole(traceOf(id))), 20_000).toBe(true);
  // A node that reads a vote in etcd first ignores its frame. Each vote that it took has a span.
  const isHeard = (span: ReceivedSpan) => span.attributes["quorate.source"] === "gossip";
  const taken = await metricOf(cluster.nodes, "votes_received_total", { source: "gossip" });
  await expect.poll(() => receiver.spans.filter(isHeard).length).toBe(taken);
  const ways = new Set<string>();
  for (const txId of TRACED) {
    const trace = traceOf(txId);
    expect(trace).toEqual(spansWith(txId));
    expect(new Set(trace.map((s) => s.spanId)).size).toBe(trace.length);
    expect(new Set(trace.map((s) => s.name))).toEqual(new Set(SPAN_NAMES));
    for (const span of trace) {
      const parent = parentOf(trace, span);
      // Every parent is there, also one that another process made.
      if (span.parentSpanId !== null) expect(parent).toBeDefined();
      expect(PARENTS[span.name]).toContain(parent?.name ?? "");
      expect(span.failed).toBe(false);
      expect(span.endNs).toBeGreaterThanOrEqual(span.startNs);
      expect(span.attributes["quorate.tx_id"]).toBe(txId);
      expect(span.service).toBe(
        span.name.startsWith("submission") ? "quorate-submitter" : "quorate-node",
      );
      if (span.service === "quorate-node")
        expect(span.attributes).toMatchObject({
          "quorate.node_id": span.instance,
          "quorate.voter": (parent ?? span).attributes["quorate.voter"],
        });
      // What is inside of a round trip happened in it.
      if (parent?.name === "vote.store") {
        expect(span.startNs).toBeGreaterThanOrEqual(parent.startNs);
        expect(span.endNs).toBeLessThanOrEqual(parent.endNs);
      }
    }
    const byInstance = (keep: (span: ReceivedSpan) => boolean) =>
      trace.filter(keep).toSorted((a, b) => a.instance.localeCompare(b.instance));
    const published = { "quorate.source": "local", "quorate.outcome": "published" };
    expect(byInstance((s) => s.parentSpanId === null)).toMatchObject([
      { name: "vote.receive", instance: "trustee-1", attributes: published },
      { name: "vote.receive", instance: "trustee-2", attributes: published },
    ]);
    const hops = trace
      .filter(isHeard)
      .map((s) => [s.instance, parentOf(trace, s)?.instance, s.attributes["quorate.outcome"]]);
    expect([
      ["trustee-1", "trustee-2", "accepted"],
      ["trustee-2", "trustee-1", "accepted"],
    ]).toEqual(expect.arrayContaining(hops));
    // A node writes the other trustee's vote only after it heard it by gossip.
    for (const { instance, name, attributes } of trace)
      if (name === "vote.store" && attributes["quorate.voter"] !== instance)
        expect(hops).toContainEqual([instance, attributes["quorate.voter"], "accepted"]);
    const committed = trace.filter(
      ({ attributes }) =>
        attributes["quorate.outcome"] === "committed" &&
        attributes["quorate.voter"] === "trustee-2",
    );
    expect(committed).toMatchObject([
      { name: "vote.store", attributes: { "quorate.status": "THRESHOLD_REACHED" } },
    ]);
    const of = (name: string) => trace.filter((s) => s.name === name);
    expect(of("threshold.check").map((s) => s.attributes["quorate.outcome"])).toContain("reached");
    expect(of("vote.count").map((s) => s.attributes["quorate.outcome"])).toContain("recorded");
    expect(of("submission.lock").at(-1)?.attributes["quorate.outcome"]).toBe("claimed");
    for (const lock of of("submission.lock"))
      expect(parentOf(trace, lock)?.parentSpanId).toBe(committed[0]?.spanId);
    expect(of("submission.submit")[0]?.attributes).toMatchObject({
      "quorate.outcome": "accepted",
      "quorate.nonce": expect.stringMatching(/^\d+$/),
      "quorate.chain_tx": expect.stringMatching(/^0x[0-9a-f]{64}$/),
    });
    expect(new Set(of("submission.persist").map((s) => s.attributes["quorate.step"]))).toEqual(
      new Set(["queue", "nonce", "final", "confirmed"]),
    );
    ways.add(committed[0]?.instance ?? "");
    expect(new Set(trace.map((s) => s.instance)).size).toBe(3);
  }
  // Votes that their own node wrote, and votes that went on to another one.
  expect(ways).toEqual(new Set(["trustee-1", "trustee-2"]));
});

test("what the ratio leaves out has no spans anywhere", async () => {
  await Promise.all(UNTRACED.map(decide));
  // Their last spans go out as they end.
  await cluster.stop();
  for (const txId of UNTRACED) expect(spansWith(txId)).toEqual([]);
  expect(new Set(receiver.spans.map((s) => s.name))).toEqual(new Set(SPAN_NAMES));
});
