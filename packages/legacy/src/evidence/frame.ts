import { LIMITS, leafHash, merkleTree, rootSigningBytes } from "@quorate/core";
import { decodeVote, splitFields, type Vote } from "./vote.ts";

/** One trustee's votes under one signature, as gossip carried them. Not verified. */
export interface Frame {
  /** The frame's first vote. All its other votes name the same cluster, epoch and trustee. */
  readonly vote: Vote;
  readonly signature: Uint8Array;
  /** The bytes against which the signature must be verified. */
  readonly signedBytes: Uint8Array;
}

const FRAME_VERSION = 1;
/** The offset at which a frame's signature ends: one version byte, then 64 bytes of signature. */
const SIGNATURE_END = 65;
const EXTENSION_MARK = 0xff;

/**
 * Whether the bytes are a valid extension: a marker byte, a length byte, and data. A frame could
 * carry trace contexts this way after its votes.
 */
function isExtension(bytes: Uint8Array): boolean {
  return bytes.length > 2 && bytes[0] === EXTENSION_MARK && bytes[1] === bytes.length - 2;
}

function haveSameVoter(a: Vote, b: Vote): boolean {
  return a.clusterId === b.clusterId && a.epoch === b.epoch && a.nodeId === b.nodeId;
}

/** Decodes a signed batch of votes. Null unless every byte belongs to a well-formed frame. */
export function decodeFrame(bytes: Uint8Array): Frame | null {
  if (bytes.length > LIMITS.voteFrameBytesMax || bytes[0] !== FRAME_VERSION) return null;
  const [high = 0, low = 0] = bytes.subarray(SIGNATURE_END);
  const count = high * 256 + low;
  if (count > LIMITS.votesPerFrameMax) return null;
  const split = splitFields(bytes.subarray(SIGNATURE_END + 2), count);
  if (split === null || (split.rest.length > 0 && !isExtension(split.rest))) return null;
  const votes = split.fields.map((leaf) => decodeVote(leaf));
  const [first] = votes;
  if (!first?.ok) return null;
  if (!votes.every((vote) => vote.ok && haveSameVoter(vote.value, first.value))) return null;
  const { root } = merkleTree(split.fields.map(leafHash));
  return {
    vote: first.value,
    signature: bytes.slice(1, SIGNATURE_END),
    signedBytes: rootSigningBytes(count, root),
  };
}
