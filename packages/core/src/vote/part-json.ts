import { fromBase64, toBase64 } from "../bytes.ts";
import { parseBytes32, parseEpoch, parseNodeId, parseTxId, parseWideValue } from "../ids.ts";
import { LIMITS } from "../limits.ts";
import {
  fieldsOf,
  listOf,
  parsedBy,
  type Reader,
  textLike,
  timeMs,
  wholeNumber,
} from "../strict-json.ts";
import { RecentCache } from "../recent-cache.ts";
import { err, ok } from "../result.ts";
import type { FramePart } from "./frame-part.ts";
import { type Vote, valueTextOf, voteOf } from "./vote.ts";

// The JSON form of a `FramePart`, as stored in the ledger, the consensus log's blocks, etcd and
// PostgreSQL.

const text = textLike(/^/, "text");
const columnOf = <T>(item: Reader<T>) => listOf(item, LIMITS.votesPerFrameMax);

const anyValue = parsedBy(parseWideValue);
/** Digits are slow to parse, and each trustee's part has the same ones. */
const recentValues = new RecentCache<unknown, ReturnType<typeof anyValue>>(1_024);
const readValue: typeof anyValue = (input, at) => {
  const known = recentValues.get(input);
  if (known !== undefined) return known;
  const read = anyValue(input, at);
  return read.ok ? recentValues.set(input, read) : read;
};

/**
 * Fields that differ between votes are stored as parallel arrays, which takes half the bytes of a
 * list of objects.
 */
const partFields = fieldsOf({
  nodeId: parsedBy(parseNodeId),
  epoch: parsedBy(parseEpoch),
  charter: parsedBy(parseBytes32),
  txIds: columnOf(parsedBy(parseTxId)),
  values: columnOf(readValue),
  issuedAtMs: columnOf(timeMs),
  indexes: columnOf(wholeNumber),
  size: wholeNumber,
  path: text,
  signature: text,
});

export const readPart: Reader<{ readonly part: FramePart }> = (input, at) => {
  const read = partFields(input, at);
  if (!read.ok) return read;
  const { nodeId, txIds, values, issuedAtMs, indexes, size, path } = read.value;
  const votes: Vote[] = [];
  for (let i = 0; i < indexes.length; i++) {
    const txId = txIds[i];
    const value = values[i];
    const atMs = issuedAtMs[i];
    if (txId !== undefined && value !== undefined && atMs !== undefined)
      votes.push(voteOf(read.value, txId, value, nodeId, atMs));
  }
  const signature = fromBase64(read.value.signature);
  if (votes.length === 0 || votes.length < indexes.length || signature?.length !== 64)
    return err(`${at} lacks a vote's field, or the signature`);
  return ok({ part: { votes: votes as [Vote, ...Vote[]], indexes, size, path, signature } });
};

/**
 * Minimum votes for which a shared proof is used. With fewer, individual proofs take less space.
 */
export const PART_VOTES_MIN = 3;

export const formatPart = (part: FramePart): string => JSON.stringify(fieldsOfPart(part));

/** The inverse of `readPart`. */
export const fieldsOfPart = ({ votes: all, indexes, size, path, signature }: FramePart) => ({
  nodeId: all[0].nodeId,
  epoch: all[0].epoch,
  charter: all[0].charter,
  txIds: all.map((vote) => vote.txId),
  values: all.map(valueTextOf),
  issuedAtMs: all.map((vote) => vote.issuedAtMs),
  indexes,
  size,
  path,
  signature: toBase64(signature),
});
