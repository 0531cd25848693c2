import { expect, test } from "vitest";
import { nodeAt, testCluster } from "./builders.ts";
import { realClock, SimClock } from "./clocks.ts";
import { gossipContract, Listener } from "./contracts/gossip.contract.ts";
import { type GossipFault, MemoryGossip, MemoryNetwork } from "./memory-gossip.ts";

const cluster = testCluster({ trustees: 5, threshold: 3 });

gossipContract("memory", async () => {
  const nodes: MemoryGossip[] = [];
  let middle: string | null = null;
  // In a line only neighbours are linked.
  const linked = (...ends: readonly string[]) => middle === null || ends.includes(middle);
  const network = new MemoryNetwork({ clock: realClock }, { forwards: true, linked });
  const node = (): MemoryGossip => {
    const made = new MemoryGossip(nodeAt(cluster, nodes.length), network);
    nodes.push(made);
    return made;
  };
  return {
    node,
    line: async () => {
      const line = [node(), node(), node()] as const;
      middle = line[1].localPeerId;
      for (const each of line) await each.start();
      return line;
    },
    close: async () => nodes.forEach((each) => each.crash()),
  };
});

test("links drop, delay and repeat as they are told, and a ban overtakes what is on its way", async () => {
  const clock = new SimClock();
  const faults: GossipFault[] = [{ drop: true }, { delayMs: 5, repeat: 1 }, { delayMs: 5 }];
  const network = new MemoryNetwork({ clock }, { fault: () => faults.shift() ?? null });
  const peers = [0, 1, 2, 3].map(
    (i) => new Listener(new MemoryGossip(nodeAt(cluster, i), network)),
  );
  for (const { gossip } of peers) await gossip.start();
  await peers[0]?.say("once");
  peers[3]?.gossip.ban(nodeAt(cluster, 0).peerId);
  await clock.advance(4);
  expect(peers.map(({ heard }) => heard.length)).toEqual([0, 0, 0, 0]);
  await clock.advance(1);
  expect(peers.map(({ heard }) => heard.length)).toEqual([0, 0, 2, 0]);
});
