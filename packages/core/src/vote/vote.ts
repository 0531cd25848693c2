import {
  type Binary,
  binaryOfBase64,
  binaryToBase64,
  concatBytes,
  fromBase64,
  lengthPrefixed,
  toBase64,
  u16,
  u64,
  utf8,
} from "../bytes.ts";
import type { Charter, Trustee } from "../charter/charter.ts";
import {
  type Bytes32,
  type Epoch,
  type NodeId,
  type PeerId,
  parseEpoch,
  parseNodeId,
  parseTxId,
  parseWideValue,
  type TxId,
  type Value,
} from "../ids.ts";
import { LIMITS } from "../limits.ts";
import {
  leafHash,
  type LinkedTree,
  pathOf,
  rootFromPath,
  type TreePlace,
  wholeTree,
} from "./merkle.ts";
import { assert, err, ok, type Result } from "../result.ts";
import { bytes32Of, wordOfHash, wordOfNumber } from "../typed-data.ts";
import { fitsValueBits, valueBitsOf } from "./value.ts";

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
 *
 * Leaf and path are base64, as they are stored. Those of an opened frame are computed at each read.
 */
export interface VoteProof {
  readonly leaf: string;
  readonly index: number;
  readonly size: number;
  /** The siblings joined, bottom up, 32 bytes each. */
  readonly path: string;
  /** Ed25519, 64 bytes, over `rootSigningBytes(size, root)`. */
  readonly signature: Uint8Array;
}

/** A vote that decoded well; its signature is not checked yet. */
export interface SignedVote {
  readonly vote: Vote;
  readonly proof: VoteProof;
}

declare const verified: unique symbol;

/** A vote whose signature was checked against the charter. Only this file makes one. */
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
const BATCH_DOMAIN = lengthPrefixed(utf8("quorate/batch/v1"));
const FRAME_VERSION = 1;
const SIGNATURE_BYTES = 64;

const refuse = (code: VoteRefusal, message: string): Result<never, VoteError> =>
  err({ code, message });

/**
 * The canonical bytes of a vote (R1): the domain, then each field behind its
 * length, so that no two different votes share bytes and none is valid under
 * another charter.
 */
export function encodeVote(vote: Vote): Uint8Array {
  return writeLeaf(vote, new Uint8Array(leafBytesOf(vote)));
}

/** In one buffer: each further one would be allocated outside the heap. */
export function encodeVotes(votes: readonly Vote[]): Uint8Array[] {
  const all = new Uint8Array(votes.reduce((sum, vote) => sum + leafBytesOf(vote), 0));
  let at = 0;
  return votes.map((vote) => writeLeaf(vote, all.subarray(at, (at += leafBytesOf(vote)))));
}

function writeLeaf(vote: Vote, leaf: Uint8Array): Uint8Array {
  assert(
    Number.isInteger(vote.issuedAtMs) &&
      vote.issuedAtMs >= 0 &&
      vote.issuedAtMs <= LIMITS.issuedAtMsMax,
    "issuedAtMs is a time",
  );
  const { charter, epoch, txId, value, nodeId, issuedAtMs } = vote;
  assert(leaf.length <= LIMITS.voteLeafBytesMax, "ids are bounded, so the leaf is");
  if (written.charter !== charter || written.epoch !== epoch) {
    const fields = [utf8(VOTE_DOMAIN), wordOfHash(charter), u64(BigInt(epoch))];
    written = { charter, epoch, bytes: concatBytes(...fields.map(lengthPrefixed)) };
  }
  leaf.set(written.bytes);
  const afterValue = writeValue(leaf, writeId(leaf, HEAD_BYTES, txId), value);
  writeU64(leaf, writeId(leaf, afterValue, nodeId), BigInt(issuedAtMs));
  return leaf;
}

/** The first three fields of a vote: domain, charter and epoch. */
interface Head extends Pick<Vote, "charter" | "epoch"> {
  readonly bytes: Uint8Array;
}

const U64_FIELD_BYTES = 2 + 8;
const WORD_FIELD_BYTES = 2 + 32;
const HEAD_BYTES = 2 + VOTE_DOMAIN.length + 2 + 32 + U64_FIELD_BYTES;

