import { concatBytes, lengthPrefixed, u16, u64, utf8 } from "../bytes.ts";
import type { Charter } from "../charter/charter.ts";
import {
  type Bytes32,
  type Epoch,
  type NodeId,
  type PeerId,
  parseEpoch,
  parseNodeId,
  parseTxId,
  parseValue,
  type TxId,
  type Value,
} from "../ids.ts";
import { LIMITS } from "../limits.ts";
import { leafHash, merkleRoot, merkleTree, rootFromPath } from "./merkle.ts";
import { assert, err, ok, type Result } from "../result.ts";
import { bytes32Of, wordOfHash } from "../typed-data.ts";

/** One trustee's word on one transaction. */
export interface Vote {
  /** The charter that it is cast under, by its fingerprint: which cluster, chain, trustees and rules. */
  readonly charter: Bytes32;
  readonly epoch: Epoch;
  readonly txId: TxId;
  readonly value: Value;
  readonly nodeId: NodeId;
  /** When it was signed, in ms since the Unix epoch, by the trustee's clock. */
  readonly issuedAtMs: number;
}

/**
 * Stands alone: the exact bytes that were signed for, the way up to the signed
 * root, and the signature. A vote signed alone has size 1 and an empty path.
 */
export interface VoteProof {
  readonly leaf: Uint8Array;
  readonly index: number;
  readonly size: number;
  readonly path: readonly Uint8Array[];
  /** Ed25519, 64 bytes, over `rootSigningBytes(size, root)`. */
  readonly signature: Uint8Array;
}

/** A vote that decoded well; its signature is not checked yet. */
export interface SignedVote {
  readonly vote: Vote;
  readonly proof: VoteProof;
}

declare const verified: unique symbol;

/** A vote whose signature was checked against the charter. Only `verifyVote` and `verifyFrame` make one. */
export interface VerifiedVote extends SignedVote {
  readonly peerId: PeerId;
  readonly [verified]: true;
}

export type VoteRefusal =
  | "MALFORMED"
  | "TOO_LARGE"
  | "WRONG_CHARTER"
  | "WRONG_EPOCH"
  | "UNKNOWN_TRUSTEE"
  | "MIXED_AUTHORS"
  | "BAD_SIGNATURE";

export interface VoteError {
  readonly code: VoteRefusal;
  readonly message: string;
}

const VOTE_DOMAIN = "quorate/vote/v2";
const BATCH_DOMAIN = "quorate/batch/v1";
const FRAME_VERSION = 1;
const SIGNATURE_BYTES = 64;

/** One character a byte; ids are ASCII, and the parsers refuse all else. */
function textOf(bytes: Uint8Array): string {
  let text = "";
  for (const byte of bytes) text += String.fromCharCode(byte);
  return text;
}

const refuse = (code: VoteRefusal, message: string): Result<never, VoteError> =>
  err({ code, message });

/**
 * The canonical bytes of a vote (R1): the domain, then each field behind its
 * length, so that no two different votes share bytes and none is valid under
 * another charter.
 */
export function encodeVote(vote: Vote): Uint8Array {
  assert(
    Number.isInteger(vote.issuedAtMs) &&
      vote.issuedAtMs >= 0 &&
      vote.issuedAtMs <= LIMITS.issuedAtMsMax,
    "issuedAtMs is a time",
  );
  const leaf = concatBytes(
    lengthPrefixed(utf8(VOTE_DOMAIN)),
    lengthPrefixed(wordOfHash(vote.charter)),
    lengthPrefixed(u64(BigInt(vote.epoch))),
    lengthPrefixed(utf8(vote.txId)),
    lengthPrefixed(u64(vote.value)),
    lengthPrefixed(utf8(vote.nodeId)),
    lengthPrefixed(u64(BigInt(vote.issuedAtMs))),
  );
  assert(leaf.length <= LIMITS.voteLeafBytesMax, "ids are bounded, so the leaf is");
  return leaf;
}

type Bytes = Uint8Array;
type LeafFields = [Bytes, Bytes, Bytes, Bytes, Bytes, Bytes, Bytes];

