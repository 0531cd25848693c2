import type { PeerId } from "@quorate/core";
import type { Gossip, PreVoteLink } from "@quorate/core/ports";
import { describe, expect, test } from "vitest";
import { DEADLINE_MS, range } from "./laws.ts";

export type LinkedGossip = Gossip & { readonly preVoteLink: PreVoteLink };

/**
 * Makes the node with this key, not started. Once it is started it gets linked with `others`. It is
 * stopped when the test ends.
 */
type MakeNode = (key: number, others: readonly LinkedGossip[]) => LinkedGossip;

/** A node with what its listener was told. */
interface End {
  readonly id: PeerId;
  readonly gossip: LinkedGossip;
  readonly link: PreVoteLink;
  readonly heard: { readonly from: PeerId; readonly data: Uint8Array }[];
  /** Whether each peer was connected at the last call of `onConnection`. */
  readonly told: Map<PeerId, boolean>;
}

const soon = <T>(read: () => T) => expect.poll(read, { timeout: DEADLINE_MS, interval: 10 });
const firstBytes = ({ heard }: End) => heard.map(({ data }) => data[0]);

/**
 * The contract of PreVoteLink: to be run on each implementation.
 * @param makeNetwork called once for each test
 */
export function preVoteLinkContract(name: string, makeNetwork: () => MakeNode): void {
  describe(`PreVoteLink contract: ${name}`, () => laws(makeNetwork));
}

function laws(makeNetwork: () => MakeNode): void {
  async function joined(node: MakeNode, key: number, ...others: readonly End[]): Promise<End> {
    const gossip = node(
      key,
      others.map((other) => other.gossip),
    );
    const link = gossip.preVoteLink;
    const end: End = { id: gossip.localPeerId, gossip, link, heard: [], told: new Map() };
    link.listen({
      onMessage: (from, data) => {
        end.heard.push({ from, data });
        return 0;
      },
      onConnection: (peer) => void end.told.set(peer, link.isConnected(peer)),
    });
    await gossip.start();
    for (const other of others)
      await soon(() => [end.told.get(other.id), other.told.get(end.id)]).toEqual([true, true]);
    return end;
  }
  async function pair() {
    const node = makeNetwork();
    const a = await joined(node, 1);
    return { node, a, b: await joined(node, 2, a) };
  }

  test("a message reaches only its receiver, which learns the sender", async () => {
    const { node, a, b } = await pair();
    const c = await joined(node, 3, a, b);
    a.link.send(b.id, Uint8Array.of(1, 2));
    a.link.send(c.id, Uint8Array.of(3));
    await soon(() => b.heard).toEqual([{ from: a.id, data: Uint8Array.of(1, 2) }]);
    await soon(() => c.heard).toEqual([{ from: a.id, data: Uint8Array.of(3) }]);
    expect(a.heard).toEqual([]);
  });

  test("messages keep their order, and the largest arrives whole", async () => {
    const { a, b } = await pair();
    const largest = new Uint8Array(768 * 1_024).fill(10);
    for (const byte of range(10)) a.link.send(b.id, Uint8Array.of(byte));
    a.link.send(b.id, largest);
    a.link.send(b.id, Uint8Array.of(11));
    await soon(() => firstBytes(b)).toEqual(range(12));
    expect(Buffer.compare(b.heard[10]?.data ?? new Uint8Array(), largest)).toBe(0);
  });

  test("the listener hears of a peer's stop and of its return, with another start id", async () => {
    const { node, a, b } = await pair();
    await b.gossip.stop();
    await soon(() => a.told.get(b.id)).toBe(false);
    a.link.send(b.id, Uint8Array.of(1));
    const again = await joined(node, 2, a);
    a.link.send(b.id, Uint8Array.of(2));
    await soon(() => firstBytes(again)).toEqual([2]);
    expect(again.link.startId).not.toBe(b.link.startId);
  });

  test("a banned peer is disconnected", async () => {
    const { a, b } = await pair();
    a.gossip.ban(b.id);
    expect(a.link.isConnected(b.id)).toBe(false);
    await soon(() => [a.told.get(b.id), b.told.get(a.id)]).toEqual([false, false]);
  });

  test("a peer that does not listen counts as connected, and stays so when it is sent messages", async () => {
    const { node, a, b } = await pair();
    const old = node(3, [a.gossip]);
    await old.start();
    await soon(() => a.told.get(old.localPeerId)).toBe(true);
    for (const byte of range(20)) {
      a.link.send(old.localPeerId, Uint8Array.of(byte));
      a.link.send(b.id, Uint8Array.of(byte));
      await soon(() => b.heard.length).toBe(byte + 1);
    }
    expect(a.link.isConnected(old.localPeerId)).toBe(true);
  });
}