// Nearly all votes begin alike, so the last head and name are kept. No result depends on them.
let written: Partial<Head> & Pick<Head, "bytes"> = { bytes: new Uint8Array() };
let lastRead: Head | null = null;
let lastNodeId = parseNodeId("");
const codesByLength: number[][] = [];
const number = new DataView(new ArrayBuffer(8));

/** A value has one encoding: 8 bytes below 2^64, else 32. */
const valueFieldBytes = (value: bigint): number =>
  fitsValueBits(value, 64) ? U64_FIELD_BYTES : WORD_FIELD_BYTES;

const leafBytesOf = ({ txId, value, nodeId }: Vote): number =>
  HEAD_BYTES + 2 + txId.length + valueFieldBytes(value) + 2 + nodeId.length + U64_FIELD_BYTES;

/** Ids are ASCII by their grammars, and shorter than 256. @returns where the next field begins */
function writeId(leaf: Uint8Array, at: number, id: string): number {
  leaf[at + 1] = id.length;
  for (let i = 0; i < id.length; i++) leaf[at + 2 + i] = id.charCodeAt(i);
  return at + 2 + id.length;
}

function writeU64(leaf: Uint8Array, at: number, value: bigint): number {
  assert(BigInt.asUintN(64, value) === value, "u64 out of range");
  number.setBigUint64(0, value);
  leaf[at + 1] = 8;
  for (let i = 0; i < 8; i++) leaf[at + 2 + i] = number.getUint8(i);
  return at + U64_FIELD_BYTES;
}

function writeValue(leaf: Uint8Array, at: number, value: Value): number {
  if (fitsValueBits(value, 64)) return writeU64(leaf, at, value);
  leaf[at + 1] = 32;
  leaf.set(wordOfNumber(value), at + 2);
  return at + WORD_FIELD_BYTES;
}

/** Where the field that begins at `at` ends. Past the bytes when it does not fit. */
const fieldEnd = (bytes: Uint8Array, at: number): number =>
  at + 2 + (bytes[at] ?? 0) * 256 + (bytes[at + 1] ?? 0);

/** One character a byte. The parsers of ids refuse all but ASCII. */
function textAt(leaf: Uint8Array, at: number): string {
  const length = fieldEnd(leaf, at) - at - 2;
  const codes = (codesByLength[length] ??= []);
  for (let i = 0; i < length; i++) codes[i] = leaf[at + 2 + i] ?? 0;
  return String.fromCharCode(...codes);
}

function u64At(leaf: Uint8Array, at: number): bigint | null {
  if (fieldEnd(leaf, at) !== at + U64_FIELD_BYTES) return null;
  for (let i = 0; i < 8; i++) number.setUint8(i, leaf[at + 2 + i] ?? 0);
  return number.getBigUint64(0);
}

/** Null unless the field is its value's one encoding. */
function readValue(leaf: Uint8Array, at: number): bigint | null {
  const end = fieldEnd(leaf, at);
  if (end !== at + WORD_FIELD_BYTES) return u64At(leaf, at);
  const value = BigInt(bytes32Of(leaf.subarray(at + 2, end)));
  return fitsValueBits(value, 64) ? null : value;
}

/**
 * Reads canonical vote bytes. Exactly one byte string decodes to a given vote.
 * Whether the charter allows the value's width is checked when the vote is verified.
 */
