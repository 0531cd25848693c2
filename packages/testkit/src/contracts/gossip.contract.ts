import { envelopeSigningBytes, LIMITS, peerIdOf, utf8 } from "@quorate/core";
import type { Gossip, GossipMessage, GossipRefusal, GossipValidator } from "@quorate/core/ports";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { nodeVerify } from "../node-ed25519.ts";
import { Changes } from "../stand-in.ts";
import { ABORTED, DEADLINE_MS, expectAborted, fail, REASON, range, until } from "./laws.ts";

/** One network, without a node at first, as one test sees it. */
export interface GossipWorld {
  /**
   * Makes a node with a key of its own, not started. Once it is started it gets linked
   * with those that run by now, and after a loss it is linked again.
   */
  node(): Gossip;
  /** Three linked nodes, a – b – c: what a and c say to each other goes through b. */
  line(): Promise<readonly [Gossip, Gossip, Gossip]>;
  /** Stops all nodes. */
  close(): Promise<void>;
}

const textOf = ({ data }: GossipMessage): string => Buffer.from(data).toString();

/** A node with what its validator was shown. */
export class Listener {
  readonly gossip: Gossip;
  readonly heard: GossipMessage[] = [];
  readonly #arrivals = new Changes();

  /** @param verdict what it says to a message; ACCEPT when absent. */
  constructor(gossip: Gossip, verdict: GossipValidator = () => "ACCEPT") {
    this.gossip = gossip;
    this.judge(verdict);
  }

  judge(verdict: GossipValidator): void {
    this.gossip.setValidator((message) => {
      this.heard.push(message);
      this.#arrivals.note();
      return verdict(message);
    });
  }

  get id(): Gossip["localPeerId"] {
    return this.gossip.localPeerId;
  }

  get texts(): readonly string[] {
    return this.heard.map(textOf);
  }

  async say(text: string): Promise<number> {
    return (await this.gossip.publish(utf8(text))).recipients;
  }

