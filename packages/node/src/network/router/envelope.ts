import type { GossipsubMessage, Message } from "@chainsafe/libp2p-gossipsub";
import { assert, hash, u64 } from "@quorate/core";
import type { GossipEnvelope, GossipMessage } from "@quorate/core/ports";
import { peerIdFromCanonicalMultihash, toPeerId } from "../identity.ts";

/**
 * The gossip message id: BLAKE3(data ‖ sequence number), 32 bytes.
 */
export function messageId(message: Message): Uint8Array {
  // StrictSign refuses unsigned messages before their id is asked for.
  if (message.type === "unsigned") return hash(message.data);
  return hash(message.data, u64(message.sequenceNumber));
}

/**
 * Converts a GossipSub message for the validator. StrictSign and `hardenRouter` have already
 * rejected messages that would fail the assertions.
 */
export function messageOf({ msg, propagationSource }: GossipsubMessage): GossipMessage {
  const forwarder = toPeerId(propagationSource);
  assert(msg.type === "signed" && forwarder !== null, "a message without a signature");
  // Copy out of the network buffers, because evidence must not change later or keep a whole buffer
  // alive.
  const envelope: GossipEnvelope = {
    from: Uint8Array.from(msg.from.toMultihash().bytes),
    data: new Uint8Array(msg.data),
    sequenceNumber: u64(msg.sequenceNumber),
    topic: msg.topic,
    signature: Uint8Array.from(msg.signature),
  };
  const author = peerIdFromCanonicalMultihash(envelope.from);
  assert(author !== null, "an author that is not an Ed25519 peer");
  return { topic: envelope.topic, data: envelope.data, author, forwarder, envelope };
}
