import type { GossipMessage } from "@quorate/ports";
import { expect, test } from "vitest";
import { nodeAt, testCluster } from "./builders.ts";
import { type GossipFault, MemoryGossip, MemoryNetwork } from "./memory-gossip.ts";
import { SimClock } from "./sim-clock.ts";

const cluster = testCluster({ trustees: 3, threshold: 2 });

async function network(fault: (call: number) => GossipFault | null = () => null) {
  const clock = new SimClock();
  let calls = 0;
  const net = new MemoryNetwork({ clock }, { fault: () => fault(calls++) });
  const peers = [0, 1, 2].map((i) => new MemoryGossip(nodeAt(cluster, i), net));
  const heard: GossipMessage[][] = peers.map(() => []);
  for (const [i, peer] of peers.entries()) {
    await peer.start();
    peer.setValidator((message) => {
      heard[i]?.push(message);
      return "ACCEPT";
    });
  }
  const [a, b, c] = peers;
  if (a === undefined || b === undefined || c === undefined) throw new Error("three peers");
  return { clock, net, a, b, c, heard };
}

test("a ban overtakes what is on its way", async () => {
  const { clock, a, b, heard } = await network(() => ({ delayMs: 10 }));
  await a.publish(Uint8Array.of(1));
  b.ban(a.localPeerId);
  await clock.advance(20);
  expect(heard.map((h) => h.length)).toEqual([0, 0, 1]);
});

test("links drop, delay and repeat as they are told", async () => {
  const { clock, a, heard } = await network((call) =>
    call === 0 ? { drop: true } : { delayMs: 5, repeat: 1 },
  );
  await a.publish(Uint8Array.of(1));
  await clock.advance(4);
  expect(heard.flat()).toHaveLength(0);
  await clock.advance(1);
  expect(heard.map((h) => h.length)).toEqual([0, 0, 2]);
});

test("a forwarded message keeps its author and names its forwarder", async () => {
  const { clock, net, b, heard } = await network();
  const envelope = net.seal(nodeAt(cluster, 0), Uint8Array.of(1));
  b.forward({ author: nodeAt(cluster, 0).peerId, envelope });
  await clock.advance(1);
  expect(heard.map((h) => h.map((m) => [m.author, m.forwarder]))).toEqual([
    [],
    [],
    [[nodeAt(cluster, 0).peerId, b.localPeerId]],
  ]);
});
