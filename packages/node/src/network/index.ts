export { createGossipMetrics } from "./gossip-metrics.ts";
export { createGossip } from "./libp2p-gossip.ts";
