import { equalBytes } from "../bytes.ts";
import type { Charter } from "../charter/charter.ts";
import { frameSizeOfVote, indexOfVote, knownRootOf, signatureOfVote } from "./frame-vote.ts";
import { type Verify, verifyVote } from "./verify.ts";
import type { SignedVote } from "./vote.ts";

/** Whether two votes are the same, proof included. */
export function isSameVote(one: SignedVote, other: SignedVote): boolean {
  if (one === other) return true;
  if (one.vote.value !== other.vote.value || indexOfVote(one) !== indexOfVote(other)) return false;
  if (frameSizeOfVote(one) !== frameSizeOfVote(other)) return false;
  if (!equalBytes(signatureOfVote(one), signatureOfVote(other))) return false;
  const [root, otherRoot] = [knownRootOf(one), knownRootOf(other)];
  // The indexes are equal, so equal Merkle roots imply the same leaf and path.
  if (root !== null && otherRoot !== null) return root === otherRoot;
  const [a, b] = [one.proof, other.proof];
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
