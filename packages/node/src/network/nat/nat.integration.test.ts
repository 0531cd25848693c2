import { once } from "node:events";
import { connect, createServer } from "node:net";
import { utf8 } from "@quorate/core";
import { memoryMetrics, realClock } from "@quorate/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { peerIdFromSeed } from "../identity.ts";
import { rawPeer } from "../testing/raw-peer.ts";
import { addressOf, eventually, seedOf, testNode } from "../testing/test-kit.ts";

/** Pauses between dials and between questions are a tenth as long. */
const clock = { ...realClock, schedule: (ms, run) => realClock.schedule(ms / 10, run) };

async function trustee(number, options = {}) {
  const metrics = memoryMetrics();
  const node = testNode(number, { clock, metrics, ...options });
  const packets = [];
  node.gossip.link.listen(
    async (from, data) => packets.push([from, data.length]) && 0,
    () => {},
  );
  await node.gossip.start();
  const dialable = () => metrics.value("gossip_dialable");
  return { ...node, id: node.gossip.localPeerId, packets, dialable };
}

const dialOnly = (number, ...hubs) =>
  trustee(number, { listen: [], dials: hubs.map(({ gossip }) => gossip) });

async function listening(server) {
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close());
  return server.address().port;
}

/** A trustee whose announced port drops every connection until it is forwarded. */
async function behindRouter(number, hub) {
  const spare = createServer();
  const inner = await listening(spare);
  const router = { isForwarding: false };
  const outer = await listening(
    createServer((near) => {
      if (!router.isForwarding) return void near.destroy();
      const far = connect(inner, "127.0.0.1").on("error", () => near.destroy());
      near.on("error", () => far.destroy());
      near.pipe(far).pipe(near);
    }),
  );
  await once(spare.close(), "close");
  const [listen, announce] = [inner, outer].map((port) => [`/ip4/127.0.0.1/tcp/${port}`]);
  return { ...(await trustee(number, { listen, announce, dials: [hub.gossip] })), router };
}

/** The relays of a's connections with b. */
function ways(a, b) {
  const connections = a.gossip.status().connections.filter(({ peerId }) => peerId === b.id);
  const relays = connections.map(({ address }) => /(\w+)\/p2p-circuit/.exec(address)?.[1]);
  return [...new Set(relays.map((relay) => relay ?? "direct"))];
}

async function linked(a, b, way) {
  await expect.poll(() => [ways(a, b), ways(b, a)]).toEqual([[way], [way]]);
  const reaches = (from, to) => from.gossip.status().subscribers.includes(to.id);
  await eventually("gossip flows", () => reaches(a, b) && reaches(b, a));
}

/** Waits until a node has tried its relays twice more, in vain. */
async function failsToReach(node, peerId) {
  const isFailure = (line) => line.includes(peerId) && line.includes("no peer can relay");
  const failures = () => node.lines.map((line) => JSON.stringify(line)).filter(isFailure).length;
  const before = failures();
  await expect.poll(failures).toBeGreaterThan(before + 1);
}

describe("two trustees that can only dial out", () => {
  it("exchange gossip and megabytes of the log through a third, and announce no circuit", async () => {
    const hub = await trustee(1);
    const [a, b] = [await dialOnly(2, hub), await dialOnly(3, hub)];
    await linked(a, b, hub.id);
    hub.gossip.setValidator(() => "IGNORE");
    await a.gossip.publish(utf8("vote"));
    expect((await b.received.hears("vote")).forwarder).toBe(a.id);
    for (let sent = 1; sent <= 4; sent++) {
      a.gossip.link.send(b.id, new Uint8Array(700_000));
      await expect.poll(() => b.packets).toEqual(Array(sent).fill([a.id, 700_000]));
    }
    expect(hub.packets).toEqual([]);
    expect([a, b].flatMap(({ gossip }) => gossip.status().listening)).toEqual([]);
  });

  it("pass over a peer that does not relay, and change the relay when theirs stops", async () => {
    const [unwilling, first] = [await trustee(1, { relay: false }), await trustee(2)];
    const [a, b] = [await dialOnly(3, unwilling, first), await dialOnly(4, unwilling, first)];
    await linked(a, b, first.id);
    await first.gossip.stop();
    const second = await trustee(5);
    for (const { gossip } of [a, b]) gossip.setAddresses(second.id, [addressOf(second.gossip)]);
    await linked(a, b, second.id);
  });

  it("leave the relay once a port is open", async () => {
    const hub = await trustee(1);
    const [a, b] = [await dialOnly(2, hub), await behindRouter(3, hub)];
    a.gossip.setAddresses(b.id, [addressOf(b.gossip)]);
    await linked(a, b, hub.id);
    b.router.isForwarding = true;
    await linked(a, b, "direct");
    hub.gossip.setValidator(() => "IGNORE");
    await a.gossip.publish(utf8("vote"));
    expect((await b.received.hears("vote")).forwarder).toBe(a.id);
  });

  it.each([
    ["the relay's charter drops one", (hub, _a, b) => hub.gossip.setAuthors([hub.id, b.id])],
    ["one bans the other", (_hub, a, b) => b.gossip.ban(a.id)],
  ])("lose their circuit when %s", async (_when, change) => {
    const hub = await trustee(1);
    const [a, b] = [await dialOnly(2, hub), await dialOnly(3, hub)];
    await linked(a, b, hub.id);
    change(hub, a, b);
    await failsToReach(a, b.id);
    expect([ways(a, b), ways(b, a)]).toEqual([[], []]);
  });
});

it("a peer without the protocols for NAT keeps its connection, and gives no verdict", async () => {
  const hub = await trustee(1);
  const old = await rawPeer(seedOf(2));
  await old.join(addressOf(hub.gossip));
  const a = await dialOnly(3, hub);
  await failsToReach(a, peerIdFromSeed(seedOf(2)));
  expect([old.connections(), a.dialable()]).toEqual([1, Number.NaN]);
});

it("a node learns that it can't be dialled, and that it can once its port is open", async () => {
  const hub = await trustee(1);
  const a = await behindRouter(2, hub);
  hub.gossip.setAddresses(a.id, [addressOf(a.gossip)]);
  await expect.poll(() => [hub.dialable(), a.dialable()]).toEqual([1, 0]);
  a.router.isForwarding = true;
  await expect.poll(a.dialable).toBe(1);
});
