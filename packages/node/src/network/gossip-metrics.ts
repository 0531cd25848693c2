import type { GossipRefusalReason, GossipVerdict, MetricsFactory } from "@quorate/core/ports";

const REFUSAL_REASONS: readonly GossipRefusalReason[] = [
  "unknown_author",
  "author_banned",
  "malformed_envelope",
  "oversized",
];

/** Creates the gossip metrics. Call it only once per factory. */
export function createGossipMetrics(
  factory: MetricsFactory,
  gauges: {
    readonly meshPeers: () => number;
    readonly connections?: () => number;
    readonly isDialable?: () => boolean | null;
  },
) {
  const messages = factory.counter({
    name: "gossipsub_messages_total",
    help: "Gossip messages: received ones by verdict (also those refused before the validator), published ones as ACCEPT.",
    labels: ["direction", "verdict"],
    initial: [
      { direction: "in", verdict: "ACCEPT" },
      { direction: "in", verdict: "IGNORE" },
      { direction: "in", verdict: "REJECT" },
      { direction: "out", verdict: "ACCEPT" },
    ],
  });
  const refused = factory.counter({
    name: "gossip_refused_total",
    help: "Gossip messages dropped before their signature was checked, by reason.",
    labels: ["reason"],
    initial: REFUSAL_REASONS.map((reason) => ({ reason })),
  });
  const duplicates = factory.counter({
    name: "gossipsub_duplicates_dropped_total",
    help: "Copies of gossip messages that had already arrived by another path.",
    initial: [{}],
  });
  factory.gauge({
    name: "gossip_mesh_peers",
    help: "Peers in the mesh of the vote topic.",
    collect: gauges.meshPeers,
  });
  factory.gauge({
    name: "gossip_dialable",
    help: "1 while another trustee has dialled this node, 0 when those that tried have failed, NaN until one has tried.",
    collect: () => Number(gauges.isDialable?.() ?? Number.NaN),
  });
  factory.gauge({
    name: "gossip_connections",
    help: "Open libp2p connections.",
    collect: () => gauges.connections?.() ?? Number.NaN,
  });
  const paused = factory.counter({
    name: "gossip_paused_seconds_total",
    help: "Time for which gossip streams were not read, because a trustee sent more than its share.",
    initial: [{}],
  });
  const traffic = factory.counter({
    name: "peer_bytes_total",
    help: "TCP payload received from and sent to other nodes, in bytes: gossip, the log of BFT mode, and relayed connections. Handshakes are not counted.",
    labels: ["direction"],
    initial: [{ direction: "in" }, { direction: "out" }],
  });
  return {
    received: (verdict: GossipVerdict) =>
      messages.inc({ direction: "in", verdict: verdict === "DUPLICATE" ? "IGNORE" : verdict }),
    refused: (reason: GossipRefusalReason) => refused.inc({ reason }),
    published: () => messages.inc({ direction: "out", verdict: "ACCEPT" }),
    duplicate: () => duplicates.inc({}),
    paused: (ms: number) => paused.inc({}, ms / 1_000),
    transferred: (direction: "in" | "out", bytes: number) => traffic.inc({ direction }, bytes),
  };
}
