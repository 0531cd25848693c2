import type { Batch, Bytes32, EvmAddress, PeerId, Signature } from "@quorate/core";
import type { OpenOutcomes, SignatureRequests } from "./courier.ts";
import type { NodeFeed, Ordering, TallyRepairs } from "./ordering.ts";
import type { NodeReports, SignatureAnswers, TallyReader } from "../tally-store.ts";

/** The tally as a node reads it and reports to it, in either order. */
export interface OrderedTally extends TallyReader, NodeFeed, NodeReports, Partial<TallyRepairs> {}

/** Hears what a trustee is asked to sign. Nothing of it is verified. No method may throw. */
export interface BatchListener {
  onAsked(id: Bytes32, batch: Batch): void;
  onWithdrawn(id: Bytes32): void;
  /** Another trustee's signature on a batch that is asked. */
  onSignature(id: Bytes32, signer: EvmAddress, signature: Signature): void;
}

/** The batches that a trustee is asked to sign, and the way back for its signatures. */
export interface BatchInbox extends SignatureAnswers {
  /** Replaces the listener. Absent where this news comes with the tally's changes, as in etcd. */
  listen?(listener: BatchListener): void;
}

/**
 * The trustees' log, as its node uses it. A result passes these ports from top to bottom:
 *
 *     outcomes → the certifier → requests → each trustee's inbox → its cosigner
 */
export interface LogPorts {
  readonly ordering: Ordering;
  readonly outcomes: OpenOutcomes;
  /** Replaces the listener, which is called when `outcomes` has a new one. */
  onDecided(listener: () => void): void;
  readonly requests: SignatureRequests;
  readonly inbox: BatchInbox;
  isOnline(peer: PeerId): boolean;
  /** Whether that trustee says that it catches up or rejoins. */
  isBehind(peer: PeerId): boolean;
}
