import { concatBytes, fromBase64, hash, lengthPrefixed, toBase64, u64, utf8 } from "../bytes.ts";
import type { Charters } from "../charter/charter.ts";
import { parseClusterId, parseNodeId, parsePeerId, parseTxId } from "../ids.ts";
import { assert, err, ok, type Result } from "../result.ts";
import type { Verify } from "../vote/verify.ts";
import {
  fieldsOf,
  nullable,
  parsedBy,
  type ReadBy,
  type Reader,
  timeMs,
  wholeNumber,
  wordOf,
} from "../strict-json.ts";

/** Why a vote, or a message that should have held votes, was not taken; closed, for it is a metric label. */
export const REFUSAL_REASONS = [
  // Dropped before anything was verified.
  "author_not_trustee",
  "author_banned",
  "oversized",
  "malformed_envelope",
  "rate_limited",
  // Refused by what the message says.
  "malformed",
  "stale",
  "wrong_cluster",
  "wrong_epoch",
  "unknown_trustee",
  "trustee_banned",
  "quota",
  "bad_signature",
  "queue_full",
  // Refused by the rules, against what is recorded.
  "equivocation",
  "archived",
  // Refused to a local caller.
  "already_voted",
  "not_a_trustee",
  "journal_failed",
  "stopped",
  "overloaded",
] as const;

export type RefusalReason = (typeof REFUSAL_REASONS)[number];

const AUTHOR_CLAIMED: ReadonlySet<RefusalReason> = new Set([
  "author_not_trustee",
  "author_banned",
  "oversized",
  "malformed_envelope",
  "rate_limited",
]);

/** Whether a message refused for this reason has an author that was authenticated: what is dropped before only claims one. */
export function isAuthorVerified(reason: RefusalReason): boolean {
  return !AUTHOR_CLAIMED.has(reason);
}

const RECEIPT_DOMAIN = "quorate/receipt/v1";
const SIGNATURE_BYTES = 64;
const HASH_BYTES = 32;

const base64Of =
  (bytes: number): Reader<string> =>
  (input, at) => {
    const fits = typeof input === "string" && input.length === Math.ceil(bytes / 3) * 4;
    return fits && fromBase64(input)?.length === bytes
      ? ok(input)
      : err(`${at} is not base64 of ${bytes} bytes`);
  };

const FIELDS = {
  clusterId: parsedBy(parseClusterId),
  /** Who refused. */
  nodeId: parsedBy(parseNodeId),
  peerId: parsedBy(parsePeerId),
  /** Grows by one with each receipt of a node's run; unique with `nodeId` and `runStartedAtMs`. */
  sequence: wholeNumber,
  /** When the refusing node was started, in ms since the Unix epoch: sequences begin anew with each run. */
  runStartedAtMs: timeMs,
  issuedAtMs: timeMs,
  reason: wordOf(REFUSAL_REASONS),
  /** Messages that it stands for; 1 unless aggregated. */
  count: wholeNumber,
  firstAtMs: timeMs,
  lastAtMs: timeMs,
  /** BLAKE3 of the refused bytes: the message's, or the vote's when it came alone. The first one's when aggregated. */
  messageHash: base64Of(HASH_BYTES),
  txId: nullable(parsedBy(parseTxId)),
  /** Whose vote it claims to be. */
  voter: nullable(parsedBy(parseNodeId)),
  /** Who published it: authenticated for what is refused by content, claimed for what was dropped before. */
  author: nullable(parsedBy(parsePeerId)),
  forwarder: nullable(parsedBy(parsePeerId)),
  /** Ed25519 by the refusing node over the canonical bytes. */
  signature: base64Of(SIGNATURE_BYTES),
};
// In any order: PostgreSQL sorts the keys.
const readFields = fieldsOf(FIELDS);

/**
 * A node's signed word that it did not take a message, and why (I9). One receipt may stand for
 * many messages of one peer that were refused for one reason: under flood it counts instead of naming each.
 * All fields are texts and numbers, so etcd, PostgreSQL and the API hold it as it is.
 */
export type Receipt = ReadBy<typeof readFields>;

/** A receipt before it is signed. */
type ReceiptFields = Omit<Receipt, "signature">;

/** The text form of a refused message's hash. */
export function refusedMessageHash(bytes: Uint8Array): string {
  return toBase64(hash(bytes));
}

/**
 * What a refusing node's key signs: the domain, then each field behind its length. No id is ever
 * empty, so an absent one is the empty field.
 */
export function receiptSigningBytes(receipt: ReceiptFields): Uint8Array {
  const messageHash = fromBase64(receipt.messageHash);
  assert(messageHash?.length === HASH_BYTES, "a message hash is 32 bytes");
  const text = (value: string | null): Uint8Array => lengthPrefixed(utf8(value ?? ""));
  const number = (value: number): Uint8Array => lengthPrefixed(u64(BigInt(value)));
  return concatBytes(
    text(RECEIPT_DOMAIN),
    text(receipt.clusterId),
    text(receipt.nodeId),
    text(receipt.peerId),
    number(receipt.sequence),
    number(receipt.runStartedAtMs),
    number(receipt.issuedAtMs),
    text(receipt.reason),
    number(receipt.count),
    number(receipt.firstAtMs),
    number(receipt.lastAtMs),
    lengthPrefixed(messageHash),
    text(receipt.txId),
    text(receipt.voter),
    text(receipt.author),
    text(receipt.forwarder),
  );
}

/** @param sign makes a 64-byte Ed25519 signature with the key of `fields.peerId`. */
export function signReceipt(
  fields: ReceiptFields,
  sign: (message: Uint8Array) => Uint8Array,
): Receipt {
  const signature = sign(receiptSigningBytes(fields));
  assert(signature.length === SIGNATURE_BYTES, "an Ed25519 signature is 64 bytes");
  return { ...fields, signature: toBase64(signature) };
}

/**
 * Checks that the trustee it names signed the receipt. The key comes from the charters, never from
 * the receipt; a receipt belongs to no epoch, so a node's key of any known epoch will do.
 * @param receipt as `receiptFromJson` or `signReceipt` returned it
 */
export function verifyReceipt(
  receipt: Receipt,
  sets: Charters,
  verify: Verify,
): Result<Receipt, string> {
  const { nodeId, peerId, clusterId } = receipt;
  const members = [...sets.values()]
    .filter((set) => set.clusterId === clusterId)
    .map((set) => set.byPeerId.get(peerId));
  const member = members.find((trustee) => trustee?.nodeId === nodeId);
  if (member === undefined)
    return err(`${nodeId} with the key ${peerId} is no trustee of ${clusterId} in a known epoch`);
  const signature = fromBase64(receipt.signature);
  if (signature === null || !verify(member.publicKey, receiptSigningBytes(receipt), signature))
    return err(`signature is not by ${nodeId}`);
  return ok(receipt);
}

/** Reads a stored receipt: these fields and no others, each within its bounds. The signature is not checked. */
export function receiptFromJson(json: unknown): Result<Receipt, string> {
  const read = readFields(json, "receipt");
  if (!read.ok) return read;
  const { count, firstAtMs, lastAtMs } = read.value;
  if (count === 0) return err("receipt stands for no message");
  if (firstAtMs > lastAtMs) return err("receipt's first message comes after its last");
  // What is not signed must not travel with it.
  const hasOthers = Object.keys(json as object).length !== Object.keys(FIELDS).length;
  return hasOthers ? err("receipt has fields that are none of its") : read;
}
