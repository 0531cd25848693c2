import { equalBytes } from "../bytes.ts";
import type { Charter } from "../charter/charter.ts";
import { knownRootOf } from "./tree-proof.ts";
import { type Verify, verifyVote } from "./verify.ts";
import type { SignedVote } from "./vote.ts";

/** Whether two votes are the same, proof included. */
export function isSameVote(one: SignedVote, other: SignedVote): boolean {
  const [a, b] = [one.proof, other.proof];
  if (one.vote.value !== other.vote.value) return false;
  if (a === b) return true;
  if (a.index !== b.index || a.size !== b.size || !equalBytes(a.signature, b.signature))
    return false;
  const [root, otherRoot] = [knownRootOf(one), knownRootOf(other)];
  // The indexes are equal, so equal Merkle roots imply the same leaf and path.
  if (root !== null && otherRoot !== null) return equalBytes(root, otherRoot);
  return a.leaf === b.leaf && a.path === b.path;
}

/**
 * Whether a stored vote is validly signed under this charter, and its stored id, voter and value
 * match the signed bytes.
 */
export function isGenuine(stored: SignedVote, charter: Charter, verify: Verify): boolean {
  const read = verifyVote(stored, charter, verify);
  if (!read.ok) return false;
  const { txId, nodeId, value } = read.value.vote;
  return txId === stored.vote.txId && nodeId === stored.vote.nodeId && value === stored.vote.value;
}
