import { preVoteLinkContract } from "@quorate/testkit";
import { expect, it } from "vitest";
import { deadline, eventually, testNode } from "./testing/test-kit.ts";

preVoteLinkContract("libp2p over TCP", () => (key, dials) => testNode(key, { dials }).gossip);

/** A node that notes the first byte of each pre-vote message, and charges its sender `workMs`. */
async function listening(key, options = {}, workMs = 0) {
  const node = testNode(key, options);
  const heard: number[] = [];
  const onMessage = (_from, [byte]) => {
    heard.push(byte);
    return workMs;
  };
  node.gossip.preVoteLink.listen({ onMessage, onConnection() {} });
  const packets: number[] = [];
  node.gossip.link.listen(
    async (_from, [byte]) => packets.push(byte) && 0,
    () => {},
  );
  await node.gossip.start();
  return { ...node, id: node.gossip.localPeerId, link: node.gossip.preVoteLink, heard, packets };
}

it("votes and consensus go on while a peer's pre-votes have used up their budget", async () => {
  const a = await listening(1, {}, 3_600_000);
  const b = await listening(2, { dials: [a.gossip] });
  await b.gossip.waitForPeers(1, { signal: deadline() });
  b.link.send(a.id, Uint8Array.of(1));
  await eventually("the costly message is handled", () => a.heard.length > 0);
  for (let page = 0; page < 8; page++) b.link.send(a.id, new Uint8Array(200_000));
  b.gossip.link.sendConsensus(a.id, Uint8Array.of(7));
  await b.received.say("a vote");
  await a.received.hears("a vote");
  await expect.poll(() => a.packets).toEqual([7]);
  expect(a.heard).toEqual([1]);
});

it("a catch-up of several MB passes between two nodes behind NAT", async () => {
  const hub = await listening(1);
  const a = await listening(2, { listen: [], dials: [hub.gossip] });
  const b = await listening(3, { listen: [], dials: [hub.gossip] });
  await eventually("they are connected", () => a.link.isConnected(b.id));
  for (let page = 0; page < 12; page++) {
    a.link.send(b.id, new Uint8Array(250_000).fill(page));
    await eventually("the page arrives", () => b.heard.includes(page));
  }
  expect(hub.heard).toEqual([]);
});

it("messages to a node without the protocol leave no trace in either log", async () => {
  const { gossip: old, lines, received } = testNode(1);
  await old.start();
  const sender = await listening(2, { dials: [old] });
  await sender.gossip.waitForPeers(1, { signal: deadline() });
  const [connection] = sender.gossip.status().connections;
  for (let round = 0; round < 10; round++) {
    sender.link.send(old.localPeerId, Uint8Array.of(1));
    await sender.received.say(`vote ${round}`);
    await received.hears(`vote ${round}`);
  }
  expect(sender.gossip.status().connections).toMatchObject([{ openedAtMs: connection.openedAtMs }]);
  const isNoise = ({ level }) => level === "warn" || level === "error";
  expect([...lines, ...sender.lines].filter(isNoise)).toEqual([]);
});
