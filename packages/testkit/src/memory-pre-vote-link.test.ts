import { expect, onTestFinished, test } from "vitest";
import { nodeAt, testCluster } from "./builders.ts";
import { realClock, SimClock } from "./clocks.ts";
import { preVoteLinkContract } from "./contracts/pre-vote-link.contract.ts";
import { type GossipFault, MemoryGossip, MemoryNetwork } from "./memory-gossip.ts";

const cluster = testCluster({ trustees: 4, threshold: 3 });

preVoteLinkContract("memory", () => {
  const network = new MemoryNetwork({ clock: realClock });
  return (key) => {
    const gossip = new MemoryGossip(nodeAt(cluster, key), network);
    onTestFinished(() => gossip.crash());
    return gossip;
  };
});

test("a message is lost or delayed as told, and is overtaken only across a reconnection", async () => {
  const clock = new SimClock();
  const faults: GossipFault[] = [{ drop: true }, { delayMs: 50 }, {}, { delayMs: 50 }, {}];
  let isLinked = true;
  const options = { preVoteFault: () => faults.shift() ?? null, linked: () => isLinked };
  const network = new MemoryNetwork({ clock }, options);
  const [a, b] = [0, 1].map((index) => new MemoryGossip(nodeAt(cluster, index), network));
  const heard: number[] = [];
  for (const gossip of [a, b]) {
    gossip.preVoteLink.listen({ onMessage: (_, [byte]) => heard.push(byte), onConnection() {} });
    await gossip.start();
  }
  const send = (byte: number) => a.preVoteLink.send(b.localPeerId, Uint8Array.of(byte));
  [1, 2, 3].forEach(send);
  await clock.advance(49);
  expect(heard).toEqual([]);
  await clock.advance(1);
  send(4);
  for (isLinked of [false, true]) network.reconnect();
  send(5);
  await clock.advance(50);
  expect(heard).toEqual([2, 3, 5, 4]);
});