export function decodeVote(leaf: Uint8Array): Result<Vote, VoteError> {
  if (leaf.length > LIMITS.voteLeafBytesMax) return refuse("TOO_LARGE", "vote is too large");
  const txAt = fieldEnd(leaf, fieldEnd(leaf, fieldEnd(leaf, 0)));
  const valueAt = fieldEnd(leaf, txAt);
  const nodeAt = fieldEnd(leaf, valueAt);
  const issuedAt = fieldEnd(leaf, nodeAt);
  if (fieldEnd(leaf, issuedAt) !== leaf.length)
    return refuse("MALFORMED", "vote fields do not fit its length");
  const head = readHead(leaf);
  if (!head.ok) return head;
  const txId = parseTxId(textAt(leaf, txAt));
  const name = textAt(leaf, nodeAt);
  if (!lastNodeId.ok || lastNodeId.value !== name) lastNodeId = parseNodeId(name);
  const nodeId = lastNodeId;
  const value = parseWideValue(readValue(leaf, valueAt));
  const issued = u64At(leaf, issuedAt);
  if (!value.ok || issued === null) return refuse("MALFORMED", "a number field is not 8 bytes");
  if (!txId.ok) return refuse("MALFORMED", txId.error.message);
  if (!nodeId.ok) return refuse("MALFORMED", nodeId.error.message);
  const issuedAtMs = Number(issued);
  if (issuedAtMs > LIMITS.issuedAtMsMax) return refuse("MALFORMED", "issue time is out of range");
  const { charter, epoch } = head.value;
  return ok({
    charter,
    epoch,
    txId: txId.value,
    value: value.value,
    nodeId: nodeId.value,
    issuedAtMs,
  });
}

/** @param leaf its fields fit its length */
function readHead(leaf: Uint8Array): Result<Head, VoteError> {
  let same = 0;
  while (lastRead !== null && same < HEAD_BYTES && leaf[same] === lastRead.bytes[same]) same++;
  if (lastRead !== null && same === HEAD_BYTES) return ok(lastRead);
  if (textAt(leaf, 0) !== VOTE_DOMAIN) return refuse("MALFORMED", "not a vote");
  const charterAt = fieldEnd(leaf, 0);
  const epochAt = fieldEnd(leaf, charterAt);
  const [charter, epochNumber] = [leaf.subarray(charterAt + 2, epochAt), u64At(leaf, epochAt)];
  if (epochNumber === null) return refuse("MALFORMED", "a number field is not 8 bytes");
  if (charter.length !== 32) return refuse("MALFORMED", "the charter is not 32 bytes");
  const epoch = parseEpoch(Number(epochNumber));
  if (!epoch.ok) return refuse("MALFORMED", epoch.error.message);
  const bytes = new Uint8Array(leaf.subarray(0, HEAD_BYTES));
  lastRead = { charter: bytes32Of(charter), epoch: epoch.value, bytes };
  return ok(lastRead);
}

/** Views of `count` fields; null unless they fill the bytes exactly. */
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

/** What a trustee's key signs: the number of votes and the root over them, under a domain of its own. */
export function rootSigningBytes(size: number, root: Uint8Array): Uint8Array {
  return concatBytes(BATCH_DOMAIN, u16(size), root);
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
  const leaves = encodeVotes(votes);
  const { root } = wholeTree(leaves.map(leafHash));
  const signature = sign(rootSigningBytes(leaves.length, root));
  assert(signature.length === SIGNATURE_BYTES, "an Ed25519 signature is 64 bytes");
  return { signature, leaves };
}

/** Frame bytes: version, signature, count, then each leaf behind its length. */
export function encodeFrame(frame: VoteFrame): Uint8Array {
  const parts = [Uint8Array.of(FRAME_VERSION), frame.signature, u16(frame.leaves.length)];
  for (const leaf of frame.leaves) parts.push(u16(leaf.length), leaf);
  const bytes = concatBytes(...parts);
  assert(bytes.length <= LIMITS.voteFrameBytesMax, "publisher splits frames before they grow");
  return bytes;
}

/** Bytes that one vote adds to a frame; with `FRAME_OVERHEAD_BYTES` it lets a publisher split in time. */
export function frameBytesOf(vote: Vote): number {
  return leafBytesOf(vote) + 2;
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
  const leaves = readFields(bytes.slice(FRAME_OVERHEAD_BYTES), count);
  if (leaves === null) return refuse("MALFORMED", "votes do not fit the frame");
  return ok({ signature, leaves });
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
  const tree = wholeTree(frame.leaves.map(leafHash));
  return ok(withProofs(read.value, tree, frame.signature));
}

