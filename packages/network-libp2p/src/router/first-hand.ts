import { createPublicKey, verify } from "node:crypto";
import type { GossipSub, Message } from "@chainsafe/libp2p-gossipsub";
import type { RPC } from "@chainsafe/libp2p-gossipsub/message";
import type { PeerId as Libp2pPeerId } from "@libp2p/interface";
import { envelopeSigningBytes, equalBytes } from "@quorate/core";
import { latin1 } from "../identity.ts";
import { messageId } from "./envelope.ts";
import { ANNOUNCED_HEARTBEATS } from "./router-options.ts";

type PeersByTopic = Map<string, Set<string>>;

interface Internals {
  readonly mesh: PeersByTopic;
  readonly seenCache: { put(id: string): boolean };
  validateReceivedMessage(from: Libp2pPeerId, message: RPC.Message): Promise<object>;
  forwardMessage(id: string, message: RPC.Message, ...rest: readonly unknown[]): void;
  handleIWant(peer: string, wanted: readonly RPC.ControlIWant[]): RPC.Message[];
  emitGossip(peers: PeersByTopic): void;
}

const METHODS = ["validateReceivedMessage", "forwardMessage", "handleIWant", "emitGossip"];
/** So many peers hear an announcement at each heartbeat. */
const ANNOUNCED_PEERS = 4;

/**
 * Makes a message cheap that came straight from its author, as nearly all do.
 *
 * - Noise has authenticated the author. The outer signature is verified only before the message is passed on.
 * - The author sends to every trustee. So the message is only announced (IHAVE), and sent when a peer lacks it for long.
 *
 * A message that came through another peer shows a missing link. It is verified and forwarded at once.
 * @param router from `hardenRouter`, which refuses incomplete envelopes
 * @throws Error when this GossipSub is not built as expected
 */
export function trustFirstHand<Router extends GossipSub>(router: Router): Router {
  if (!hasInternals(router)) throw new Error("this version of gossipsub is not the one known here");
  /** Authors whose outer signature was bad once. Else they could keep this node announcing what it never sends. */
  const distrusted = new Set<string>();
  /** Whether the outer signature is valid; null until a peer asks for the message. */
  const firstHand = new WeakMap<RPC.Message, boolean | null>();

  const validate = router.validateReceivedMessage.bind(router);
  router.validateReceivedMessage = async (from, raw) => {
    const msg = ownMessage(from, raw);
    if (msg === null || distrusted.has(authorOf(raw))) return validate(from, raw);
    const msgId = messageId(msg);
    const msgIdStr = latin1(msgId);
    if (router.seenCache.put(msgIdStr)) return { code: "duplicate", msgIdStr };
    firstHand.set(raw, null);
    return { code: "valid", messageId: { msgId, msgIdStr }, msg };
  };

  const forward = router.forwardMessage.bind(router);
  router.forwardMessage = (id, raw, ...rest) => {
    if (!firstHand.has(raw)) forward(id, raw, ...rest);
  };

  // The peer would blame this node for an author's bad signature.
  const answer = router.handleIWant.bind(router);
  router.handleIWant = (peer, wanted) =>
    answer(peer, wanted).filter((raw) => {
      if (firstHand.get(raw) === null) firstHand.set(raw, isSigned(raw));
      if (firstHand.get(raw) !== false) return true;
      distrusted.add(authorOf(raw));
      return false;
    });

  // GossipSub announces only outside the mesh. Many peers take turns, and GossipSub picks at most six of a turn.
  const announce = router.emitGossip.bind(router);
  let heartbeats = 0;
  router.emitGossip = (peers) => {
    for (const [topic, some] of peers) {
      const all = [...some.union(router.mesh.get(topic) ?? new Set<string>())].sort();
      const turns = Math.min(Math.ceil(all.length / ANNOUNCED_PEERS), ANNOUNCED_HEARTBEATS);
      peers.set(topic, new Set(all.filter((_, i) => (i + heartbeats) % turns === 0)));
    }
    heartbeats++;
    announce(peers);
  };
  return router;
}

const authorOf = ({ from }: RPC.Message): string => latin1(from ?? new Uint8Array());

/** The message as GossipSub reads it; null unless this peer is its author. */
function ownMessage(peer: Libp2pPeerId, raw: RPC.Message): Message | null {
  const { from, data, seqno, signature, topic } = raw;
  if (peer.type !== "Ed25519" || !from || !data || !seqno || !signature) return null;
  if (!equalBytes(from, peer.toMultihash().bytes)) return null;
  const sequenceNumber = new DataView(seqno.buffer, seqno.byteOffset, 8).getBigUint64(0);
  return {
    type: "signed",
    from: peer,
    key: peer.publicKey,
    data,
    sequenceNumber,
    topic,
    signature,
  };
}

/** By OpenSSL, as GossipSub verifies it at the receiver. */
function isSigned({ from, data, seqno, signature, topic }: RPC.Message): boolean {
  if (!from || !data || !seqno || !signature) return false;
  const x = Buffer.from(from.subarray(-32)).toString("base64url");
  const key = createPublicKey({ format: "jwk", key: { kty: "OKP", crv: "Ed25519", x } });
  const signed = envelopeSigningBytes({ from, data, sequenceNumber: seqno, topic });
  return verify(null, signed, key, signature);
}

function hasInternals<Router extends GossipSub>(router: Router): router is Router & Internals {
  return METHODS.every((name) => typeof Reflect.get(router, name) === "function");
}
