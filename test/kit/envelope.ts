import { randomBytes } from "node:crypto";
import { RPC } from "@chainsafe/libp2p-gossipsub/message";

// libp2p's signed messages, by GossipSub's own codec. It shares no code with the product.

/** A gossip message as it goes over the wire. */
export interface WireMessage {
  readonly from: Uint8Array;
  readonly data: Uint8Array;
  readonly seqno: Uint8Array;
  readonly topic: string;
  readonly signature: Uint8Array;
}

export interface Signer {
  readonly publicKey: Uint8Array;
  sign(message: Uint8Array): Uint8Array;
}

/** An Ed25519 peer id is 00 24, then the key as protobuf (08 01 12 20). */
export const authorOf = ({ publicKey }: Pick<Signer, "publicKey">): Buffer =>
  Buffer.concat([Buffer.from("002408011220", "hex"), publicKey]);

/** What the signature of a message covers. */
export const sealedBytes = ({ from, data, seqno, topic }: Omit<WireMessage, "signature">) =>
  Buffer.concat([Buffer.from("libp2p-pubsub:"), RPC.Message.encode({ from, data, seqno, topic })]);

/** A well-formed message around any data. @param seqno an honest author counts up, and no node checks that */
export function envelop(
  author: Signer,
  topic: string,
  data: Uint8Array,
  seqno: Uint8Array = randomBytes(8),
): WireMessage {
  const unsigned = { from: authorOf(author), data, seqno, topic };
  return { ...unsigned, signature: author.sign(sealedBytes(unsigned)) };
}
