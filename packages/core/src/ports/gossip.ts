import type { PeerId } from "../ids.ts";
import type { AbortOptions, Lifecycle } from "./lifecycle.ts";

/**
 * ACCEPT: the message is valid, and may be forwarded. DUPLICATE: it is dropped, because the node has
 * all its votes. IGNORE: it is dropped without a loss of score (stale, over quota, unknown author).
 * REJECT: it is certainly invalid, so it is dropped and the peer that delivered it loses score in
 * the mesh.
 */
export type GossipVerdict = "ACCEPT" | "DUPLICATE" | "IGNORE" | "REJECT";

/**
 * A gossip message's signed fields and outer signature, as received. If a vote inside is invalid,
 * they prove who published it. Verify the signature before using it as evidence, because it is not
 * checked when the author delivers the message directly.
 */
export interface GossipEnvelope {
  /** The author's peer id, as multihash bytes. */
  readonly from: Uint8Array;
  readonly data: Uint8Array;
  /** The message's sequence number: 8 bytes, big-endian. */
  readonly sequenceNumber: Uint8Array;
  readonly topic: string;
  /**
   * The author's signature over "libp2p-pubsub:" and the protobuf encoding of the four fields
   * above.
   */
  readonly signature: Uint8Array;
}

export interface GossipMessage {
  readonly topic: string;
  readonly data: Uint8Array;
  /**
   * The peer that published the message, authenticated by the connection or else by the outer
   * signature.
   */
  readonly author: PeerId;
  /** The peer that delivered the message. It is not responsible for the content. */
  readonly forwarder: PeerId;
  readonly envelope: GossipEnvelope;
}

/** Judges a message before it is forwarded. A throw counts as IGNORE and is logged. */
export type GossipValidator = (message: GossipMessage) => GossipVerdict;

/**
 * Why a message was dropped before it reached the validator. The set is fixed, because it is used
 * as a metric label.
 */
export type GossipRefusalReason =
  /** The author is not one of the known trustees. */
  | "unknown_author"
  | "author_banned"
  /**
   * The message's topic, a field's size or the author's encoding is invalid, so no correct node
   * sent it.
   */
  | "malformed_envelope"
  | "oversized";

export interface GossipRefusal {
  readonly reason: GossipRefusalReason;
  /** The author that the message names, unverified. Null if it is unreadable. */
  readonly claimedAuthor: PeerId | null;
  readonly forwarder: PeerId;
  readonly data: Uint8Array;
}

/** Called for each refused message, in the hot path: it must return at once and never throw. */
export type GossipRefusalListener = (refusal: GossipRefusal) => void;

export interface PeerConnection {
  readonly peerId: PeerId;
  readonly address: string;
  readonly direction: "inbound" | "outbound";
  readonly openedAtMs: number;
  /** The round-trip time of the last ping, in ms. Null or absent until a ping was measured. */
  readonly roundTripMs?: number | null;
  /**
   * This node's clock minus the peer's, in ms, measured by a round trip and exact to a second. Null
   * or absent while it is not known.
   */
  readonly clockOffsetMs?: number | null;
}

export interface GossipStatus {
  readonly listening: readonly string[];
  readonly connections: readonly PeerConnection[];
  /** Peers in the mesh of the vote topic. */
  readonly mesh: readonly PeerId[];
  /** Peers known to subscribe to the vote topic. */
  readonly subscribers: readonly PeerId[];
}

/** The cluster's gossip network. Validation happens before forwarding. */
export interface Gossip extends Lifecycle {
  readonly localPeerId: PeerId;
  /** Replaces the validator. Until one is set every message is ignored. */
  setValidator(validator: GossipValidator): void;
  /**
   * Sets the trustees whose messages are accepted. Call it before `start` and at each change. Other
   * peers' messages are dropped before any signature check. Their connections are closed and
   * refused, unless `PeerLink.setPeers` lists them.
   */
  setAuthors(authors: readonly PeerId[]): void;
  /**
   * Sets the addresses at which to dial an author. They are self-reported, so unusable ones are
   * skipped.
   */
  setAddresses(peer: PeerId, addresses: readonly string[]): void;
  /** Replaces the listener for messages that are dropped before they reach the validator. */
  onRefused(listener: GossipRefusalListener): void;
  /**
   * Publishes to the vote topic. A node's own messages are not passed to its validator.
   * @returns the number of recipients. 0 is not an error: it means that no peer is connected yet
   */
  publish(data: Uint8Array, options?: AbortOptions): Promise<{ readonly recipients: number }>;
  /**
   * Bans a peer: its gossip messages are dropped. Its connections are closed and new ones are
   * refused, unless `PeerLink.setPeers` lists it. The ban applies on return, while the connections
   * close in the background. Idempotent.
   */
  ban(peer: PeerId): void;
  /** Lifts a peer's ban. Idempotent. */
  unban(peer: PeerId): void;
  status(): GossipStatus;
  /** Waits until at least `count` peers subscribe to the vote topic; rejects when aborted. */
  waitForPeers(count: number, options?: AbortOptions): Promise<void>;
}

/** Direct messages between trustees, over the connections of gossip. A message may be lost. */
export interface PeerLink {
  /**
   * Sets the peers to stay connected to, even if gossip would drop them. Messages from gossip's own
   * peers are accepted too.
   */
  setPeers(peers: readonly PeerId[]): void;
  /**
   * @param onMessage resolves with the processing time that the message cost, in ms. The peer's
   * next message waits until then
   */
  listen(
    onMessage: (from: PeerId, data: Uint8Array) => Promise<number>,
    onConnect: (peer: PeerId) => void,
  ): void;
  /**
   * Sends a message of at most 768 KiB. The caller must not change the data afterwards.
   * @param everywhere whether to send on every connection to the peer, and not only on the newest
   */
  send(peer: PeerId, data: Uint8Array, everywhere?: boolean): void;
  /**
   * Like `send`, but on a separate ordered channel for consensus packets, so that they never queue
   * behind other messages.
   */
  sendConsensus(peer: PeerId, data: Uint8Array): void;
  isConnected(peer: PeerId): boolean;
}

/** ChaCha20-Poly1305 (RFC 8439), which protects connections. `decrypt` throws unless the tag is right. */
export type Cipher = Record<
  "encrypt" | "decrypt",
  (text: Uint8Array, nonce: Uint8Array, associatedData: Uint8Array, key: Uint8Array) => Uint8Array
>;