/** Reads canonical vote bytes. Exactly one byte string decodes to a given vote. */
export function decodeVote(leaf: Uint8Array): Result<Vote, VoteError> {
  if (leaf.length > LIMITS.voteLeafBytesMax) return refuse("TOO_LARGE", "vote is too large");
  const fields = readFields(leaf, 7) as LeafFields | null;
  if (fields === null) return refuse("MALFORMED", "vote fields do not fit its length");
  const [domain, charter, epochBytes, tx, valueBytes, node, issuedBytes] = fields;
  if (textOf(domain) !== VOTE_DOMAIN) return refuse("MALFORMED", "not a vote");
  // Ids are ASCII by their grammars, so any other byte fails the parser below.
  const txId = parseTxId(textOf(tx));
  const nodeId = parseNodeId(textOf(node));
  const epochNumber = readU64(epochBytes);
  const valueNumber = readU64(valueBytes);
  const issuedAt = readU64(issuedBytes);
  if (epochNumber === null || valueNumber === null || issuedAt === null)
    return refuse("MALFORMED", "a number field is not 8 bytes");
  const epoch = parseEpoch(Number(epochNumber));
  const value = parseValue(valueNumber);
  const issuedAtMs = Number(issuedAt);
  if (charter.length !== 32) return refuse("MALFORMED", "the charter is not 32 bytes");
  if (!txId.ok) return refuse("MALFORMED", txId.error.message);
  if (!nodeId.ok) return refuse("MALFORMED", nodeId.error.message);
  if (!epoch.ok) return refuse("MALFORMED", epoch.error.message);
  if (!value.ok) return refuse("MALFORMED", value.error.message);
  if (issuedAtMs > LIMITS.issuedAtMsMax) return refuse("MALFORMED", "issue time is out of range");
  return ok({
    charter: bytes32Of(charter),
    epoch: epoch.value,
    txId: txId.value,
    value: value.value,
    nodeId: nodeId.value,
    issuedAtMs,
  });
}

function readFields(bytes: Uint8Array, count: number): Uint8Array[] | null {
  const fields: Uint8Array[] = [];
  let at = 0;
  for (let i = 0; i < count; i++) {
    const high = bytes[at];
    const low = bytes[at + 1];
    if (high === undefined || low === undefined) return null;
    const length = high * 256 + low;
    at += 2;
    if (at + length > bytes.length) return null;
    fields.push(bytes.subarray(at, at + length));
    at += length;
  }
  return at === bytes.length ? fields : null;
}

function readU64(bytes: Uint8Array): bigint | null {
  if (bytes.length !== 8) return null;
  return new DataView(bytes.buffer, bytes.byteOffset, 8).getBigUint64(0);
}

/** What a trustee's key signs: the number of votes and the root over them, under a domain of its own. */
export function rootSigningBytes(size: number, root: Uint8Array): Uint8Array {
  return concatBytes(lengthPrefixed(utf8(BATCH_DOMAIN)), u16(size), root);
}

/** Votes of one trustee under one signature, as gossip carries them. */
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
  const leaves = votes.map(encodeVote);
  const root = merkleRoot(leaves.map(leafHash));
  const signature = sign(rootSigningBytes(leaves.length, root));
  assert(signature.length === SIGNATURE_BYTES, "an Ed25519 signature is 64 bytes");
  return { signature, leaves };
}

/** Frame bytes: version, signature, count, then each leaf behind its length. */
export function encodeFrame(frame: VoteFrame): Uint8Array {
  const bytes = concatBytes(
    Uint8Array.of(FRAME_VERSION),
    frame.signature,
    u16(frame.leaves.length),
    ...frame.leaves.map(lengthPrefixed),
  );
  assert(bytes.length <= LIMITS.voteFrameBytesMax, "publisher splits frames before they grow");
  return bytes;
}

/** Bytes that one vote adds to a frame; with `FRAME_OVERHEAD_BYTES` it lets a publisher split in time. */
export function frameBytesOf(leaf: Uint8Array): number {
  return leaf.length + 2;
}
export const FRAME_OVERHEAD_BYTES: number = 1 + SIGNATURE_BYTES + 2;

/** Reads a frame within its limits. Every byte must belong to it. */
export function decodeFrame(bytes: Uint8Array): Result<VoteFrame, VoteError> {
  if (bytes.length > LIMITS.voteFrameBytesMax) return refuse("TOO_LARGE", "frame is too large");
  if (bytes.length < FRAME_OVERHEAD_BYTES) return refuse("MALFORMED", "frame is cut short");
  if (bytes[0] !== FRAME_VERSION) return refuse("MALFORMED", "unknown frame version");
  const signature = bytes.slice(1, 1 + SIGNATURE_BYTES);
  const count = (bytes[65] ?? 0) * 256 + (bytes[66] ?? 0);
  if (count < 1 || count > LIMITS.votesPerFrameMax)
    return refuse("MALFORMED", "frame must hold 1 to 256 votes");
  const leaves = readFields(bytes.subarray(FRAME_OVERHEAD_BYTES), count);
  if (leaves === null) return refuse("MALFORMED", "votes do not fit the frame");
  return ok({ signature, leaves: leaves.map((leaf) => leaf.slice()) });
}

