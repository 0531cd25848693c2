import {
  assert,
  assertNever,
  type EnvelopeJson,
  type Evidence,
  envelopeSigningBytes,
  equalBytes,
  err,
  fromBase64,
  type NodeId,
  ok,
  type PeerId,
  peerIdBytesOf,
  type Result,
  type TxId,
  type Verify,
  type VoteJson,
} from "@quorate/core";
import { evidenceOf } from "./file-shape.ts";
import { decodeFrame } from "./frame.ts";
import type { Trustee, TrusteeSet, TrusteeSets } from "./trustee-set.ts";
import { verifyVote, voterOf } from "./vote.ts";

// The pre-charter rules for evidence. They are frozen, and must not follow later changes in core.
// The sentence that states each offence is signed, so its wording is part of the format.

/** The result of verifying evidence: the offender, and one sentence that describes the offence. */
export interface Finding {
  readonly nodeId: NodeId;
  readonly peerId: PeerId;
  readonly txId: TxId;
  readonly sentence: string;
}

/** Verifies evidence as etcd or PostgreSQL held it, with its keys in any order. */
export function verifyStoredEvidence(
  json: unknown,
  sets: TrusteeSets,
  verify: Verify,
): Result<Finding, string> {
  const evidence = evidenceOf(json, "the evidence");
  return evidence.ok ? verifyEvidence(evidence.value, sets, verify) : evidence;
}

/** Checks a piece of evidence with nothing but the trustee sets of its epochs. */
export function verifyEvidence(
  evidence: Evidence,
  sets: TrusteeSets,
  verify: Verify,
): Result<Finding, string> {
  switch (evidence.type) {
    case "DOUBLE_VOTING":
      return verifyDoubleVoting(evidence, sets, verify);
    case "MINORITY_VOTE":
      return verifyMinority(evidence, sets, verify);
    case "INVALID_SIGNATURE":
      return verifyInvalidSignature(evidence.envelope, sets, verify);
    case "SILENT_FAILURE":
      return err(
        "a missed vote leaves no signature to verify: it is an observation of the cluster, not a proof",
      );
    default:
      return assertNever(evidence);
  }
}

function verifyDoubleVoting(
  evidence: { readonly first: VoteJson; readonly second: VoteJson },
  sets: TrusteeSets,
  verify: Verify,
): Result<Finding, string> {
  const first = verifyVote(evidence.first, sets, verify);
  if (!first.ok) return err(`first vote: ${first.error}`);
  const second = verifyVote(evidence.second, sets, verify);
  if (!second.ok) return err(`second vote: ${second.error}`);
  const a = first.value.vote;
  const b = second.value.vote;
  // Compare keys, not names, because a name may get a new key in a new epoch.
  if (first.value.peerId !== second.value.peerId)
    return err("the two votes are by different trustees");
  if (a.txId !== b.txId) return err("the two votes are for different transactions");
  if (a.value === b.value) return err("the two votes are for the same value");
  const when = a.epoch === b.epoch ? `epoch ${a.epoch}` : `epochs ${a.epoch} and ${b.epoch}`;
  return ok({
    nodeId: b.nodeId,
    peerId: second.value.peerId,
    txId: b.txId,
    sentence: `${b.nodeId} signed two votes for ${a.txId} in ${when}: ${a.value} and ${b.value}.`,
  });
}

function verifyMinority(
  evidence: {
    readonly vote: VoteJson;
    readonly threshold: number;
    readonly majority: readonly VoteJson[];
  },
  sets: TrusteeSets,
  verify: Verify,
): Result<Finding, string> {
  const dissent = verifyVote(evidence.vote, sets, verify);
  if (!dissent.ok) return err(`the dissenting vote: ${dissent.error}`);
  const { vote } = dissent.value;
  const set = sets.get(vote.epoch);
  assert(set !== undefined, "the vote was checked against its set");
  if (evidence.threshold !== set.threshold)
    return err(`the threshold of epoch ${set.epoch} is ${set.threshold}`);
  const voters = new Set<NodeId>();
  let value: bigint | null = null;
  for (const majorityVote of evidence.majority) {
    const good = verifyVote(majorityVote, sets, verify);
    if (!good.ok) return err(`a majority vote: ${good.error}`);
    const other = good.value.vote;
    if (other.txId !== vote.txId) return err("a majority vote is for another transaction");
    if (other.epoch !== vote.epoch) return err("a majority vote is from another epoch");
    if (value !== null && other.value !== value) return err("the majority votes differ");
    value = other.value;
    voters.add(other.nodeId);
  }
  if (value === null || voters.size < set.threshold)
    return err(`only ${voters.size} of ${set.threshold} needed trustees are in the majority`);
  if (value === vote.value) return err("the vote agrees with the majority");
  return ok({
    nodeId: vote.nodeId,
    peerId: dissent.value.peerId,
    txId: vote.txId,
    sentence: `${vote.nodeId} voted ${vote.value} for ${vote.txId} in epoch ${vote.epoch}, against ${voters.size} trustees who voted ${value}.`,
  });
}

function verifyInvalidSignature(
  envelope: EnvelopeJson,
  sets: TrusteeSets,
  verify: Verify,
): Result<Finding, string> {
  const from = fromBase64(envelope.from);
  const data = fromBase64(envelope.data);
  const sequenceNumber = fromBase64(envelope.seqno);
  const signature = fromBase64(envelope.signature);
  if (from === null || data === null || sequenceNumber === null || signature === null)
    return err("the envelope is not readable");
  const frame = decodeFrame(data);
  if (frame === null) return err("the published bytes are not a vote");
  const named = frame.vote;
  const set = sets.get(named.epoch);
  if (set === undefined) return err(`the trustee set of epoch ${named.epoch} is not known`);
  const author = authorOf(from, set, sets);
  if (author === undefined) return err("the publisher is not a trustee");
  const signed = envelopeSigningBytes({ from, data, sequenceNumber, topic: envelope.topic });
  if (!verify(author.publicKey, signed, signature))
    return err("the publisher's own signature is not valid, so it proves nothing");
  const voter = voterOf(named, set);
  if (!voter.ok) return voter;
  if (verify(voter.value.publicKey, frame.signedBytes, frame.signature))
    return err("the vote's signature is valid");
  return ok({
    nodeId: author.nodeId,
    peerId: author.peerId,
    txId: named.txId,
    sentence: `${author.nodeId} published a vote in the name of ${named.nodeId} for ${named.txId} whose signature is not ${named.nodeId}'s.`,
  });
}

/**
 * Finds the publisher by its key. Prefers the set of the vote's epoch, and falls back to any other
 * set.
 */
function authorOf(from: Uint8Array, set: TrusteeSet, sets: TrusteeSets): Trustee | undefined {
  const isAuthor = (t: Trustee): boolean => equalBytes(peerIdBytesOf(t.publicKey), from);
  const others = [...sets.values()].flatMap((other) => other.trustees);
  return set.trustees.find(isAuthor) ?? others.find(isAuthor);
}
