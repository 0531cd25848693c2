import {
  isoTime,
  parsePeerId,
  type PeerId,
  type SignedVote,
  signatureOfVote,
  toBase64,
  type Value,
  valueTextOf,
  type VerifiedVote,
} from "@quorate/core";

/**
 * Caches the JSON text that is common to all votes with the same signature, keyed by that
 * signature.
 */
const shared = new WeakMap<Uint8Array, { ms: number; peerId: PeerId; text: string }>();

/** A reusable buffer, twice the size of the longest vote. */
const scratch = Buffer.alloc(2_048);

/**
 * A fast equivalent of serializing core's `voteToJson`, which defines the format. All fields are
 * ASCII, and need no escaping.
 */
export function writeVote({ vote, proof }: SignedVote, peerId: PeerId): string {
  const { leaf, index, size, path, signature } = proof;
  const frame = sharedText(vote.issuedAtMs, signature, peerId);
  return `{"value":"${valueTextOf(vote)}${frame}"leaf":"${leaf}","index":${index},"size":${size},"path":"${path}"}`;
}

/**
 * Like `writeVote`, for a vote whose Merkle proof is in a shared key `proofs/NAME`. That name
 * replaces `leaf`, `index`, `size` and `path`.
 */
export function writeSharingVote(verified: VerifiedVote, name: string): string {
  const { vote, peerId } = verified;
  const frame = sharedText(vote.issuedAtMs, signatureOfVote(verified), peerId);
  return `{"value":"${valueTextOf(vote)}${frame}"proofs":"${name}"}`;
}

const VALUE_START = '{"value":"';
const SHARED_END =
  /^","timestamp":"[\w:.-]+","signature":"[\w+/=]+","peer_id":"(\w+)","proofs":"([0-9a-f]{24})"\}$/;

/** The bytes of a stored vote up to its value's last digit. */
export const valueStartOf = (value: Value): Buffer => Buffer.from(`${VALUE_START}${value}`);

/**
 * The part of a stored vote's JSON that follows the value's digits, as `writeSharingVote` writes
 * it.
 */
export interface SharedEnd {
  readonly end: Buffer;
  readonly peerId: PeerId;
  readonly name: string;
}

/**
 * Parses the part of a stored vote that follows its value. Null unless that part is exactly in the
 * format of `writeSharingVote`.
 */
export function readSharedEnd(stored: Buffer): SharedEnd | null {
  const end = stored.subarray(stored.indexOf('"', VALUE_START.length));
  const [, peer, name] = SHARED_END.exec(end.toString("latin1")) ?? [];
  if (name === undefined) return null;
  const peerId = parsePeerId(peer);
  return peerId.ok ? { end, peerId: peerId.value, name } : null;
}

/** The name of the shared proofs that a stored vote refers to. Null if it has its own proof. */
export function proofsNamedBy(text: string): string | null {
  return /"proofs":"([0-9a-f]{24})"\}$/.exec(text.slice(-40))?.[1] ?? null;
}

/** Whether the stored bytes are exactly what `writeVote` produces for this vote. */
export function isWritten(vote: VerifiedVote, bytes: Buffer): boolean {
  const end = scratch.write(writeVote(vote, vote.peerId), "latin1");
  return end === bytes.length && scratch.compare(bytes, 0, end, 0, end) === 0;
}

function sharedText(ms: number, signature: Uint8Array, peerId: PeerId): string {
  const known = shared.get(signature);
  if (known?.ms === ms && known.peerId === peerId) return known.text;
  const fields = { timestamp: isoTime(ms), signature: toBase64(signature), peer_id: peerId };
  // Use `join`, so that V8 stores a flat string instead of a rope.
  const text = ['",', JSON.stringify(fields).slice(1, -1), ","].join("");
  shared.set(signature, { ms, peerId, text });
  return text;
}
