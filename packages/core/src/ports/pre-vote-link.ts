import type { PeerId } from "../ids.ts";

export interface PreVoteListener {
  /**
   * Called with one of a peer's messages at a time. It must not throw.
   * @param from authenticated by the connection
   * @returns the processing time that the message cost, in ms. The link reads a costly peer more slowly
   */
  onMessage(from: PeerId, data: Uint8Array): number;
  /** Called when a connection to the peer has opened or closed. Messages may have been lost. */
  onConnection(peer: PeerId): void;
}

/**
 * Carries pre-votes between trustees, over the connections of gossip, and without delaying votes or
 * consensus. A message may be lost. Messages keep their order, except when a connection changes.
 */
export interface PreVoteLink {
  /** A whole number from 1 to 2^48 - 1 that differs for each start of the node. */
  readonly startId: number;
  /** Call it once, before gossip starts. */
  listen(listener: PreVoteListener): void;
  /**
   * Sends a message of at most 768 KiB. It is dropped if the peer is not connected, or does not listen.
   * The caller must not change the data afterwards.
   */
  send(peer: PeerId, data: Uint8Array): void;
  isConnected(peer: PeerId): boolean;
}
