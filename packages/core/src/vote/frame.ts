import { concatBytes, fromBinary, lengthPrefixed, u16, utf8 } from "../bytes.ts";
import { LIMITS } from "../limits.ts";
import { assert, ok, type Result } from "../result.ts";
import { frameVotesOf, type HashedVotes } from "./frame-vote.ts";
import { branchesOfAll, leafHash } from "./merkle.ts";
import {
  decodeVote,
  encodeVotes,
  fieldEnd,
  leafBytesOf,
  refuse,
  type SignedVote,
  type Vote,
  type VoteError,
} from "./vote.ts";

const BATCH_DOMAIN = lengthPrefixed(utf8("quorate/batch/v1"));
const FRAME_VERSION = 1;
const SIGNATURE_BYTES = 64;

/**
 * The bytes that a trustee signs for a frame: a domain separator, the number of votes, and their
 * Merkle root.
 */
export function rootSigningBytes(size: number, root: Uint8Array): Uint8Array {
  return concatBytes(BATCH_DOMAIN, u16(size), root);
}

/** A frame: a batch of one trustee's votes under one signature, sent as one gossip message. */
export interface VoteFrame {
  readonly signature: Uint8Array;
  readonly leaves: readonly Uint8Array[];
}

/**
 * Signs votes together: one signature, however many votes.
 * @param votes 1 to LIMITS.votesPerFrameMax votes of one trustee.
 * @param sign makes a 64-byte Ed25519 signature.
 */
export function signFrame(
  votes: readonly Vote[],
  sign: (message: Uint8Array) => Uint8Array,
): VoteFrame {
  assert(votes.length >= 1 && votes.length <= LIMITS.votesPerFrameMax, "1 to 256 votes a frame");
  const leaves = encodeVotes(votes);
  const [{ root }] = branchesOfAll(leaves.map(leafHash));
  const signature = sign(rootSigningBytes(leaves.length, fromBinary(root)));
  assert(signature.length === SIGNATURE_BYTES, "an Ed25519 signature is 64 bytes");
  return { signature, leaves };
}

/** Encodes a frame: version, signature, vote count, then each leaf prefixed by its length. */
export function encodeFrame(frame: VoteFrame): Uint8Array {
  const parts = [Uint8Array.of(FRAME_VERSION), frame.signature, u16(frame.leaves.length)];
  for (const leaf of frame.leaves) parts.push(u16(leaf.length), leaf);
  const bytes = concatBytes(...parts);
  assert(bytes.length <= LIMITS.voteFrameBytesMax, "publisher splits frames before they grow");
  return bytes;
}

/**
 * The bytes that one vote adds to a frame. With `FRAME_OVERHEAD_BYTES`, a publisher can split a
 * frame before it gets too large.
 */
export function frameBytesOf(vote: Vote): number {
  return leafBytesOf(vote) + 2;
}
export const FRAME_OVERHEAD_BYTES: number = 1 + SIGNATURE_BYTES + 2;

/** Decodes a frame, enforcing its size limits. Trailing bytes are an error. */
export function decodeFrame(bytes: Uint8Array): Result<VoteFrame, VoteError> {
  if (bytes.length > LIMITS.voteFrameBytesMax) return refuse("TOO_LARGE", "frame is too large");
  if (bytes.length < FRAME_OVERHEAD_BYTES) return refuse("MALFORMED", "frame is cut short");
  if (bytes[0] !== FRAME_VERSION) return refuse("MALFORMED", "unknown frame version");
  // Votes keep the signature, so it must be a copy. `slice` would give a view of a `Buffer`.
  const signature = new Uint8Array(bytes.subarray(1, 1 + SIGNATURE_BYTES));
  const count = (bytes[65] ?? 0) * 256 + (bytes[66] ?? 0);
  if (count < 1 || count > LIMITS.votesPerFrameMax)
    return refuse("MALFORMED", "frame must hold 1 to 256 votes");
  const leaves = readFields(bytes.slice(FRAME_OVERHEAD_BYTES), count);
  if (leaves === null) return refuse("MALFORMED", "votes do not fit the frame");
  return ok({ signature, leaves });
}

/**
 * Splits the bytes into views of `count` length-prefixed fields. Null unless the fields fill the
 * bytes exactly.
 */
function readFields(bytes: Uint8Array, count: number): Uint8Array[] | null {
  const fields: Uint8Array[] = [];
  let at = 0;
  for (let i = 0; i < count; i++) {
    const end = fieldEnd(bytes, at);
    if (end > bytes.length) return null;
    fields.push(bytes.subarray(at + 2, end));
    at = end;
  }
  return at === bytes.length ? fields : null;
}

/** A frame that is decoded and hashed. The signature is not yet verified. */
export interface OpenedFrame extends HashedVotes {
  /** The votes with their proofs, built on each access. `read` has them without proofs, at no cost. */
  readonly votes: readonly SignedVote[];
}

/**
 * Decodes a frame's votes without hashing them. All must be from the same node, under the same
 * charter.
 */
export function readFrame(frame: VoteFrame): Result<readonly Vote[], VoteError> {
  const votes: Vote[] = [];
  for (const leaf of frame.leaves) {
    const vote = decodeVote(leaf);
    if (!vote.ok) return vote;
    votes.push(vote.value);
  }
  const [first] = votes;
  const mixed = votes.some((v) => v.nodeId !== first?.nodeId || v.charter !== first.charter);
  return mixed ? refuse("MIXED_AUTHORS", "votes of one frame must be by one trustee") : ok(votes);
}

/**
 * Builds a frame's Merkle root and each vote's proof, hashing each vote once.
 * @param read the result of `readFrame` for this frame
 */
export function openFrame(
  frame: VoteFrame,
  read: Result<readonly Vote[], VoteError> = readFrame(frame),
): Result<OpenedFrame, VoteError> {
  if (!read.ok) return read;
  const branches = branchesOfAll(frame.leaves.map(leafHash));
  return ok({
    read: read.value,
    indexes: branches.map((_, index) => index),
    branches,
    signature: frame.signature,
    get votes() {
      return frameVotesOf(this);
    },
  });
}