/**
 * A proof that points into its frame's tree. Hardly any vote is asked for its own leaf or path, so
 * they are made on demand. To programs it is a plain object with five own fields: it can be spread,
 * cloned and compared with `deepStrictEqual`.
 */
class TreeProof implements VoteProof {
  declare readonly leaf: string;
  declare readonly index: number;
  declare readonly size: number;
  declare readonly path: string;
  declare readonly signature: Uint8Array;
  readonly #vote: Vote;
  // Its place, without an object of its own: a node keeps 100,000 proofs.
  readonly #parent: TreePlace["parent"];
  readonly #isLeft: boolean;
  readonly #root: Uint8Array;

  constructor(vote: Vote, place: TreePlace, index: number, frame: SignedRoot) {
    Object.setPrototypeOf(this, Object.prototype);
    this.#vote = vote;
    this.#parent = place.parent;
    this.#isLeft = place.isLeft;
    this.#root = frame.root;
    Object.defineProperty(this, "leaf", TreeProof.#LEAF);
    this.index = index;
    this.size = frame.size;
    Object.defineProperty(this, "path", TreeProof.#PATH);
    this.signature = frame.signature;
  }

  static readonly #LEAF = {
    enumerable: true,
    get(this: TreeProof): string {
      return toBase64(encodeVote(this.#vote));
    },
  };

  static readonly #PATH = {
    enumerable: true,
    get(this: TreeProof): string {
      return binaryToBase64(TreeProof.pathOf(this));
    },
  };

  static readonly rootOf = ({ vote, proof }: SignedVote): Uint8Array | null =>
    #vote in proof && proof.#vote === vote ? proof.#root : null;

  static readonly pathOf = (proof: VoteProof): Binary =>
    #parent in proof
      ? pathOf({ parent: proof.#parent, isLeft: proof.#isLeft })
      : binaryOfBase64(proof.path);
}

/**
 * The root up to which this very vote was hashed when its frame or part was opened, else null. Votes
 * of one opening have the same array. It says nothing about the signature.
 */
export const knownRootOf = TreeProof.rootOf;

/** A proof's siblings joined, bottom up. */
export const binaryPathOf = TreeProof.pathOf;

interface SignedRoot {
  readonly root: Uint8Array;
  readonly size: number;
  readonly signature: Uint8Array;
}

/**
 * @param tree whose leaves are the hashes of these votes
 * @param part their places, if they are not the whole frame
 */
export function withProofs(
  read: readonly Vote[],
  { root, leaves }: LinkedTree,
  signature: Uint8Array,
  part?: { readonly indexes: readonly number[]; readonly size: number },
): OpenedFrame {
  const frame = { root, size: part?.size ?? leaves.length, signature };
  const votes = leaves.map((place, i) => {
    const vote = read[i];
    assert(vote !== undefined, "each leaf was read");
    return { vote, proof: new TreeProof(vote, place, part?.indexes[i] ?? i, frame) };
  });
  return { signature, root, votes };
}

/**
 * Signs a trustee's own votes as one frame, and hashes each once. The signature is verified: a faulty one would get the trustee banned.
 * @param votes 1 to LIMITS.votesPerFrameMax votes of one trustee
 */
export function signOwnVotes(
  votes: readonly Vote[],
  set: Charter,
  sign: (message: Uint8Array) => Uint8Array,
  verify: Verify,
): Result<VoteFrame & { readonly votes: readonly VerifiedVote[] }, VoteError> {
  assert(votes.length >= 1 && votes.length <= LIMITS.votesPerFrameMax, "1 to 256 votes a frame");
  assert(
    votes.every(({ nodeId }) => nodeId === votes[0]?.nodeId),
    "a frame is one trustee's",
  );
  const leaves = encodeVotes(votes);
  const tree = wholeTree(leaves.map(leafHash));
  const opened = withProofs(votes, tree, sign(rootSigningBytes(leaves.length, tree.root)));
  const verified = verifyOpenedFrame(opened, set, verify);
  return verified.ok
    ? ok({ signature: opened.signature, leaves, votes: verified.value })
    : verified;
}

export type Verify = (publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array) => boolean;

function checkMembership(vote: Vote, set: Charter): Result<Trustee, VoteError> {
  if (!fitsValueBits(vote.value, valueBitsOf(set)))
    return refuse("MALFORMED", "the value is wider than the cluster's 64 bits");
  if (vote.epoch !== set.epoch)
    return refuse("WRONG_EPOCH", `vote is for epoch ${vote.epoch}, the set is of ${set.epoch}`);
  if (vote.charter !== set.fingerprint)
    return refuse("WRONG_CHARTER", `vote is under charter ${vote.charter}`);
  const trustee = set.byNodeId.get(vote.nodeId);
  if (trustee === undefined)
    return refuse("UNKNOWN_TRUSTEE", `${vote.nodeId} is not a trustee of epoch ${set.epoch}`);
  return ok(trustee);
}

/** Remembers which function verified it, so no field may change its meaning. A copy is verified again. */
class Verified implements VerifiedVote {
  declare readonly [verified]: true;
  readonly vote: Vote;
  readonly proof: VoteProof;
  readonly peerId: PeerId;
  readonly #verify: Verify;

  constructor({ vote, proof }: SignedVote, peerId: PeerId, verify: Verify) {
    this.vote = vote;
    this.proof = proof;
    this.peerId = peerId;
    this.#verify = verify;
  }

  static readonly is = (signed: SignedVote): signed is VerifiedVote => #verify in signed;

  static readonly isBy = (signed: SignedVote, verify: Verify): signed is VerifiedVote =>
    #verify in signed && signed.#verify === verify;
}

/** Whether this very object came out of a verification by this function, under the charter that it names. */
export const isVerifiedBy = Verified.isBy;

/** The same for any function. */
export const isVerified = Verified.is;

/** Checks one vote with its own proof. The key comes from the charter, never from the message. */
export function verifyVote(
  signed: SignedVote,
  set: Charter,
  verify: Verify,
): Result<VerifiedVote, VoteError> {
  if (isVerifiedBy(signed, verify)) {
    const known = checkMembership(signed.vote, set);
    if (known.ok && known.value.peerId === signed.peerId) return ok(signed);
  }
  const knownRoot = knownRootOf(signed);
  if (knownRoot !== null) {
    const opened = { signature: signed.proof.signature, root: knownRoot, votes: [signed] };
    const read = verifyUnderRoot(opened, signed.proof.size, set, verify);
    return read.ok ? ok(read.value[0] as VerifiedVote) : read;
  }
  // The fields are read from the signed bytes again: what was decoded elsewhere proves nothing.
  const [leaf, siblings] = [fromBase64(signed.proof.leaf), fromBase64(signed.proof.path)];
  if (leaf === null || siblings === null) return refuse("MALFORMED", "the proof is not base64");
  const vote = decodeVote(leaf);
  if (!vote.ok) return vote;
  const member = checkMembership(vote.value, set);
  if (!member.ok) return member;
  const { index, size, signature } = signed.proof;
  const path: Uint8Array[] = [];
  for (let at = 0; at < siblings.length; at += 32) path.push(siblings.subarray(at, at + 32));
  const root = rootFromPath(leaf, index, size, path);
  if (root === null || size > LIMITS.votesPerFrameMax)
    return refuse("MALFORMED", "inclusion path does not fit");
  if (!verify(member.value.publicKey, rootSigningBytes(size, root), signature))
    return refuse("BAD_SIGNATURE", `signature is not by ${vote.value.nodeId}`);
  return ok(new Verified({ vote: vote.value, proof: signed.proof }, member.value.peerId, verify));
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
  return verifyUnderRoot(opened, opened.votes.length, set, verify);
}

/** @param opened votes of one trustee, each hashed up to the root of a frame of `size` votes */
export function verifyUnderRoot(
  opened: OpenedFrame,
  size: number,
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
  const signedBytes = rootSigningBytes(size, opened.root);
  if (!verify(trustee.publicKey, signedBytes, opened.signature))
    return refuse("BAD_SIGNATURE", `signature is not by ${trustee.nodeId}`);
  return ok(opened.votes.map((signed) => new Verified(signed, trustee.peerId, verify)));
}
