import { encodeFrame, signFrame } from "@quorate/core";
import { MemoryGossip, MemoryTallyStore, nodeAt, txIdOf, valueOf } from "@quorate/testkit";
import { pick } from "../../../../kit/pick.ts";
import { BYZANTINE_KINDS, type Byzantine, type ByzantineKind, type Plan } from "../plan.ts";
import type { World } from "../world.ts";

/** Keeps a flood within a second of CPU. */
const FLOOD_FRAMES = 12;

const BANNED_FOR = ["double-voter", "equivocator", "minority-voter", "bad-signature", "impostor"];

/** A trustee that has left the protocol. It has a good key, a place in the mesh and a presence, and signs what it likes. */
export async function startByzantine(world: World, { index, kind }: Byzantine): Promise<void> {
  const { tally, keys, clock, plan } = world;
  const identity = nodeAt(keys, index);
  const others = keys.nodes.filter((node) => node !== identity);
  const random = world.stream(`byzantine/${index}`);
  const patience = random.next() < 0.4 ? 0 : random.next();
  const gossip = new MemoryGossip(identity, world.gossipNetwork);
  world.gossips[index] = gossip;

  /** With a name, the frame is in that name, and its signature is noise. */
  function frame(txId: string, value: bigint, name?: typeof identity): Uint8Array {
    const { fingerprint: charter, epoch } = tally.config?.set ?? keys.set;
    const [{ nodeId }, issuedAtMs] = [name ?? identity, Math.floor(clock.nowMs())];
    const vote = { charter, epoch, txId: txIdOf(txId), value: valueOf(value), nodeId, issuedAtMs };
    const sign = (bytes: Uint8Array) => (name ? random.bytes(64) : identity.signer.sign(bytes));
    return encodeFrame(signFrame([vote], sign));
  }
  const say = (...word: Parameters<typeof frame>): void => void gossip.publish(frame(...word));

  /** Within a time, or as long after the transaction's deadline. */
  function later(ms: number, work: () => void): void {
    const isLate = ms > 2_000 || random.next() < 0.25;
    clock.schedule((isLate ? plan.deadlineMs : 0) + random.below(ms), work);
  }

  function misbehave(how: ByzantineKind, { txId, value }: Plan["transactions"][number]): void {
    const wrong = (value + 1n + BigInt(random.below(3))) % 2n ** 64n;
    // Who misbehaves at once is out at once: some wait for their moment.
    if (BANNED_FOR.includes(how) && random.next() < patience) return say(txId, value);
    const ways: Record<ByzantineKind, () => void> = {
      "double-voter": () => {
        say(txId, value);
        later(2_000, () => say(txId, wrong));
      },
      equivocator: () => {
        const peers = random.shuffled(others.map(({ peerId }) => peerId));
        const half = 1 + random.below(Math.max(1, peers.length - 1));
        gossip.publishTo(new Set(peers.slice(0, half)), frame(txId, value));
        gossip.publishTo(new Set(peers.slice(half)), frame(txId, wrong));
      },
      "minority-voter": () => say(txId, wrong),
      "bad-signature": () => say(txId, value, identity),
      impostor: () => say(txId, wrong, pick(random, others)),
      late: () => later(3_000, () => say(txId, random.next() < 0.7 ? value : wrong)),
      flooder: () => say(txId, value),
      chaotic: () => {},
      silent: () => {},
    };
    ways[how]();
  }

  function act(tx: Plan["transactions"][number]): void {
    if (kind !== "chaotic") return misbehave(kind, tx);
    // Close together, so that one is found out while another is being decided.
    for (let left = 1 + random.below(3); left > 0; left--)
      clock.schedule(random.next() ** 2 * 1_200, () =>
        misbehave(pick(random, BYZANTINE_KINDS), tx),
      );
  }

  function junk(): void {
    const [draw, txId] = [random.next(), `junk-${index}-${random.below(6)}`];
    if (draw < 0.3) void gossip.publish(random.bytes(20 + random.below(200)));
    else say(txId, BigInt(random.below(draw < 0.7 ? 1 : 2)));
  }

  // It forwards, so that it is in nobody's way to be heard.
  gossip.setValidator(() => "ACCEPT");
  await gossip.start();
  const { peerId, nodeId } = identity;
  const presence = { peerId, nodeId, addresses: [], apiUrl: null, version: "bad", startedAtMs: 0 };
  // Whoever announces himself becomes the owner of transactions, and writes none.
  void new MemoryTallyStore(tally, { clock }).announce(presence, 3_600, {});
  // Mostly while the honest vote, too.
  for (const tx of plan.transactions)
    clock.schedule(tx.atMs + random.below(random.next() < 0.6 ? 300 : 1_500), () => act(tx));
  if (kind === "flooder")
    clock.schedule(random.below(10_000), () => {
      for (let i = 0; i < FLOOD_FRAMES; i++) clock.schedule(i * 40, junk);
    });
}
