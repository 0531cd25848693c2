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
/** Target number of peers that receive an announcement (IHAVE) at each heartbeat. */
const ANNOUNCED_PEERS = 4;

/**
 * Skips work for messages that arrive directly from their author, as nearly all do.
 *
 * - Noise has authenticated the author. The outer signature is verified only before the message
 *   is served to another peer.
 * - The author sends to every trustee. So this node only announces the message (IHAVE), and sends
 *   it only to a peer that asks for it.
 *
 * A message from another peer indicates a missing connection, and is verified and forwarded at once.
 * @param router from `hardenRouter`, which refuses incomplete envelopes
 * @throws Error if GossipSub's internals differ from the expected ones
 */
export function trustFirstHand<Router extends GossipSub>(router: Router): Router {
  if (!hasInternals(router))
    throw new Error(
      "the installed version of gossipsub is not supported: its internals differ from the expected ones",
    );
  /**
   * Authors that have sent a bad outer signature. Their messages are always verified, or they could
   * make this node keep announcing messages that it cannot serve.
   */
  const distrusted = new Set<string>();
  /**
   * The messages that were accepted directly from their author without verification, and whether
   * their GossipSub signature is valid. That is null until a peer requests the message, which
   * triggers the verification.
   */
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

  // Verify a message before serving it. The requesting peer would otherwise blame this node for the
  // author's bad signature.
  const answer = router.handleIWant.bind(router);
  router.handleIWant = (peer, wanted) =>
    answer(peer, wanted).filter((raw) => {
      if (firstHand.get(raw) === null) firstHand.set(raw, isSigned(raw));
      if (firstHand.get(raw) !== false) return true;
      distrusted.add(authorOf(raw));
      return false;
    });

  // GossipSub announces only to peers outside the mesh, so add the mesh peers. With many peers,
  // groups take turns. GossipSub picks six peers from a group, or a quarter of it if that is more.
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

/** Converts a raw message to GossipSub's decoded form. Null unless this peer is its author. */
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

/** Verifies the outer signature with OpenSSL, as the receiver's GossipSub will. */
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
