import {
  charterToJson,
  decodeVote,
  type FinalDecision,
  parseTxId,
  readCharter,
  type SignedVote,
  toBase64,
  type TxId,
  type TxRecord,
  type TxSnapshot,
  unwrap,
  type Value,
} from "@quorate/core";
import type { Head, Tx, Violation, VotePlace } from "./state.ts";
import { fromCanonical, toCanonical } from "./canonical.ts";

// The encoding of the state in database rows, state hashes and snapshots. Any change here needs a
// new rules version. The decoders do not validate, because they read only this node's own output,
// or text whose hash a quorum has signed.

/**
 * An id without its votes and violations. Required fields are positional, and optional ones are
 * named.
 */
type TxFields = readonly [
  ...ReturnType<typeof leadingFields>,
  seenBy: Tx["seenBy"],
  optional: ReturnType<typeof optionalFields>,
];

function leadingFields({ snapshot, clocks, opener }: Tx) {
  const { txId, status, record, claim, decision } = snapshot;
  return [
    txId,
    status,
    record && recordFields(record),
    valueJson(claim),
    decision && decisionJson(decision),
    [clocks.settle, clocks.deadline, clocks.day],
    opener,
  ] as const;
}

function optionalFields({ expiredBy, expiredVotes, seenIn }: Tx) {
  return { expiredBy, expiredVotes: toCanonical(expiredVotes), seenIn: placeJson(seenIn) };
}

// These three functions give the same output as `toCanonical`, without sorting keys for every row
// of every block.

function valueJson(value: Value | null) {
  return value === null ? null : { $n: String(value) };
}

function decisionJson(decision: FinalDecision) {
  return decision.kind === "SUBMIT"
    ? { kind: decision.kind, value: valueJson(decision.value) }
    : { kind: decision.kind, reason: decision.reason };
}

function placeJson(place: TxRecord["chain"] | undefined) {
  return place && { blockNumber: place.blockNumber, txHash: place.txHash };
}

function txFrom(fields: TxFields): Tx {
  const [txId, status, record, claim, decision, [settle, deadline, day], opener, seenBy, optional] =
    fields;
  return {
    snapshot: {
      txId,
      status,
      record: record && recordFrom(record),
      votes: new Map(),
      violations: new Map(),
      claim: fromCanonical(claim),
      decision: fromCanonical(decision),
    },
    clocks: { settle, deadline, day },
    opener,
    seenBy,
    ...fromCanonical<object>(optional),
  };
}

function recordFields(record: TxRecord) {
  return [
    record.epoch,
    record.excluded,
    record.openedAtMs,
    record.deadlineAtMs,
    valueJson(record.value),
    record.unanimous,
    record.thresholdAtMs,
    record.reason,
    record.offenders,
    record.absent,
    placeJson(record.chain),
  ] as const;
}

function recordFrom(fields: ReturnType<typeof recordFields>): TxRecord {
  return {
    epoch: fields[0],
    excluded: fields[1],
    openedAtMs: fields[2],
    deadlineAtMs: fields[3],
    value: fromCanonical(fields[4]),
    unanimous: fields[5],
    thresholdAtMs: fields[6],
    reason: fields[7],
    offenders: fields[8],
    absent: fields[9],
    chain: fromCanonical(fields[10]),
  };
}

type VoteFields = readonly [
  leaf: string,
  index: number,
  size: number,
  path: string,
  signature: string,
];

function voteFields({ proof }: SignedVote): VoteFields {
  return [proof.leaf, proof.index, proof.size, proof.path, toBase64(proof.signature)];
}

function voteFrom([leaf, index, size, path, base64]: VoteFields): SignedVote {
  const vote = unwrap(decodeVote(new Uint8Array(Buffer.from(leaf, "base64"))));
  const signature = new Uint8Array(Buffer.from(base64, "base64"));
  return { vote, proof: { leaf, index, size, path, signature } };
}

