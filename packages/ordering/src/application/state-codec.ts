import {
  charterToJson,
  decodeVote,
  parseTxId,
  readCharter,
  type SignedVote,
  toBase64,
  type TxId,
  type TxRecord,
  unwrap,
} from "@quorate/core";
import type { Head, Tx, Violation } from "./state.ts";
import { fromCanonical, toCanonical } from "./canonical.ts";

// The state as state hashes and snapshots hold it. Any change here needs a new version of the rules.
// The decoders check no shape: they read only text that a quorum has signed the hash of.

/** All that the state holds about one id. */
export interface StoredId {
  readonly tx: Tx;
  readonly violations: readonly Violation[];
}

/** An id as a snapshot brings it. Its votes are most of the work, so they stay encoded until one is needed. */
export interface PackedId extends StoredId {
  /** For `decodeVotes`. Null if it has none. `tx` lacks them. */
  readonly votes: string | null;
}

/** An id without its votes and violations. Fields that every id has go by place, and optional ones by name. */
export function txFields({ snapshot, clocks, opener, seenBy, ...optional }: Tx) {
  const { txId, status, record, claim, decision } = snapshot;
  return [
    txId,
    status,
    record && recordFields(record),
    toCanonical(claim),
    toCanonical(decision),
    [clocks.settle, clocks.deadline, clocks.day],
    opener,
    seenBy,
    toCanonical(optional),
  ] as const;
}

function txFrom(fields: ReturnType<typeof txFields>): Tx {
  const [txId, status, record, claim, decision, [settle, deadline, day], opener, seenBy, optional] =
    fields;
  return {
    snapshot: {
      txId,
      status,
      record: record && recordFrom(record),
      // The store keeps these two beside the id.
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
    toCanonical(record.value),
    record.unanimous,
    record.thresholdAtMs,
    record.reason,
    record.offenders,
    record.absent,
    toCanonical(record.chain),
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

/** One line of JSON. Votes keep the order in which they were recorded. */
export function encodeId({ tx, violations }: StoredId): string {
  const votes = Array.from(tx.snapshot.votes.values(), voteFields);
  return JSON.stringify([txFields(tx), votes, toCanonical(violations)]);
}

/** Reads only a line's first field. An id has no character that JSON escapes. */
export function idOfLine(line: string): TxId {
  const start = line.indexOf('"') + 1;
  return unwrap(parseTxId(line.slice(start, line.indexOf('"', start))));
}

export function decodeId(line: string): PackedId {
  const [fields, votes, violations] = JSON.parse(line);
  return {
    tx: txFrom(fields),
    votes: votes.length === 0 ? null : JSON.stringify(votes),
    violations: fromCanonical(violations),
  };
}

export function decodeVotes(text: string): SignedVote[] {
  const votes: VoteFields[] = JSON.parse(text);
  return votes.map(voteFrom);
}

export function encodeHead({ charters, ...rest }: Head): string {
  return JSON.stringify([charters.map(charterToJson), toCanonical(rest)]);
}

export function decodeHead(text: string): Head {
  const [documents, rest]: [unknown[], unknown] = JSON.parse(text);
  const charters = documents.map((one) => unwrap(readCharter(one, "a snapshot's charter")));
  return { ...fromCanonical<Head>(rest), charters };
}
