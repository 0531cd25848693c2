import { peekCanonicalBase64, toBase64 } from "../bytes.ts";
import { LIMITS } from "../limits.ts";
import { err, ok, type Result } from "../result.ts";
import { decodeVote, type SignedVote, type VoteError } from "./vote.ts";

/**
 * A vote as etcd, PostgreSQL and evidence files hold it: four
 * fields for people, and the proof, which alone is believed.
 */
export interface VoteJson {
  /** Decimal digits: a JSON number would lose digits above 2^53. */
  readonly value: string;
  readonly timestamp: string;
  readonly signature: string;
  readonly peer_id: string;
  /** The signed bytes. */
  readonly leaf: string;
  readonly index: number;
  readonly size: number;
  /** The siblings joined, 32 bytes each. */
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

/** Reads a stored vote back. Only its proof is used; the readable fields must agree with it. */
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

/** Each call overwrites the bytes of the one before. */
function peekBytes(text: unknown, bytesMax: number): Uint8Array | null {
  if (typeof text !== "string" || text.length > Math.ceil(bytesMax / 3) * 4) return null;
  return peekCanonicalBase64(text);
}

/** The votes of a frame share their time, and come in turns with those of other frames. */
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
