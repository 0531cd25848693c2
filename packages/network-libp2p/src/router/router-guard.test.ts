import type { RPC } from "@chainsafe/libp2p-gossipsub/message";
import { LIMITS, type PeerId } from "@quorate/core";
import type { GossipRefusal } from "@quorate/ports";
import { describe, expect, it } from "vitest";
import { BoundedTimeCache } from "./bounded-time-cache.ts";
import {
  peerIdFromCanonicalMultihash,
  peerIdFromSeed,
  toLibp2pPeerId,
  toPeerId,
} from "../identity.ts";
import { COST_MS } from "../options.ts";
import { hardenRouter } from "./router-guard.ts";
import { fastMessageId } from "./router-options.ts";
import { seedOf } from "../testing/test-kit.ts";

const TOPIC = "quorate/test/votes/1";
const self = peerIdFromSeed(seedOf(1));
const author = peerIdFromSeed(seedOf(2));
const forwarder = peerIdFromSeed(seedOf(3));
const fromOf = (peer: PeerId) => Uint8Array.from(toLibp2pPeerId(peer).toMultihash().bytes);

const good: RPC.Message = {
  from: fromOf(author),
  data: Uint8Array.of(1),
  seqno: new Uint8Array(8),
  topic: TOPIC,
  signature: new Uint8Array(64),
};

interface Rules {
  readonly banned?: PeerId[];
  readonly authors?: PeerId[];
  readonly gone?: PeerId[];
}

/** Stands where GossipSub's class does: records what the guard lets through to it. */
function guarded(rules: Rules = {}) {
  const passed: RPC[] = [];
  const refused: GossipRefusal[] = [];
  const charged: number[] = [];
  const punished: string[] = [];
  const inner = {
    mesh: new Map(),
    peers: { has: (peer: string) => !(rules.gone ?? []).some((one) => one === peer) },
    streamsOutbound: new Map(),
    score: {
      rejectInvalidMessage: (peer: string) => punished.push(peer),
    },
    handleReceivedRpc: async (_from: unknown, rpc: RPC) => {
      passed.push(rpc);
    },
    reportMessageValidationResult: () => {},
    onPeerConnected: () => {},
    createInboundStream: () => {},
    createOutboundStream: () => {},
    pipePeerReadStream: () => {},
    seenCache: {},
    fastMsgIdCache: { put: (_id: string, _value: string) => false },
    publishedMessageIds: {},
  };
  const fake = Object.assign(Object.create(null), inner);
  const router = hardenRouter(fake, {
    topic: TOPIC,
    self,
    isBanned: (peer) => rules.banned?.includes(peer) ?? false,
    isShut: (peer) => rules.banned?.includes(peer) ?? false,
    isAuthor: (peer) => rules.authors?.includes(peer) ?? true,
    async *read() {},
    charge: (_peer, workMs) => charged.push(workMs),
    onRefused: (refusal) => refused.push(refusal),
    onDuplicate: () => {},
  });
  const receive = async (message: RPC.Message, from = forwarder) => {
    await router.handleReceivedRpc(toLibp2pPeerId(from), {
      subscriptions: [],
      messages: [message],
    });
    return {
      passed: passed.flatMap((rpc) => rpc.messages),
      refused,
      reasons: refused.map(({ reason }) => reason),
      punished,
      rpcs: passed.length,
    };
  };
  /** As GossipSub does with a message whose signature it verified. */
  const verified = (message: RPC.Message) =>
    fake.fastMsgIdCache.put(fastMessageId(message), "its id");
  return { receive, verified, router, charged };
}

