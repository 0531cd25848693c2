import type { PeerId } from "../ids.ts";
import type { AbortOptions } from "./lifecycle.ts";

/** The largest request and the largest answer of `PeerRequests`, in bytes. */
export const PEER_REQUEST_BYTES_MAX = { request: 2_048, answer: 257 * 1_024 } as const;

/** How a request to a peer has ended. */
export type PeerAnswer =
  /** `tookMs` leaves out the time for which the request was queued at this node. */
  | { readonly kind: "answered"; readonly data: Uint8Array; readonly tookMs: number }
  /** The peer is not connected, is not admitted, lacks the protocol, or has ended the stream. */
  | { readonly kind: "unreachable" }
  | { readonly kind: "timeout" }
  | { readonly kind: "oversized" };

/**
 * Requests and answers between unbanned trustees, for bulk data. They share the connections of
 * gossip, so they are paced, and at most one answer from each peer is in flight.
 */
export interface PeerRequests {
  /** Sets the function that answers peers. If it rejects, the peer gets no answer. */
  listen(answer: (from: PeerId, request: Uint8Array) => Promise<Uint8Array>): void;
  /** Rejects only when the signal aborts. */
  ask(peer: PeerId, request: Uint8Array, options?: AbortOptions): Promise<PeerAnswer>;
}
