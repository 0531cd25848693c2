import type { Batch } from "../../chain/certificate.ts";
import type { Bytes32, EvmAddress, PeerId, TxId, Value } from "../../ids.ts";
import type { Signature } from "../../signature.ts";
import type { NodeReports, SignatureAnswers, TallyReader } from "../tally-store.ts";
import type { OpenOutcomes, SignatureRequests } from "./courier.ts";
import type { NodeFeed, Ordering } from "./ordering.ts";

/** The tally as a node reads it and reports to it, in both ordering modes. */
export interface OrderedTally extends TallyReader, NodeFeed, NodeReports {}

/**
 * Receives the batches that a trustee is asked to sign. They are unverified. No method may throw.
 */
export interface BatchListener {
  onAsked(id: Bytes32, batch: Batch): void;
  onWithdrawn(id: Bytes32): void;
  /** Called with a trustee's signature on a requested batch. */
  onSignature(id: Bytes32, signer: EvmAddress, signature: Signature): void;
}

/**
 * Delivers the batches that a trustee is asked to sign, and carries its signatures back. In etcd
 * mode the batches arrive with the tally's changes instead.
 */
export interface BatchInbox extends SignatureAnswers {
  /** Replaces the listener. */
  listen(listener: BatchListener): void;
}

/**
 * The interfaces through which a node uses the consensus log in BFT mode. A decided result appears
 * in `outcomes`. The node asks for signatures on it through `requests`, and each trustee receives
 * that request in its inbox and signs.
 */
export interface LogPorts {
  readonly ordering: Ordering;
  readonly outcomes: OpenOutcomes;
  /** Replaces the listener that is called when `outcomes` has a new outcome. */
  onDecided(listener: () => void): void;
  /** How many decided results are not yet confirmed. */
  undeliveredResults(): number;
  /** This trustee's vote on an id that expired from the tally with too few votes. */
  expiredVoteOn(txId: TxId): Value | undefined;
  readonly requests: SignatureRequests;
  readonly inbox: BatchInbox;
  isOnline(peer: PeerId): boolean;
  /** Whether that trustee reports that it is catching up or rejoining. */
  isBehind(peer: PeerId): boolean;
}