  /** The first message with this text, now or later. */
  async hears(text: string): Promise<GossipMessage> {
    await until(this.#arrivals, () => this.texts.includes(text), `"${text}"`);
    return this.heard[this.texts.indexOf(text)] ?? fail();
  }
}

/** Says each text, and waits until it is heard. */
async function tell(from: Listener, to: Listener, ...texts: readonly string[]): Promise<void> {
  for (const text of texts) {
    await from.say(text);
    await to.hears(text);
  }
}

/** Waits for what has no event of its own. */
const soon = <T>(read: () => T) => expect.poll(read, { timeout: DEADLINE_MS, interval: 10 });
const peersOf = ({ gossip }: Listener) => gossip.status().subscribers;
const meets = (gossip: Gossip, count: number) =>
  gossip.waitForPeers(count, { signal: AbortSignal.timeout(DEADLINE_MS) });
const failing = (): never => expect.fail("no verdict");

/** Each different refusal once: a peer may offer a refused message again. */
function refusalsOf({ gossip }: Listener): readonly GossipRefusal[] {
  const refusals: GossipRefusal[] = [];
  gossip.onRefused(({ reason, claimedAuthor, forwarder, data }) => {
    const refusal = { reason, claimedAuthor, forwarder, data: Uint8Array.from(data) };
    if (!refusals.some((one) => JSON.stringify(one) === JSON.stringify(refusal)))
      refusals.push(refusal);
  });
  return refusals;
}

/** The contract of Gossip: to be run on each implementation. */
export function gossipContract(name: string, makeWorld: () => Promise<GossipWorld>): void {
  describe(`Gossip contract: ${name}`, () => laws(makeWorld));
}

function laws(makeWorld: () => Promise<GossipWorld>): void {
  let world: GossipWorld;
  beforeEach(async () => {
    world = await makeWorld();
  });
  afterEach(() => world.close());

  /** Starts one more node, and waits until it is linked with each of these. */
  async function joined(...others: readonly Listener[]): Promise<Listener> {
    const listener = new Listener(world.node());
    await listener.gossip.start();
    await Promise.all([...others, listener].map(({ gossip }) => meets(gossip, others.length)));
    return listener;
  }
  async function pair() {
    const a = await joined();
    return [a, await joined(a)] as const;
  }
  async function three() {
    const two = await pair();
    return [...two, await joined(...two)] as const;
  }
  async function line(verdict?: GossipValidator) {
    const [a, b, c] = await world.line();
    return [new Listener(a), new Listener(b, verdict), new Listener(c)] as const;
  }

  test("a published frame reaches every other node's validator once, and not its publisher's", async () => {
    const [a, b, c] = await three();
    expect(await a.say("first")).toBe(2);
    await Promise.all([b.hears("first"), c.hears("first")]);
    // An answer from each: what would still be delivered twice comes before it.
    await b.say("from b");
    await c.say("from c");
    await Promise.all([a.hears("from b"), c.hears("from b"), a.hears("from c"), b.hears("from c")]);
    expect(a.texts.toSorted()).toEqual(["from b", "from c"]);
    expect(b.texts.toSorted()).toEqual(["first", "from c"]);
    expect(c.texts.toSorted()).toEqual(["first", "from b"]);
    for (const { heard, id } of [b, c]) expect(heard.map((one) => one.forwarder)).not.toContain(id);
  });

  test("between two nodes the author is the forwarder, and the envelope is what the author signed", async () => {
    const [a, b] = await pair();
    await a.say("signed");
    await a.say("signed");
    const { envelope, author, forwarder, topic, data } = await b.hears("signed");
    expect([author, forwarder]).toEqual([a.id, a.id]);
    expect(topic).not.toBe("");
    expect([envelope.topic, envelope.data]).toEqual([topic, data]);
    expect(envelope.sequenceNumber).toHaveLength(8);
    // The key is inside the peer id: its multihash ends with the 32 bytes.
    const publicKey = envelope.from.slice(-32);
    expect(peerIdOf(publicKey)).toBe(author);
    const verifiesUnder = (name: string): boolean =>
      nodeVerify(publicKey, envelopeSigningBytes({ ...envelope, topic: name }), envelope.signature);
    expect([verifiesUnder(topic), verifiesUnder(`${topic}x`)]).toEqual([true, false]);
    // The same bytes published twice are two messages.
    await soon(() => b.texts).toEqual(["signed", "signed"]);
    expect(b.heard[1]?.envelope.sequenceNumber.join()).not.toBe(envelope.sequenceNumber.join());
  });

  test("a validator that is replaced is asked no more, and one that throws is asked again", async () => {
    const [a, b] = await pair();
    await tell(a, b, "to the first");
    await tell(a, new Listener(b.gossip, failing), "one", "two", "three");
    expect([b.texts, peersOf(b)]).toEqual([["to the first"], [a.id]]);
  });

  test("an accepted message is forwarded: its author stays, its forwarder is named, its envelope is the same", async () => {
    const [a, b, c] = await line();
    await a.say("through");
    const [near, far] = [await b.hears("through"), await c.hears("through")];
    expect([near.author, near.forwarder]).toEqual([a.id, a.id]);
    expect([far.author, far.forwarder, far.envelope]).toEqual([a.id, b.id, near.envelope]);
  });

  test("what is ignored, rejected or fails its validator is not forwarded, and what is accepted after it is", async () => {
    const verdicts = ["DUPLICATE", "IGNORE", "REJECT", "ACCEPT"] as const;
    const [a, b, c] = await line((one) => verdicts.find((v) => v === textOf(one)) ?? failing());
    await tell(a, b, "DUPLICATE", "IGNORE", "REJECT", "poison", "ACCEPT");
    await c.hears("ACCEPT");
    expect(c.texts).toEqual(["ACCEPT"]);
  });

  test("a banned author is reported and not heard through a third node, which is not blamed", async () => {
    const [a, b, c] = await line();
    const refusals = refusalsOf(c);
    c.gossip.ban(a.id);
    await tell(a, b, "banned");
    // Twice: what was on its way when the first was said has come before the second.
    await tell(b, c, "from the middle", "end");
    expect([c.texts, peersOf(c)]).toEqual([["from the middle", "end"], [b.id]]);
    const refusal = { reason: "author_banned", claimedAuthor: a.id, forwarder: b.id };
    await soon(() => refusals).toEqual([{ ...refusal, data: utf8("banned") }]);
  });

  test("a peer is disconnected when it stops counting, and gets in when it counts", async () => {
    const [a, b] = await pair();
    a.gossip.setAuthors([a.id]);
    expect(a.gossip.status().connections).toEqual([]);
    await soon(() => peersOf(b)).toEqual([]);
    expect([await a.say("unheard"), await b.say("unheard")]).toEqual([0, 0]);
    a.gossip.setAuthors([a.id, b.id]);
    await meets(b.gossip, 1);
    await tell(b, a, "admitted");
  });

  test("only authors are heard through a third node, and the last named count", async () => {
    const [a, b, c] = await line();
    const refusals = refusalsOf(c);
    await tell(a, c, "before");
    c.gossip.setAuthors([b.id]);
    await a.say("while unknown");
    const refusal = { reason: "unknown_author", claimedAuthor: a.id, forwarder: b.id };
    await soon(() => refusals).toEqual([{ ...refusal, data: utf8("while unknown") }]);
    expect(c.texts).toEqual(["before"]);
    // What was refused may be offered again, and counts then.
    c.gossip.setAuthors([a.id, b.id]);
    await tell(a, c, "when named");
  });

  test("the largest frame arrives whole, one byte more or none is refused, and bytes are taken as they are", async () => {
    const [a, b] = await pair();
    const largest = "x".repeat(LIMITS.voteFrameBytesMax);
    expect(await a.say(largest)).toBe(1);
    await b.hears(largest);
    await expect(a.say(`${largest}x`)).rejects.toThrow(`${LIMITS.voteFrameBytesMax}`);
    await expect(a.say("")).rejects.toThrow();
    // The publisher may use its bytes for something else as soon as it has published.
    const data = utf8("as it was");
    const publishing = a.gossip.publish(data);
    data.fill(0);
    await publishing;
    await b.hears("as it was");
    expect(b.texts.map(({ length }) => length)).toEqual([LIMITS.voteFrameBytesMax, 9]);
  });

  test("only a running node listens and publishes: alone to 0 recipients, and not when aborted", async () => {
    const empty = { listening: [], connections: [], mesh: [], subscribers: [] };
    const node = world.node();
    expect(node.status()).toEqual(empty);
    await expect(node.publish(utf8("early"))).rejects.toThrow();
    await node.start();
    expect(node.status()).toEqual({ ...empty, listening: [expect.any(String)] });
    expect(await node.publish(utf8("alone"))).toEqual({ recipients: 0 });
    await expectAborted(node.publish(utf8("aborted"), ABORTED));
    await node.stop();
    expect(node.status()).toEqual(empty);
    await expect(node.publish(utf8("late"))).rejects.toThrow();
  });

  test("a ban is in force when it returns and disconnects both ways, until it is lifted", async () => {
    const [a, b] = await pair();
    a.gossip.ban(b.id);
    a.gossip.ban(b.id);
    expect(a.gossip.status()).toMatchObject({ subscribers: [], mesh: [] });
    expect(await a.say("to the banned")).toBe(0);
    for (const { gossip } of [a, b])
      await soon(() => gossip.status()).toMatchObject({ connections: [], subscribers: [] });
    expect(await b.say("from the banned")).toBe(0);
    expect([a.heard, b.heard]).toEqual([[], []]);

    a.gossip.unban(b.id);
    a.gossip.unban(b.id);
    await Promise.all([meets(a.gossip, 1), meets(b.gossip, 1)]);
    await tell(a, b, "welcome back");
    await tell(b, a, "back again");
  });

  test("what a peer said before its ban is not shown after it", async () => {
    const [a, b, c] = await three();
    for (const index of range(20)) await b.say(`on its way ${index}`);
    a.gossip.ban(b.id);
    const shown = a.texts.length;
    await tell(b, c, "too late");
    await tell(c, a, "end");
    expect([a.texts.slice(shown), peersOf(a)]).toEqual([["end"], [c.id]]);
  });

  test("a ban from before the start holds for the first connection, and others get in", async () => {
    const [a, b] = await pair();
    const c = new Listener(world.node());
    c.gossip.ban(a.id);
    await c.gossip.start();
    await Promise.all([meets(c.gossip, 1), meets(b.gossip, 2)]);
    await tell(a, b, "from the banned");
    // Twice: what was on its way when the first was said has come before the second.
    await tell(b, c, "from another", "end");
    expect([c.texts, peersOf(c)]).toEqual([["from another", "end"], [b.id]]);
  });

  test("a peer that nobody has met may be banned and let in", async () => {
    const [a, b] = await pair();
    const stranger = world.node();
    for (const step of ["unban", "ban", "unban"] as const) a.gossip[step](stranger.localPeerId);
    expect(peersOf(a)).toEqual([b.id]);
    await stranger.start();
    await meets(a.gossip, 2);
  });

  test("both ends of a connection tell it, one as inbound and the other as outbound", async () => {
    const [a, b] = await pair();
    const directions = [];
    for (const one of [a, b]) {
      const peerId = one === a ? b.id : a.id;
      await soon(() => one.gossip.status().mesh).toEqual([peerId]);
      const { connections, subscribers } = one.gossip.status();
      expect([connections, subscribers]).toMatchObject([[{ peerId }], [peerId]]);
      expect(connections[0]?.address).not.toBe("");
      expect(connections[0]?.openedAtMs).toBeGreaterThan(0);
      directions.push(connections[0]?.direction);
    }
    expect(new Set(directions)).toEqual(new Set(["inbound", "outbound"]));
  });

  test("a wait for peers ends when they are there, and at once when they were", async () => {
    const a = world.node();
    const before = meets(a, 1);
    await a.start();
    for (const waiting of [before, meets(a, 2)]) {
      await world.node().start();
      await waiting;
    }
    await meets(a, 2);
    expect(a.status().subscribers).toHaveLength(2);
  });

  test("a wait for peers rejects with the signal's reason, and when the node stops meanwhile", async () => {
    const [{ gossip }] = await pair();
    const stop = new AbortController();
    const waiting = gossip.waitForPeers(2, { signal: stop.signal });
    stop.abort(REASON);
    await expectAborted(waiting, gossip.waitForPeers(1, ABORTED));
    await Promise.all([expect(gossip.waitForPeers(2)).rejects.toThrow("stopped"), gossip.stop()]);
    await expect(gossip.waitForPeers(1)).rejects.toThrow("stopped");
  });

  test("start and stop may be repeated, a stop may come first, and nothing starts after a stop or when aborted", async () => {
    const node = world.node();
    await Promise.all([node.start(), node.start()]);
    const { listening } = node.status();
    await node.start();
    expect(node.status().listening).toEqual(listening);
    await Promise.all([node.stop(), node.stop()]);
    const [never, aborted] = [world.node(), world.node()];
    for (const stopped of [node, never]) {
      await stopped.stop();
      await expect(stopped.start()).rejects.toThrow();
    }
    await expectAborted(aborted.start(ABORTED));
    expect([never.status().listening, aborted.status().listening]).toEqual([[], []]);
  });

  test("a stopped node is no peer any more and hears nothing", async () => {
    const [a, b, c] = await three();
    await b.gossip.stop();
    await soon(() => [peersOf(a), peersOf(c)]).toEqual([[c.id], [a.id]]);
    expect(await a.say("after it left")).toBe(1);
    await c.hears("after it left");
    expect(b.heard).toEqual([]);
  });
}
