import {
  type Charter,
  equalBytes,
  type FramePart,
  framePartsOf,
  isVerifiedBy,
  type VerifiedVote,
  type Verify,
  verifyPart,
  verifyVote,
  type Vote,
} from "@quorate/core";

/**
 * Looks up an already verified vote that may equal the given one. It is only a cache, and never
 * changes the result of verification.
 */
export type HeardVotes = (vote: Vote) => VerifiedVote | undefined;

/**
 * Verifies a block's votes of one frame, with the same result as `verifyPart`. Gossip has usually
 * delivered and verified the frame before the block, and then nothing needs hashing.
 */
export function verifyBlockPart(
  part: FramePart,
  set: Charter,
  verify: Verify,
  heard: HeardVotes | undefined,
): readonly VerifiedVote[] | null {
  const known = heard && heardVotesOf(part, set, verify, heard);
  return known ?? verifyPart(part, set, verify);
}

/**
 * Returns the already verified votes that make up exactly this part. Null if any is missing, or is
 * not valid under this charter.
 */
function heardVotesOf(
  part: FramePart,
  set: Charter,
  verify: Verify,
  heard: HeardVotes,
): VerifiedVote[] | null {
  const votes: VerifiedVote[] = [];
  for (const said of part.votes) {
    const found = heard(said);
    if (found === undefined || !isVerifiedBy(found, verify)) return null;
    if (!saysSame(found.vote, said) || found.proof.index !== part.indexes[votes.length])
      return null;
    // For an already verified vote, `verifyVote` only checks it against the charter.
    if (!verifyVote(found, set, verify).ok) return null;
    votes.push(found);
  }
  const [own] = framePartsOf(votes, verify);
  return own !== undefined && hasSameProof(own, part) ? votes : null;
}

function saysSame(one: Vote, other: Vote): boolean {
  return (
    one.txId === other.txId &&
    one.value === other.value &&
    one.issuedAtMs === other.issuedAtMs &&
    one.nodeId === other.nodeId &&
    one.epoch === other.epoch &&
    one.charter === other.charter
  );
}

function hasSameProof(one: FramePart, other: FramePart): boolean {
  return (
    one.indexes.length === other.indexes.length &&
    one.indexes.every((index, at) => index === other.indexes[at]) &&
    one.size === other.size &&
    one.path === other.path &&
    equalBytes(one.signature, other.signature)
  );
}