describe("the guard before the signature check", () => {
  it("lets a well-formed message through", async () => {
    const { passed, reasons } = await guarded().receive(good);
    expect(passed).toEqual([good]);
    expect(reasons).toEqual([]);
  });

  it("passes a message on without what its key field holds: nobody has signed that, and no size bounds it", async () => {
    const { passed, reasons } = await guarded().receive({
      ...good,
      key: new Uint8Array(4_000_000),
    });
    expect(passed).toEqual([good]);
    expect(reasons).toEqual([]);
  });

  it.each([
    ["no data", { data: undefined }],
    ["empty data, which signs differently from none", { data: new Uint8Array() }],
    ["a short sequence number", { seqno: new Uint8Array(7) }],
    ["no signature", { signature: undefined }],
    ["a long signature", { signature: new Uint8Array(65) }],
    ["another topic", { topic: "another" }],
    ["no author", { from: undefined }],
    ["a truncated author", { from: fromOf(author).subarray(0, 37) }],
    [
      "an author in another spelling (a two-byte length varint)",
      { from: Uint8Array.of(0, 0xa4, 0, ...fromOf(author).subarray(2)) },
    ],
  ])("rejects %s and lowers the forwarder's score", async (_name, change) => {
    const message: RPC.Message = { ...good };
    for (const [key, value] of Object.entries(change))
      if (value === undefined) Reflect.deleteProperty(message, key);
      else Reflect.set(message, key, value);
    const { passed, reasons, punished } = await guarded().receive(message);
    expect(passed).toEqual([]);
    expect(reasons).toEqual(["malformed_envelope"]);
    expect(punished).toEqual([forwarder]);
  });

  it("rejects a byte too many as oversized, with who claims to have written it, and lowers the forwarder's score", async () => {
    const data = new Uint8Array(LIMITS.voteFrameBytesMax + 1);
    const { passed, refused, punished } = await guarded().receive({ ...good, data });
    expect(passed).toEqual([]);
    expect(refused).toHaveLength(1);
    const { reason, claimedAuthor, forwarder: by, data: dropped } = refused[0] ?? {};
    expect([reason, claimedAuthor, by, dropped]).toEqual(["oversized", author, forwarder, data]);
    expect(punished).toEqual([forwarder]);
  });

  it("names no author where there is none to be read", async () => {
    const { refused } = await guarded().receive({ ...good, from: Uint8Array.of(1) });
    expect(refused.map(({ claimedAuthor }) => claimedAuthor)).toEqual([null]);
  });

  it.each<[string, Rules, RPC.Message, string[]]>([
    ["a banned author's", { banned: [author] }, good, ["author_banned"]],
    ["an unknown author's", { authors: [self] }, good, ["unknown_author"]],
    ["our own come back", {}, { ...good, from: fromOf(self) }, []],
    ["our own though we are no author", { authors: [author] }, { ...good, from: fromOf(self) }, []],
  ])("drops %s and lowers nobody's score", async (_name, rules, message, expected) => {
    const { passed, refused, reasons, punished } = await guarded(rules).receive(message);
    expect(passed).toEqual([]);
    expect(reasons).toEqual(expected);
    expect(punished).toEqual([]);
    for (const refusal of refused)
      expect([refusal.claimedAuthor, refusal.forwarder]).toEqual([author, forwarder]);
  });

  it("charges for a new message and not for its copy, and for each id of a control message", async () => {
    const { receive, verified, router, charged } = guarded();
    await receive(good);
    verified(good);
    await receive(good);
    const ids = () => [{ messageIDs: Array.from({ length: 500 }, () => Uint8Array.of(1)) }];
    const control = { ihave: ids(), iwant: ids(), graft: [], prune: [], idontwant: ids() };
    await router.handleReceivedRpc(toLibp2pPeerId(forwarder), {
      subscriptions: [],
      messages: [],
      control,
    });
    expect(charged).toEqual(
      [COST_MS.message, 0, 1_500 * COST_MS.controlId].map((ms) => expect.closeTo(ms)),
    );
  });

  it("hears nothing from a forwarder whose connection is gone", async () => {
    expect((await guarded({ gone: [forwarder] }).receive(good)).rpcs).toBe(0);
  });

  it("lets no peer have itself remembered as pruned for longer than ten minutes", async () => {
    const { router } = guarded();
    const prune = [{ topicID: TOPIC, peers: [], backoff: Number.MAX_SAFE_INTEGER }];
    const control = { ihave: [], iwant: [], graft: [], prune, idontwant: [] };
    const rpc: RPC = { subscriptions: [], messages: [], control };
    await router.handleReceivedRpc(toLibp2pPeerId(forwarder), rpc);
    expect(rpc.control?.prune[0]?.backoff).toBe(600);
  });

  it("hears nothing at all from a banned forwarder, control messages included", async () => {
    expect((await guarded({ banned: [forwarder] }).receive(good)).rpcs).toBe(0);
  });

  it("asks for no more offered messages than one answer can carry", async () => {
    const { router } = guarded();
    const messageIDs = Array.from({ length: 200 }, (_, i) => Uint8Array.of(i));
    const ihave = [{ topicID: TOPIC, messageIDs }];
    const control = { ihave, iwant: [], graft: [], prune: [], idontwant: [] };
    const rpc: RPC = { subscriptions: [], messages: [], control };
    await router.handleReceivedRpc(toLibp2pPeerId(forwarder), rpc);
    expect(rpc.control?.ihave[0]?.messageIDs).toHaveLength(48);
  });

  it("refuses to run on a gossipsub that is built otherwise", () => {
    expect(() => hardenRouter(Object.create(null), Object.create(null))).toThrow(
      "not the one known",
    );
  });
});

describe("identity", () => {
  it("reads an author only from the canonical multihash, which rebuilds to the same bytes", () => {
    const bytes = fromOf(author);
    expect(peerIdFromCanonicalMultihash(bytes)).toBe(author);
    expect(toPeerId(toLibp2pPeerId(author))).toBe(author);
    for (let at = 0; at < 6; at++)
      expect(
        peerIdFromCanonicalMultihash(bytes.map((byte, i) => (i === at ? byte ^ 1 : byte))),
      ).toBeNull();
  });
});

describe("duplicate cache", () => {
  it("forgets the oldest entry beyond its bound, and reports hits", () => {
    let hits = 0;
    const cache = new BoundedTimeCache<string>({ max: 2, ttl: 60_000 }, () => void hits++);
    expect(cache.put("a", "1")).toBe(false);
    expect(cache.put("a", "2")).toBe(true);
    cache.put("b", "1");
    cache.put("c", "1");
    expect(cache.size).toBe(2);
    expect(cache.has("a")).toBe(false);
    expect(cache.get("c")).toBe("1");
    expect(cache.get("a")).toBeUndefined();
    expect(hits).toBe(1);
  });
});
