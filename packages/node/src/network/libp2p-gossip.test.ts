import { once } from "node:events";
import { createConnection } from "node:net";
import { concatBytes, hash, hexToBytes, LIMITS, peerIdOf, utf8 } from "@quorate/core";
import type { GossipEnvelope } from "@quorate/core/ports";
import { memoryMetrics, nodeVerify, realClock } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { peerIdFromSeed } from "./identity.ts";
import { GOSSIP_LIMITS, GossipError, voteTopic } from "./options.ts";
import { messageId } from "./router/envelope.ts";
import { withLength } from "./testing/raw-peer.ts";
import {
  addressOf,
  CLUSTER,
  deadline,
  eventually,
  pair,
  seedOf,
  startedNode,
  testNode,
} from "./testing/test-kit.ts";

/** Verifies as an outsider would: a hand-written protobuf, no libp2p. */
function verifies({ from, data, sequenceNumber, topic, signature }: GossipEnvelope): boolean {
  const fields = [from, data, sequenceNumber, utf8(topic)].map((value, at) =>
    concatBytes(Uint8Array.of(((at + 1) << 3) | 2), withLength(value)),
  );
  // The last 32 bytes of an Ed25519 peer id's multihash are the key itself.
  return nodeVerify(from.slice(-32), concatBytes(utf8("libp2p-pubsub:"), ...fields), signature);
}

it("a seed gives the peer id that libp2p gives the same key", () => {
  // RFC 8032, test 1.
  const seed = hexToBytes("9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60");
  const key = hexToBytes("d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a");
  expect(peerIdFromSeed(seed)).toBe(peerIdOf(key));
});

it("an envelope lets anyone rebuild the outer-signed bytes and verify the author's signature offline", async () => {
  const [a, b] = await pair();
  // Longer than 127 bytes, so that the protobuf length takes two.
  const text = "a vote ".repeat(40);
  await a.gossip.publish(utf8(text));
  const { envelope, topic } = await b.received.hears(text);
  expect(topic).toBe(voteTopic(CLUSTER));
  expect(verifies(envelope)).toBe(true);
  const changed: Partial<GossipEnvelope>[] = [
    { data: utf8("another vote") },
    { sequenceNumber: envelope.sequenceNumber.map((byte) => byte ^ 1) },
    { topic: `${envelope.topic}x` },
    { from: envelope.from.map((byte, at) => (at === 37 ? byte ^ 1 : byte)) },
    { signature: envelope.signature.map((byte, at) => (at === 0 ? byte ^ 1 : byte)) },
  ];
  for (const change of changed) expect(verifies({ ...envelope, ...change })).toBe(false);
});

it("a validator that throws is named in the log", async () => {
  const [a, b] = await pair();
  b.received.judge(() => expect.fail("no verdict"));
  await a.received.say("poison");
  await b.received.hears("poison");
  expect(b.lines).toContainEqual(expect.objectContaining({ message: "gossip validator threw" }));
});

it.for([
  ["DUPLICATE", false],
  ["IGNORE", true],
] as const)("a backlog of full frames judged %s slows its author: %s", async ([verdict, slows]) => {
  const metrics = memoryMetrics();
  // The clock is frozen, so the budget never refills, and the outcome does not depend on time.
  const [{ gossip: b }, a] = await pair({ metrics, clock: { ...realClock, monotonicMs: () => 0 } });
  let judged = 0;
  b.setValidator(() => (++judged, verdict));
  const isPaused = () => metrics.value("gossip_paused_seconds_total") !== 0;
  for (let sent = 1; sent <= 12 && !isPaused(); sent++) {
    await a.gossip.publish(new Uint8Array(LIMITS.voteFrameBytesMax));
    await eventually("it is judged, or waits", () => judged === sent || isPaused());
  }
  expect(isPaused()).toBe(slows);
});

it("each refused call has its code", async () => {
  const { gossip } = testNode(1);
  const refused = (call: Promise<unknown>, code: GossipError["code"]) =>
    expect(call).rejects.toMatchObject({ code });
  await refused(gossip.publish(utf8("x")), "NOT_RUNNING");
  await gossip.start();
  await refused(gossip.publish(new Uint8Array(LIMITS.voteFrameBytesMax + 1)), "FRAME_TOO_LARGE");
  await refused(gossip.publish(new Uint8Array()), "FRAME_EMPTY");
  await Promise.all([refused(gossip.waitForPeers(1), "STOPPED"), gossip.stop()]);
  await refused(gossip.publish(utf8("x")), "NOT_RUNNING");
  await refused(gossip.start(), "STOPPED");
  expect(() => testNode(1, { listen: ["localhost:4001"] })).toThrow(GossipError);
});

describe("lifecycle", () => {
  it("opens its port at start and not before, and closes it at stop", async () => {
    const a = testNode(1);
    expect(a.gossip.status().listening).toEqual([]);
    await a.gossip.start();
    const port = Number(addressOf(a.gossip).split("/")[4]);
    const knock = () =>
      once(
        createConnection(port, "127.0.0.1")
          .on("error", () => {})
          .end(),
        "connect",
      );
    await knock();
    await a.gossip.stop();
    await expect(knock()).rejects.toMatchObject({ code: "ECONNREFUSED" });
  });

  it("stops while connected, without waiting for its timeout", async () => {
    const schedule = (ms: number, task: () => void) =>
      ms === GOSSIP_LIMITS.stopTimeoutMs ? () => {} : realClock.schedule(ms, task);
    const [a, b] = await pair({ clock: { ...realClock, schedule } });
    await a.gossip.stop();
    await eventually("the peer sees it leave", () => b.gossip.status().connections.length === 0);
  });
});

describe("metrics", () => {
  it("count what is published, and what is received by verdict", async () => {
    const metrics = memoryMetrics();
    const messages = (direction: string, verdict: string) =>
      metrics.value("gossipsub_messages_total", { direction, verdict });
    const [{ gossip: b }, a] = await pair({ metrics });
    // Before the REJECT, which costs the peer its place at the next heartbeat.
    await eventually("the mesh has one peer", () => metrics.value("gossip_mesh_peers") === 1);
    b.setValidator((message) => (message.data[0] === 1 ? "ACCEPT" : "REJECT"));
    await a.gossip.publish(Uint8Array.of(1));
    await a.gossip.publish(Uint8Array.of(2));
    await b.publish(Uint8Array.of(3));
    await eventually("both counted", () => messages("in", "REJECT") === 1);
    expect([messages("in", "ACCEPT"), messages("out", "ACCEPT")]).toEqual([1, 1]);
    b.ban(peerIdFromSeed(seedOf(3)));
    const banned = await startedNode(3, { dials: [a.gossip] });
    await banned.gossip.waitForPeers(1, { signal: deadline() });
    await banned.gossip.publish(Uint8Array.of(1));
    const refused = () => metrics.value("gossip_refused_total", { reason: "author_banned" });
    await eventually("the refused one counted", () => refused() !== 0);
  });
});

describe("message id", () => {
  it("is BLAKE3 of the data and the sequence number", () => {
    const number = 0x0102030405060708n;
    const signed = { type: "signed", data: utf8("data"), sequenceNumber: number } as never;
    expect(messageId(signed)).toEqual(hash(utf8("data"), Uint8Array.of(1, 2, 3, 4, 5, 6, 7, 8)));
    const message = { type: "unsigned" as const, topic: "t", data: utf8("data") };
    expect(messageId(message)).toEqual(hash(utf8("data")));
  });
});
