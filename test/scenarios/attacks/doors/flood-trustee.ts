import { attack } from "../../lib/attack/attack.ts";
import { FLOOD, honestShareUnder } from "../../lib/attack/throughput.ts";

export const scenario = attack({
  name: "flood-trustee",
  summary: `a trustee sends every node ${FLOOD.perSecond} well-signed stale votes a second, 100 times the normal rate: honest throughput stays above 80 %, and at most the flooder loses its place`,
  measures: true,
  act: async (stage) => {
    const evil = await stage.join();
    await honestShareUnder(stage, evil, { kind: "stale-votes" });
    await stage.turnedAway(1, "stale", "rate_limited", "gossip IGNORE");
    await stage.round();
  },
});