/** A frame that decoded well: its votes with their proofs, and what its signature is over. Not verified. */
export interface OpenedFrame {
  readonly signature: Uint8Array;
  readonly root: Uint8Array;
  readonly votes: readonly SignedVote[];
}

/** What a frame says, at no cost of hashing. All its votes must be by one node of one epoch. */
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

/** Opens a frame, hashing each vote once. @param read what `readFrame` returned for this frame */
export function openFrame(
  frame: VoteFrame,
  read: Result<readonly Vote[], VoteError> = readFrame(frame),
): Result<OpenedFrame, VoteError> {
  if (!read.ok) return read;
  const { signature, leaves } = frame;
  const { root, paths } = merkleTree(leaves.map(leafHash));
  const votes = leaves.map((leaf, index) => {
    const vote = read.value[index];
    assert(vote !== undefined, "each leaf was read");
    return {
      vote,
      proof: { leaf, index, size: leaves.length, path: paths[index] ?? [], signature },
    };
  });
  return ok({ signature, root, votes });
}

export type Verify = (publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array) => boolean;

function checkMembership(vote: Vote, set: Charter): Result<PeerId, VoteError> {
  if (vote.epoch !== set.epoch)
    return refuse("WRONG_EPOCH", `vote is for epoch ${vote.epoch}, the set is of ${set.epoch}`);
  if (vote.charter !== set.fingerprint)
    return refuse("WRONG_CHARTER", `vote is under charter ${vote.charter}`);
  const trustee = set.byNodeId.get(vote.nodeId);
  if (trustee === undefined)
    return refuse("UNKNOWN_TRUSTEE", `${vote.nodeId} is not a trustee of epoch ${set.epoch}`);
  return ok(trustee.peerId);
}

const brand = (signed: SignedVote, peerId: PeerId): VerifiedVote =>
  ({ ...signed, peerId }) as VerifiedVote;

/** Checks one vote with its own proof. The key comes from the charter, never from the message. */
export function verifyVote(
  signed: SignedVote,
  set: Charter,
  verify: Verify,
): Result<VerifiedVote, VoteError> {
  // The fields are read from the signed bytes again: what was decoded elsewhere proves nothing.
  const vote = decodeVote(signed.proof.leaf);
  if (!vote.ok) return vote;
  const member = checkMembership(vote.value, set);
  if (!member.ok) return member;
  const { leaf, index, size, path, signature } = signed.proof;
  const root = rootFromPath(leaf, index, size, path);
  if (root === null || size > LIMITS.votesPerFrameMax)
    return refuse("MALFORMED", "inclusion path does not fit");
  const key = set.byNodeId.get(vote.value.nodeId)?.publicKey;
  assert(key !== undefined, "membership was checked");
  if (!verify(key, rootSigningBytes(size, root), signature))
    return refuse("BAD_SIGNATURE", `signature is not by ${vote.value.nodeId}`);
  return ok(brand({ vote: vote.value, proof: signed.proof }, member.value));
}

/** Checks all votes of a frame with one signature check. */
export function verifyFrame(
  frame: VoteFrame,
  set: Charter,
  verify: Verify,
): Result<readonly VerifiedVote[], VoteError> {
  const opened = openFrame(frame);
  return opened.ok ? verifyOpenedFrame(opened.value, set, verify) : opened;
}

/** The same for a frame that was opened before. @param opened as `openFrame` returned it, unchanged */
export function verifyOpenedFrame(
  opened: OpenedFrame,
  set: Charter,
  verify: Verify,
): Result<readonly VerifiedVote[], VoteError> {
  const first = opened.votes[0];
  assert(first !== undefined, "a frame holds at least one vote");
  for (const signed of opened.votes) {
    const member = checkMembership(signed.vote, set);
    if (!member.ok) return member;
  }
  const trustee = set.byNodeId.get(first.vote.nodeId);
  assert(trustee !== undefined, "membership was checked");
  const signedBytes = rootSigningBytes(opened.votes.length, opened.root);
  if (!verify(trustee.publicKey, signedBytes, opened.signature))
    return refuse("BAD_SIGNATURE", `signature is not by ${trustee.nodeId}`);
  return ok(opened.votes.map((signed) => brand(signed, trustee.peerId)));
}
