import { peekCanonicalBase64, toBase64 } from "../bytes.ts";
import { LIMITS } from "../limits.ts";
import { err, ok, type Result } from "../result.ts";
import { decodeVote, type SignedVote, type VoteError } from "./vote.ts";

/**
 * A vote as stored in etcd, PostgreSQL and evidence files. Only the signed bytes and their proof
 * are trusted. `value`, `timestamp` and `peer_id` are copies for human readers.
 */
export interface VoteJson {
  /** The voted value in decimal digits, because a JSON number would lose digits above 2^53. */
  readonly value: string;
  readonly timestamp: string;
  readonly signature: string;
  readonly peer_id: string;
  /** The encoded vote in base64, which is the leaf of the signed Merkle tree. */
  readonly leaf: string;
  readonly index: number;
  readonly size: number;
  /** The Merkle path in base64: concatenated sibling hashes of 32 bytes each. */
  readonly path: string;
}

export function voteToJson(signed: SignedVote, peerId: string): VoteJson {
  const { vote, proof } = signed;
  return {
    value: vote.value.toString(),
    timestamp: isoTime(vote.issuedAtMs),
    signature: toBase64(proof.signature),
    peer_id: peerId,
    leaf: proof.leaf,
    index: proof.index,
    size: proof.size,
    path: proof.path,
  };
}

/**
 * Parses a stored vote without verifying its signature. The fields are decoded from the signed
 * bytes, and the readable `value` must match them.
 */
export function voteFromJson(json: unknown): Result<SignedVote, VoteError> {
  const bad = (message: string): Result<never, VoteError> => err({ code: "MALFORMED", message });
  if (typeof json !== "object" || json === null) return bad("stored vote is not an object");
  const fields = json as Partial<Record<keyof VoteJson, unknown>>;
  const signatureBytes = peekBytes(fields.signature, 64);
  const signature = signatureBytes && new Uint8Array(signatureBytes);
  const pathLength = peekBytes(fields.path, 32 * 16)?.length;
  const leaf = peekBytes(fields.leaf, LIMITS.voteLeafBytesMax);
  if (leaf === null || signature === null || pathLength === undefined || pathLength % 32 !== 0)
    return bad("stored vote has no readable proof");
  const { index, size } = fields;
  if (typeof index !== "number" || typeof size !== "number")
    return bad("stored vote has no place in its batch");
  const vote = decodeVote(leaf);
  if (!vote.ok) return vote;
  if (fields.value !== vote.value.value.toString())
    return bad("stored vote's value is not the one that was signed");
  const proof = { leaf: String(fields.leaf), index, size, path: String(fields.path), signature };
  return ok({ vote: vote.value, proof });
}

/** Decodes base64 into a shared buffer, so each call overwrites the previous result. */
function peekBytes(text: unknown, bytesMax: number): Uint8Array | null {
  if (typeof text !== "string" || text.length > Math.ceil(bytesMax / 3) * 4) return null;
  return peekCanonicalBase64(text);
}

/**
 * Caches formatted times. The votes of a frame share one timestamp, but are interleaved with the
 * votes of other frames.
 */
const isoTimes = new Map<number, string>();
const ISO_TIMES_MAX = 256;

/** ISO 8601 in UTC with ms. @param ms since the Unix epoch. */
export function isoTime(ms: number): string {
  const known = isoTimes.get(ms);
  if (known !== undefined) return known;
  if (isoTimes.size >= ISO_TIMES_MAX) isoTimes.clear();
  const text = new Date(ms).toISOString();
  isoTimes.set(ms, text);
  return text;
}
