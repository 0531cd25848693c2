import {
  encodeVote,
  type NodeId,
  type PeerId,
  type RefusalReason,
  type RefusedByRules,
  type TxId,
  type VerifiedVote,
} from "@quorate/core";
import type { GossipRefusal } from "@quorate/core/ports";

export type { CastOutcome } from "@quorate/core/ports";

/** A refused message or vote. Fields that could not be decoded are null. */
export interface Refusal {
  readonly reason: RefusalReason;
  /** The refused bytes: the whole message, or the encoded vote if a single vote was refused. */
  readonly bytes: Uint8Array;
  readonly txId: TxId | null;
  /** The trustee that the vote names, which may be unverified. */
  readonly voter: NodeId | null;
  readonly author: PeerId | null;
  readonly forwarder: PeerId | null;
}

/** Receives refusals. It is called on the hot path, so it must return at once and never throw. */
export interface RefusalSink {
  refuse(refusal: Refusal): unknown;
}

const BY_RULES: Readonly<Record<RefusedByRules, RefusalReason>> = {
  BANNED: "trustee_banned",
  WRONG_EPOCH: "wrong_epoch",
  UNKNOWN_TRUSTEE: "unknown_trustee",
  ARCHIVED: "archived",
  EQUIVOCATION: "equivocation",
};

const BY_NETWORK: Readonly<Record<GossipRefusal["reason"], RefusalReason>> = {
  unknown_author: "author_not_trustee",
  author_banned: "author_banned",
  malformed_envelope: "malformed_envelope",
  oversized: "oversized",
};

export function refusalByRules(
  { vote, peerId: author }: VerifiedVote,
  code: RefusedByRules,
): Refusal {
  const { txId, nodeId } = vote;
  const reason = BY_RULES[code];
  return { reason, bytes: encodeVote(vote), txId, voter: nodeId, author, forwarder: null };
}

export function refusalByNetwork(refusal: GossipRefusal): Refusal {
  const { data, claimedAuthor, forwarder } = refusal;
  const reason = BY_NETWORK[refusal.reason];
  return { reason, bytes: data, txId: null, voter: null, author: claimedAuthor, forwarder };
}
