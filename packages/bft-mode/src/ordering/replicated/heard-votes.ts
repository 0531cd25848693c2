import {
  type Charter,
  type FramePart,
  recognizePart,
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
  const known = heard && recognizePart(part, heard, verify);
  // The recognized votes name the same trustee and charter, so one of them shows if that is `set`.
  const [first] = known ?? [];
  const isUnderSet = first !== undefined && verifyVote(first, set, verify).ok;
  return known && isUnderSet ? known : verifyPart(part, set, verify);
}
