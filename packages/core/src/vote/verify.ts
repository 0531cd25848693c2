import { fromBase64, fromBinary } from "../bytes.ts";
import type { Charter, Trustee } from "../charter/charter.ts";
import type { PeerId } from "../ids.ts";
import { LIMITS } from "../limits.ts";
import { assert, ok, type Result } from "../result.ts";
import { openFrame, rootSigningBytes, type VoteFrame } from "./frame.ts";
import { frameVotesOf, type HashedVotes, hashedVotesOf, verifierOfVote } from "./frame-vote.ts";
import { branchesOfAll, branchOfPath, leafHash } from "./merkle.ts";
import { fitsValueBits, valueBitsOf } from "../value.ts";
import {
  decodeVote,
  encodeVotes,
  refuse,
  type SignedVote,
  type Verify,
  type Vote,
  type VoteError,
  type VoteProof,
} from "./vote.ts";

export type { Verify };

declare const verified: unique symbol;

/** A vote whose signature was checked against the charter. Only this file makes one. */
export interface VerifiedVote extends SignedVote {
  readonly peerId: PeerId;
  readonly [verified]: true;
}

function checkMembership(vote: Vote, set: Charter): Result<Trustee, VoteError> {
  if (!fitsValueBits(vote.value, valueBitsOf(set)))
    return refuse("MALFORMED", "the value is wider than the cluster's 64 bits");
  if (vote.epoch !== set.epoch)
    return refuse("WRONG_EPOCH", `vote is for epoch ${vote.epoch}, the set is of ${set.epoch}`);
  if (vote.charter !== set.fingerprint)
    return refuse("WRONG_CHARTER", `vote is under charter ${vote.charter}`);
  const trustee = set.byNodeId.get(vote.nodeId);
  if (trustee === undefined)
    return refuse("UNKNOWN_TRUSTEE", `${vote.nodeId} is not a trustee of epoch ${set.epoch}`);
  return ok(trustee);
}

/**
 * Whether this exact object was verified with this `verify` function, under the charter that the
 * vote names. A copy loses that mark, and is verified again.
 */
export const isVerifiedBy = (signed: SignedVote, verify: Verify): signed is VerifiedVote =>
  verifierOfVote(signed) === verify;

/** Checks one vote with its own proof. The key comes from the charter, never from the message. */
export function verifyVote(
  signed: SignedVote,
  set: Charter,
  verify: Verify,
): Result<VerifiedVote, VoteError> {
  if (isVerifiedBy(signed, verify)) {
    const known = checkMembership(signed.vote, set);
    if (known.ok && known.value.peerId === signed.peerId) return ok(signed);
  }
  const known = hashedVotesOf([signed]);
  const hashed = known === null ? hashProof(signed.proof, set) : ok(known);
  const read = hashed.ok ? verifyOpenedFrame(hashed.value, set, verify) : hashed;
  return read.ok ? ok(read.value[0] as VerifiedVote) : read;
}

/** Decodes the vote from the signed bytes, because a stored vote's fields are not authenticated. */
function hashProof(proof: VoteProof, set: Charter): Result<HashedVotes, VoteError> {
  const [leaf, path] = [fromBase64(proof.leaf), fromBase64(proof.path)];
  if (leaf === null || path === null) return refuse("MALFORMED", "the proof is not base64");
  const vote = decodeVote(leaf);
  if (!vote.ok) return vote;
  const member = checkMembership(vote.value, set);
  if (!member.ok) return member;
  const { index, size, signature } = proof;
  const branch = branchOfPath(leaf, index, size, path);
  if (branch === null) return refuse("MALFORMED", "inclusion path does not fit");
  return ok({ read: [vote.value], indexes: [index], branches: [branch], signature });
}

/** Checks all votes of a frame with one signature check. */
export function verifyFrame(
  frame: VoteFrame,
  set: Charter,
  verify: Verify,
): Result<readonly VerifiedVote[], VoteError> {
  const opened = openFrame(frame);
  return opened.ok ? verifyOpenedFrame(opened.value, set, verify) : opened;
}

/**
 * Like `verifyFrame`, for a frame or a part of it that is already hashed.
 * @param opened votes of one trustee, such as the unchanged result of `openFrame`
 */
export function verifyOpenedFrame(
  opened: HashedVotes,
  set: Charter,
  verify: Verify,
): Result<readonly VerifiedVote[], VoteError> {
  let trustee: Trustee | undefined;
  for (const vote of opened.read) {
    const member = checkMembership(vote, set);
    if (!member.ok) return member;
    trustee ??= member.value;
    assert(member.value === trustee, "a frame is one trustee's");
  }
  assert(trustee !== undefined, "a frame holds at least one vote");
  const [{ size, root }] = opened.branches;
  if (!verify(trustee.publicKey, rootSigningBytes(size, fromBinary(root)), opened.signature))
    return refuse("BAD_SIGNATURE", `signature is not by ${trustee.nodeId}`);
  return ok(frameVotesOf(opened, { peerId: trustee.peerId, verify }) as VerifiedVote[]);
}

/**
 * Signs a trustee's own votes as one frame, hashing each vote once. The new signature is verified,
 * because publishing a faulty one would get the trustee banned.
 * @param votes 1 to LIMITS.votesPerFrameMax votes of one trustee
 */
export function signOwnVotes(
  votes: readonly Vote[],
  set: Charter,
  sign: (message: Uint8Array) => Uint8Array,
  verify: Verify,
): Result<VoteFrame & { readonly votes: readonly VerifiedVote[] }, VoteError> {
  assert(votes.length >= 1 && votes.length <= LIMITS.votesPerFrameMax, "1 to 256 votes a frame");
  assert(
    votes.every(({ nodeId }) => nodeId === votes[0]?.nodeId),
    "a frame is one trustee's",
  );
  const leaves = encodeVotes(votes);
  const branches = branchesOfAll(leaves.map(leafHash));
  const signature = sign(rootSigningBytes(leaves.length, fromBinary(branches[0].root)));
  const indexes = votes.map((_, index) => index);
  const verified = verifyOpenedFrame({ read: votes, indexes, branches, signature }, set, verify);
  return verified.ok ? ok({ signature, leaves, votes: verified.value }) : verified;
}
