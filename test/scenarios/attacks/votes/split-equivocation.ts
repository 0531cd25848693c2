import { attack } from "../../lib/attack/attack.ts";
import { splitGossip } from "../../lib/attack/split-gossip.ts";
import { metricOf } from "../../lib/cluster/metrics.ts";

export const scenario = attack({
  name: "split-equivocation",
  summary:
    "a trustee signs one value to one half of the network and another to the other, and no gossip passes between them: etcd puts the two votes in an order, and the second one makes the proof",
  short: true,
  act: async (stage) => {
    const { target } = stage;
    await stage.round();
    const [left, right] = await splitGossip(stage);
    const evil = await stage.join();
    const heard = () =>
      Promise.all(
        stage.honest.map((node) => metricOf(node, "votes_received_total", { source: "gossip" })),
      );
    const before = await heard();
    await Promise.all([
      stage.strike(evil, [stage.message(evil.key, "7")], left),
      stage.strike(evil, [stage.message(evil.key, "8")], right),
    ]);
    await stage.caught(evil, "DOUBLE_VOTING");
    // Each node heard one vote by gossip: its half's. Nobody could see the crime but in etcd.
    for (const [i, count] of (await heard()).entries()) {
      const votes = count - (before[i] ?? 0);
      stage.expect(
        votes === 1,
        `node ${i + 1} heard ${votes} votes by gossip, not just its half's`,
      );
    }
    stage.mustAbort.add(target);
    await stage.vote(target);
    await stage.round();
  },
});
