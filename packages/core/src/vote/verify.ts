import { fromBase64 } from "../bytes.ts";
import type { Charter, Trustee } from "../charter/charter.ts";
import type { PeerId } from "../ids.ts";
import { LIMITS } from "../limits.ts";
import { assert, ok, type Result } from "../result.ts";
import {
  type OpenedFrame,
  openFrame,
  rootSigningBytes,
  type VoteFrame,
  withProofs,
} from "./frame.ts";
import { leafHash, rootFromPath, wholeTree } from "./merkle.ts";
import { knownRootOf } from "./tree-proof.ts";
import { fitsValueBits, valueBitsOf } from "../value.ts";
import {
  decodeVote,
  encodeVotes,
  refuse,
  type SignedVote,
  type Vote,
  type VoteError,
  type VoteProof,
} from "./vote.ts";

declare const verified: unique symbol;

/** A vote whose signature was checked against the charter. Only this file makes one. */
export interface VerifiedVote extends SignedVote {
  readonly peerId: PeerId;
  readonly [verified]: true;
}

export type Verify = (publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array) => boolean;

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
 * A verified vote that remembers which function verified it, so its fields must never be mutated. A
 * copy loses that mark, and is verified again.
 */
class Verified implements VerifiedVote {
  declare readonly [verified]: true;
  readonly vote: Vote;
  readonly proof: VoteProof;
  readonly peerId: PeerId;
  readonly #verify: Verify;

  constructor({ vote, proof }: SignedVote, peerId: PeerId, verify: Verify) {
    this.vote = vote;
    this.proof = proof;
    this.peerId = peerId;
    this.#verify = verify;
  }

  static readonly is = (signed: SignedVote): signed is VerifiedVote => #verify in signed;

  static readonly isBy = (signed: SignedVote, verify: Verify): signed is VerifiedVote =>
    #verify in signed && signed.#verify === verify;
}

/**
 * Whether this exact object was verified with this `verify` function, under the charter that the
 * vote names.
 */
export const isVerifiedBy = Verified.isBy;

/** Whether this exact object was verified, with any `verify` function. */
export const isVerified = Verified.is;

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
  const knownRoot = knownRootOf(signed);
  if (knownRoot !== null) {
    const opened = { signature: signed.proof.signature, root: knownRoot, votes: [signed] };
    const read = verifyUnderRoot(opened, signed.proof.size, set, verify);
    return read.ok ? ok(read.value[0] as VerifiedVote) : read;
  }
  // Decode the fields from the signed bytes again, because `signed.vote` is not authenticated.
  const [leaf, siblings] = [fromBase64(signed.proof.leaf), fromBase64(signed.proof.path)];
  if (leaf === null || siblings === null) return refuse("MALFORMED", "the proof is not base64");
  const vote = decodeVote(leaf);
  if (!vote.ok) return vote;
  const member = checkMembership(vote.value, set);
  if (!member.ok) return member;
  const { index, size, signature } = signed.proof;
  const path: Uint8Array[] = [];
  for (let at = 0; at < siblings.length; at += 32) path.push(siblings.subarray(at, at + 32));
  const root = rootFromPath(leaf, index, size, path);
  if (root === null || size > LIMITS.votesPerFrameMax)
    return refuse("MALFORMED", "inclusion path does not fit");
  if (!verify(member.value.publicKey, rootSigningBytes(size, root), signature))
    return refuse("BAD_SIGNATURE", `signature is not by ${vote.value.nodeId}`);
  return ok(new Verified({ vote: vote.value, proof: signed.proof }, member.value.peerId, verify));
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
 * Like `verifyFrame`, for a frame that is already opened.
 * @param opened the unchanged result of `openFrame`
 */
export function verifyOpenedFrame(
  opened: OpenedFrame,
  set: Charter,
  verify: Verify,
): Result<readonly VerifiedVote[], VoteError> {
  return verifyUnderRoot(opened, opened.votes.length, set, verify);
}

/**
 * Verifies votes against one signed Merkle root.
 * @param opened votes of one trustee, already hashed up to the root of a frame of `size` votes
 */
export function verifyUnderRoot(
  opened: OpenedFrame,
  size: number,
  set: Charter,
  verify: Verify,
): Result<readonly VerifiedVote[], VoteError> {
  const first = opened.votes[0];
  assert(first !== undefined, "a frame holds at least one vote");
  for (const signed of opened.votes) {
    const member = checkMembership(signed.vote, set);
    if (!member.ok) return member;
  }
  const trustee = set.byNodeId.get(first.vote.nodeId);
  assert(trustee !== undefined, "membership was checked");
  const signedBytes = rootSigningBytes(size, opened.root);
  if (!verify(trustee.publicKey, signedBytes, opened.signature))
    return refuse("BAD_SIGNATURE", `signature is not by ${trustee.nodeId}`);
  return ok(opened.votes.map((signed) => new Verified(signed, trustee.peerId, verify)));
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
  const tree = wholeTree(leaves.map(leafHash));
  const opened = withProofs(votes, tree, sign(rootSigningBytes(leaves.length, tree.root)));
  const verified = verifyOpenedFrame(opened, set, verify);
  return verified.ok
    ? ok({ signature: opened.signature, leaves, votes: verified.value })
    : verified;
}
