import {
  type ClusterId,
  type Epoch,
  err,
  fieldsOf,
  fromBase64,
  isoTime,
  LIMITS,
  type NodeId,
  ok,
  parseClusterId,
  parsedBy,
  parseEpoch,
  parseNodeId,
  parsePeerId,
  parseTxId,
  parseValue,
  type Reader,
  type Result,
  rootFromPath,
  rootSigningBytes,
  type TxId,
  textLike,
  timeMs,
  type Value,
  type Verify,
  type VoteJson,
  wholeNumber,
  type PeerId,
} from "@quorate/core";
import type { Trustee, TrusteeSet, TrusteeSets } from "./trustee-set.ts";

/** A vote in the format `quorate/vote/v1`. It names a cluster and an epoch, but no charter. */
export interface Vote {
  readonly clusterId: ClusterId;
  readonly epoch: Epoch;
  readonly txId: TxId;
  readonly value: Value;
  readonly nodeId: NodeId;
  readonly issuedAtMs: number;
}

/** A stored vote that is well formed. Its signature is not verified. */
export interface StoredVote {
  readonly vote: Vote;
  readonly json: VoteJson;
  readonly signature: Uint8Array;
  /** The bytes against which the signature must be verified. */
  readonly signedBytes: Uint8Array;
}

export interface VerifiedVote {
  readonly vote: Vote;
  readonly peerId: PeerId;
}

const VOTE_DOMAIN = "quorate/vote/v1";
const VOTE_FIELDS = 7;
const HASH_BYTES = 32;

/**
 * Splits off `count` fields, each with a two-byte length prefix. Null if the bytes end too soon.
 */
export function splitFields(
  bytes: Uint8Array,
  count: number,
): { readonly fields: Uint8Array[]; readonly rest: Uint8Array } | null {
  const fields: Uint8Array[] = [];
  let rest = bytes;
  while (fields.length < count) {
    const [high, low] = rest;
    if (high === undefined || low === undefined) return null;
    const end = 2 + high * 256 + low;
    if (end > rest.length) return null;
    fields.push(rest.subarray(2, end));
    rest = rest.subarray(end);
  }
  return { fields, rest };
}

const textOf = (bytes: Uint8Array = new Uint8Array()): string => String.fromCharCode(...bytes);

function u64Of(bytes: Uint8Array | undefined): bigint | undefined {
  if (bytes?.length !== 8) return undefined;
  return new DataView(bytes.buffer, bytes.byteOffset, 8).getBigUint64(0);
}

const voteFields = fieldsOf<Vote>({
  clusterId: parsedBy(parseClusterId),
  epoch: parsedBy(parseEpoch),
  txId: parsedBy(parseTxId),
  value: parsedBy(parseValue),
  nodeId: parsedBy(parseNodeId),
  issuedAtMs: timeMs,
});

/** Reads the signed bytes of a vote. Exactly one byte string decodes to a given vote. */
export function decodeVote(leaf: Uint8Array, at = "the vote"): Result<Vote, string> {
  const split = leaf.length > LIMITS.voteLeafBytesMax ? null : splitFields(leaf, VOTE_FIELDS);
  const [domain, cluster, epoch, tx, value, node, issuedAt] = split?.fields ?? [];
  if (split?.rest.length !== 0 || textOf(domain) !== VOTE_DOMAIN)
    return err(`${at} does not have the format ${VOTE_DOMAIN}`);
  const fields = {
    clusterId: textOf(cluster),
    epoch: Number(u64Of(epoch)),
    txId: textOf(tx),
    value: u64Of(value),
    nodeId: textOf(node),
    issuedAtMs: Number(u64Of(issuedAt)),
  };
  return voteFields(fields, at);
}

const shortText = textLike(/^[ -~]{0,700}$/, "short printable text");

/** Checks only the structure of a stored vote. */
export const voteJson: Reader<VoteJson> = fieldsOf({
  value: shortText,
  timestamp: shortText,
  signature: shortText,
  peer_id: parsedBy(parsePeerId),
  leaf: shortText,
  index: wholeNumber,
  size: wholeNumber,
  path: shortText,
});

/**
 * Reads a vote as stored in etcd, PostgreSQL or evidence. Its human-readable value and timestamp
 * must match the signed bytes.
 */
export function voteFromJson(input: unknown, at = "the vote"): Result<StoredVote, string> {
  const read = voteJson(input, at);
  if (!read.ok) return read;
  const json = read.value;
  const leaf = fromBase64(json.leaf);
  const signature = fromBase64(json.signature);
  const siblings = fromBase64(json.path);
  if (leaf === null || signature?.length !== 64 || siblings === null)
    return err(`${at} has no readable proof`);
  const vote = decodeVote(leaf, at);
  if (!vote.ok) return vote;
  if (json.value !== vote.value.value.toString())
    return err(`${at}.value is not the one that was signed`);
  if (json.timestamp !== isoTime(vote.value.issuedAtMs))
    return err(`${at}.timestamp is not the one that was signed`);
  const path: Uint8Array[] = [];
  for (let start = 0; start < siblings.length; start += HASH_BYTES)
    path.push(siblings.slice(start, start + HASH_BYTES));
  const { index, size } = json;
  const root = size > LIMITS.votesPerFrameMax ? null : rootFromPath(leaf, index, size, path);
  if (root === null) return err(`${at} has an inclusion path that does not verify`);
  return ok({ vote: vote.value, json, signature, signedBytes: rootSigningBytes(size, root) });
}

/** The trustee in whose name a vote was cast. */
export function voterOf(vote: Vote, set: TrusteeSet): Result<Trustee, string> {
  if (vote.clusterId !== set.clusterId) return err(`vote is for cluster ${vote.clusterId}`);
  if (vote.epoch !== set.epoch)
    return err(`vote is for epoch ${vote.epoch}, but the trustee set is for epoch ${set.epoch}`);
  const trustee = set.byNodeId.get(vote.nodeId);
  return trustee === undefined
    ? err(`${vote.nodeId} is not a trustee of epoch ${set.epoch}`)
    : ok(trustee);
}

/** Verifies a stored vote with the key from its epoch's trustee set. */
export function verifyVote(
  input: unknown,
  sets: TrusteeSets,
  verify: Verify,
): Result<VerifiedVote, string> {
  const read = voteFromJson(input);
  if (!read.ok) return read;
  const { vote, json, signature, signedBytes } = read.value;
  const set = sets.get(vote.epoch);
  if (set === undefined) return err(`the trustee set of epoch ${vote.epoch} is not known`);
  const voter = voterOf(vote, set);
  if (!voter.ok) return voter;
  const { publicKey, peerId } = voter.value;
  if (!verify(publicKey, signedBytes, signature)) return err(`signature is not by ${vote.nodeId}`);
  if (json.peer_id !== peerId) return err(`the peer id is not ${vote.nodeId}'s`);
  return ok({ vote, peerId });
}