type Row = readonly [TxFields, votes: readonly (VotePlace | VoteFields)[]];

const isPlace = (vote: VotePlace | VoteFields): vote is VotePlace => typeof vote[0] === "number";

/**
 * Encodes an id as JSON, without its violations. Votes keep the order in which they were recorded.
 */
export function encodeRow(tx: Tx): string {
  // A peer id has no character that JSON escapes.
  const seenBy = tx.seenBy.length === 0 ? "" : `"${tx.seenBy.join('","')}"`;
  const optional = JSON.stringify(optionalFields(tx));
  return `[[${encodeLeading(tx)},[${seenBy}],${optional}],[${listVotes(tx)}]]`;
}

/** A list's JSON without its brackets. */
const itemsOf = (list: readonly unknown[]): string => JSON.stringify(list).slice(1, -1);

/**
 * The JSON of each id's leading fields. Each of f + 1 confirmations rewrites the id's row, but only
 * the last changes these. The state mutates no object, so the same objects give the same text.
 */
const encodedLeading = new WeakMap<TxSnapshot, Pick<Tx, "clocks" | "opener"> & { text: string }>();

function encodeLeading(tx: Tx): string {
  const { snapshot, clocks, opener } = tx;
  const known = encodedLeading.get(snapshot);
  if (known?.clocks === clocks && known.opener === opener) return known.text;
  const text = itemsOf(leadingFields(tx));
  encodedLeading.set(snapshot, { clocks, opener, text });
  return text;
}

function listVotes({ snapshot, places }: Tx): string {
  return places ?? itemsOf(Array.from(snapshot.votes.values(), voteFields));
}

/** The id's `places` once it has recorded further votes, which are at these log positions. */
export function addPlaces(before: Tx, added: readonly VotePlace[]): string {
  const items = added.map(([height, part, vote]) => `[${height},${part},${vote}]`);
  if (before.snapshot.votes.size > 0) items.unshift(listVotes(before));
  return items.join();
}

/** Decodes a row without its votes. */
export function decodeFields(row: string): Tx {
  const [fields]: Row = JSON.parse(row);
  return txFrom(fields);
}

export function decodeRow(row: string, voteAt: (place: VotePlace) => SignedVote): Tx {
  const [fields, stored]: Row = JSON.parse(row);
  const all = stored.map((one) => (isPlace(one) ? voteAt(one) : voteFrom(one)));
  const votes = new Map(all.map((one) => [one.vote.nodeId, one]));
  const tx = txFrom(fields);
  return {
    ...tx,
    snapshot: { ...tx.snapshot, votes },
    places: stored.some(isPlace) ? itemsOf(stored) : undefined,
  };
}

/** All that the state holds about one id. */
export interface StoredId {
  readonly row: string;
  readonly violations: readonly Violation[];
}

/**
 * Encodes an id as one line of a snapshot. The tab is a safe separator, because JSON never contains
 * a raw one.
 */
export function encodeId({ row, violations }: StoredId): string {
  return `${row}\t${JSON.stringify(toCanonical(violations))}`;
}

/**
 * Extracts the id from a snapshot line without parsing the rest. Ids contain no character that JSON
 * escapes.
 */
export function idOfLine(line: string): TxId {
  const start = line.indexOf('"') + 1;
  return unwrap(parseTxId(line.slice(start, line.indexOf('"', start))));
}

export function decodeId(line: string): StoredId {
  const tab = line.indexOf("\t");
  return { row: line.slice(0, tab), violations: fromCanonical(JSON.parse(line.slice(tab))) };
}

export function encodeHead({ charters, ...rest }: Head): string {
  return JSON.stringify([charters.map(charterToJson), toCanonical(rest)]);
}

export function decodeHead(text: string): Head {
  const [documents, rest]: [unknown[], unknown] = JSON.parse(text);
  const charters = documents.map((one) => unwrap(readCharter(one, "a snapshot's charter")));
  return { ...fromCanonical<Head>(rest), charters };
}
