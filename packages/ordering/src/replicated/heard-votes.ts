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

/** A vote that this node has verified before, and that may be this one. Its answers only save work. */
export type HeardVotes = (vote: Vote) => VerifiedVote | undefined;

/**
 * Returns what `verifyPart` does, whatever was heard. Mostly gossip has brought the part's frame
 * before the block, and then nothing is hashed.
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

/** Null unless the heard votes are genuine under this charter, and make exactly this part. */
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
    // For such a vote this only compares it with the charter.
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
