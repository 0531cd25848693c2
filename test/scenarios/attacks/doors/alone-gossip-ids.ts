import { alone } from "../../lib/attack/alone.ts";
import { BACKPRESSURE, besiege } from "../../lib/attack/siege.ts";
import { metricOf } from "../../lib/cluster/metrics.ts";

export const scenario = alone({
  name: "alone-gossip-ids",
  summary:
    "a trustee floods one node with message ids: its stream is paused, and the node votes in time and within its memory",
  without: [BACKPRESSURE],
  act: async (stage) => {
    const key = await stage.key("trustee-5");
    await besiege(stage, [key], { seconds: 22 });
    const paused = await metricOf(stage.honest, "gossip_paused_seconds_total");
    stage.expect(paused > 0, "the flood never went beyond the trustee's share");
  },
});
