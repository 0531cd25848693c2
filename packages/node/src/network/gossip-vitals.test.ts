import { trusteeMetrics } from "@quorate/engine";
import { createMetrics } from "@quorate/platform/telemetry";
import { expect, test } from "vitest";
import { createGossipMetrics } from "./gossip-metrics.ts";

test.each([true, false, null])("the vitals say how a node is connected: %s", async (isDialable) => {
  const metrics = createMetrics();
  createGossipMetrics(metrics, { isDialable: () => isDialable });
  const { relayed } = trusteeMetrics(metrics);
  relayed.set({ node: "bo" }, 1);
  relayed.set({ node: "cy" }, 0);
  expect(await metrics.vitals()).toMatchObject({ isDialable, relayed: ["bo"] });
});
