import { nodeAt, testCluster } from "./builders.ts";
import { gossipContract } from "./contracts/gossip.contract.ts";
import { MemoryGossip, MemoryNetwork } from "./memory-gossip.ts";
import { realClock } from "./real-clock.ts";

const cluster = testCluster({ trustees: 5, threshold: 3 });

gossipContract("memory", async () => {
  let isLine = false;
  const net = new MemoryNetwork(
    { clock: realClock },
    {
      forwards: true,
      // In a line only neighbours are linked.
      linked: (one, other) => !isLine || Math.abs(placeOf(one) - placeOf(other)) === 1,
    },
  );
  const nodes: MemoryGossip[] = [];
  const placeOf = (peer: string): number =>
    nodes.findIndex(({ localPeerId }) => localPeerId === peer);
  const node = (): MemoryGossip => {
    const made = new MemoryGossip(nodeAt(cluster, nodes.length), net);
    nodes.push(made);
    return made;
  };
  return {
    node,
    line: async () => {
      isLine = true;
      const line = [node(), node(), node()] as const;
      for (const each of line) await each.start();
      return line;
    },
    close: async () => {
      for (const each of nodes) await each.stop();
    },
  };
});
