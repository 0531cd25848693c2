import { gossipContract } from "@quorate/testkit";
import { deadline, eventually, testNode } from "./testing/test-kit.ts";

gossipContract("libp2p over TCP", async () => {
  const made: ReturnType<typeof testNode>["gossip"][] = [];
  const node = (options: Parameters<typeof testNode>[1] = {}) => {
    const { gossip } = testNode(made.length + 1, { dials: made, ...options });
    made.push(gossip);
    return gossip;
  };
  return {
    node: () => node(),
    line: async () => {
      const b = node({ relay: false });
      await b.start();
      // The ends listen nowhere and have no relay, so neither can reach the other.
      const [a, c] = [node({ listen: [] }), node({ listen: [] })];
      await Promise.all([a.start(), c.start()]);
      await b.waitForPeers(2, { signal: deadline() });
      await Promise.all([a, c].map((end) => end.waitForPeers(1, { signal: deadline() })));
      await eventually("b's mesh holds both", () => b.status().mesh.length === 2);
      return [a, b, c];
    },
    close: async () => void (await Promise.all(made.map((gossip) => gossip.stop()))),
  };
});
